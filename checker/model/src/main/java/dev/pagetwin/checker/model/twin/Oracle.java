package dev.pagetwin.checker.model.twin;

import dev.pagetwin.checker.model.twin.state.ReferenceCounts;
import dev.pagetwin.checker.model.twin.state.StateInvariantChecker;
import dev.pagetwin.spec.Accounting;
import dev.pagetwin.spec.Checks;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Result;
import dev.pagetwin.spec.invariant.Invariant;
import dev.pagetwin.spec.invariant.Invariants;
import dev.pagetwin.spec.invariant.TakenStep;
import dev.pagetwin.spec.monitor.BlockChange;
import dev.pagetwin.spec.monitor.HardwareEvent;
import dev.pagetwin.spec.monitor.Monitor;
import dev.pagetwin.spec.monitor.Monitors;
import dev.pagetwin.spec.op.compound.Bulk;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.IntConsumer;
import java.util.stream.IntStream;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Evaluates the specification's invariants and monitors, and returns the broken ones in the order of their lists. A
 * rule passes trivially if its precondition is never met, so the oracle counts each time that it is: a hit.
 */
public final class Oracle {
    private static final int[] POSITIONS_IN_ALL = IntStream.range(0, Invariants.ALL.size())
            .filter(i -> Invariants.ALL.get(i).isAboutSteps())
            .toArray();

    /** Cast here, once, since a cast takes as long as a typical rule. */
    private static final Invariant.StepRule[] STEP_RULES = IntStream.of(POSITIONS_IN_ALL)
            .mapToObj(i -> (Invariant.StepRule) Invariants.ALL.get(i).rule())
            .toArray(Invariant.StepRule[]::new);

    private final StateInvariantChecker stateInvariants = new StateInvariantChecker();

    private final long[] stepInvariantHits = new long[Invariants.ALL.size()];

    private final long[] monitorHits = new long[Monitors.ALL.size()];

    /** Broken rules that do not fail a step, but ask a person to look at it. */
    private final Set<String> forReview = new TreeSet<>();

    private int appliedMonitors;

    private @Nullable ReferenceCounts referenceCounts;

    private final Map<BlockChange, Long> blockChanges = new EnumMap<>(BlockChange.class);

    /** The names of the violated state invariants, assuming correct reference counts. */
    public List<String> brokenStateInvariants(Machine m) {
        ReferenceCounts counts = referenceCounts;
        if (counts == null) {
            counts = new ReferenceCounts(m.bounds());
            referenceCounts = counts;
        }
        counts.recomputeFor(m);
        return brokenStateInvariants(m, counts.accounting());
    }

    public List<String> brokenStateInvariants(Machine m, Accounting accounting) {
        return stateInvariants.broken(m, accounting);
    }

    /**
     * Skips the invariants that take quadratic time. Only for a state whose mappings and reference counts are known to
     * equal the specification's.
     */
    List<String> brokenStateInvariantsExceptSlow(Machine m, Accounting accounting) {
        return stateInvariants.brokenExceptSlow(m, accounting);
    }

    public List<String> brokenStepInvariants(TakenStep step) {
        return brokenStepInvariants(step, _ -> {});
    }

    /** {@code onHit} gets the index in {@link Invariants#ALL} of each invariant whose precondition the step meets. */
    public List<String> brokenStepInvariants(TakenStep step, IntConsumer onHit) {
        List<String> broken = new ArrayList<>();
        // The rules describe single operations that have happened, so neither a rejected step nor a bulk call.
        if (step.result() instanceof Result.Rejected || step.op() instanceof Bulk) {
            return broken;
        }
        // Rules share one empty Checks until one writes to it, which saves allocations.
        Checks checks = new Checks();
        for (int i = 0; i < STEP_RULES.length; i++) {
            STEP_RULES[i].judge(step, checks);
            long hits = checks.reached();
            if (hits > 0) {
                int position = POSITIONS_IN_ALL[i];
                stepInvariantHits[position] += hits;
                onHit.accept(position);
                if (!checks.broken().isEmpty()) {
                    broken.add(Invariants.ALL.get(position).name());
                }
                checks = new Checks();
            }
        }
        return broken;
    }

    public List<String> brokenMonitors(Machine before, List<HardwareEvent> events) {
        List<String> broken = new ArrayList<>();
        appliedMonitors = 0;
        if (events.isEmpty()) {
            return broken;
        }
        BlockChange.count(events, blockChanges);
        Monitor.Context context = Monitor.Context.of(before);
        for (int i = 0; i < monitorHits.length; i++) {
            Monitor monitor = Monitors.ALL.get(i);
            Checks checks = new Checks();
            monitor.rule().judge(context, events, checks);
            long hits = checks.reached();
            monitorHits[i] += hits;
            if (hits > 0) {
                appliedMonitors |= 1 << i;
            }
            if (!checks.broken().isEmpty()) {
                broken.add(monitor.name());
            }
        }
        judgeReviewRules(context, events);
        return broken;
    }

    private void judgeReviewRules(Monitor.Context context, List<HardwareEvent> events) {
        for (int i = 0; i < Monitors.FOR_REVIEW.size(); i++) {
            Monitor monitor = Monitors.FOR_REVIEW.get(i);
            Checks checks = new Checks();
            monitor.rule().judge(context, events, checks);
            if (!checks.broken().isEmpty()) {
                forReview.add(monitor.name());
                // In the mask, the bits of FOR_REVIEW follow the bits of Monitors.ALL.
                int bit = Monitors.ALL.size() + i;
                appliedMonitors |= 1 << bit;
            }
        }
    }

    /** How often an invariant's precondition was met, by index in {@link Invariants#ALL}. */
    public long preconditionHits(int invariant) {
        return stateInvariants.hits(invariant) + stepInvariantHits[invariant];
    }

    /**
     * A mask for the last {@link #brokenMonitors}. Its low bits are the {@link Monitors#ALL} that had a hit, and the
     * bits above them the {@link Monitors#FOR_REVIEW} that were broken.
     */
    public int appliedMonitors() {
        return appliedMonitors;
    }

    /** Reports the monitors that have asked for review since the last call. */
    void reportReviews(RunObserver observer) {
        if (!forReview.isEmpty()) {
            forReview.forEach(observer::onReviewNeeded);
            forReview.clear();
        }
    }

    void reportCoverage(RunObserver observer) {
        for (int i = 0; i < Invariants.ALL.size(); i++) {
            observer.onPreconditionHits(Invariants.ALL.get(i).name(), preconditionHits(i));
        }
        for (int i = 0; i < monitorHits.length; i++) {
            observer.onPreconditionHits(Monitors.ALL.get(i).name(), monitorHits[i]);
        }
        blockChanges.forEach(observer::onContpteBlockChanges);
    }
}
