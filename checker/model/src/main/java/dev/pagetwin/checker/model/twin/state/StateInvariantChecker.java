package dev.pagetwin.checker.model.twin.state;

import dev.pagetwin.spec.Accounting;
import dev.pagetwin.spec.Checks;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.invariant.Invariant;
import dev.pagetwin.spec.invariant.Invariants;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.IntStream;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Evaluates the state invariants for the {@code Oracle}. Many steps change nothing, so the last answer is cached. */
public final class StateInvariantChecker {
    /** The positions of the state invariants in {@link Invariants#ALL}, which also has invariants about steps. */
    private static final int[] INDICES = IntStream.range(0, Invariants.ALL.size())
            .filter(i -> !Invariants.ALL.get(i).isAboutSteps())
            .toArray();

    /** Cast only once, since a cast takes as long as a typical rule. */
    private static final Invariant.StateRule[] RULES = IntStream.of(INDICES)
            .mapToObj(i -> (Invariant.StateRule) Invariants.ALL.get(i).rule())
            .toArray(Invariant.StateRule[]::new);

    private final long[] hits = new long[Invariants.ALL.size()];

    /** This field and the next three are the cache. */
    private @Nullable Machine lastState;

    private @Nullable Accounting lastAccounting;
    private List<String> lastBroken = List.of();
    private final long[] lastHits = new long[Invariants.ALL.size()];

    public List<String> broken(Machine m, Accounting accounting) {
        if (m == lastState && Objects.equals(accounting, lastAccounting)) {
            // Count the hits as if the rules had run again.
            for (int i = 0; i < hits.length; i++) {
                hits[i] += lastHits[i];
            }
            return new ArrayList<>(lastBroken);
        }
        List<String> broken = evaluate(m, accounting, /* includesSlowRules= */ true);
        lastState = m;
        lastAccounting = accounting;
        lastBroken = List.copyOf(broken);
        return broken;
    }

    /** Like {@link #broken}, but skips the slow invariants, which count the holders of each page or slot. */
    public List<String> brokenExceptSlow(Machine m, Accounting accounting) {
        // This overwrites lastHits with the hits of fewer rules, so the cache becomes invalid.
        lastState = null;
        return evaluate(m, accounting, /* includesSlowRules= */ false);
    }

    private List<String> evaluate(Machine m, Accounting accounting, boolean includesSlowRules) {
        List<String> broken = new ArrayList<>();
        for (int rule = 0; rule < RULES.length; rule++) {
            int invariant = INDICES[rule];
            Checks findings = new Checks();
            if (includesSlowRules || !isSlow(Invariants.ALL.get(invariant))) {
                RULES[rule].judge(m, accounting, findings);
            }
            lastHits[invariant] = findings.reached();
            hits[invariant] += lastHits[invariant];
            if (!findings.broken().isEmpty()) {
                broken.add(Invariants.ALL.get(invariant).name());
            }
        }
        return broken;
    }

    private static boolean isSlow(Invariant invariant) {
        return invariant.attributes().contains(Invariant.Attribute.COUNTS_HOLDERS);
    }

    /** The hits so far of the invariant at this position in {@link Invariants#ALL}; 0 if it is about steps. */
    public long hits(int invariant) {
        return hits[invariant];
    }
}
