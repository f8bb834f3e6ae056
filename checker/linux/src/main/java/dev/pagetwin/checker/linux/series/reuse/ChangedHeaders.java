package dev.pagetwin.checker.linux.series.reuse;

import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.function.UnaryOperator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The headers that a series changes, by their paths in the tree. */
public final class ChangedHeaders {
    private static final Pattern COMMENT_OR_LITERAL =
            Pattern.compile("/\\*(?s:.*?)\\*/|//.*|\"(?:[^\"\\\\\n]|\\\\.)*+\"|'(?:[^'\\\\\n]|\\\\.)*+'");
    private static final Pattern GUARDED = Pattern.compile("(?s)\\s*#ifndef (\\w+)\\s(.*)\n#endif\\s*");
    private static final Pattern CONDITIONAL = Pattern.compile("(?m)^[ \t\f]*#\\s*(if|el|endif)");

    /** The pragmas that act on later code, and that {@code gcc -E} prints neither as code nor as a macro. */
    private static final Pattern HIDDEN_PRAGMA = Pattern.compile("GCC\\s+(poison|system_header)|(push|pop)_macro");

    private final Set<String> withHiddenPragma = new HashSet<>();
    private final Map<String, String> guards = new HashMap<>();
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
        String guard = findGuard(before);
        guards.put(path, guard.equals(findGuard(after)) ? guard : "");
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

    /** Returns the macro that hides the whole of a header in both versions, or an empty string. */
    String guard(String path) {
        return guards.getOrDefault(path, "");
    }

    private static String findGuard(String header) {
        String code = COMMENT_OR_LITERAL
                .matcher(header.replace("\\\n", ""))
                .replaceAll(match -> match.group().startsWith("/") ? " " : "literal");
        Matcher guarded = GUARDED.matcher(code);
        if (!guarded.matches()) {
            return "";
        }
        Matcher conditional = CONDITIONAL.matcher(String.valueOf(guarded.group(2)));
        int depth = 0;
        while (conditional.find()) {
            if ("if".equals(conditional.group(1))) {
                depth++;
            } else if (depth == 0) {
                return "";
            } else if ("endif".equals(conditional.group(1))) {
                depth--;
            }
        }
        return String.valueOf(guarded.group(1));
    }
}
