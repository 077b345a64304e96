"""Programs with the errors that beginners make most often, and the hint that each one must get."""

from typing import NamedTuple


class Case(NamedTuple):
    """A program `Main.java`, the code of its hint or empty, and words of the hint or else of javac."""

    source: str
    code: str
    words: str
    line: int = 3


def main(statements, members=""):
    """Return a program whose statements begin in line 3."""
    head = "public class Main {\n    public static void main(String[] args) {\n"
    return f"{head}        {statements}\n    }}\n{f'    {members}' if members else ''}\n}}\n"


TWICE = "static int twice(int n) { return 2 * n; }"

COMMON = {
    "unknown variable": Case(main("count = 1;"), "unknown_variable", "`count`"),
    "missing semicolon": Case(main("int n = 1"), "", "';' expected"),
    "unknown method": Case(main('System.out.printline("a");'), "unknown_method", "`printline`"),
    "unknown class": Case(
        main("Scanner in = new Scanner(System.in);"), "missing_import", "java.util.Scanner"
    ),
    "unbalanced parentheses": Case(main("System.out.println((1 + 2);"), "", "')'"),
    "missing closing brace": Case(main("if (args.length > 0) {"), "missing_brace", "`}`", 6),
    "extra closing brace": Case(main("") + "}\n", "outside_class", "too early", 7),
    "method inside a method": Case(main(TWICE), "nested_declaration", "`}`"),
    "wrong arguments": Case(main('twice("2");', TWICE), "", "String cannot be converted to int"),
    "incompatible types": Case(main('int n = "1";'), "text_as_number", "Integer.parseInt"),
    "missing return": Case(
        main("", "static int sign(int n) { if (n < 0) return -1; }"), "missing_return", "`return`", 5
    ),
    "= instead of ==": Case(main("int n = 1; if (n = 2) { }"), "assignment_as_condition", "`==`"),
    "statement outside a method": Case(main("", 'System.out.println("a");'), "outside_method", "method", 5),
    "call without parentheses": Case(main('int n = "a".length;'), "missing_parentheses", "`length()`"),
    "types in a call": Case(main("int n = 1; twice(int n);", TWICE), "type_in_call", "type"),
    "instance method from main": Case(main("greet();", "void greet() { }"), "static_context", "`greet`"),
    "uninitialized variable": Case(main("int n; n++;"), "uninitialized", "`n`"),
    "== on strings": Case(main('if (new String("a") == "a") System.out.print("same");'), "", ""),
    "ignored return value": Case(main('String s = "a"; s.toUpperCase();'), "", ""),
    "semicolon after if": Case(main("if (args.length > 0); { }"), "", ""),
}
"""Twenty errors; those without words compile."""

