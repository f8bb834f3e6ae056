package dev.pagetwin.checker.linux.series.reuse;

import dev.pagetwin.checker.linux.common.csyntax.Lexer;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;

/**
 * Tells whether a C file must be preprocessed again after a patch has changed some headers.
 *
 * <p>Most C files start with the same precompiled headers, the <i>common headers</i>. This class compares the macros
 * that the common headers define in the <i>base</i>, the kernel without the patch, and in the patched kernel. The rest
 * of a C file gives the same output as before, unless it uses a changed macro or reads a changed header, or the
 * patch adds a macro or a header.
 */
public final class ChangedMacros {
    /** The macros of the base's common headers: the parameters and body of each, by its name. */
    private final Map<String, String> baseMacros;
    /** The names of the macros that were changed or removed. */
    private final Set<String> changed = new HashSet<>();

    /**
     * Whether the patch adds a macro. We know only which macros a file has used in the base, and not its other words.
     * So any file may contain the new macro's name.
     */
    private final boolean hasNewMacro;

    /**
     * Compares the macros of the common headers in the two kernels. Each argument is an output of {@code gcc -E -dM}.
     */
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

    /** Returns the name in a {@code #define} or {@code #undef} line. */
    private static String macroName(String directive) {
        Lexer lexer = new Lexer(directive.substring(directive.indexOf(' ') + 1));
        return lexer.next() ? lexer.text() : "";
    }

    /**
     * Returns whether a file must be preprocessed again.
     *
     * @param baseOutput the file's output of {@code gcc -E -dU} in the base. It has a {@code #define} line for each
     *     macro that the file expands or tests. It has an {@code #undef} line for each macro that the file tests and
     *     finds undefined. And it has a line marker, such as {@code # 1 "mm/swap.h" 1}, for each header that the file
     *     reads.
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
