package dev.pagetwin.impl.path.shared;

import java.util.HashMap;
import java.util.Map;
import java.util.function.Function;

/**
 * A factory for a kernel's code paths, with optional replacements. A seeded bug overrides one protected method of one
 * path:
 *
 * <pre>{@code
 * Paths.REFERENCE.with(Unuse.class, k -> new Unuse(k) {
 *     @Override
 *     protected void restore(long pte, @SlotNo int slot, @PfnNo int pfn) {}
 * })
 * }</pre>
 */
public final class Paths {
    public static final Paths REFERENCE = new Paths(Map.of());

    private final Map<Class<?>, Function<Core, ? extends Object>> replacements;

    private Paths(Map<Class<?>, Function<Core, ? extends Object>> replacements) {
        this.replacements = replacements;
    }

    /**
     * A copy with one component replaced.
     *
     * @param part a path class, {@code TagStorage} or {@code PageTables}
     * @param replacement creates the replacement during kernel construction; it may store the {@link Core} but not use
     *     its paths yet
     */
    public <P extends Object> Paths with(Class<P> part, Function<Core, ? extends P> replacement) {
        Map<Class<?>, Function<Core, ? extends Object>> extended = new HashMap<>(replacements);
        extended.put(part, replacement);
        return new Paths(extended);
    }

    public <P extends Object> P make(Class<P> part, Core k, Function<Core, ? extends P> reference) {
        Function<Core, ? extends Object> replacement = replacements.get(part);
        return replacement == null ? reference.apply(k) : part.cast(replacement.apply(k));
    }

    public boolean replaces(Class<?> part) {
        return replacements.containsKey(part);
    }

    public boolean isReference() {
        return replacements.isEmpty();
    }
}
