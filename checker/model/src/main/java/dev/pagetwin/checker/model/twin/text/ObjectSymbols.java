package dev.pagetwin.checker.model.twin.text;

import dev.pagetwin.spec.state.Id;
import dev.pagetwin.spec.state.IdMap;
import dev.pagetwin.spec.state.Offset;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.SlotId;
import dev.pagetwin.spec.state.Va;
import java.lang.reflect.RecordComponent;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.regex.Pattern;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Finds the symbols of virtual pages ({@code v0}), page frames ({@code p0}), swap slots ({@code s0}) and file offsets
 * ({@code o0}).
 */
public final class ObjectSymbols {
    private static final Pattern SYMBOL = Pattern.compile("\\b[opsv][0-9]+\\b");

    private ObjectSymbols() {}

    /** The symbols in a value of the specification's state, or in a collection of such values, in printing order. */
    public static Set<String> ofValue(@Nullable Object value) {
        Set<String> symbols = new LinkedHashSet<>();
        collect(value, symbols);
        return symbols;
    }

    private static void collect(@Nullable Object value, Set<String> symbols) {
        switch (value) {
            case Id id -> {
                if (id instanceof Va || id instanceof Pfn || id instanceof SlotId || id instanceof Offset) {
                    symbols.add(id.symbol());
                }
            }
            case IdMap<?, ?> map -> {
                map.forEach((key, entry) -> {
                    collect(key, symbols);
                    collect(entry, symbols);
                });
            }
            case Collection<?> collection -> {
                for (Object element : collection) {
                    collect(element, symbols);
                }
            }
            case Record record -> {
                for (RecordComponent component : Records.components(record)) {
                    collect(Records.get(record, component), symbols);
                }
            }
            // The only strings in a state are the descriptions of leaks, which a design writes as free text.
            case String leak -> symbols.addAll(in(leak));
            case null, default -> {}
        }
    }

    /** Only for text that pagetwin has no data for, such as a counterexample's columns and a design's messages. */
    public static Set<String> in(String text) {
        Set<String> symbols = new LinkedHashSet<>();
        SYMBOL.matcher(text).results().forEach(match -> symbols.add(match.group()));
        return symbols;
    }
}
