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
import dev.pagetwin.checker.litmus.syscall.Program;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Finds, confirms and shrinks a {@link Regression}. A regression is a difference from the base, the kernel without the
 * patch, so each test of it runs both kernels. It is confirmed by disturbing the program's timing and page frames: the
 * base must never show it, and the patched kernel must show it often.
 */
public record Regressions(Runner tested, Runner base, Capabilities kernel, Stop stop) {
    /** In how many disturbed runs the patched kernel must show the regression. That hardly ever happens by chance. */
    private static final int REPEATS = Disturbance.SWEEP.size() / 4;

    /** The first regression in a program, or null. */
    public @Nullable Finding findRegression(List<Program> earlier, Program program) {
        return Finding.findRegression(tested, base, earlier, program);
    }

    /**
     * Confirms a regression as the search has found it, and shrinks it if asked to. Appends each attempt to
     * {@code log}.
     */
    Judgement judge(Finding raw, boolean shrink, List<Attempt> log) {
        Judgement judgement = confirm(raw, log);
        if (!shrink || !(judgement instanceof Judgement.New)) {
            return judgement;
        }
        // Shrinking may end in a difference that timing explains. So the result is confirmed again, and dropped if it
        // fails.
        Finding smallest = Shrinker.shrink(tested, kernel, stop, judgement.finding(), this::reproduce);
        log.add(Attempt.Shrink.of(judgement.finding(), smallest));
        Judgement shrunk = confirm(smallest, log);
        return shrunk instanceof Judgement.New ? shrunk : judgement;
    }

    /** Runs a finding's programs on both kernels. Returns their regression if it is the expected one, or else null. */
    private @Nullable Finding reproduce(Finding finding) {
        Finding found = findRegression(finding.earlier(), finding.program());
        return found != null && found.failure().sameAs(finding.failure()) ? found : null;
    }

    /** Runs the disturbed variants of a finding on both kernels, and judges it by the results. */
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
        if (decision.isReal() || decision.cause() == Noise.Cause.CHANCE) {
            log.add(new Attempt.Repeat(decision.isReal()));
        }
        return switch (decision.cause()) {
            // Prefer the undisturbed programs, if they show the regression.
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
