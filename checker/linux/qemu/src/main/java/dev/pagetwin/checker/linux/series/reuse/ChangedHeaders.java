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
 * The headers that a patch series changes. To save time, the build reuses each old object file that these headers do
 * not affect. It decides that mainly by comparing gcc's preprocessed output before and after the series. This class
 * supplies what that output does not show: a header's include guard, certain pragmas, and whether a header is new.
 *
 * <p>Headers are named by their paths in the kernel tree. {@link #treePath} converts gcc's file names to such paths.
 */
public final class ChangedHeaders {

    /** The pragmas that affect later code, but leave no trace in the output of {@code gcc -E}. */
    private static final Pattern HIDDEN_PRAGMA = Pattern.compile("GCC\\s+(poison|system_header)|(push|pop)_macro");

    /** The paths of the changed headers that have a {@link #HIDDEN_PRAGMA}, before or after the series. */
    private final Set<String> withHiddenPragma = new HashSet<>();
    /** The result of {@link #includeGuard}, by path. Every changed header has an entry. */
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

    /** Adds a header with its text before and after the series. The text of a missing file is empty. */
    public void add(String path, String before, String after) {
        String guard = findGuard(path, before);
        boolean keepsGuard = guard.equals(findGuard(path, after));
        guards.put(path, keepsGuard ? guard : "");
        hasNewFile |= before.isEmpty() && !after.isEmpty();
        if (HIDDEN_PRAGMA.matcher(before + after).find()) {
            withHiddenPragma.add(path);
        }
    }

    /** Whether the series adds a header. A new header may hide an old header of the same name on the include path. */
    boolean hasNewFile() {
        return hasNewFile;
    }

    boolean hasHiddenPragma(String path) {
        return withHiddenPragma.contains(path);
    }

    /**
     * Converts gcc's name of any file, changed or not, to its path in the tree.
     *
     * @param name the name as it was read from gcc's output or an object: UTF-8 bytes, with one character for each byte
     */
    public String treePath(String name) {
        return treePaths.computeIfAbsent(
                name,
                bytes -> resolver.apply(
                        new String(bytes.getBytes(StandardCharsets.ISO_8859_1), StandardCharsets.UTF_8)));
    }

    boolean contains(String path) {
        return guards.containsKey(path);
    }

    /**
     * Returns a header's include guard. Returns an empty string if it has no guard, or the series changes the guard.
     */
    String includeGuard(String path) {
        return guards.getOrDefault(path, "");
    }

    /** Returns the macro of an {@code #ifndef} that encloses a whole header, or an empty string if there is none. */
    private static String findGuard(String path, String header) {
        // Join the lines that a backslash continues.
        SourceFile file = SourceFile.of(path, header.replace("\\\n", ""));
        List<Token> tokens = file.tokens();
        // The first three tokens must be "#", "ifndef" and the macro.
        if (tokens.size() < 3
                || !tokens.get(0).directive()
                || !tokens.get(1).text().equals("ifndef")) {
            return "";
        }
        // An arm is one branch of the #ifndef. A guard has no #else, and its #endif is the file's last line of code.
        List<IfSection.Arm> arms = IfSection.in(file).get(0).arms();
        int lastLine = tokens.getLast().line();
        boolean coversFile = arms.size() == 1 && arms.get(0).last() == lastLine;
        return coversFile ? tokens.get(2).text() : "";
    }
}
