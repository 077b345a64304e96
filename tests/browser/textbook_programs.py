"""Ten programs as a first course's book prints them, for typing. Some words are followed by a tab."""

from __future__ import annotations

import re

_PROGRAMS = r'''
public class Hello {
    // Don't forget step 1) :-(
    public static void main(String[] args) {
        System.out.println("Say \"hi (twice\"" + '\'' + '(');
    }
}
---
public class Parity {
    static void show(int number) {
        if (number % 2 == 0)
            System.out.println("yes");
        else
            System.out.println("no");
    }
}
---
public class Countdown {
    static void count(int left) {
        do {
            left--;
        } while (left > 0);
    }
}
---
public class Parser {
    static int parse(String text) throws Exception {
        try {
            return Integer.parseInt(text);
        } finally {
            System.out.println("");
        }
    }
}
---
public class Leap {
    static boolean test(int year, int years) {
        boolean leap = true
            && years > year
            && year % 4 == 0;
        int	days = year	+ years;
        return leap;
    }
}
---
public class Grid {
    int[][] cells = {
        {1, 2},
        {3, 4}
    };

    int first() { return cells[0][0]; }
}
---
public enum Day {
    MONDAY,
    SUNDAY;

    int hours() {
        switch (this) {
            case SUNDAY:
                return 0;
            default:
                return 8;
        }
    }
}
---
/**
 * A circle's area (in square units.
 */
public class Circle implements Shape {
    @Override
    public double area() {
        double	result = Math.E	* 0;
        return Math.PI;
    }
}

interface Shape {
    double area();
}
---
import java.util.List;

public class Names {
    void greet(List<String> names) {
        names.forEach(name -> {
            System.out.println(name
                .trim());
        });
    }
}
---
public class Poem {
    String text = """
        Roses (are "red"
        """;

    Poem() {
    }
}
'''

SAME_LINE = [program.strip() for program in _PROGRAMS.split("---")]
NEXT_LINE = [
    re.sub(r"(?m)^( *)(.*) \{$", r"\1\2\n\1{", re.sub(r"(?m)^( *)\} ", r"\1}\n\1", program))
    for program in SAME_LINE
]
"""The same programs with each brace of a block on a line of its own."""
