package dev.pagetwin.checker.model.proof;

import static dev.pagetwin.checker.model.proof.UnsupportedJava.refuseIf;

import com.sun.source.tree.BlockTree;
import com.sun.source.tree.ClassTree;
import com.sun.source.tree.CompilationUnitTree;
import com.sun.source.tree.MethodTree;
import com.sun.source.tree.Tree;
import com.sun.source.tree.VariableTree;
import com.sun.source.util.JavacTask;
import com.sun.source.util.TreePath;
import com.sun.source.util.TreePathScanner;
import com.sun.source.util.Trees;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import javax.lang.model.element.Element;
import javax.lang.model.element.ElementKind;
import javax.lang.model.element.ExecutableElement;
import javax.lang.model.element.Modifier;
import javax.lang.model.element.TypeElement;
import javax.lang.model.type.TypeKind;
import javax.lang.model.type.TypeMirror;
import javax.lang.model.util.ElementFilter;
import javax.tools.Diagnostic;
import javax.tools.DiagnosticCollector;
import javax.tools.JavaCompiler;
import javax.tools.JavaFileObject;
import javax.tools.StandardJavaFileManager;
import javax.tools.ToolProvider;

/** A core and its lemmas as javac has read them, with each method sorted by its role. */
final class CoreSource implements AutoCloseable {
    static final class DoesNotCompile extends RuntimeException {
        private static final long serialVersionUID = 1L;

        DoesNotCompile(String error) {
            super(error);
        }
    }

    final TypeElement core;
    final List<ExecutableElement> steps = new ArrayList<>();

    /** The core's invariants, then the lemmas. The induction treats them alike. */
    final List<ExecutableElement> invariants = new ArrayList<>();

    /** The core's other methods that are not private. No step covers their effects, so they must have none. */
    final List<ExecutableElement> queries = new ArrayList<>();

    private final StandardJavaFileManager files;
    private final Trees trees;
    private final Map<Tree, TreePath> paths = new IdentityHashMap<>();

    CoreSource(Path coreFile, Path lemmaFile) throws IOException {
        JavaCompiler javac = ToolProvider.getSystemJavaCompiler();
        files = javac.getStandardFileManager(null, null, StandardCharsets.UTF_8);
        DiagnosticCollector<JavaFileObject> diagnostics = new DiagnosticCollector<>();
        List<String> options = List.of("-proc:none", "-cp", System.getProperty("java.class.path"));
        JavacTask task = (JavacTask)
                javac.getTask(null, files, diagnostics, options, null, files.getJavaFileObjects(coreFile, lemmaFile));
        trees = Trees.instance(task);
        try {
            List<CompilationUnitTree> units = new ArrayList<>();
            task.parse().forEach(units::add);
            // The analysis adds the implicit members of records, so the explicit ones are checked before it.
            units.forEach(unit -> unit.getTypeDecls().forEach(CoreSource::checkMembers));
            task.analyze();
            for (Diagnostic<?> diagnostic : diagnostics.getDiagnostics()) {
                if (diagnostic.getKind() == Diagnostic.Kind.ERROR) {
                    throw new DoesNotCompile(diagnostic.toString());
                }
            }
            core = index(units.get(0));
            sortMethodsOfCore();
            addLemmas(index(units.get(1)));
        } catch (RuntimeException e) {
            files.close();
            throw e;
        }
    }

    /** The formulas take a record for nothing but its components. */
    private static void checkMembers(Tree declaration) {
        if (!(declaration instanceof ClassTree type)) {
            return;
        }
        List<String> implicit = new ArrayList<>(List.of("<init>", "equals", "hashCode"));
        for (Tree member : type.getMembers()) {
            refuseIf(member instanceof BlockTree, "an initializer in " + type.getSimpleName());
            refuseIf(type.getKind() == Tree.Kind.INTERFACE, "a member of the interface " + type.getSimpleName());
            if (member instanceof VariableTree field) {
                implicit.add(field.getName().toString());
            }
            checkMembers(member);
        }
        for (Tree member : type.getMembers()) {
            if (type.getKind() == Tree.Kind.RECORD && member instanceof MethodTree method) {
                String name = method.getName().toString();
                refuseIf(implicit.contains(name), "the explicit " + name + " of " + type.getSimpleName());
            }
        }
    }

    /** Notes the path of each tree in a file, and returns the file's class. */
    private TypeElement index(CompilationUnitTree unit) {
        refuseIf(unit.getTypeDecls().size() != 1, "a file with several classes");
        new TreePathScanner<Void, Void>() {
            @Override
            public Void scan(Tree tree, Void unused) {
                if (tree != null) {
                    paths.put(tree, new TreePath(getCurrentPath(), tree));
                }
                return super.scan(tree, unused);
            }
        }.scan(new TreePath(unit), null);
        return (TypeElement) elementOf(unit.getTypeDecls().get(0));
    }

    private void sortMethodsOfCore() {
        refuseIf(core.getKind() != ElementKind.RECORD, "a core that is no record");
        refuseIf(!core.getInterfaces().isEmpty(), "a core that implements an interface");
        for (ExecutableElement method : visibleMethodsOf(core)) {
            boolean isPublic = method.getModifiers().contains(Modifier.PUBLIC);
            TypeKind result = method.getReturnType().getKind();
            refuseIf(
                    !isPublic || isStatic(method) || result != TypeKind.VOID && result != TypeKind.BOOLEAN,
                    method + ", which is no step, invariant, query or private helper");
            if (result == TypeKind.VOID) {
                steps.add(method);
            } else if (method.getParameters().isEmpty()) {
                invariants.add(method);
            } else {
                queries.add(method);
            }
        }
        refuseIf(steps.isEmpty(), "a core without steps");
        refuseIf(invariants.isEmpty(), "a core without invariants");
    }

    private void addLemmas(TypeElement lemmas) {
        for (ExecutableElement method : visibleMethodsOf(lemmas)) {
            boolean takesCore = method.getParameters().size() == 1
                    && method.getParameters().get(0).asType().toString().contentEquals(core.getQualifiedName());
            refuseIf(
                    !takesCore || !isStatic(method) || method.getReturnType().getKind() != TypeKind.BOOLEAN,
                    method + ", which is no lemma or private helper");
            invariants.add(method);
        }
    }

    /** The methods that are written in a class, and are not private. */
    private List<ExecutableElement> visibleMethodsOf(TypeElement type) {
        return ElementFilter.methodsIn(trees.getTree(type).getMembers().stream()
                        .map(this::elementOf)
                        .toList())
                .stream()
                .filter(method -> !method.getModifiers().contains(Modifier.PRIVATE))
                .toList();
    }

    static boolean isStatic(Element member) {
        return member.getModifiers().contains(Modifier.STATIC);
    }

    /** Whether the declaration is in one of the two files. */
    boolean declares(Element element) {
        return paths.containsKey(trees.getTree(element));
    }

    BlockTree bodyOf(ExecutableElement method) {
        return trees.getTree(method).getBody();
    }

    Element elementOf(Tree tree) {
        return trees.getElement(paths.get(tree));
    }

    TypeMirror typeOf(Tree tree) {
        return trees.getTypeMirror(paths.get(tree));
    }

    String locationOf(Tree tree) {
        CompilationUnitTree unit = paths.get(tree).getCompilationUnit();
        long line = unit.getLineMap().getLineNumber(trees.getSourcePositions().getStartPosition(unit, tree));
        return Path.of(unit.getSourceFile().toUri()).getFileName() + ":" + line;
    }

    @Override
    public void close() throws IOException {
        files.close();
    }
}
