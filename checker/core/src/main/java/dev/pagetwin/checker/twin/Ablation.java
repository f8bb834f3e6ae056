package dev.pagetwin.checker.twin;

import java.util.Collection;
import java.util.List;
import java.util.Set;

/**
 * The set of disabled oracle checks. Their findings are ignored and the run continues, possibly with specification and
 * implementation in different states. It is consulted only after a finding, so passing steps cost nothing extra.
 */
public final class Ablation {
    /** All checks enabled. */
    public static final Ablation NOTHING = new Ablation(Set.of());

    private final Set<String> names;

    private Ablation(Set<String> names) {
        this.names = names;
    }

    /**
     * Disables the named checks.
     *
     * @throws IllegalArgumentException if a name is unknown
     */
    public static Ablation of(Collection<String> names) {
        for (String name : names) {
            if (OracleChecks.named(name) == null) {
                throw new IllegalArgumentException("the oracle has no check " + name);
            }
        }
        return names.isEmpty() ? NOTHING : new Ablation(Set.copyOf(names));
    }

    /** Whether the named check is disabled. */
    public boolean has(String name) {
        return names.contains(name);
    }

    /** Whether the check that found this difference is enabled. */
    boolean keeps(Difference difference) {
        if (names.isEmpty()) {
            return true;
        }
        boolean between = difference.path().startsWith(OracleChecks.BETWEEN_STEPS);
        return !names.contains(OracleChecks.of(difference.path()))
                && !(between && names.contains(OracleChecks.BETWEEN));
    }

    /** Filters out the disabled properties. */
    List<String> kept(List<String> properties) {
        return names.isEmpty()
                ? properties
                : properties.stream().filter(name -> !names.contains(name)).toList();
    }
}
