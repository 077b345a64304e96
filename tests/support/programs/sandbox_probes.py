"""Programs that probe what they can reach from a sandbox."""

from __future__ import annotations

import re

import msgspec

from cluster.wire.jobs import Input
from tests.hostile.catalogue import UNSAFE
from tests.support.engine.java_driver import JavaDriver, main_class, program

_NO_SUCH_PROCESS = re.compile(
    r"non existent JVM pid: \d+|Unable to access the filesystem of the target process"
)
"""The wordings of JDK 25 and of JDK 27."""


def reached(java: JavaDriver) -> str:
    """Return what a program prints that tries to attach to every other JVM by its process id on the host."""
    body = """
        System.setProperty("sun.tools.attach.attachTimeout", "500");
        System.out.print(com.sun.tools.attach.VirtualMachine.list());
        for (String pid : args) try {
            System.out.print(" " + ProcessHandle.of(Long.parseLong(pid)).isPresent() + " ");
            com.sun.tools.attach.VirtualMachine.attach(pid); System.out.print("attached");
        } catch (IOException | com.sun.tools.attach.AttachNotSupportedException e) {
            System.out.print(e.getMessage());
        }
    """
    pids = java.jvms()
    assert len(pids) > 1
    printed = java.run(main_class(body), Input(args=tuple(map(str, pids)))).stdout.decode()
    return _NO_SUCH_PROCESS.sub("No such process", printed)


_HEARS = """
    java.lang.reflect.Method lock = null;
    for (String name : new String[] {"FileDispatcherImpl", "UnixFileDispatcherImpl"}) try {
        var found = Class.forName("sun.nio.ch." + name);
        for (var m : found.getDeclaredMethods()) if (m.getName().equals("lock0")) lock = m;
    } catch (ClassNotFoundException e) { }
    class FirstField { boolean flag; } // its offset depends on the size of object headers
    UNSAFE long override = unsafe.objectFieldOffset(FirstField.class.getDeclaredField("flag"));
    unsafe.putBoolean(lock, override, true); // as setAccessible would
    var heard = new TreeSet<String>();
    for (long end = System.nanoTime() + 2_000_000_000L; System.nanoTime() < end; Thread.sleep(10))
        for (String mode : new String[] {"r", "rw"}) for (boolean shared : new boolean[] {true, false})
            try (var file = new RandomAccessFile(args[0], mode)) {
                heard.add(mode + shared + lock.invoke(null, file.getFD(), false, 0L, 9L, shared));
            } catch (java.lang.reflect.InvocationTargetException e) {
                heard.add(mode + shared + e.getCause().getMessage());
            } catch (IOException e) {
                heard.add(mode + " refused");
            }
    System.out.print(String.join("|", heard));
""".replace("UNSAFE", UNSAFE)
"""Prints all that the JDK's own calls reveal in two seconds about other processes' locks on a file."""
_HOLDS = """
    var held = java.nio.channels.FileChannel.open(Path.of(args[0])).lock(0, 9, true);
    System.out.print(held.isShared()); Thread.sleep(1000);
"""


def heard_of_locks(java: JavaDriver, path: str) -> str:
    """Return what one program learns about a file's locks while another locks it, holds the lock and ends."""
    programs = [
        msgspec.structs.replace(program(main_class(body)), inputs=(Input(args=(path,)),))
        for body in (_HOLDS, _HEARS)
    ]
    jobs = [java.submit(each) for each in programs]
    answers = [java.read() for _ in jobs]
    told = {answer.id: answer.outcome.runs[0] for answer in answers if answer.outcome}
    assert told[jobs[0]].stdout == b"true", told
    return told[jobs[1]].stdout.decode()
