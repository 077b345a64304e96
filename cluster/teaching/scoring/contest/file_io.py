"""Connects a program that reads and writes named files to the input and output of a test."""

from __future__ import annotations

import json

LAUNCHER = "JavaclusterFileLauncher"

_SOURCE = """import java.io.*;
import java.lang.reflect.*;
import java.nio.file.*;
public class %(launcher)s {
    public static void main(String[] args) throws Throwable {
        String input = %(input)s, output = %(output)s;
        if (!input.isEmpty()) {
            Files.copy(System.in, Paths.get(input), StandardCopyOption.REPLACE_EXISTING);
            System.setIn(new ByteArrayInputStream(new byte[0]));
        }
        if (!output.isEmpty()) {
            PrintStream judged = System.out;
            System.setOut(System.err);
            Runtime.getRuntime().addShutdownHook(new Thread(() -> {
                try {
                    Files.copy(Paths.get(output), judged);
                } catch (IOException error) {
                    judged.println("(no file " + output + ")");
                }
                judged.flush();
            }));
        }
        Method main = Class.forName(%(main)s).getDeclaredMethod("main", String[].class);
        main.setAccessible(true);
        try {
            main.invoke(null, (Object) args);
        } catch (InvocationTargetException error) {
            throw error.getCause();
        }
    }
}
"""


def write_launcher(main_class: str, input_file: str, output_file: str) -> str:
    """Return the source of a class that starts `main_class`. An empty name keeps the standard stream."""
    literals = {"main": main_class, "input": input_file, "output": output_file}
    return _SOURCE % {"launcher": LAUNCHER, **{key: json.dumps(text) for key, text in literals.items()}}
