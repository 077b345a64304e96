"""Imitates Python on macOS or Windows.

    python -m tests.support.clients.other_systems SYSTEM SCRIPT [ARGUMENT...]

The script runs under that name of the platform and without the modules and functions that Python has on
Linux only. Not imitated are paths (`os.name` stays `posix`), consoles, and the behaviour of other libraries
there, as these are imported before anything is taken away.

On Windows Ctrl-C does not interrupt a call that waits for the network. Here another thread gets the signal,
so the main thread goes on waiting as it would there.
"""

from __future__ import annotations

import importlib
import os
import runpy
import select
import signal
import socket
import sys
import threading
import time
import zoneinfo

LIBRARIES = (
    *("attrs", "click", "click.shell_completion", "click.testing", "msgspec", "msgspec.json", "yaml"),
    *("rich.console", "rich.live", "rich.status", "rich.table", "rich.spinner"),
    *("concurrent.futures", "http.client", "ssl", "subprocess", "tempfile", "urllib.parse"),
)

LINUX_MODULES = ("ossaudiodev", "spwd")
POSIX_MODULES = ("crypt", "fcntl", "grp", "posix", "pty", "pwd", "readline", "resource", "syslog", "termios")

LINUX_ONLY = {
    os: """O_PATH O_TMPFILE copy_file_range eventfd fdatasync getrandom memfd_create pidfd_open
        posix_fallocate sched_getaffinity sched_setaffinity splice""",
    select: "epoll",
    signal: "SIGPWR SIGSTKFLT pidfd_send_signal sigtimedwait sigwaitinfo",
    socket: """AF_NETLINK AF_PACKET AF_VSOCK SO_BINDTODEVICE SO_PASSCRED SO_PEERCRED SOCK_CLOEXEC
        SOCK_NONBLOCK TCP_USER_TIMEOUT""",
    time: "CLOCK_BOOTTIME",
}
POSIX_ONLY = {
    os: """O_CLOEXEC O_DIRECTORY O_NOFOLLOW O_NONBLOCK WNOHANG chown fchown fork getegid geteuid getgid
        getgroups getloadavg getpgid getpriority getsid getuid killpg mkfifo nice posix_spawn pread
        pwrite sendfile setgid setpriority setsid setuid statvfs sync sysconf uname waitid""",
    select: "poll",
    signal: """SIGALRM SIGCHLD SIGCONT SIGHUP SIGKILL SIGPIPE SIGQUIT SIGSTOP SIGUSR1 SIGUSR2 alarm pause
        pthread_kill pthread_sigmask setitimer siginterrupt sigpending sigwait""",
    socket: "AF_UNIX CMSG_LEN MSG_DONTWAIT SCM_RIGHTS SO_REUSEPORT recv_fds send_fds",
    time: "CLOCK_MONOTONIC CLOCK_REALTIME clock_gettime",
}


def imitate(system: str) -> None:
    """Make this process look like one on `darwin` (macOS) or `win32` (Windows)."""
    for name in LIBRARIES:
        importlib.import_module(name)
    if system == "win32":
        zoneinfo.reset_tzpath([])  # Windows has no database of time zones that Python can read
        signal.signal(signal.SIGINT, signal.default_int_handler)  # a shell's job in the background ignores it
        threading.Thread(target=threading.Event().wait, daemon=True).start()
        signal.pthread_sigmask(signal.SIG_BLOCK, {signal.SIGINT})
    windows = system == "win32"
    for name in (*LINUX_MODULES, *(POSIX_MODULES if windows else ())):
        sys.modules[name] = None  # type: ignore[assignment]  # its import fails
    for missing in (LINUX_ONLY, *((POSIX_ONLY,) if windows else ())):
        for module, names in missing.items():
            for name in names.split():
                if hasattr(module, name):  # not every Python has all of them
                    delattr(module, name)
    sys.platform = system


if __name__ == "__main__":
    imitate(sys.argv[1])
    del sys.argv[:2]
    runpy.run_path(sys.argv[0], run_name="__main__")
