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
 * Checks the rules for page tables and TLBs on a trace that arrives in slices, for {@link SliceJudge}. A broken rule is
 * called a <i>breach</i>.
 *
 * <p>The report of a breach shows the kernel stacks of its events, such as a page table store. By the time the breach
 * is found, the slice with that store may have been dropped. So a breach takes two passes over the same run:
 *
 * <ol>
 *   <li>The first pass only finds the {@link #breach}.
 *   <li>The second pass is given that breach's events. Runs are deterministic, so it meets them again, keeps their
 *       stacks, and returns the breach as a failure.
 * </ol>
 */
final class SlicedMmuRules {
    private final Runner runner;

    /** The events whose stacks are kept; empty in the first pass. */
    private final List<MmuEvent> breachEvents;

    /** Where in the kernel each of the {@link #breachEvents} has happened, with its stack. */
    private final Map<MmuEvent, MmuTrace.Origin> origins = new IdentityHashMap<>();

    /** Keeps the rules' state between slices. Null until the first events arrive, which bring {@link #bbmLevel}. */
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
     * have a TLB flush, and a later event at which the rule was finally broken.
     */
    private static List<MmuEvent> eventsOf(Breach breach) {
        List<MmuEvent> events = new ArrayList<>(List.of(breach.store()));
        MmuEvent flush = breach.flush();
        if (flush != null) {
            events.add(flush);
        }
        MmuEvent other = breach.other();
        if (other != null) {
            events.add(other);
        }
        return events;
    }

    /** Checks the events of one slice. Returns a breach as a failure in the second pass, and otherwise null. */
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
        MmuChecks.Feed checker = ruleChecker;
        if (checker == null) {
            bbmLevel = slice.bbmLevel();
            // An exemption excuses a broken rule for certain calls, such as MADV_FREE dropping a dirty bit. The
            // program's calls are unknown, so all exemptions are granted.
            checker = new MmuChecks.Feed(bbmLevel, EnumSet.allOf(Exemption.class));
            ruleChecker = checker;
        }
        MmuChecks checks = checker.applyUntilFailure(slice.events());
        rulesForReview = checks.forReview();
        Breach found = checks.firstFailure();
        breach = found;
        return found == null || isFirstPass ? null : BreachReport.of(found, this::originOf, runner.symbols());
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

    /** The rules that were broken without known harm. They are not failures. */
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
