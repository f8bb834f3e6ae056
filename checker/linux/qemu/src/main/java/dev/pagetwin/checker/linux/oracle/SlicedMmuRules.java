package dev.pagetwin.checker.linux.oracle;

import dev.pagetwin.checker.linux.guest.vm.GuestException;
import dev.pagetwin.checker.linux.guest.vm.MmuTrace;
import dev.pagetwin.spec.monitor.Breach;
import dev.pagetwin.spec.monitor.Exemption;
import dev.pagetwin.spec.monitor.MmuChecks;
import dev.pagetwin.spec.monitor.MmuEvent;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Checks the rules for page tables and TLBs, such as break-before-make, during a long run of a kernel. The run's
 * events, such as page table stores and TLB flushes, arrive in batches called <i>slices</i>. Each slice is dropped
 * after it is checked. A broken rule is called a <i>breach</i>.
 *
 * <p>The report of a breach shows the kernel stacks of the events that led to it. By the time the breach is found, the
 * slices with those events may have been dropped. So the same run is made twice:
 *
 * <ol>
 *   <li>The first pass only finds the {@link #breach}.
 *   <li>The second pass is given that breach's events. Runs are deterministic, so the same events occur again. This
 *       pass keeps their stacks, and returns the breach as a failure.
 * </ol>
 */
final class SlicedMmuRules {
    private final Runner runner;

    /** The events whose stacks are kept; empty in the first pass. */
    private final List<MmuEvent> breachEvents;

    /**
     * Where in the kernel each of the {@link #breachEvents} has happened, with its stack. Equal events can happen at
     * several places, and we learn only later which of them is in the breach. So all are kept, by identity.
     */
    private final Map<MmuEvent, MmuTrace.Origin> origins = new IdentityHashMap<>();

    /**
     * Applies the rules, and keeps their state between slices. Null until the first slice with events, since it needs
     * the {@link #bbmLevel} that this slice reports.
     */
    private MmuChecks.@Nullable Feed ruleChecker;

    /** The CPU's level of FEAT_BBM, which says how far it relaxes Arm's break-before-make rule. */
    private int bbmLevel;

    private long eventCount;
    private List<String> rulesForReview = List.of();
    private @Nullable Breach breach;

    private SlicedMmuRules(Runner runner, List<MmuEvent> breachEvents) {
        this.runner = runner;
        this.breachEvents = breachEvents;
    }

    static SlicedMmuRules firstPass(Runner runner) {
        return new SlicedMmuRules(runner, /* breachEvents= */ List.of());
    }

    static SlicedMmuRules secondPass(Runner runner, Breach breachOfFirstPass) {
        return new SlicedMmuRules(runner, eventsOf(breachOfFirstPass));
    }

    /**
     * Returns the events that the report of a breach shows. A breach always has a store to a page table. It may also
     * have a TLB flush, and an event that came too early or too late for the store.
     */
    private static List<MmuEvent> eventsOf(Breach breach) {
        List<MmuEvent> events = new ArrayList<>(List.of(breach.store()));
        MmuEvent flush = breach.flush();
        if (flush != null) {
            events.add(flush);
        }
        MmuEvent mistimedEvent = breach.other();
        if (mistimedEvent != null) {
            events.add(mistimedEvent);
        }
        return events;
    }

    /**
     * Checks the events of one slice. In the second pass, returns the failure if there is a breach. The first pass
     * always returns null, and only stores the breach for {@link #breach()}.
     */
    @Nullable
    Failure check(MmuTrace slice) {
        if (slice.events().isEmpty()) {
            return null;
        }
        eventCount += slice.events().size();
        boolean isFirstPass = breachEvents.isEmpty();
        if (!isFirstPass) {
            keepStacksOfBreachEvents(slice);
        }
        MmuChecks results = ruleCheckerFor(slice).applyUntilFailure(slice.events());
        rulesForReview = results.forReview();
        Breach found = results.firstFailure();
        breach = found;
        if (found == null || isFirstPass) {
            return null;
        }
        return BreachReport.of(found, this::originOf, runner.symbols());
    }

    /** Returns the {@link #ruleChecker}, and creates it at the first slice. */
    private MmuChecks.Feed ruleCheckerFor(MmuTrace slice) {
        if (ruleChecker == null) {
            bbmLevel = slice.bbmLevel();
            // One exemption depends on the program: MADV_FREE may drop a dirty bit. We do not know which calls the
            // running program makes, so all exemptions are granted.
            ruleChecker = new MmuChecks.Feed(bbmLevel, EnumSet.allOf(Exemption.class));
        }
        return ruleChecker;
    }

    private void keepStacksOfBreachEvents(MmuTrace slice) {
        for (int i = 0; i < slice.events().size(); i++) {
            MmuEvent event = slice.events().get(i);
            if (breachEvents.contains(event)) {
                origins.put(event, slice.origin(i));
            }
        }
    }

    private MmuTrace.Origin originOf(MmuEvent event) {
        MmuTrace.Origin origin = origins.get(event);
        if (origin == null) {
            throw new GuestException("two runs of the program differ");
        }
        return origin;
    }

    /** The first breach so far, or null. */
    @Nullable
    Breach breach() {
        return breach;
    }

    /** The broken rules that are not failures, and only ask the user for a review. */
    List<String> rulesForReview() {
        return rulesForReview;
    }

    long eventCount() {
        return eventCount;
    }

    /** The CPU's level of FEAT_BBM; empty until the first events arrive. */
    OptionalInt bbmLevel() {
        return ruleChecker == null ? OptionalInt.empty() : OptionalInt.of(bbmLevel);
    }
}
