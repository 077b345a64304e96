package javacluster.internal;

import com.sun.source.tree.AnnotationTree;
import com.sun.source.tree.BlockTree;
import com.sun.source.tree.CaseTree;
import com.sun.source.tree.ClassTree;
import com.sun.source.tree.CompilationUnitTree;
import com.sun.source.tree.ErroneousTree;
import com.sun.source.tree.ExpressionTree;
import com.sun.source.tree.IdentifierTree;
import com.sun.source.tree.ImportTree;
import com.sun.source.tree.MemberReferenceTree;
import com.sun.source.tree.MemberSelectTree;
import com.sun.source.tree.MethodTree;
import com.sun.source.tree.NewClassTree;
import com.sun.source.tree.Scope;
import com.sun.source.tree.SwitchExpressionTree;
import com.sun.source.tree.SwitchTree;
import com.sun.source.tree.Tree;
import com.sun.source.tree.VariableTree;
import com.sun.source.util.JavacTask;
import com.sun.source.util.TreePath;
import com.sun.source.util.TreePathScanner;
import com.sun.source.util.Trees;
import com.sun.tools.javac.api.JavacTaskImpl;
import com.sun.tools.javac.code.Symbol;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import javax.lang.model.element.Element;
import javax.lang.model.element.ElementKind;
import javax.lang.model.element.Modifier;
import javax.lang.model.element.TypeElement;
import javax.lang.model.element.TypeParameterElement;
import javax.lang.model.type.DeclaredType;
import javax.lang.model.type.IntersectionType;
import javax.lang.model.type.TypeKind;
import javax.lang.model.type.TypeMirror;
import javax.lang.model.type.TypeVariable;
import javax.lang.model.util.Elements;

/** Finds the names that may stand in place of {@link Cursor#MARKER}, the nearest declarations first. */
final class Completer {
    private static final String PRIMITIVES = "int double boolean char long float byte short";
    private static final String IN_CODE = "new return if else for while true false null break continue switch case "
            + "default do try catch finally throw final var instanceof assert yield synchronized";
    private static final String IN_DECLARATIONS = "public private protected static void final class interface enum "
            + "record abstract extends implements throws import package default sealed permits synchronized "
            + "volatile transient";

    /** javac's flag for the class of a compact source file, which imports {@code java.base} from JDK 23 on. */
    private static final long IMPLICIT_CLASS = Runtime.version().feature() >= 23 ? 1 << 19 : 0;

    private final JavacTask task;
    private final Trees trees;
    private final Elements elements;
    private final ClassIndex index;
    private final String prefix;
    private final Candidates candidates;
    private List<ClassIndex.Entry> declared;
    private TreePath path;
    private Scope scope;

    /** The outermost class around the cursor; null outside of classes. */
    private Element topLevel;

    Completer(JavacTask task, ClassIndex index, String prefix) {
        this.task = task;
        this.index = index;
        this.prefix = prefix;
        trees = Trees.instance(task);
        elements = task.getElements();
        candidates = new Candidates(prefix);
    }

    /** Returns no completions where the marker is no reference: in comments, literals and declared names. */
    Map<String, Object> complete(Source marked) throws IOException {
        Iterable<? extends CompilationUnitTree> units = task.parse();
        declared = ClassIndex.listDeclared(units);
        for (CompilationUnitTree unit : units) {
            if (unit.getSourceFile().getName().equals(marked.getName())) {
                new MarkerFinder().scan(unit, null);
            }
        }
        if (path != null) {
            attribute();
            addCandidates();
        }
        return candidates.toResult();
    }

    /** Attributes only the class around the cursor: of the others, the signatures are enough. */
    private void attribute() throws IOException {
        JavacTaskImpl steps = (JavacTaskImpl) task;
        steps.enter();
        for (TreePath at = path; at.getParentPath() != null; at = at.getParentPath()) {
            if (at.getLeaf() instanceof ClassTree && at.getParentPath().getParentPath() == null) {
                topLevel = trees.getElement(at);
            }
        }
        if (topLevel != null) {
            steps.analyze(List.of(topLevel));
        }
        scope = trees.getScope(topLevel == null ? new TreePath(path.getCompilationUnit()) : path);
    }

    private void addCandidates() {
        Tree parent = path.getParentPath().getLeaf();
        if (path.getLeaf() instanceof MemberSelectTree select) {
            addQualified(select.getExpression(), false);
        } else if (path.getLeaf() instanceof MemberReferenceTree reference) {
            addQualified(reference.getQualifierExpression(), true);
        } else if (parent instanceof ImportTree) {
            addPackageMembers("");
            candidates.addKeywords("static");
        } else if (parent instanceof AnnotationTree) {
            addClasses(kind -> kind == ElementKind.ANNOTATION_TYPE);
        } else if (!addEnumLabels()) {
            boolean isCreated = parent instanceof NewClassTree creation && creation.getIdentifier() == path.getLeaf();
            boolean inCode = isInCode();
            if (!isCreated) {
                if (inCode) {
                    addVariablesAndMethods();
                }
                candidates.addKeywords(inCode ? IN_CODE : IN_DECLARATIONS);
            }
            candidates.addKeywords(PRIMITIVES);
            addClasses(kind -> true);
            if (!prefix.isEmpty()) {
                addPackageMembers("");
            }
        }
    }

