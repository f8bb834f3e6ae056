package dev.pagetwin.checker.linux.series.reuse;

import dev.pagetwin.checker.linux.common.csyntax.IfSection;
import dev.pagetwin.checker.linux.common.csyntax.SourceFile;
import dev.pagetwin.checker.linux.common.csyntax.Token;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;

/**
 * The headers that a series changes, by their paths in the tree, with the facts about them that gcc's preprocessed
 * output does not show. It also converts gcc's file names to paths in the tree.
 */
public final class ChangedHeaders {

    /** The pragmas that act on later code, and that {@code gcc -E} prints neither as code nor as a macro. */
    private static final Pattern HIDDEN_PRAGMA = Pattern.compile("GCC\\s+(poison|system_header)|(push|pop)_macro");

    private final Set<String> withHiddenPragma = new HashSet<>();
    /** The result of {@link #includeGuard} for each changed header. */
    private final Map<String, String> guards = new HashMap<>();
    /** The cached results of {@link #treePath}. */
    private final Map<String, String> treePaths = new HashMap<>();

    private final UnaryOperator<String> resolver;
    private boolean hasNewFile;

    /**
     * Starts with no header.
     *
     * @param resolver turns the name of a file in gcc's output or in an object into its path in the tree
     */
    public ChangedHeaders(UnaryOperator<String> resolver) {
        this.resolver = resolver;
    }

    /** Adds a header with its text before and after the series. */
    public void add(String path, String before, String after) {
        String guard = findGuard(path, before);
        guards.put(path, guard.equals(findGuard(path, after)) ? guard : "");
        hasNewFile |= before.isEmpty() && !after.isEmpty();
        if (HIDDEN_PRAGMA.matcher(before + after).find()) {
            withHiddenPragma.add(path);
        }
    }

    /** Whether the series adds a header. Any {@code #include} may now find that one first. */
    boolean hasNewFile() {
        return hasNewFile;
    }

    boolean hasHiddenPragma(String path) {
        return withHiddenPragma.contains(path);
    }

    /** Returns the path in the tree for gcc's name of any file. The name has one character for each byte. */
    public String treePath(String name) {
        return treePaths.computeIfAbsent(
                name,
                bytes -> resolver.apply(
                        new String(bytes.getBytes(StandardCharsets.ISO_8859_1), StandardCharsets.UTF_8)));
    }

    boolean contains(String path) {
        return guards.containsKey(path);
    }

    /** Returns a header's include guard, or an empty string unless both versions have the same one. */
    String includeGuard(String path) {
        return guards.getOrDefault(path, "");
    }

    /** Returns the macro of an {@code #ifndef} that encloses a whole header, or an empty string if there is none. */
    private static String findGuard(String path, String header) {
        SourceFile file = SourceFile.of(path, header.replace("\\\n", ""));
        List<Token> tokens = file.tokens();
        // The first three tokens must be "#", "ifndef" and the macro.
        if (tokens.size() < 3
                || !tokens.get(0).directive()
                || !tokens.get(1).text().equals("ifndef")) {
            return "";
        }
        List<IfSection.Arm> arms = IfSection.in(file).get(0).arms();
        boolean coversFile = arms.size() == 1
                && arms.get(0).last() == tokens.get(tokens.size() - 1).line();
        return coversFile ? tokens.get(2).text() : "";
    }
}
