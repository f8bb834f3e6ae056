package dev.pagetwin.checker.linux.triage;

import dev.pagetwin.checker.common.stop.Stop;
import dev.pagetwin.checker.linux.calls.Capabilities;
import dev.pagetwin.checker.linux.oracle.Failure;
import dev.pagetwin.checker.linux.oracle.Outcome;
import dev.pagetwin.checker.linux.oracle.Regression;
import dev.pagetwin.checker.linux.oracle.Runner;
import dev.pagetwin.spec.syscall.Program;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Finds, confirms and shrinks a {@link Regression}. Unlike other failures, each run of it needs both kernels. */
public record Regressions(Runner tested, Runner base, Capabilities kernel, Stop stop) {
    /** Chance hardly ever gives a value so often to one kernel, and never to the other. */
    private static final int REPEATS = Disturbance.SWEEP.size() / 4;

    /** Null if the program has none. The later calls are left out, since they may show a bug of the base. */
    public @Nullable Finding in(List<Program> earlier, Program program) {
        Outcome ours = tested.run(earlier, program, false);
        Failure failure =
                Regression.possible(ours, 1) ? Regression.between(base.run(earlier, program, false), ours) : null;
        return failure == null ? null : new Finding(earlier, program, failure).cut();
    }

    Judgement judge(Finding raw, boolean shrink) {
        Judgement judgement = confirm(raw);
        if (!shrink || !(judgement instanceof Judgement.New)) {
            return judgement;
        }
        // Shrinking may slip into a difference that timing explains.
        Judgement shrunk = confirm(Shrinker.shrink(tested, kernel, stop, judgement.finding(), this::again));
        return shrunk instanceof Judgement.New ? shrunk : judgement;
    }

    private @Nullable Finding again(Finding finding) {
        Finding found = in(finding.earlier(), finding.program());
        return found != null && found.failure().sameAs(finding.failure()) ? found : null;
    }

    private Judgement confirm(Finding finding) {
        List<Finding> repeats = new ArrayList<>();
        for (Disturbance disturbance : Disturbance.SWEEP) {
            if (stop.requested()) {
                return new Judgement.Unconfirmed(finding, Judgement.Reason.INTERRUPTED);
            }
            Finding disturbed = disturbance.applyTo(finding);
            List<Program> earlier = disturbed.earlier();
            Program program = disturbed.program();
            Outcome theirs = base.run(earlier, program, false);
            if (Regression.shownBy(theirs, disturbed.failure())) {
                return new Judgement.Known(finding, Judgement.Rule.OTHER_FRAMES);
            }
            Failure failure =
                    repeats.size() < REPEATS ? Regression.between(theirs, tested.run(earlier, program, false)) : null;
            if (failure != null && failure.sameAs(finding.failure())) {
                repeats.add(new Finding(earlier, program, failure));
            }
        }
        return repeats.size() < REPEATS
                ? new Judgement.Unconfirmed(finding, Judgement.Reason.DEPENDS_ON_TIMING)
                : new Judgement.New(Objects.requireNonNullElse(again(finding), repeats.get(0)));
    }
}