    /** Whether the cursor is in a body, an initializer or an annotation's argument, and not in a signature. */
    private boolean isInCode() {
        Tree child = null;
        for (Tree tree : path) {
            if (tree instanceof BlockTree
                    || tree instanceof AnnotationTree
                    || tree instanceof VariableTree variable && variable.getInitializer() == child) {
                return true;
            }
            if (tree instanceof ClassTree) {
                break;
            }
            child = tree;
        }
        return false;
    }

    private void addQualified(ExpressionTree qualifier, boolean isReference) {
        TreePath qualifierPath = new TreePath(path, qualifier);
        TypeMirror type = trees.getTypeMirror(qualifierPath);
        Element element = trees.getElement(qualifierPath);
        String name = qualifier.toString();
        if (type == null || type.getKind() == TypeKind.ERROR || type.getKind() == TypeKind.PACKAGE) {
            // A package, a class in an import declaration, or a class whose import is still missing.
            element = findClass(name);
            if (element == null) {
                addPackageMembers(name);
                return;
            }
            type = element.asType();
        }
        boolean isName = qualifier instanceof IdentifierTree || qualifier instanceof MemberSelectTree;
        boolean isType = qualifier.getKind() == Tree.Kind.PRIMITIVE_TYPE
                || qualifier.getKind() == Tree.Kind.ARRAY_TYPE
                || isName && element instanceof TypeElement;
        if (isReference) {
            addMembers(type, member -> member.getKind() == ElementKind.METHOD && (isType || !isStatic(member)));
            candidates.addKeywords(isType ? "new" : "");
        } else if (isType) {
            addMembers(type, member -> isStatic(member) || member instanceof TypeElement);
            candidates.addKeywords(isEnclosing(element) ? "class this" : "class");
        } else {
            if (type.getKind() == TypeKind.ARRAY) {
                candidates.addField("length", "int");
            }
            addMembers(type, member -> !isStatic(member) && !(member instanceof TypeElement));
            addMembers(type, member -> isStatic(member) && member.getEnclosingElement().getKind().isClass()
                    && !(member instanceof TypeElement));
        }
    }

    private TypeElement findClass(String name) {
        for (ClassIndex.Entry entry : index.entries()) {
            if (entry.name().equals(name)) {
                return elements.getTypeElement(entry.qualifiedName());
            }
        }
        return name.contains(".") ? elements.getTypeElement(name) : null;
    }

    private boolean isEnclosing(Element type) {
        Element at = scope.getEnclosingClass();
        while (at != null && at != type) {
            at = at.getEnclosingElement();
        }
        return at != null;
    }

    private void addMembers(TypeMirror type, Predicate<Element> isWanted) {
        if (type.getKind() == TypeKind.TYPEVAR) {
            addMembers(((TypeVariable) type).getUpperBound(), isWanted);
        } else if (type.getKind() == TypeKind.INTERSECTION) {
            ((IntersectionType) type).getBounds().forEach(bound -> addMembers(bound, isWanted));
        } else if (type.getKind() == TypeKind.ARRAY) {
            TypeMirror object = elements.getTypeElement("java.lang.Object").asType();
            for (Element member : listMembers((DeclaredType) object)) {
                boolean isPublic = member.getModifiers().contains(Modifier.PUBLIC);
                if (isWanted.test(member) && (isPublic || member.getSimpleName().contentEquals("clone"))) {
                    add(member, member.asType());
                }
            }
        } else if (type instanceof DeclaredType site && type.getKind() != TypeKind.ERROR) {
            boolean isSuper = path.getLeaf() instanceof MemberSelectTree select
                    && select.getExpression() instanceof IdentifierTree qualifier
                    && qualifier.getName().contentEquals("super");
            for (Element member : listMembers(site)) {
                boolean isInherited = isSuper && member.getModifiers().contains(Modifier.PROTECTED);
                if (isWanted.test(member) && (isInherited || trees.isAccessible(scope, member, site))) {
                    add(member, task.getTypes().asMemberOf(site, member));
                }
            }
        }
    }

