package dev.pagetwin.checker.model.twin.text;

import java.util.LinkedHashSet;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * Finds the symbols of virtual pages ({@code v0}), page frames ({@code p0}), swap slots ({@code s0}) and file offsets
 * ({@code o0}) where only text is at hand: in the values of a counterexample file, and in the messages of a design.
 */
public final class ObjectSymbols {
    private static final Pattern SYMBOL = Pattern.compile("\\b[opsv][0-9]+\\b");

    private ObjectSymbols() {}

    /** The symbols in a text, in their order. */
    public static Set<String> in(String text) {
        Set<String> symbols = new LinkedHashSet<>();
        SYMBOL.matcher(text).results().forEach(match -> symbols.add(match.group()));
        return symbols;
    }
}