FURTHER = {
    "lossy conversion": Case(main("int n = 1.5;"), "lossy_conversion", "`(int)`"),
    "primitive type argument": Case(
        main("java.util.List<int> list;"), "primitive_type_argument", "`Integer`"
    ),
    "lower-case String": Case(main('string s = "a";'), "wrong_case", "`String`"),
    "lower-case System": Case(main('system.out.println("a");'), "wrong_case", "`System`"),
    "any class of the JDK": Case(
        main("Function<Long, Long> f;"), "missing_import", "java.util.function.Function"
    ),
    "the more common of two classes": Case(main("List<Long> all;"), "missing_import", "java.util.List"),
    "an own class with a name of the JDK": Case(main("Book book;"), "missing_import", "add its file"),
    "a class that is not public": Case(main("Sink sink;"), "unknown_class", "`Sink`"),
    "class as a qualifier": Case(main("Arrays.sort(args);"), "missing_import", "java.util.Arrays"),
    "layout of NetBeans' form editor": Case(
        main("Object layout = new org.netbeans.lib.awtextra.AbsoluteLayout();"),
        "absolute_layout",
        "`AbsoluteLayout.jar`",
    ),
    "own class": Case(main("Dog dog;"), "unknown_class", "`Dog`"),
    "length of an array": Case(main("int n = args.length();"), "array_length", "`length`"),
    "length of a list": Case(
        main("var a = java.util.List.of(1); int n = a.length;"), "collection_size", "`size()`"
    ),
    "length() of a map": Case(
        main("int n = new java.util.HashMap<String, int[]>().length();"), "collection_size", "`size()`"
    ),
    "size of an array as a field": Case(main("int n = args.size;"), "array_length", "`length`"),
    "size of a string": Case(main('int n = "a".size;'), "missing_parentheses", "`length()`"),
    "size of an array": Case(main("int n = args.size();"), "array_length", "`length`"),
    "method as a field": Case(main("int n = new java.util.Stack<Long>().size;"), "unknown_field", "`size()`"),
    "= on strings": Case(main('String s; if (s = "a") { }'), "assignment_as_condition", "`equals(...)`"),
    "=> as an operator": Case(main("if (args.length => 1) { }"), "reversed_operator", "`>=`"),
    "variable of a loop": Case(main("for (int i = 0; i < 1; i++) { } i++;"), "unknown_variable", "loop"),
    "tabs before the error": Case(main("\t\tint n = 1; if (n = 2) { }"), "assignment_as_condition", "`==`"),
    "assignment outside a method": Case(main("", "n = 1;"), "outside_method", "method", 5),
    "missing new": Case(main("Object o = Object();"), "unknown_method", "`new Object("),
    "instance field from main": Case(main("n++;", "int n;"), "static_context", "`n`"),
    "else after a semicolon": Case(main("if (true); { } else { }"), "else_without_if", "`;`"),
    "missing return type": Case(main("", "greet() { }"), "missing_return_type", "`void`", 5),
    "semicolon after a header": Case(main("", "void greet(); { }"), "semicolon_after_header", "`;`", 5),
    "string in single quotes": Case(main("String s = 'hello';"), "single_quotes", "double quotes"),
    "typographic quotes": Case(main("String s = \u201ca\u201d;"), "typographic_quotes", "straight"),
    "no-break spaces": Case(main("\u00a0\u00a0int n = 1;"), "invisible_character", "U+00A0"),
    "dash for minus": Case(main("int n = 2 \u2013 1;"), "typographic_dash", "`-`"),
    "multiplication sign": Case(main("int n = 2 \u00d7 1;"), "foreign_character", "U+00D7"),
    "reversed operator": Case(main("if (args.length =< 1) { }"), "reversed_operator", "`<=`"),
    "loop outside a method": Case(main("", "for (;;) { }"), "outside_method", "method", 5),
    "keyword as a name": Case(main("int class = 1;"), "", "not a statement"),
    "unclosed string": Case(main('String s = "a;'), "", "unclosed string literal"),
    "wrong number of arguments": Case(main("twice();", TWICE), "", "differ in length"),
    "unimplemented method": Case(main("", "class A implements Runnable { }"), "", "does not override", 5),
    "checked exception": Case(main("Thread.sleep(1);"), "", "must be caught"),
}

LOOKALIKES = {
    "number as a condition": main("int n = 1; if (n) { }"),
    "number as a condition after an assignment": main("int n; if ((n = 1) + 1) { }"),
    "number in a boolean": main("boolean b = 1;"),
    "this in main": main("Object o = this;"),
    "inner class in main": main("new A();", "class A { }"),
    "instance method of the JDK": main("String.length();"),
    "static local variable": main("static int n = 1;"),
    "fraction as an index": main("String s = args[1.5];"),
    "string as an index": main('String s = args["1"];'),
    "fraction as an argument": main("int n = twice(1.5);", TWICE),
    "string as an argument": main('int n = twice("2");', TWICE),
    "type as a value": main("int n = int;"),
    "unclosed character": main("char c = 'a;"),
    "unclosed comment": main("/* a"),
    "parameter without a type": main("", "void f(n) { }"),
    "abstract method without a body": main("", "void greet();"),
    "unassigned final field": main("", "final int n; Main() { }"),
    "text as a character": main('char c = "a";'),
    "unknown package": "import org.absent.A;\n" + main(""),
    "unknown class of a package": "import java.util.Scaner;\n" + main(""),
    "misspelt keyword": "public Class Main { }\n",
    "import after a class": main("") + "import java.util.List;\n",
}
"""Errors for which any of the hints would be wrong."""

WITHOUT_STATIC = """public class Main {
    /** The method main(...) greets. */
    public void main(String[] args)
    {
        // static void main(String[] args)
        System.out.println("hello");
    }
}
"""
SHORT_MAIN = 'class Main {\n    void main() {\n        System.out.println("hello");\n    }\n}\n'
COMPACT = 'void main() {\n    IO.println("hello");\n}\n'
