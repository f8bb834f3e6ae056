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
 * Checks the MMU rules during a long run, and drops each slice of events after its check. A report needs the stacks of
 * dropped events, so the run is made twice. The first pass finds the {@link #breach}. Runs are deterministic, so the
 * second meets the same events, and keeps their stacks.
 */
final class SlicedMmuRules {
    private final Runner runner;

    /** The events whose stacks are kept; empty in the first pass. */
    private final List<MmuEvent> breachEvents;

    /**
     * Keyed by identity, because equal events can happen at several places, and only later is one known to be in the
     * breach.
     */
    private final Map<MmuEvent, MmuTrace.Origin> origins = new IdentityHashMap<>();

    /** Null until the first slice with events, which reports the {@link #bbmLevel}. */
    private MmuChecks.@Nullable Feed ruleChecker;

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

    /** Only the second pass returns a failure. The first stores it for {@link #breach()}. */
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

    private MmuChecks.Feed ruleCheckerFor(MmuTrace slice) {
        if (ruleChecker == null) {
            bbmLevel = slice.bbmLevel();
            // The program's calls are not known, so all exemptions are granted, even MADV_FREE's.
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

    @Nullable
    Breach breach() {
        return breach;
    }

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
