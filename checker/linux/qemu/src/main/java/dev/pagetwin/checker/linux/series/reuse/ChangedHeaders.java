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
 * What gcc's preprocessed output does not show of the changed headers: include guards, certain pragmas, and whether a
 * header is new. Headers are named by their paths in the tree.
 */
public final class ChangedHeaders {

    /** The pragmas that affect later code, but leave no trace in the output of {@code gcc -E}. */
    private static final Pattern HIDDEN_PRAGMA = Pattern.compile("GCC\\s+(poison|system_header)|(push|pop)_macro");

    private final Set<String> withHiddenPragma = new HashSet<>();
    /** Every changed header has an entry. */
    private final Map<String, String> guards = new HashMap<>();

    private final Map<String, String> treePaths = new HashMap<>();

    private final UnaryOperator<String> resolver;
    private boolean hasNewFile;

    public ChangedHeaders(UnaryOperator<String> resolver) {
        this.resolver = resolver;
    }

    /** The text of a missing file is empty. */
    public void add(String path, String before, String after) {
        String guard = findGuard(path, before);
        boolean keepsGuard = guard.equals(findGuard(path, after));
        guards.put(path, keepsGuard ? guard : "");
        hasNewFile |= before.isEmpty() && !after.isEmpty();
        if (HIDDEN_PRAGMA.matcher(before + after).find()) {
            withHiddenPragma.add(path);
        }
    }

    /** A new header may hide an old one of the same name on the include path. */
    boolean hasNewFile() {
        return hasNewFile;
    }

    boolean hasHiddenPragma(String path) {
        return withHiddenPragma.contains(path);
    }

    /** {@code name} is gcc's name of any file: UTF-8 bytes, with one character for each byte. */
    public String treePath(String name) {
        return treePaths.computeIfAbsent(
                name,
                bytes -> resolver.apply(
                        new String(bytes.getBytes(StandardCharsets.ISO_8859_1), StandardCharsets.UTF_8)));
    }

    boolean contains(String path) {
        return guards.containsKey(path);
    }

    /** Empty if the header has no guard, or the series changes it. */
    String includeGuard(String path) {
        return guards.getOrDefault(path, "");
    }

    private static String findGuard(String path, String header) {
        SourceFile file = SourceFile.of(path, header.replace("\\\n", ""));
        List<Token> tokens = file.tokens();
        if (tokens.size() < 3
                || !tokens.get(0).directive()
                || !tokens.get(1).text().equals("ifndef")) {
            return "";
        }
        // A guard has no #else, and its #endif is the file's last line of code.
        List<IfSection.Arm> arms = IfSection.in(file).get(0).arms();
        int lastLine = tokens.getLast().line();
        boolean coversFile = arms.size() == 1 && arms.get(0).last() == lastLine;
        return coversFile ? tokens.get(2).text() : "";
    }
}
