"""Cache of artifacts that are made once for later starts: holding, checking and removing them.

All artifacts lie in one directory. An artifact's name consists of its kind and a digest of all that it is
made from, such as `image-59ba18e2b4902aa8.modules`. The checksum of its content is in a file beside it. Names
that begin with `build-` belong to what is being made or removed. Nodes on one machine may share the
directory. The functions raise OSError if a file is missing, or if others could have changed an artifact.
"""

from __future__ import annotations

import errno
import fcntl
import hashlib
import os
import re
import secrets
import shutil
import stat
import tempfile
from collections.abc import Callable, Iterable, Iterator, Mapping
from contextlib import contextmanager, suppress
from pathlib import Path

from cluster.java.host.startup_steps import step

State = tuple[int, int]
"""Size and modification time of a file of the host; they change when the file is replaced."""
Origins = Mapping[Path, State | None]
"""Files of the host from which something was prepared."""

UNFINISHED = "build-"
MAKING = {
    "jdk": "copying the JDK",
    "harness": "compiling the harness",
    "root": "copying the JDK's libraries",
    "libraries": "copying the libraries for programs",
    "image": "making an image of the JDK",
    "linked": "linking the lambdas of JUnit",
    "archive": "making an archive of classes",
    "junit": "making JUnit's archives of classes",
}
"""The step that a start reports while it makes an artifact, by the artifact's kind."""
_LOCK = "harness-lock"
JUNIT_LOCK = "junit-lock"
"""The lock of JUnit's archives and linked jars. Other nodes can start while one makes these."""
_CHECKSUM = ".sha256"
_FORMAT = 2
"""Part of each digest, so that no artifact in another format has the same name."""
_NAME = re.compile(r"(?P<kind>[a-z]+)-[0-9a-f]{16}(?P<suffix>(\.[a-z]+)?)")
_OTHERS_WRITE = stat.S_IWGRP | stat.S_IWOTH


def name_of(kind: str, *inputs: object) -> str:
    """Return the name, without a suffix, of the artifact that is made from these inputs."""
    return f"{kind}-{hashlib.sha256(repr((_FORMAT, inputs)).encode()).hexdigest()[:16]}"


