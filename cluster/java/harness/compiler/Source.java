package javacluster.internal;

import java.net.URI;
import java.net.URISyntaxException;
import java.util.ArrayList;
import java.util.List;
import javax.lang.model.SourceVersion;
import javax.tools.JavaFileObject;
import javax.tools.SimpleJavaFileObject;

/** A source in memory. One that came without a name may have public classes of any names. */
class Source extends SimpleJavaFileObject {
    /** Of the addresses of all files in memory, sources and classes. */
    static final String SCHEME = "memory";

    final String text;
    private final String name;
    private boolean named;

    Source(String name, String text) {
        this(name, text, !name.isEmpty());
    }

    /** @param named whether its public class must be called like it. */
    Source(String name, String text, boolean named) {
        super(uri("Main.java"), JavaFileObject.Kind.SOURCE);
        this.text = text;
        this.named = named;
        this.name = name.isEmpty() ? FileName.of(text) : name;
    }

    /** Returns new sources, in a list that may be changed, for pairs of name and text. */
    static List<Source> listOf(List<String[]> texts) {
        List<Source> sources = new ArrayList<>();
        texts.forEach(text -> sources.add(new Source(text[0], text[1])));
        return sources;
    }

    /** From now on, its public classes may have any names. */
    void letNameDiffer() {
        named = false;
    }

    static URI uri(String name) {
        try {
            return new URI(SCHEME, null, "/" + name, null);
        } catch (URISyntaxException strange) {
            return URI.create(SCHEME + ":///Source.java");
        }
    }

    @Override
    public URI toUri() {
        return uri(name);
    }

    @Override
    public String getName() {
        return name;
    }

    @Override
    public boolean isNameCompatible(String simpleName, Kind kind) {
        if (named) {
            return kind == Kind.SOURCE && name.substring(name.lastIndexOf('/') + 1).equals(simpleName + ".java");
        }
        return kind == Kind.SOURCE && SourceVersion.isIdentifier(simpleName); // `module-info` is none
    }

    @Override
    public CharSequence getCharContent(boolean ignoreEncodingErrors) {
        return text;
    }
}
