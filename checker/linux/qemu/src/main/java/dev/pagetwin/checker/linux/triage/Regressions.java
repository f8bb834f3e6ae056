package dev.pagetwin.checker.linux.triage;

import dev.pagetwin.checker.common.stop.Stop;
import dev.pagetwin.checker.linux.guest.calls.Capabilities;
import dev.pagetwin.checker.linux.oracle.Failure;
import dev.pagetwin.checker.linux.oracle.Outcome;
import dev.pagetwin.checker.linux.oracle.Regression;
import dev.pagetwin.checker.linux.oracle.Runner;
import dev.pagetwin.checker.linux.oracle.finding.Disturbance;
import dev.pagetwin.checker.linux.oracle.finding.Finding;
import dev.pagetwin.checker.linux.oracle.finding.Noise;
import dev.pagetwin.checker.linux.oracle.finding.PatchComparison;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Finds, confirms and shrinks a {@link Regression}. The difference could be chance, since any patch shifts timing and
 * page frames. So it is confirmed only if, in <i>disturbed</i> variants, the base never has the bad result and the
 * patched kernel has it often.
 */
public record Regressions(Runner tested, Runner base, Capabilities kernel, Stop stop) {
    /** Chance hardly ever makes a quarter of the variants show a regression. */
    private static final int REPEATS = Disturbance.SWEEP.size() / 4;

    public @Nullable Finding findRegression(List<Program> earlier, Program program) {
        return new PatchComparison(tested, base).findRegression(earlier, program);
    }

    Judgement judge(Finding unshrunk, boolean shrink, List<Attempt> log) {
        Judgement judgement = confirm(unshrunk, log);
        if (!shrink || !(judgement instanceof Judgement.New)) {
            return judgement;
        }
        // The shrunk program may differ between the kernels only by chance, so it must be confirmed too. If it is not
        // confirmed, the judgement of the unshrunk program stands.
        Finding smallest = Shrinker.shrink(tested, kernel, stop, judgement.finding(), this::reproduce);
        log.add(Attempt.Shrink.of(judgement.finding(), smallest));
        Judgement shrunk = confirm(smallest, log);
        return shrunk instanceof Judgement.New ? shrunk : judgement;
    }

    private @Nullable Finding reproduce(Finding finding) {
        Finding found = findRegression(finding.earlier(), finding.program());
        return found != null && found.failure().sameAs(finding.failure()) ? found : null;
    }

    private Judgement confirm(Finding finding, List<Attempt> log) {
        List<Finding> repeats = new ArrayList<>();
        Predicate<Finding> repeatsWithPatch = variant -> {
            Finding repeated = reproduce(variant);
            if (repeated != null) {
                repeats.add(repeated);
            }
            return repeated != null;
        };
        Stream<Finding> variants = Disturbance.SWEEP.stream().map(disturbance -> disturbance.applyTo(finding));
        Noise.Decision<Finding> decision =
                Noise.decide(variants, this::sightingOnBase, repeatsWithPatch, REPEATS, stop);
        log.add(Attempt.OnBase.of(Attempt.Question.OTHER_FRAMES, decision));
        boolean ranOnPatchedKernel = decision.isReal() || decision.cause() == Noise.Cause.CHANCE;
        if (ranOnPatchedKernel) {
            boolean repeatedOftenEnough = decision.isReal();
            log.add(new Attempt.Repeat(repeatedOftenEnough));
        }
        return switch (decision.cause()) {
            // Report the undisturbed programs if they show the regression, and else the first variant that does.
            case PATCH -> new Judgement.New(Objects.requireNonNullElse(reproduce(finding), repeats.get(0)));
            case BASE -> new Judgement.Known(finding, Judgement.Rule.OTHER_FRAMES);
            case CHANCE -> new Judgement.Unconfirmed(finding, Judgement.Reason.DEPENDS_ON_TIMING);
            case UNKNOWN -> new Judgement.Unconfirmed(finding, Judgement.Reason.INTERRUPTED);
        };
    }

    private Noise.Sighting sightingOnBase(Finding variant) {
        Outcome outcome = base.run(variant.earlier(), variant.program(), /* profile= */ false);
        Failure failure = outcome.failure();
        boolean failsAlike = failure != null && failure.sameAs(variant.failure());
        return Noise.Sighting.of(failsAlike || Regression.isShownBy(outcome, variant.failure()));
    }
}