@contextmanager
def locked(directory: Path, name: str = _LOCK, *, wait: bool = True) -> Iterator[None]:
    """Lock the directory, so that nodes that share it make each artifact only once.

    Raises:
        BlockingIOError: another node holds the lock, and `wait` is false.
    """
    with (directory / name).open("w") as file:
        try:
            fcntl.flock(file, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError:
            if not wait:
                raise
            with step("waiting for another node of this host"):
                fcntl.flock(file, fcntl.LOCK_EX)
        yield


def why_untrusted(path: Path) -> str:
    """Say why another user could have changed a file or directory; empty if none could."""
    return _why_untrusted(path.stat())


def may_enter(path: Path) -> bool:
    """Whether every user may enter the directory."""
    return bool(path.stat().st_mode & stat.S_IXOTH)


def _why_untrusted(found: os.stat_result) -> str:
    if found.st_uid not in {0, os.geteuid()}:
        return f"user {found.st_uid} owns it"
    writers = found.st_mode & _OTHERS_WRITE
    if found.st_gid in {0, os.getegid()}:
        writers &= ~stat.S_IWGRP
    return f"its mode {stat.S_IMODE(found.st_mode):04o} lets others write" if writers else ""


def _require_trusted(descriptor: int, path: Path) -> None:
    if why := _why_untrusted(os.fstat(descriptor)):
        raise PermissionError(errno.EPERM, why, str(path))


class Artifact:
    """A cached file or directory that is not removed before `release`."""

    def __init__(self, path: Path, made_of: Mapping[Path, State] | None = None) -> None:
        """Hold it, so that no node removes it. `made_of` has the states of its origins before it was made."""
        self.path = path
        self._made_of = made_of or {}
        self._files: list[Path] = []
        self._directories: dict[Path, State] = {}
        self._held = os.open(path, os.O_RDONLY | os.O_CLOEXEC)
        try:
            _require_trusted(self._held, path)
            fcntl.flock(self._held, fcntl.LOCK_SH)
        except BaseException:
            self.release()
            raise

    def fits(self) -> bool:
        """Whether the artifact still matches the host's files, which an update may replace at any time."""
        try:
            unchanged = all(state(source) == then for source, then in self._made_of.items())
            return unchanged and self.is_whole()
        except OSError:
            return False

    def record_contents(self) -> None:
        """Note the files of a directory, which `is_whole` expects from now on."""
        if self.path.is_dir():
            self._files = _list_tree(self.path)
            self._directories = states(each for each in self._files if stat.S_ISDIR(each.lstat().st_mode))

    def is_whole(self) -> bool:
        """Whether it still has all its files: users and their tools clean caches in spite of the hold."""
        try:
            found = self.path.stat()
            held = os.fstat(self._held)
            if not stat.S_ISDIR(found.st_mode):
                return True  # another node may have replaced it by an equal file
            if not os.path.samestat(held, found):  # running JVMs have mounted the one that is held
                return False
            # A deletion changes the date of its directory, and there are far fewer of these than files.
            return states(self._directories) == self._directories or all(map(os.path.lexists, self._files))
        except OSError:
            return False

    def release(self) -> None:
        """Stop holding the artifact, so that it may be removed."""
        if self._held >= 0:
            os.close(self._held)
            self._held = -1


def state(path: Path) -> State:
    """Return a file's size and the time of its last change."""
    found = path.stat()
    return found.st_size, found.st_mtime_ns


def states(paths: Iterable[Path]) -> dict[Path, State]:
    """Return the state of each file."""
    return {path: state(path) for path in paths}


def read_origins(paths: Iterable[Path]) -> Origins:
    """Like `states`, with None for a missing file."""
    origins: dict[Path, State | None] = dict.fromkeys(paths)
    for path in origins:
        with suppress(OSError):
            origins[path] = state(path)
    return origins


def hold(path: Path, made_of: Mapping[Path, State]) -> Artifact | None:
    """Hold an artifact that was found or made, and remove those that it replaces.

    Return None if the host was updated while the artifact was made: half of it may be of the new version, so
    it is removed. The caller must hold the directory's lock.
    """
    artifact = Artifact(path, made_of)
    if not artifact.fits():
        artifact.release()
        discard(path)
        return None
    artifact.record_contents()
    forget_others(path)
    return artifact


def provide(
    path: Path, make: Callable[[Path], Path | None], made_of: Mapping[Path, State]
) -> Artifact | None:
    """Like `hold`, but make the artifact first unless it is intact.

    `make` gets a work directory, and returns what it has made there; None if this host can't make it.
    """
    kind = path.name.partition("-")[0]
    clear_unfinished(path.parent, kind)
    if not is_intact(path):
        with building(path.parent, kind) as work:
            if (made := make(work)) is None:
                return None
            publish(made, path)
    return hold(path, made_of)


@contextmanager
def building(directory: Path, kind: str) -> Iterator[Path]:
    """Make a work directory for a new artifact; it is removed afterwards.

    The caller must hold the lock of `directory`.
    """
    with step(MAKING[kind]), _work_directory(directory, kind) as work:
        yield work


@contextmanager
def _work_directory(directory: Path, kind: str) -> Iterator[Path]:
    work = Path(tempfile.mkdtemp(prefix=f"{UNFINISHED}{kind}-", dir=directory))
    try:
        yield work
    finally:
        remove_tree(work)


def publish(made: Path, path: Path) -> None:
    """Give a new file or directory its checksum and its name. The caller must hold the directory's lock.

    A damaged directory of that name may be mounted in running sandboxes. It is only renamed, and
    `forget_others` removes it when it is no longer held.
    """
    if made.is_file():
        made.chmod(0o644)
    _sync(made)
    checksum = _checksum_file(made)
    checksum.write_text(_compute_checksum(made), encoding="ascii")
    checksum.chmod(0o644)
    _sync(checksum)
    checksum.replace(_checksum_file(path))
    if os.path.lexists(path) and (path.is_dir() or made.is_dir()):
        path.rename(path.with_name(name_of(path.name.partition("-")[0], secrets.token_hex()) + path.suffix))
    made.replace(path)


def is_intact(path: Path) -> bool:
    """Whether an artifact exists, has the content that was published, and no other user can change it."""
    checksum = _checksum_file(path)
    try:
        files = (checksum, *(each for each in _list_tree(path) if not each.is_symlink()))
        if path.is_symlink() or any(map(why_untrusted, files)):
            return False
        return checksum.read_bytes() == _compute_checksum(path).encode()
    except OSError:
        return False


def _checksum_file(path: Path) -> Path:
    return path.with_name(path.name + _CHECKSUM)


def _list_tree(path: Path) -> list[Path]:
    return [path, *sorted(path.rglob("*"))]


def _compute_checksum(path: Path) -> str:
    total = hashlib.sha256()
    for each in _list_tree(path):
        mode = each.lstat().st_mode
        content = ""
        if stat.S_ISLNK(mode):
            content = str(each.readlink())
        elif stat.S_ISREG(mode):
            with each.open("rb") as file:
                content = hashlib.file_digest(file, "sha256").hexdigest()
        total.update(repr((str(each.relative_to(path)), stat.S_IFMT(mode), content)).encode())
    return total.hexdigest()


def _sync(tree: Path) -> None:
    """Sync a new tree to disk, and let every user enter its directories, whatever this node's umask."""
    for each in _list_tree(tree):
        if each.is_symlink():
            continue
        if each.is_dir():
            each.chmod(0o755)
        descriptor = os.open(each, os.O_RDONLY | os.O_CLOEXEC)
        try:
            os.fsync(descriptor)
        finally:
            os.close(descriptor)


def forget_others(artifact: Path) -> None:
    """Remove artifacts of this kind that were made for other versions, of host or node, and are not held."""
    mine = _NAME.fullmatch(artifact.name)
    for other in artifact.parent.iterdir():
        found = _NAME.fullmatch(other.name)
        if mine and found and other != artifact and found.groupdict() == mine.groupdict():
            with suppress(OSError):  # a failure to remove others is no reason not to use this one
                discard(other)


def forget_all(directory: Path) -> None:
    """Remove all artifacts of a directory that are not held."""
    with locked(directory):
        for path in sorted(directory.iterdir()):
            if _NAME.fullmatch(path.name):
                with suppress(OSError):  # it is an archive that went with what it belongs to
                    discard(path)


def discard(path: Path) -> bool:
    """Remove an artifact and its CDS archives, unless it is held; return whether it was removed."""
    held = os.open(path, os.O_RDONLY | os.O_CLOEXEC | os.O_NOFOLLOW)
    try:
        fcntl.flock(held, fcntl.LOCK_EX | fcntl.LOCK_NB)
        for archive in set(path.parent.glob(f"{path.stem}*.jsa")) - {path}:
            archive.unlink()
            _checksum_file(archive).unlink(missing_ok=True)
        _checksum_file(path).unlink(missing_ok=True)
        with _work_directory(path.parent, path.name.partition("-")[0]) as away:
            path.rename(away / path.name)  # half removed under its own name, it would seem complete
    except BlockingIOError:
        return False
    finally:
        os.close(held)
    return True


def clear_unfinished(directory: Path, kind: str) -> None:
    """Remove what killed nodes left unfinished.

    The caller must hold the directory's lock, so that no node is still making it.
    """
    for left in directory.glob(f"{UNFINISHED}{kind}-*"):
        remove_tree(left)


def remove_tree(tree: Path) -> None:
    """Remove what can be removed, also the directories of jar caches, which their owner can't list."""
    for parent, directories, _files in os.walk(tree):
        for directory in (Path(parent, name) for name in directories):
            if not directory.is_symlink():
                with suppress(OSError):
                    directory.chmod(0o700)
    shutil.rmtree(tree, ignore_errors=True)