    /** Lists the members that match the prefix: the sources' own, the JDK's by usage, and last those of {@code Object}. */
    private List<Element> listMembers(DeclaredType site) {
        List<Element> members = new ArrayList<>();
        for (Element member : elements.getAllMembers((TypeElement) site.asElement())) {
            Element owner = member.getEnclosingElement();
            boolean isNotInherited = member.getKind() == ElementKind.METHOD
                    && isStatic(member)
                    && owner.getKind().isInterface()
                    && owner != site.asElement();
            if (candidates.matches(member.getSimpleName()) && !isNotInherited) {
                members.add(member);
            }
        }
        Map<String, Double> owners = Usage.weighOwners(site);
        Map<Element, Double> scores = new HashMap<>();
        for (Element member : members) {
            Element owner = member.getEnclosingElement();
            boolean isOwn = trees.getTree(owner) != null;
            boolean isGeneral = owner.toString().equals("java.lang.Object");
            scores.put(member, isOwn ? Double.MAX_VALUE : isGeneral ? -1 : Usage.score(owners, member.getSimpleName()));
        }
        members.sort(Comparator.comparing((Element each) -> -scores.get(each))
                .thenComparing(each -> each.getSimpleName().toString())
                .thenComparing(each -> each.getEnclosingElement() != site.asElement()));
        return members;
    }

    private void add(Element element, TypeMirror type) {
        if (isType(element)) {
            String owner = element instanceof TypeElement ? element.getEnclosingElement().toString() : "";
            candidates.addClass(element.getSimpleName().toString(), element.getKind(), owner);
        } else {
            candidates.addMember(element, type);
        }
    }

    private void addPackageMembers(String name) {
        Set<String> packages = new TreeSet<>(index.packages());
        for (List<ClassIndex.Entry> entries : List.of(declared, index.entries())) {
            for (ClassIndex.Entry entry : entries) {
                if (!name.isEmpty() && entry.owner().equals(name) && entry.isPublic()) {
                    candidates.addClass(entry.name(), entry.kind(), name);
                }
            }
        }
        declared.forEach(entry -> packages.add(entry.owner()));
        String start = name.isEmpty() ? "" : name + ".";
        for (String each : packages) {
            if (each.startsWith(start)) {
                int end = each.indexOf('.', start.length());
                candidates.addPackage(each.substring(start.length(), end < 0 ? each.length() : end));
            }
        }
    }

    /** Adds the constants if the cursor is a label of a switch on an enum; returns whether it is. */
    private boolean addEnumLabels() {
        TreePath at = path.getParentPath();
        if (at.getLeaf().getKind().name().equals("CONSTANT_CASE_LABEL")) { // from JDK 21 on
            at = at.getParentPath();
        }
        if (!(at.getLeaf() instanceof CaseTree label) || !label.getExpressions().contains(path.getLeaf())) {
            return false;
        }
        at = at.getParentPath();
        Tree selector = at.getLeaf() instanceof SwitchTree statement
                ? statement.getExpression()
                : ((SwitchExpressionTree) at.getLeaf()).getExpression();
        TypeMirror type = trees.getTypeMirror(new TreePath(at, selector));
        if (!(type instanceof DeclaredType site) || site.asElement().getKind() != ElementKind.ENUM) {
            return false;
        }
        addMembers(type, member -> member.getKind() == ElementKind.ENUM_CONSTANT);
        return true;
    }

    private void addVariablesAndMethods() {
        for (Element element : listLocals()) {
            if (!isType(element) && !element.getKind().isField() && element.getKind() != ElementKind.METHOD) {
                add(element, element.asType());
            }
        }
        addEnclosingMembers(member -> !isType(member), true);
        addImported(member -> !isType(member));
    }

    /**
     * Adds what the import declarations name; returns the packages that they import on demand.
     *
     * <p>javac's scope of the imports is not used, because listing it reads all classes of those packages.
     */
    private Set<String> addImported(Predicate<Element> isWanted) {
        Set<String> packages = new HashSet<>();
        TreePath unit = new TreePath(path.getCompilationUnit());
        for (ImportTree declaration : path.getCompilationUnit().getImports()) {
            if (!(declaration.getQualifiedIdentifier() instanceof MemberSelectTree select) || isModule(declaration)) {
                continue;
            }
            boolean isOnDemand = select.getIdentifier().contentEquals("*");
            if (!declaration.isStatic() && !isOnDemand) {
                Element type = trees.getElement(new TreePath(unit, select));
                if (type != null && type.asType().getKind() == TypeKind.DECLARED && isWanted.test(type)) {
                    add(type, null);
                }
            } else if (trees.getElement(new TreePath(unit, select.getExpression())) instanceof TypeElement owner) {
                addMembers(owner.asType(), member -> (declaration.isStatic() ? isStatic(member) : isType(member))
                        && (isOnDemand || member.getSimpleName().equals(select.getIdentifier()))
                        && isWanted.test(member));
            } else if (!declaration.isStatic()) {
                packages.add(select.getExpression().toString());
            }
        }
        return packages;
    }

