package javacluster.windows;

import java.awt.Font;
import java.lang.reflect.Constructor;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import sun.awt.FcFontManager;
import sun.font.CompositeFont;
import sun.font.Font2D;
import sun.font.FontManagerFactory;
import sun.font.PhysicalFont;

/** Replaces missing and logical fonts with {@link FontSubstitutes}. The JDK does not ask Fontconfig for its aliases. */
final class SubstitutingFontManager extends FcFontManager {
    /** Static, because the constructor of the superclass may already look for a font. */
    private static final Map<String, Font2D> FONTS = new ConcurrentHashMap<>();

    static void install() throws ReflectiveOperationException {
        try {
            Internals.findField(FontManagerFactory.class, "instance").set(null, new SubstitutingFontManager());
        } catch (RuntimeException | InternalError | LinkageError noFonts) {
            // The JDK's own manager fails too, and the self-test reports the missing fonts.
        }
    }

    @Override
    public Font2D findFont2D(String name, int style, int fallback) {
        // The JDK's own look-ups, such as for the parts of a logical font, have other fallbacks.
        if (name == null || fallback != LOGICAL_FALLBACK) {
            return super.findFont2D(name, style, fallback);
        }
        String key = name.concat(Integer.toString(style));
        Font2D font = FONTS.get(key);
        if (font == null) {
            font = chooseFont(name, style);
            FONTS.put(key, font);
        }
        return font;
    }

    /** Lets a font that the program brings replace its substitute. */
    @Override
    public boolean registerFont(Font font) {
        boolean registered = super.registerFont(font);
        FONTS.clear();
        return registered;
    }

    private Font2D chooseFont(String name, int wantedStyle) {
        Font2D installed = super.findFont2D(name, wantedStyle, NO_FALLBACK);
        if (installed instanceof PhysicalFont) {
            return installed;
        }
        String lowerCaseName = name.toLowerCase(Locale.ROOT);
        int style = wantedStyle | FontSubstitutes.readStyle(lowerCaseName);
        FontSubstitutes.Rule rule = FontSubstitutes.findRule(lowerCaseName);
        CompositeFont logical = (CompositeFont) super.findFont2D(rule.logicalFont(), style, NO_FALLBACK);
        for (String family : rule.families()) {
            if (super.findFont2D(family, style, NO_FALLBACK) instanceof PhysicalFont substitute) {
                return installed == null
                        ? combine(substitute, logical, name, name)
                        : combine(substitute, logical, installed.getFamilyName(null), installed.getFontName(null));
            }
        }
        return installed == null ? logical : installed;
    }

    /** Returns a font with a fallback for emoji. Swing's text components find it again by its family name. */
    private static Font2D combine(PhysicalFont first, CompositeFont fallback, String familyName, String fullName) {
        try {
            Constructor<CompositeFont> constructor =
                    CompositeFont.class.getDeclaredConstructor(PhysicalFont.class, CompositeFont.class);
            constructor.setAccessible(true);
            Font2D font = constructor.newInstance(first, fallback);
            Internals.findField(Font2D.class, "familyName").set(font, familyName);
            Internals.findField(Font2D.class, "fullName").set(font, fullName);
            return font;
        } catch (ReflectiveOperationException failure) {
            throw new IllegalStateException("The fonts of this JDK are not supported", failure);
        }
    }
}
