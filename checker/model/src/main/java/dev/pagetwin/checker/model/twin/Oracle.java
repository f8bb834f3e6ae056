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
 * Evaluates the specification's rules, and returns the names of those that are broken. There are three kinds:
 *
 * <ul>
 *   <li>state invariants, which look at one state;
 *   <li>step invariants, which look at a step and the states before and after it;
 *   <li>monitors, which look at the hardware events of a step, such as its PTE writes and TLB flushes.
 * </ul>
 *
 * <p>A rule has the form "if precondition, then claim", so it passes trivially in a run that never meets the
 * precondition. To expose that, the oracle counts how often each precondition is met. Each such time is a <em>hit</em>,
 * and a rule with a hit has <em>applied</em> to the step.
 *
 * <p>A rule writes its findings to a {@link Checks} object: {@code reached()} is its number of hits, and
 * {@code broken()} lists its violations. A {@code Machine} is a state, and an {@link Accounting} holds the reference
 * counts that go with it. Names are returned in the order of {@link Invariants#ALL} or {@link Monitors#ALL}.
 */
public final class Oracle {
    /** For each of the {@link #STEP_RULES}, its position in {@link Invariants#ALL}. */
    private static final int[] POSITIONS_IN_ALL = IntStream.range(0, Invariants.ALL.size())
            .filter(i -> Invariants.ALL.get(i).isAboutSteps())
            .toArray();

    /** The step invariants alone. They are cast here, once, since a cast takes as long as a typical rule. */
    private static final Invariant.StepRule[] STEP_RULES = IntStream.of(POSITIONS_IN_ALL)
            .mapToObj(i -> (Invariant.StepRule) Invariants.ALL.get(i).rule())
            .toArray(Invariant.StepRule[]::new);

    private final StateInvariantChecker stateInvariants = new StateInvariantChecker();

    /** The hits of the step invariants, by position in {@link Invariants#ALL}. */
    private final long[] stepInvariantHits = new long[Invariants.ALL.size()];

    /** The hits of the monitors, by position in {@link Monitors#ALL}. */
    private final long[] monitorHits = new long[Monitors.ALL.size()];

    /**
     * The names of the broken {@link Monitors#FOR_REVIEW}. These do not fail a step, but ask a person to look at it.
     */
    private final Set<String> forReview = new TreeSet<>();

    /** The bit mask that {@link #appliedMonitors()} returns. */
    private int appliedMonitors;

    /** Computes the correct reference counts of a state. Created on first use. */
    private @Nullable ReferenceCounts referenceCounts;

    /**
     * For coverage reports: how often each kind of change to a contpte block, a group of PTEs that share a TLB entry,
     * has occurred.
     */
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

    /** The names of the state invariants that a state with these reference counts violates. */
    public List<String> brokenStateInvariants(Machine m, Accounting accounting) {
        return stateInvariants.broken(m, accounting);
    }

    /**
     * Like {@link #brokenStateInvariants(Machine, Accounting)}, but skips the slow invariants. These count the holders
     * of each page, such as the PTEs that map it, and take quadratic time. Use this only if the state's mappings and
     * reference counts are known to equal the specification's.
     */
    List<String> brokenStateInvariantsExceptSlow(Machine m, Accounting accounting) {
        return stateInvariants.brokenExceptSlow(m, accounting);
    }

    /** The names of the step invariants that a step violates. */
    public List<String> brokenStepInvariants(TakenStep step) {
        return brokenStepInvariants(step, _ -> {});
    }

    /**
     * Like {@link #brokenStepInvariants(TakenStep)}, and also tells which invariants had a hit.
     *
     * @param onHit gets the index in {@link Invariants#ALL} of each invariant whose precondition the step meets
     */
    public List<String> brokenStepInvariants(TakenStep step, IntConsumer onHit) {
        List<String> broken = new ArrayList<>();
        // These rules apply neither to a rejected step, which has not happened, nor to a bulk call. A bulk call is a
        // whole system call over many pages, whereas the rules describe single operations.
        if (step.result() instanceof Result.Rejected || step.op() instanceof Bulk) {
            return broken;
        }
        // Rules share one empty Checks object until a rule writes to it. That saves an allocation for each rule.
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

    /** The names of the monitors that a step's hardware events violate. */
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

    /** Evaluates the monitors that only ask for review, and records those that are broken. */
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
     * The monitors that a search should count after the last call of {@link #brokenMonitors}, as a bit mask. The mask
     * has two parts:
     *
     * <ul>
     *   <li>The low bits stand for {@link Monitors#ALL}. A bit is set if its monitor had a hit.
     *   <li>The bits above them stand for {@link Monitors#FOR_REVIEW}. A bit is set if its monitor was broken, and so
     *       asks for a review.
     * </ul>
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

    /** Reports the coverage counts. */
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
