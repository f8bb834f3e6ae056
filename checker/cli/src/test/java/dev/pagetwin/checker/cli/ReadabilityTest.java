package dev.pagetwin.checker.cli;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.source.tree.AssignmentTree;
import com.sun.source.tree.ClassTree;
import com.sun.source.tree.CompilationUnitTree;
import com.sun.source.tree.ConditionalExpressionTree;
import com.sun.source.tree.ExpressionTree;
import com.sun.source.tree.MethodTree;
import com.sun.source.tree.NewClassTree;
import com.sun.source.tree.ParenthesizedTree;
import com.sun.source.tree.Tree;
import com.sun.source.tree.VariableTree;
import com.sun.source.util.JavacTask;
import com.sun.source.util.TreePathScanner;
import com.sun.source.util.Trees;
import dev.pagetwin.checker.common.host.Directories;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import javax.tools.JavaCompiler;
import javax.tools.StandardJavaFileManager;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A line of Java, also in a test, can be read alone. This checks as much of that as the syntax shows. */
class ReadabilityTest {
    private static final Path ROOT = Path.of(System.getProperty("pagetwin.root"));

    /** The depth of {@code checker/MODULE/src/main/java}. */
    private static final int SOURCE_ROOT_DEPTH = 5;

    private static final Set<String> VAGUE_NAMES =
            Set.of("one some all any no none both each every what which it thing there made gone begun".split(" "));

    private static final Pattern WITHOUT_SUBJECT =
            Pattern.compile("\\s*(It|Its|They|Their|That|Those|Of|Such as|The same,|By(?! default)) ");

    @Test
    @Tag("slow")
    void allSourcesFollowTheRules() throws IOException {
        List<Path> sources = new ArrayList<>();
        try (Stream<Path> roots = Files.find(ROOT, SOURCE_ROOT_DEPTH, (path, attributes) -> isSourceRoot(path))) {
            roots.forEach(root -> sources.addAll(Directories.files(root)));
        }
        sources.removeIf(file -> !file.toString().endsWith(".java"));

        assertThat(sources).extracting(Directories::name).contains("Machine.java", "ReadabilityTest.java");
        assertThat(problemsIn(sources)).isEmpty();
    }

    @Test
    void reportsEachKindOfProblem(@TempDir Path directory) throws IOException {
        Path sample = Files.writeString(directory.resolve("Sample.java"), """
                class Sample {
                    /** Those of the base. */ int count;
                    void bad(int one) {
                        count = a ? 1 : (b ? 2 : 3);
                        count = a ? count : 0;
                        new Tuning(true, false);
                    }

                    /** Iterates. It is fine. */
                    void good(int page) {
                        count = a ? 1 : 2;
                        new Tuning(/* slotCache= */ true, /* syncDevice= */ false);
                    }
                }
                """);

        assertThat(problemsIn(List.of(sample)))
                .containsExactly(
                        "Sample.java:2: the javadoc does not name its subject",
                        "Sample.java:3: 'one' does not say what the variable holds",
                        "Sample.java:4: write a nested ternary as an if",
                        "Sample.java:5: write a conditional assignment as an if",
                        "Sample.java:6: label several boolean arguments with /* name= */");
    }

    private static boolean isSourceRoot(Path path) {
        return path.endsWith("src/main/java") || path.endsWith("src/test/java");
    }

    private static List<String> problemsIn(List<Path> sources) throws IOException {
        JavaCompiler compiler = ToolProvider.getSystemJavaCompiler();
        try (StandardJavaFileManager files = compiler.getStandardFileManager(null, null, StandardCharsets.UTF_8)) {
            JavacTask task = (JavacTask) compiler.getTask(
                    null, files, null, List.of("-proc:none"), null, files.getJavaFileObjectsFromPaths(sources));
            List<String> problems = new ArrayList<>();
            for (CompilationUnitTree file : task.parse()) {
                new FileCheck(Trees.instance(task), file, problems).scan(file, null);
            }
            return problems;
        }
    }

    private static final class FileCheck extends TreePathScanner<Void, Void> {
        private final Trees trees;
        private final CompilationUnitTree file;
        private final Path path;
        private final String text;
        private final List<String> problems;

        FileCheck(Trees trees, CompilationUnitTree file, List<String> problems) throws IOException {
            this.trees = trees;
            this.file = file;
            this.path = Path.of(file.getSourceFile().toUri());
            this.text = Files.readString(path);
            this.problems = problems;
        }

        @Override
        public Void visitClass(ClassTree type, Void unused) {
            checkJavadoc(type);
            return super.visitClass(type, unused);
        }

        @Override
        public Void visitMethod(MethodTree method, Void unused) {
            checkJavadoc(method);
            return super.visitMethod(method, unused);
        }

        @Override
        public Void visitVariable(VariableTree variable, Void unused) {
            checkJavadoc(variable);
            // A record's component is read together with its owner, as in alphabet.all().
            boolean inRecord = getCurrentPath().getParentPath().getLeaf().getKind() == Tree.Kind.RECORD;
            if (!inRecord && VAGUE_NAMES.contains(variable.getName().toString())) {
                report(variable, "'" + variable.getName() + "' does not say what the variable holds");
            }
            return super.visitVariable(variable, unused);
        }

        @Override
        public Void visitConditionalExpression(ConditionalExpressionTree ternary, Void unused) {
            Tree parent = getCurrentPath().getParentPath().getLeaf();
            for (ExpressionTree arm : List.of(ternary.getTrueExpression(), ternary.getFalseExpression())) {
                Tree value = arm instanceof ParenthesizedTree brackets ? brackets.getExpression() : arm;
                if (value instanceof ConditionalExpressionTree) {
                    report(ternary, "write a nested ternary as an if");
                }
                if (parent instanceof AssignmentTree assignment
                        && assignment.getVariable().toString().equals(value.toString())) {
                    report(ternary, "write a conditional assignment as an if");
                }
            }
            return super.visitConditionalExpression(ternary, unused);
        }

        /** Only constructors are checked, since syntax does not tell our methods from one like {@code List.of(false, true)}. */
        @Override
        public Void visitNewClass(NewClassTree creation, Void unused) {
            if (creation.getArguments().stream().filter(this::isBareBoolean).count() > 1) {
                report(creation, "label several boolean arguments with /* name= */");
            }
            return super.visitNewClass(creation, unused);
        }

        private boolean isBareBoolean(Tree argument) {
            return argument.getKind() == Tree.Kind.BOOLEAN_LITERAL
                    && !text.substring(0, startOf(argument)).stripTrailing().endsWith("= */");
        }

        private void checkJavadoc(Tree declaration) {
            String javadoc = trees.getDocComment(getCurrentPath());
            if (javadoc != null && WITHOUT_SUBJECT.matcher(javadoc).lookingAt()) {
                report(declaration, "the javadoc does not name its subject");
            }
        }

        private int startOf(Tree tree) {
            return (int) trees.getSourcePositions().getStartPosition(file, tree);
        }

        private void report(Tree tree, String problem) {
            problems.add(path.getFileName() + ":" + file.getLineMap().getLineNumber(startOf(tree)) + ": " + problem);
        }
    }
}
