package javacluster.windows;

import java.awt.Font;
import java.util.List;
import java.util.regex.Pattern;

/** Chooses the free fonts that have the kind and the width of a font of Windows or macOS. */
final class FontSubstitutes {
    private static final String SANS = "Liberation Sans";
    private static final String MONO = "Liberation Mono";

    /** The first rule whose pattern occurs in a name applies. */
    private static final List<Rule> RULES = List.of(
            new Rule("menlo|monaco|lucida.*(console|typewriter)", Font.MONOSPACED, "DejaVu Sans Mono"),
            new Rule("mono(?!type)|courier|consol|\\bcode\\b|dialoginput|terminal|fixedsys|^ocr", Font.MONOSPACED, MONO),
            new Rule("verdana|lucida (sans|grande)|arial black", Font.SANS_SERIF, "DejaVu Sans"),
            new Rule("narrow|condensed|impact|agency", Font.SANS_SERIF, "Liberation Sans Narrow", "Carlito", SANS),
            new Rule("calibri|candara|corbel|gill sans|tw cen", Font.SANS_SERIF, "Carlito", SANS),
            new Rule("sans|gothic", Font.SANS_SERIF, SANS),
            new Rule("serif|times|georgia|cambria|garamond|palatino|antiqua|bookman|baskerville|century|constantia|bodoni"
                    + "|didot|rockwell|sylfaen|sitka|perpetua", Font.SERIF, "Liberation Serif"));
    /** Windows draws the default font and all unknown ones with Arial. Tahoma and Segoe UI have nearly its width. */
    private static final Rule DEFAULT = new Rule("", Font.SANS_SERIF, SANS);
    private static final Pattern BOLD = Pattern.compile("bold|\\bblack\\b|impact");
    private static final Pattern ITALIC = Pattern.compile("italic|oblique");

    private FontSubstitutes() { }

    static Rule findRule(String lowerCaseName) {
        for (Rule rule : RULES) {
            if (rule.names().matcher(lowerCaseName).find()) {
                return rule;
            }
        }
        return DEFAULT;
    }

    /** Returns the style in a name such as "arial bold". */
    static int readStyle(String lowerCaseName) {
        int weight = BOLD.matcher(lowerCaseName).find() ? Font.BOLD : Font.PLAIN;
        return ITALIC.matcher(lowerCaseName).find() ? weight | Font.ITALIC : weight;
    }

    /** The families for some names, the best first, and the logical font that supplies the characters which they lack. */
    record Rule(Pattern names, String logicalFont, List<String> families) {
        Rule(String names, String logicalFont, String... families) {
            this(Pattern.compile(names), logicalFont, List.of(families));
        }
    }
}
