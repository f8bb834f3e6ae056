package dev.pagetwin.checker.cli.pages;

import static dev.pagetwin.checker.cli.pages.MarkdownTable.code;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.source.tree.ClassTree;
import com.sun.source.tree.CompilationUnitTree;
import com.sun.source.tree.MethodTree;
import com.sun.source.tree.Tree;
import com.sun.source.util.JavacTask;
import com.sun.source.util.Trees;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Collectors;
import javax.tools.JavaCompiler;
import javax.tools.StandardJavaFileManager;
import javax.tools.ToolProvider;

/** Generates the manual's reference of hooks and services from their javadoc. */
final class HooksPage {
    private static final String PACKAGE = "impl/src/main/java/dev/pagetwin/impl/arch/";
    private static final List<String> INTERFACES = List.of(
            "ArchHooks",
            "ArchEnv",
            "PageTableHooks",
            "PageTableEnv",
            "TagStorageHooks",
            "TagStorageEnv",
            "DesignHooks");
    private static final String INTRODUCTION = """
            # Hooks

            The model calls the hooks of your design, and a hook calls the services of its `env`. [Write a design](write-a-design.md) shows how they fit together.
            An entry begins with the function of Linux that it stands for, if there is one. A hook in **bold** has no default, so you must write it or inherit it from `Mte`.
            """;

    private HooksPage() {}

    static String text(Path checkout) throws IOException {
        JavaCompiler compiler = ToolProvider.getSystemJavaCompiler();
        StringBuilder page = new StringBuilder(INTRODUCTION);
        try (StandardJavaFileManager files = compiler.getStandardFileManager(null, null, StandardCharsets.UTF_8)) {
            for (String name : INTERFACES) {
                Path source = checkout.resolve(PACKAGE + name + ".java");
                JavacTask task =
                        (JavacTask) compiler.getTask(null, files, null, null, null, files.getJavaFileObjects(source));
                page.append(section(
                        name, Trees.instance(task), task.parse().iterator().next()));
            }
        }
        return page.toString();
    }

    private static String section(String name, Trees trees, CompilationUnitTree unit) {
        ClassTree type = (ClassTree) unit.getTypeDecls().get(0);
        boolean hasHooks = name.endsWith("Hooks");
        MarkdownTable table = new MarkdownTable(hasHooks ? "hook" : "service", "meaning");
        for (Tree member : type.getMembers()) {
            if (member instanceof MethodTree method) {
                String signature = code(signature(method));
                boolean isRequired = hasHooks && method.getBody() == null;
                table.row(isRequired ? "**" + signature + "**" : signature, javadoc(trees, unit, method));
            }
        }
        return "\n## %s\n\n%s [Source](../../%s%s.java).\n\n%s"
                .formatted(name, javadoc(trees, unit, type), PACKAGE, name, table);
    }

    private static String signature(MethodTree method) {
        String parameters = method.getParameters().stream()
                .map(parameter -> parameter.getType() + " " + parameter.getName())
                .collect(Collectors.joining(", "));
        return method.getReturnType().toString().replaceAll(" ?@\\w+ ?", "") + " " + method.getName() + "(" + parameters
                + ")";
    }

    /** A comment as one line of Markdown. */
    private static String javadoc(Trees trees, CompilationUnitTree unit, Tree declaration) {
        String comment = trees.getDocComment(trees.getPath(unit, declaration));
        assertThat(comment).as("the javadoc of %s", declaration).isNotNull();
        String line = comment.replaceAll("</?(p|em)>", "")
                .replaceAll("\\s+", " ")
                .strip()
                .replaceAll("\\{@(?:code|link) (?:[a-z.]+\\.(?=[A-Z])|#)?([^}]*)}", "`$1`")
                .replaceAll("(?<=\\w)#", ".")
                .replaceAll("\\.? @param (\\w+)", ". `$1`:")
                .replaceAll("\\.? @return", ". Returns")
                .replaceAll("\\.? @throws (\\w+)", ". Throws `$1`");
        return line.endsWith(".") ? line : line + ".";
    }
}
