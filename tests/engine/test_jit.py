"""The JIT compiler C2 and the garbage collector, as programs see them."""

from __future__ import annotations

from cluster.limits import MIB
from tests.support.engine.java_driver import JavaDriver


def main(body: str) -> str:
    return f"public class M {{ public static void main(String[] a) throws Exception {{ {body} }} }}"


def test_optimising_compiler_is_on(java: JavaDriver) -> None:
    body = """System.out.print(java.lang.management.ManagementFactory
        .getPlatformMXBean(com.sun.management.HotSpotDiagnosticMXBean.class)
        .getVMOption("TieredStopAtLevel").getValue());"""
    run = java.run(main(body))
    assert run.stdout == b"4", run.stderr


def test_an_array_of_nearly_the_whole_memory_limit_fits(java: JavaDriver) -> None:
    body = "byte[] all = new byte[220 << 20]; System.out.print(all.length >> 20);"
    run = java.run(main(body), memory_bytes=256 * MIB, cpu_s=5)
    assert run.stdout == b"220", run.message


def test_exceptions_in_compiled_code_keep_their_messages(java: JavaDriver) -> None:
    source = """public class M {
        static int at(int[] v, int i) { return v[i]; }
        public static void main(String[] a) {
            int[] v = new int[1]; int described = 0;
            for (int i = 0; i < 300_000; i++)
                try { at(v, i % 2); } catch (RuntimeException e) { if (e.getMessage() != null) described++; }
            System.out.print(described);
        } }"""
    run = java.run(source, cpu_s=20, wall_s=50)
    assert run.stdout == b"150000", run.message


def test_a_compiled_loop_does_not_hold_up_other_threads(java: JavaDriver) -> None:
    """Without safepoints in counted loops, the collection and the exit would wait for the loop's end."""
    body = """
        Thread spinner = new Thread(() -> {
            long x = 1;
            for (int i = 0; i < Integer.MAX_VALUE; i++)
                for (int j = 0; j < Integer.MAX_VALUE; j++) x = x * 31 + j;
            System.out.print(x);
        });
        spinner.setDaemon(true); spinner.start(); Thread.sleep(500); System.gc(); System.out.print("done");"""
    run = java.run(main(body), cpu_s=2)
    assert run.stdout == b"done", run.message
