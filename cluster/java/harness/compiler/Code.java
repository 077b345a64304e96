package javacluster.internal;

import java.util.Arrays;

/**
 * The code of a source, with spaces in place of comments and literals; line ends stay.
 *
 * <p>It takes any text, in linear time, by the rules of {@code cluster/source/declarations.py}. Search this, never the source.
 */
final class Code {
    private static final int HEX_DIGITS = 4;

    /** The text with Unicode escapes translated (JLS 3.3), and the offset of each character in the source. */
    private final char[] characters;
    private final int[] offsets;
    private int length;

    private Code(String source) {
        characters = new char[source.length()];
        offsets = new int[source.length()];
        translate(source);
        String text = new String(characters, 0, length);
        for (int at = 0; at < length; ) {
            int end = endOfToken(text, at);
            for (int next = at; next < end; next++) {
                characters[next] = isLineEnd(characters[next]) ? characters[next] : ' ';
            }
            at = Math.max(end, at + 1);
        }
    }

    /** Returns the code for reading names. */
    static String of(String source) {
        Code code = new Code(source);
        return new String(code.characters, 0, code.length);
    }

    /** Returns the code with the offsets of the source: spaces follow a translated Unicode escape. */
    static String aligned(String source) {
        Code code = new Code(source);
        char[] aligned = new char[source.length()];
        Arrays.fill(aligned, ' ');
        for (int at = 0; at < code.length; at++) {
            aligned[code.offsets[at]] = code.characters[at];
        }
        return new String(aligned);
    }

    private void translate(String source) {
        boolean escaped = false;
        for (int at = 0; at < source.length(); length++) {
            char character = source.charAt(at);
            offsets[length] = at;
            int end = character == '\\' && !escaped ? endOfEscape(source, at) : at;
            escaped = character == '\\' && !escaped && end == at;
            characters[length] = end > at ? (char) Integer.parseInt(source, end - HEX_DIGITS, end, 16) : character;
            at = Math.max(end, at + 1);
        }
    }

    /** Returns {@code from} if no Unicode escape begins there. */
    private static int endOfEscape(String source, int from) {
        int digits = from + 1;
        while (digits < source.length() && source.charAt(digits) == 'u') {
            digits++;
        }
        if (digits == from + 1 || digits + HEX_DIGITS > source.length()) {
            return from;
        }
        for (int at = digits; at < digits + HEX_DIGITS; at++) {
            if (Character.digit(source.charAt(at), 16) < 0) {
                return from;
            }
        }
        return digits + HEX_DIGITS;
    }

    /** Returns {@code from} if no comment or literal begins there. */
    private static int endOfToken(String text, int from) {
        char first = text.charAt(from);
        if (first == '"' || first == '\'') {
            String quote = text.startsWith("\"\"\"", from) ? "\"\"\"" : String.valueOf(first);
            return endOfLiteral(text, quote, from + quote.length());
        }
        if (first == '/' && text.startsWith("/*", from)) {
            int end = text.indexOf("*/", from + 2);
            return end < 0 ? text.length() : end + 2;
        }
        return first == '/' && text.startsWith("//", from) ? findLineEnd(text, from) : from;
    }

    /** Only a text block has several lines. */
    private static int endOfLiteral(String text, String quote, int from) {
        for (int at = from; at < text.length(); at++) {
            if (text.startsWith(quote, at)) {
                return at + quote.length();
            } else if (isLineEnd(text.charAt(at)) && quote.length() == 1) {
                return at;
            } else if (text.charAt(at) == '\\' && at + 1 < text.length() && !isLineEnd(text.charAt(at + 1))) {
                at++;
            }
        }
        return text.length();
    }

    static int findLineEnd(String text, int at) {
        while (at < text.length() && !isLineEnd(text.charAt(at))) {
            at++;
        }
        return at;
    }

    static boolean isLineEnd(char character) {
        return character == '\n' || character == '\r';
    }
}