    private static boolean isModule(ImportTree declaration) {
        return declaration.toString().strip().startsWith("import module ");
    }

    /** Adds the members of the classes around the cursor, and in code {@code this}; in a static context, only static ones. */
    private void addEnclosingMembers(Predicate<Element> isWanted, boolean inCode) {
        boolean inStatic = false;
        for (TreePath at = path; at.getParentPath() != null; at = at.getParentPath()) {
            Tree tree = at.getLeaf();
            if (tree instanceof ClassTree && trees.getElement(at) instanceof TypeElement type) {
                if (type.asType() instanceof DeclaredType site) {
                    for (Element member : listMembers(site)) {
                        boolean isUsable = !inStatic || isStatic(member) || member instanceof TypeElement;
                        if (isUsable && isWanted.test(member)) {
                            add(member, task.getTypes().asMemberOf(site, member));
                        }
                    }
                }
                if (!inStatic && inCode) {
                    candidates.addKeywords("this super");
                }
                inStatic |= isStatic(type);
            } else if (tree instanceof BlockTree block) {
                inStatic |= block.isStatic();
            } else if (tree instanceof MethodTree || tree instanceof VariableTree) {
                Element member = trees.getElement(at);
                inStatic |= member != null && isStatic(member);
            }
        }
    }

    /** Lists the names that match the prefix and are declared in the classes and blocks around the cursor. */
    private List<Element> listLocals() {
        List<Element> found = new ArrayList<>();
        for (Scope at = scope; at != null && at.getEnclosingClass() != null; at = at.getEnclosingScope()) {
            for (Element element : at.getLocalElements()) {
                if (candidates.matches(element.getSimpleName())) {
                    found.add(element);
                }
            }
        }
        return found;
    }

    /** Adds classes in the order in which they shadow each other, and then those that need an import. */
    private void addClasses(Predicate<ElementKind> isWanted) {
        Predicate<Element> isWantedType = element -> isType(element) && isWanted.test(element.getKind());
        listLocals().stream().filter(isWantedType).forEach(element -> add(element, null));
        addEnclosingMembers(isWantedType, false);
        Set<String> packages = addImported(isWantedType);
        packages.add("java.lang");
        Set<String> modules = listImportedModules();
        String ownPackage = Syntax.packageOf(path.getCompilationUnit());
        List<ClassIndex.Entry> importable = new ArrayList<>();
        for (List<ClassIndex.Entry> entries : List.of(declared, index.entries())) {
            for (ClassIndex.Entry entry : entries) {
                String owner = entry.owner();
                boolean isAccessible = owner.equals(ownPackage) || entry.isPublic() && !owner.isEmpty();
                if (!isAccessible || !candidates.matches(entry.name()) || !isWanted.test(entry.kind())) {
                    continue;
                }
                boolean inModule = modules.contains(entry.module()) && index.packages().contains(owner);
                if (owner.equals(ownPackage) || packages.contains(owner) || inModule) {
                    candidates.addClass(entry.name(), entry.kind(), owner);
                } else {
                    importable.add(entry);
                }
            }
        }
        candidates.incomplete = prefix.isEmpty();
        if (!prefix.isEmpty()) {
            importable.forEach(candidates::addImportable);
        }
    }

    private Set<String> listImportedModules() {
        Set<String> modules = new HashSet<>();
        for (ImportTree declaration : path.getCompilationUnit().getImports()) {
            if (isModule(declaration)) {
                modules.add(declaration.getQualifiedIdentifier().toString());
            }
        }
        if (topLevel instanceof Symbol symbol && (symbol.flags() & IMPLICIT_CLASS) != 0) {
            modules.add("java.base");
        }
        return modules;
    }

    private static boolean isType(Element element) {
        return element instanceof TypeElement || element instanceof TypeParameterElement;
    }

    private static boolean isStatic(Element element) {
        return element.getModifiers().contains(Modifier.STATIC);
    }

    /** Sets {@link #path} to the reference that has the marker as its name. */
    private final class MarkerFinder extends TreePathScanner<Void, Void> {
        private void check(CharSequence name) {
            if (path == null && Cursor.MARKER.contentEquals(name)) {
                path = getCurrentPath();
            }
        }

        @Override
        public Void visitIdentifier(IdentifierTree tree, Void unused) {
            check(tree.getName());
            return null;
        }

        @Override
        public Void visitMemberSelect(MemberSelectTree tree, Void unused) {
            check(tree.getIdentifier());
            return super.visitMemberSelect(tree, unused);
        }

        @Override
        public Void visitMemberReference(MemberReferenceTree tree, Void unused) {
            check(tree.getName());
            return super.visitMemberReference(tree, unused);
        }

        @Override
        public Void visitErroneous(ErroneousTree tree, Void unused) {
            return scan(tree.getErrorTrees(), unused);
        }
    }
}
