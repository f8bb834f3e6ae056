package dev.pagetwin.checker.linux.triage;

import dev.pagetwin.checker.common.stop.Stop;
import dev.pagetwin.checker.linux.guest.calls.Capabilities;
import dev.pagetwin.checker.linux.oracle.Runner;
import dev.pagetwin.checker.linux.oracle.finding.Finding;
import java.util.List;
import java.util.function.Predicate;

/** Runs the {@link Shrinker} for a {@link Judge}, shows its progress to the user, and logs the result. */
record ReportingShrinker(Runner patched, Capabilities kernel, Stop stop, TriageProgress progress) {
    static final Predicate<Finding> ACCEPT_EVERY_CANDIDATE = _ -> true;

    static final Predicate<Finding> NEVER_GIVE_UP_EARLY = _ -> false;

    Finding shrink(Finding start, Predicate<Finding> isAcceptable, Predicate<Finding> looksKnown, List<Attempt> log) {
        progress.showShrinking(start);
        Predicate<Finding> acceptAndReport = smaller -> {
            boolean accepted = isAcceptable.test(smaller);
            if (accepted) {
                progress.showShrinking(smaller);
            }
            return accepted;
        };
        Finding shrunk = Shrinker.shrink(patched, kernel, stop, start, acceptAndReport, looksKnown);
        log.add(Attempt.Shrink.of(start, shrunk));
        return shrunk;
    }
}
