package dev.pagetwin.spec.monitor;

import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Checks a sequence of page table stores, TLB flushes and barriers ({@link MmuEvent}s) against Arm's rules for changing
 * a page table ({@link MmuRule}s). The events come from the model or from a traced kernel.
 *
 * <p>A violation ({@link Breach}) of a rule that has no documented source, or no known harm, does not fail the run, and
 * only asks for review.
 *
 * <p>The caller chooses which {@link Exemption}s are granted, that is, not reported.
 */
public final class MmuChecks {
    private final Set<Exemption> granted;
    private final long[] reached = new long[MmuRule.values().length];
    private final long[] exempted = new long[Exemption.values().length];

    private final List<Breach> breaches = new ArrayList<>();
    private final Set<MmuRule> forReview = EnumSet.noneOf(MmuRule.class);
    private @Nullable Breach firstFailure;

    private MmuChecks(Set<Exemption> granted) {
        this.granted = granted;
    }

    /**
     * Checks a complete run.
     *
     * @param events the events of all CPUs, in order. Before the first, the TLBs agree with the page tables.
     * @param bbmLevel the CPU's level of break-before-make support: the field BBM of {@code ID_AA64MMFR2_EL1}
     */
    public static MmuChecks of(List<MmuEvent> events, int bbmLevel, Set<Exemption> granted) {
        Feed feed = new Feed(bbmLevel, granted);
        feed.apply(events);
        feed.tlb.end();
        return feed.checks;
    }

    /**
     * Like {@link #of}, but ends at the first failure. After a failure, a kernel may fill its page tables with garbage,
     * and checking that garbage would take quadratic time.
     */
    public static MmuChecks untilFailure(List<MmuEvent> events, int bbmLevel, Set<Exemption> granted) {
        Feed feed = new Feed(bbmLevel, granted);
        feed.applyUntilFailure(events);
        feed.tlb.end();
        return feed.checks;
    }

    /** Checks a long run piece by piece, so that the caller need not keep all its events. */
    public static final class Feed {
        private final MmuChecks checks;
        private final Tlb tlb;
        private final TagExposure tags;
        private final DirtyStateChecks dirtyState;

        public Feed(int bbmLevel, Set<Exemption> granted) {
            checks = new MmuChecks(granted);
            tlb = new Tlb(checks, bbmLevel);
            tags = new TagExposure(checks);
            dirtyState = new DirtyStateChecks(checks);
        }

        /** Checks the next events, and returns the results so far, without the {@link SuspectedBreaches}. */
        public MmuChecks apply(List<MmuEvent> events) {
            events.forEach(this::accept);
            return checks;
        }

        /** Like {@link #apply}, but ignores the events after the first failure. */
        public MmuChecks applyUntilFailure(List<MmuEvent> events) {
            for (int i = 0; i < events.size() && checks.firstFailure == null; i++) {
                accept(events.get(i));
            }
            return checks;
        }

        private void accept(MmuEvent event) {
            tlb.apply(event);
            tags.apply(event);
            dirtyState.apply(event);
        }
    }

    /**
     * The violations, in the order in which they were recorded. For a rule that only asks for review, the list has
     * just the first violation.
     */
    public List<Breach> breaches() {
        return breaches;
    }

    public @Nullable Breach firstFailure() {
        return firstFailure;
    }

    public List<String> forReview() {
        return forReview.stream().map(MmuRule::title).toList();
    }

    /** How often the rule applied, whether or not it was obeyed. */
    public long reached(MmuRule rule) {
        return reached[rule.ordinal()];
    }

    public long exempted(Exemption exemption) {
        return exempted[exemption.ordinal()];
    }

    /** Counts a place where the rule applies. A violation there, if any, is added separately. */
    void countReached(MmuRule rule) {
        reached[rule.ordinal()]++;
    }

    /** Counts a place where the rule applies, and records the violation there. Null means that the rule was obeyed. */
    void expect(MmuRule rule, @Nullable Breach breach) {
        reached[rule.ordinal()]++;
        if (breach != null) {
            add(breach);
        }
    }

    void add(Breach breach) {
        boolean fails = breach.rule().rationale().justifiesFailure();
        if (fails && firstFailure == null) {
            firstFailure = breach;
        }
        if (fails) {
            breaches.add(breach);
        } else if (!forReview.contains(breach.rule())) {
            forReview.add(breach.rule());
            breaches.add(breach);
        }
    }

    /**
     * Returns whether the exemption is granted, and if so counts one use of it. So call this only where a rule would
     * otherwise be broken.
     */
    boolean tryExempt(Exemption exemption) {
        if (!granted.contains(exemption)) {
            return false;
        }
        exempted[exemption.ordinal()]++;
        return true;
    }
}
