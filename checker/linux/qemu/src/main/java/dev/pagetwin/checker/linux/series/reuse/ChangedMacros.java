package dev.pagetwin.checker.linux.series.reuse;

import dev.pagetwin.checker.linux.common.csyntax.Lexer;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;

/**
 * How the macros differ at the end of the precompiled headers. The code after those headers is preprocessed as before,
 * unless it uses such a macro or reads a changed header itself.
 */
public final class ChangedMacros {
    private final Map<String, String> before;
    private final Set<String> changed = new HashSet<>();

    /** gcc does not report the words that were no macro, so any file may use a new one. */
    private final boolean hasNewMacro;

    /** Compares two outputs of {@code gcc -E -dM}. */
    public ChangedMacros(String baseDefinitions, String patchedDefinitions) {
        before = parse(baseDefinitions);
        Map<String, String> after = parse(patchedDefinitions);
        boolean added = !before.keySet().containsAll(after.keySet());
        for (Map.Entry<String, String> macro : before.entrySet()) {
            String definition = after.get(macro.getKey());
            if (!macro.getValue().equals(definition)) {
                changed.add(macro.getKey());
                // Without its parameters, a macro also replaces the words that no parenthesis follows.
                added |= definition != null && macro.getValue().startsWith("(") && !definition.startsWith("(");
            }
        }
        hasNewMacro = added;
    }

    private static Map<String, String> parse(String definitions) {
        Map<String, String> macros = new HashMap<>();
        for (String line : definitions.split("\n")) {
            String name = macroName(line);
            macros.put(name, line.substring(line.indexOf(' ') + 1 + name.length()));
        }
        return macros;
    }

    private static String macroName(String directive) {
        Lexer lexer = new Lexer(directive.substring(directive.indexOf(' ') + 1));
        return lexer.next() ? lexer.text() : "";
    }

    /**
     * Returns whether a file must be preprocessed again.
     *
     * @param baseOutput from {@code gcc -E -dU}, which prints a {@code #define} for each macro that is expanded or
     *     tested, and an {@code #undef} for each that is tested in vain
     */
    public boolean mayAffect(String baseOutput, ChangedHeaders headers) {
        if (hasNewMacro || headers.hasNewFile()) {
            return true;
        }
        Set<String> undefined = new HashSet<>();
        Set<String> guards = new HashSet<>();
        for (String line : baseOutput.split("\n")) {
            if (line.startsWith("#define ") && changed.contains(macroName(line))) {
                return true;
            } else if (line.startsWith("#undef ")) {
                undefined.add(macroName(line));
            } else if (line.startsWith("# ")) {
                String path = headers.treePath(Preprocessed.markedFile(line));
                if (headers.contains(path)) {
                    guards.add(headers.guard(path));
                }
            }
        }
        return guards.stream().anyMatch(guard -> !before.containsKey(guard) || undefined.contains(guard));
    }
}
