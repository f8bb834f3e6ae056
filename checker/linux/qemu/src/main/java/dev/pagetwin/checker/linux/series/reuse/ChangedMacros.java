package dev.pagetwin.checker.linux.series.reuse;

import dev.pagetwin.checker.linux.common.csyntax.Lexer;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;

/**
 * Tells whether the code after a C file's common headers must be preprocessed again. It must if it uses a changed macro
 * or reads a changed header, or if the patch adds a macro or a header.
 */
public final class ChangedMacros {
    private final Map<String, String> baseMacros;
    private final Set<String> changed = new HashSet<>();

    /** Only a file's macros are known, not its other words, so any file may contain a new macro's name. */
    private final boolean hasNewMacro;

    /** Each argument is an output of {@code gcc -E -dM}. */
    public ChangedMacros(String baseDefinitions, String patchedDefinitions) {
        baseMacros = parse(baseDefinitions);
        Map<String, String> patchedMacros = parse(patchedDefinitions);
        boolean added = !baseMacros.keySet().containsAll(patchedMacros.keySet());
        for (Map.Entry<String, String> macro : baseMacros.entrySet()) {
            String before = macro.getValue();
            String after = patchedMacros.get(macro.getKey());
            if (!before.equals(after)) {
                changed.add(macro.getKey());
                // If F(x) becomes a plain F, it counts as new, since it now also replaces an F with no "(" after it.
                boolean losesParameters = after != null && before.startsWith("(") && !after.startsWith("(");
                added |= losesParameters;
            }
        }
        hasNewMacro = added;
    }

    private static Map<String, String> parse(String definitions) {
        Map<String, String> macros = new HashMap<>();
        for (String line : definitions.split("\n")) {
            String name = macroName(line);
            // A line is "#define NAME" and then the definition, which starts with "(" if it has parameters.
            int startOfName = line.indexOf(' ') + 1;
            int endOfName = startOfName + name.length();
            macros.put(name, line.substring(endOfName));
        }
        return macros;
    }

    private static String macroName(String directive) {
        Lexer lexer = new Lexer(directive.substring(directive.indexOf(' ') + 1));
        return lexer.next() ? lexer.text() : "";
    }

    /**
     * {@code baseOutput} is from {@code gcc -E -dU}: a {@code #define} for each macro that the file expands or tests,
     * an {@code #undef} for each that it finds undefined, and a line marker for each header that it reads.
     */
    public boolean mayAffect(String baseOutput, ChangedHeaders headers) {
        if (hasNewMacro || headers.hasNewFile()) {
            return true;
        }
        Set<String> undefined = new HashSet<>();
        // The include guards of the changed headers that the file includes; "" for a header without a usable guard.
        Set<String> guards = new HashSet<>();
        for (String line : baseOutput.split("\n")) {
            if (line.startsWith("#define ") && changed.contains(macroName(line))) {
                return true;
            } else if (line.startsWith("#undef ")) {
                undefined.add(macroName(line));
            } else if (line.startsWith("# ")) {
                String path = headers.treePath(Preprocessed.markedFile(line));
                if (headers.contains(path)) {
                    guards.add(headers.includeGuard(path));
                }
            }
        }
        // A changed header is harmless only if its contents are skipped. For that, the common headers must define its
        // guard, and the file must never find the guard undefined.
        return guards.stream().anyMatch(guard -> !baseMacros.containsKey(guard) || undefined.contains(guard));
    }
}
