package dev.pagetwin.checker.cli;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.source.tree.ClassTree;
import com.sun.source.tree.CompilationUnitTree;
import com.sun.source.tree.MethodTree;
import com.sun.source.tree.Tree;
import com.sun.source.util.JavacTask;
import com.sun.source.util.TreePath;
import com.sun.source.util.TreePathScanner;
import com.sun.source.util.Trees;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import javax.lang.model.element.Modifier;
import javax.tools.JavaCompiler;
import javax.tools.StandardJavaFileManager;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Every public or protected method that throws says when. doclint would see only throws clauses. */
class ThrowsTagTest {
    private static final Path ROOT = Path.of(System.getProperty("pagetwin.root"));
    private static final Pattern TAG_WITH_TEXT = Pattern.compile("@throws\\s+(\\S+)\\s+[^@\\s]");

    @Test
    @Tag("slow")
    void everyPublicMethodThatThrowsSaysWhen() throws IOException {
        List<Path> sources = new ArrayList<>();
        try (Stream<Path> roots = Files.find(ROOT, 5, (path, attributes) -> path.endsWith("src/main/java"))) {
            for (Path root : roots.toList()) {
                try (Stream<Path> files = Files.walk(root)) {
                    files.filter(file -> file.toString().endsWith(".java")).forEach(sources::add);
                }
            }
        }
        assertThat(sources)
                .extracting(file -> file.getFileName().toString())
                .contains("Machine.java", "Kernel.java", "SparkEngine.java");
        assertThat(missingTags(sources)).as("methods that lack @throws").isEmpty();
    }

    @Test
    void findsEachWayToThrow(@TempDir Path directory) throws IOException {
        Path source = Files.writeString(directory.resolve("Sample.java"), """
                public record Sample(int size) {
                    public Sample { requirePositive(size); }
                    public void clause() throws IOException {}
                    protected void statement() { throw new Bad(); }
                    public void supplier() { find().orElseThrow(() -> bad()); }
                    public void variable(Bad cause) { throw cause; }
                    /** @throws Bad */
                    public void noText() { throw bad(); }
                    /** @throws Other if asked */
                    public void wrongType() { throw bad(); }
                    interface Reader { void read() throws IOException; }

                    /** @throws Bad if asked */
                    public void documented() { throw bad(); }
                    public void caught() { try { requirePositive(0); } catch (Bad e) {} }
                    private static void requirePositive(int size) { throw bad(); }
                    private static Bad bad() { return new Bad(); }
                }
                """);
        assertThat(missingTags(List.of(source)))
                .containsExactlyInAnyOrder(
                        "Sample.<init>: [Bad]",
                        "Sample.clause: [IOException]",
                        "Sample.statement: [Bad]",
                        "Sample.supplier: [Bad]",
                        "Sample.variable: [an exception]",
                        "Sample.noText: [Bad]",
                        "Sample.wrongType: [Bad]",
                        "Reader.read: [IOException]");
    }

    private static List<String> missingTags(List<Path> sources) throws IOException {
        JavaCompiler compiler = ToolProvider.getSystemJavaCompiler();
        try (StandardJavaFileManager files = compiler.getStandardFileManager(null, null, StandardCharsets.UTF_8)) {
            JavacTask task = (JavacTask) compiler.getTask(
                    null, files, null, List.of("-proc:none"), null, files.getJavaFileObjectsFromPaths(sources));
            Map<String, List<TreePath>> methods = methodsByName(task.parse());
            List<String> missing = new ArrayList<>();
            for (TreePath path : methods.values().stream().flatMap(List::stream).toList()) {
                MethodTree method = (MethodTree) path.getLeaf();
                ClassTree owner = (ClassTree) path.getParentPath().getLeaf();
                if (isPublicOrProtected(method, owner)) {
                    Set<String> undocumented = ThrownExceptions.of(path, methods);
                    undocumented.removeAll(documentedIn(Trees.instance(task).getDocComment(path)));
                    if (!undocumented.isEmpty()) {
                        missing.add(owner.getSimpleName() + "." + method.getName() + ": " + undocumented);
                    }
                }
            }
            return missing;
        }
    }

    private static Map<String, List<TreePath>> methodsByName(Iterable<? extends CompilationUnitTree> files) {
        Map<String, List<TreePath>> methods = new TreeMap<>();
        var collector = new TreePathScanner<Void, Void>() {
            @Override
            public Void visitMethod(MethodTree method, Void unused) {
                methods.computeIfAbsent(method.getName().toString(), name -> new ArrayList<>())
                        .add(getCurrentPath());
                return null;
            }
        };
        files.forEach(file -> collector.scan(file, null));
        return methods;
    }

    private static boolean isPublicOrProtected(MethodTree method, ClassTree owner) {
        Set<Modifier> modifiers = method.getModifiers().getFlags();
        if (owner.getKind() == Tree.Kind.INTERFACE) {
            return !modifiers.contains(Modifier.PRIVATE);
        }
        return modifiers.contains(Modifier.PUBLIC) || modifiers.contains(Modifier.PROTECTED);
    }

    private static Set<String> documentedIn(String javadoc) {
        Set<String> documented = new HashSet<>();
        Matcher tag = TAG_WITH_TEXT.matcher(javadoc == null ? "" : javadoc);
        while (tag.find()) {
            documented.add(ThrownExceptions.simpleName(tag.group(1)));
            documented.add(ThrownExceptions.UNKNOWN);
        }
        return documented;
    }
}
