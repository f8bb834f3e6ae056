package dev.pagetwin.checker.linux.search.replay;

import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.linux.guest.calls.Capabilities;
import dev.pagetwin.checker.linux.guest.calls.Feature;
import dev.pagetwin.checker.linux.guest.vm.Code;
import dev.pagetwin.checker.linux.guest.vm.GuestException;
import dev.pagetwin.checker.linux.oracle.Outcome;
import dev.pagetwin.checker.linux.oracle.Regression;
import dev.pagetwin.checker.linux.oracle.ReplayEnd;
import dev.pagetwin.checker.linux.oracle.Runner;
import dev.pagetwin.checker.linux.oracle.finding.Finding;
import dev.pagetwin.checker.linux.oracle.finding.PatchComparison;
import dev.pagetwin.checker.linux.oracle.finding.RetimedReplay;
import dev.pagetwin.checker.linux.search.translate.StepReplay;
import dev.pagetwin.checker.linux.search.translate.Translator;
import dev.pagetwin.checker.linux.search.translate.Untranslatable;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.util.ArrayList;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Replays a counterexample on a kernel. Steps of the model are first translated by {@link StepReplay}. */
public record Replayer(Runner runner, @Nullable Runner unpatchedRunner, Capabilities features) {
    public static final String NO_SLABS = "needs CONFIG_SLUB_DEBUG, and no KASAN";

    /**
     * {@code message} says what was tested, or why not. {@code failures} may differ from the one that the file records.
     */
    public record Result(ReplayEnd end, String message, List<Finding> failures) {
        Result(ReplayEnd end, String message) {
            this(end, message, List.of());
        }
    }

    /**
     * The timing of a race or an injected failure may differ on this kernel, so others are tried if the failure does
     * not show.
     *
     * @param codeOfInterest other timings are tried only if the last program runs some of it, or if it is
     *     {@link Code#NONE}
     * @throws GuestException if QEMU fails
     * @throws Runner.Crash if a kernel does not boot
     */
    public Result replay(KernelInput input, Code codeOfInterest) {
        return switch (input) {
            case KernelInput.Steps steps -> {
                StepReplay.Result result = StepReplay.replay(runner, features, steps.cex());
                Finding finding = result.finding();
                yield new Result(result.end(), result.message(), finding == null ? List.of() : List.of(finding));
            }
            case KernelInput.Calls calls -> {
                String missing = missingRequirement(calls.cex());
                if (missing != null) {
                    yield new Result(ReplayEnd.NOT_APPLICABLE, "needs " + missing);
                }
                yield replayCalls(calls.cex(), codeOfInterest);
            }
        };
    }

    private @Nullable String missingRequirement(KernelCex cex) {
        for (Program program : cex.finding().programs()) {
            Feature missing = features.missingFeatureFor(program);
            if (missing != null) {
                return missing.name() + ": " + features.missing().get(missing);
            }
        }
        return cex.pageSize() == features.pageSize() ? null : "pages of " + cex.pageSize() / 1024 + " KB";
    }

    private Result replayCalls(KernelCex cex, Code codeOfInterest) {
        Finding recorded = cex.finding();
        RetimedReplay replay = RetimedReplay.of(runner, recorded, codeOfInterest);
        List<Finding> failures = new ArrayList<>(replay.failures());
        Finding regression = findRegression(recorded, replay.outcomeAsRecorded());
        if (regression != null) {
            failures.addFirst(regression);
        }
        String otherTimingsNote = replay.variantsTried() == 0
                ? ""
                : "; tried " + Phrases.count(replay.variantsTried(), "other value") + " of delay or fail-nth";
        return failures.isEmpty()
                ? resultWithoutFailure(cex, replay.outcomeAsRecorded(), otherTimingsNote)
                : new Result(ReplayEnd.DIVERGED, "", failures);
    }

    /**
     * @throws IllegalArgumentException if its steps cannot be translated into system calls. A replay reports such a
     *     counterexample as SKIP
     */
    public List<Program> programs(KernelInput input) {
        return switch (input) {
            case KernelInput.Calls calls -> calls.cex().finding().programs();
            case KernelInput.Steps steps -> {
                try {
                    yield List.of(Translator.translate(steps.cex(), features));
                } catch (Untranslatable e) {
                    throw new IllegalArgumentException(input.name() + " is a SKIP", e);
                }
            }
        };
    }

    private @Nullable Finding findRegression(Finding recorded, Outcome outcome) {
        Runner unpatched = unpatchedRunner;
        if (unpatched != null) {
            return new PatchComparison(runner, unpatched).findRegression(recorded.earlier(), recorded.program());
        }
        // Without a base no new regression can be found, but a recorded one may show again.
        return Regression.isShownBy(outcome, recorded.failure()) ? recorded : null;
    }

    /** Counts as skipped if the file records a slab leak, and this kernel cannot count slab objects. */
    private Result resultWithoutFailure(KernelCex cex, Outcome outcome, String otherTimingsNote) {
        if (!features.countsSlabs() && cex.finding().failure().isSlabLeak()) {
            return new Result(ReplayEnd.NOT_APPLICABLE, NO_SLABS);
        }
        String whyAbandoned = outcome.whyAbandoned();
        if (whyAbandoned != null) {
            return new Result(ReplayEnd.ABANDONED, whyAbandoned);
        }
        String tested = outcome.program().uses(Arg.UNCHECKED)
                ? "no failure in this unchecked program"
                : "every call agrees with the specification";
        return new Result(ReplayEnd.COMPLETED, tested + otherTimingsNote);
    }
}
