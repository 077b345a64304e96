package javacluster.internal;

import com.sun.source.util.JavacTask;
import com.sun.tools.javac.api.JavacTaskImpl;
import com.sun.tools.javac.code.Flags;
import com.sun.tools.javac.code.Symbol;
import com.sun.tools.javac.code.Symbol.ClassSymbol;
import com.sun.tools.javac.code.Symbol.VarSymbol;
import java.io.IOException;
import java.io.Writer;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import javax.lang.model.SourceVersion;
import javax.lang.model.element.Element;
import javax.lang.model.element.ModuleElement;
import javax.lang.model.element.PackageElement;
import javax.lang.model.util.Elements;
import javax.tools.JavaCompiler;
import javax.tools.JavaFileObject;

/**
 * Examines the names of a {@link UseSearch}, so that a misspelt one is an error and not a rule without effect.
 *
 * <p>It has a javac context of its own: looking up a name leaves a symbol behind, and {@code --release} would hide names.
 */
final class ApiNames {
    /** No package, class, method or field has the name. */
    private static final String UNKNOWN = "unknown";

    /** The name is that of a constant, which is no use. */
    private static final String CONSTANT = "constant";

    /** A call through the supertype's method {@code general} is not found. */
    private static final String INHERITED = "inherited";

    record Remark(String api, String kind, String general) {}

    private final Elements elements;
    private final VisibleFiles files;
    private final Support support;
    private final TreeSet<String> packages = new TreeSet<>();

    private ApiNames(JavacTask task, VisibleFiles files, Support support) throws IOException {
        this.files = files;
        this.support = support;
        for (Element declared : ((JavacTaskImpl) task).enter()) {
            if (declared.getEnclosingElement() instanceof PackageElement home) {
                packages.add(home.getQualifiedName() + ".");
            }
        }
        elements = task.getElements();
        for (ModuleElement module : elements.getAllModuleElements()) {
            for (ModuleElement.Directive directive : module.getDirectives()) {
                if (directive instanceof ModuleElement.ExportsDirective exported) {
                    packages.add(exported.getPackage().getQualifiedName() + ".");
                }
            }
        }
    }

    /**
     * Returns the remarks on the names of a search.
     *
     * @param texts pairs of name and text; they need not compile
     */
    static List<Remark> check(
            UseSearch search, JavaCompiler javac, VisibleFiles files, Support support, List<String[]> texts)
            throws IOException {
        List<Source> sources = Source.listOf(texts);
        List<String> flags = Options.USUAL.flags(javac);
        JavacTask task = (JavacTask) javac.getTask(Writer.nullWriter(), files, diagnostic -> {}, flags, null, sources);
        ApiNames names = new ApiNames(task, files, support);
        List<Remark> remarks = new ArrayList<>();
        for (String api : search.apis()) {
            if (names.elements.getAllTypeElements(api).isEmpty() && !names.isPackage(api)) {
                remarks.addAll(names.checkMember(api));
            }
        }
        return remarks;
    }

    /** Whether a package or one of its subpackages has classes. */
    private boolean isPackage(String name) throws IOException {
        String next = packages.ceiling(name + ".");
        Set<JavaFileObject.Kind> classes = Set.of(JavaFileObject.Kind.CLASS);
        return next != null && next.startsWith(name + ".")
                || SourceVersion.isName(name) && files.ofLibraries(name, classes, true).iterator().hasNext()
                || support.hasPackage(name);
    }

    private List<Remark> checkMember(String api) {
        int dot = api.lastIndexOf('.');
        String name = api.substring(dot + 1);
        Remark remark = new Remark(api, UNKNOWN, "");
        for (Element found : elements.getAllTypeElements(api.substring(0, Math.max(dot, 0)))) {
            for (ClassSymbol type : UseScanner.listSupertypes((ClassSymbol) found)) {
                for (Symbol member : type.members().getSymbols(each -> each.name.contentEquals(name))) {
                    if (member instanceof VarSymbol field && type == found && field.getConstValue() != null) {
                        return List.of(new Remark(api, CONSTANT, ""));
                    } else if (type != found && isVirtual(member)) {
                        remark = new Remark(api, INHERITED, type.getQualifiedName() + "." + name);
                    } else if (remark != null && remark.kind.equals(UNKNOWN)) {
                        remark = null;
                    }
                }
            }
        }
        return remark == null ? List.of() : List.of(remark);
    }

    private static boolean isVirtual(Symbol member) {
        String owner = member.owner.flatName().toString();
        // Programs can't name a class of the JDK that is not public, such as AbstractStringBuilder.
        boolean isHidden = owner.startsWith("java.") && (member.owner.flags() & Flags.PUBLIC) == 0;
        return !member.isStatic() && !member.isPrivate() && !isHidden && !owner.equals("java.lang.Object");
    }
}
