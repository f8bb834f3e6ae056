package dev.pagetwin.checker.linux.series.reuse;

import dev.pagetwin.checker.linux.common.csyntax.Lexer;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;

/**
 * Tells whether a file must be preprocessed again after a change to headers. Most files start with the same precompiled
 * headers, and this class compares the macros at the end of those, before and after the change. The rest of a file
 * gives the same output as before, unless it uses a changed macro or reads a changed header itself.
 */
public final class ChangedMacros {
    /** The base's macros: the parameters and body of each, by its name. */
    private final Map<String, String> baseMacros;
    /** The names of the macros that were changed or removed. */
    private final Set<String> changed = new HashSet<>();

    /** Whether a macro is new. Any file may use it, since gcc does not report the words that were no macro before. */
    private final boolean hasNewMacro;

    /** Compares two outputs of {@code gcc -E -dM}. */
    public ChangedMacros(String baseDefinitions, String patchedDefinitions) {
        baseMacros = parse(baseDefinitions);
        Map<String, String> patchedMacros = parse(patchedDefinitions);
        boolean added = !baseMacros.keySet().containsAll(patchedMacros.keySet());
        for (Map.Entry<String, String> macro : baseMacros.entrySet()) {
            String definition = patchedMacros.get(macro.getKey());
            if (!macro.getValue().equals(definition)) {
                changed.add(macro.getKey());
                // A macro that loses its parameters counts as new: it now also replaces a word with no "(" after it.
                added |= definition != null && macro.getValue().startsWith("(") && !definition.startsWith("(");
            }
        }
        hasNewMacro = added;
    }

    private static Map<String, String> parse(String definitions) {
        Map<String, String> macros = new HashMap<>();
        for (String line : definitions.split("\n")) {
            String name = macroName(line);
            // A line is "#define NAME" and then the definition, which starts with "(" if it has parameters.
            int endOfName = line.indexOf(' ') + 1 + name.length();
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
     * @param baseOutput the file's output of {@code gcc -E -dU} in the base. It has a {@code #define} for each macro
     *     that the file expands or tests, and an {@code #undef} for each that it tests and finds undefined.
     */
    public boolean mayAffect(String baseOutput, ChangedHeaders headers) {
        if (hasNewMacro || headers.hasNewFile()) {
            return true;
        }
        Set<String> undefined = new HashSet<>();
        // The include guards of the changed headers that the file includes.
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
        // A changed header is harmless only if its guard is already defined, so that its contents are skipped.
        return guards.stream().anyMatch(guard -> !baseMacros.containsKey(guard) || undefined.contains(guard));
    }
}
