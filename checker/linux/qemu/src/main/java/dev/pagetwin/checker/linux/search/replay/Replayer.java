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

/**
 * Replays a saved counterexample on a kernel. A counterexample that consists of system calls runs as it is. One that
 * consists of steps of pagetwin's Java model is first translated into system calls, by {@link StepReplay}.
 *
 * @param runner runs the kernel under test
 * @param unpatchedRunner runs the kernel without the patch, or is null. A call that works only on that kernel is a
 *     <em>regression</em>
 * @param features what the kernel under test supports
 */
public record Replayer(Runner runner, @Nullable Runner unpatchedRunner, Capabilities features) {
    /** The reason for skipping a test of a slab leak, on a kernel that cannot count its slab objects. */
    public static final String NO_SLABS = "needs CONFIG_SLUB_DEBUG, and no KASAN";

    /**
     * The result of a replay.
     *
     * @param end whether the replay passed (COMPLETED), failed (DIVERGED), ended early (ABANDONED) or was skipped
     *     (NOT_APPLICABLE)
     * @param message what was tested, or why the replay ended early or was skipped. After a failure it is empty, except
     *     that a replay of steps describes the failure
     * @param failures the failures that showed, even if the file records a different one. Empty unless the replay
     *     failed
     */
    public record Result(ReplayEnd end, String message, List<Finding> failures) {
        Result(ReplayEnd end, String message) {
            this(end, message, List.of());
        }
    }

    /**
     * Replays a counterexample. If it has a race or an injected allocation failure, the right timing may differ on this
     * kernel. So if the recorded failure does not show, the replay tries other values of {@code delay} (when the racing
     * call is preempted) and {@code fail-nth} (which allocation fails).
     *
     * @param codeOfInterest kernel instructions, such as those that a patch changes. Other timings are tried only if
     *     the last program runs some of them. With {@link Code#NONE}, that restriction does not apply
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

    /** A feature that a counterexample needs and this kernel lacks, or null. */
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
     * Returns the programs of system calls that {@link #replay} runs for a counterexample.
     *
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

    /** Returns a regression that the recorded programs show, or null if there is none. */
    private @Nullable Finding findRegression(Finding recorded, Outcome outcome) {
        Runner unpatched = unpatchedRunner;
        if (unpatched != null) {
            return new PatchComparison(runner, unpatched).findRegression(recorded.earlier(), recorded.program());
        }
        // With no kernel to compare with, a new regression cannot be found. But if the file records one, this run may
        // show the same wrong value or early end again.
        return Regression.isShownBy(outcome, recorded.failure()) ? recorded : null;
    }

    /**
     * Returns the result of a replay in which nothing failed. The replay counts as skipped if the file records a slab
     * leak, and this kernel cannot count slab objects.
     *
     * @param otherTimingsNote the end of the message, which says how many other timings were tried
     */
    private Result resultWithoutFailure(KernelCex cex, Outcome outcome, String otherTimingsNote) {
        if (!features.countsSlabs() && cex.finding().failure().isSlabLeak()) {
            return new Result(ReplayEnd.NOT_APPLICABLE, NO_SLABS);
        }
        String whyAbandoned = outcome.whyAbandoned();
        if (whyAbandoned != null) {
            return new Result(ReplayEnd.ABANDONED, whyAbandoned);
        }
        // In an unchecked program, the specification does not predict the results of the calls.
        String tested = outcome.program().uses(Arg.UNCHECKED)
                ? "no failure in this unchecked program"
                : "every call agrees with the specification";
        return new Result(ReplayEnd.COMPLETED, tested + otherTimingsNote);
    }
}
