package dev.pagetwin.checker.linux.search.replay;

import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.linux.guest.calls.Capabilities;
import dev.pagetwin.checker.linux.guest.calls.Feature;
import dev.pagetwin.checker.linux.guest.observe.LeakCounter;
import dev.pagetwin.checker.linux.guest.vm.Code;
import dev.pagetwin.checker.linux.guest.vm.GuestException;
import dev.pagetwin.checker.linux.oracle.Outcome;
import dev.pagetwin.checker.linux.oracle.Regression;
import dev.pagetwin.checker.linux.oracle.ReplayEnd;
import dev.pagetwin.checker.linux.oracle.Runner;
import dev.pagetwin.checker.linux.oracle.finding.Finding;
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
 * Replays a counterexample on a kernel. A program of system calls runs as it is. Steps of the specification are first
 * translated into system calls by {@link StepReplay}.
 *
 * @param runner runs the kernel under test
 * @param base runs the kernel without the patch, to tell whether a refused call is a regression; may be null
 * @param kernel the features of the kernel under test
 */
public record Replayer(Runner runner, @Nullable Runner base, Capabilities kernel) {
    /** Why leaked objects cannot be seen. */
    public static final String NO_SLABS = "needs CONFIG_SLUB_DEBUG, and no KASAN";

    /**
     * The result of a replay.
     *
     * @param message what was tested, or the reason for a SKIP
     * @param failures every failure that showed, even if the file records a different failure. Empty unless {@code end}
     * is DIVERGED.
     */
    public record Result(ReplayEnd end, String message, List<Finding> failures) {
        Result(ReplayEnd end, String message) {
            this(end, message, List.of());
        }
    }

    /**
     * Replays an input. A race or an injected failure is also tried with other values of delay and fail-nth. If {@code
     * wanted} is not empty, that happens only for a program that runs some of the wanted code.
     *
     * @throws GuestException if QEMU fails
     * @throws Runner.Crash if a kernel does not boot
     */
    public Result replay(KernelInput input, Code wanted) {
        if (input instanceof KernelInput.Steps steps) {
            StepReplay.Result result = StepReplay.replay(runner, kernel, steps.cex());
            Finding finding = result.finding();
            return new Result(result.end(), result.message(), finding == null ? List.of() : List.of(finding));
        }
        KernelCex cex = ((KernelInput.Calls) input).cex();
        String missing = missingRequirement(cex);
        return missing == null ? replayCalls(cex, wanted) : new Result(ReplayEnd.NOT_APPLICABLE, "needs " + missing);
    }

    /** A feature that a counterexample needs and this kernel lacks, or null. */
    private @Nullable String missingRequirement(KernelCex cex) {
        for (Program program : cex.finding().programs()) {
            Feature missing = kernel.missingFeatureFor(program);
            if (missing != null) {
                return missing.text() + ": " + kernel.missing().get(missing);
            }
        }
        return cex.pageSize() == kernel.pageSize() ? null : "pages of " + cex.pageSize() / 1024 + " KB";
    }

    private Result replayCalls(KernelCex cex, Code wanted) {
        Finding recorded = cex.finding();
        RetimedReplay replay = RetimedReplay.of(runner, recorded, wanted);
        List<Finding> failures = new ArrayList<>(replay.failures());
        Finding regression = regression(recorded, replay.outcomeAsRecorded());
        if (regression != null) {
            failures.add(0, regression);
        }
        String otherTimingsNote = replay.variantsTried() == 0
                ? ""
                : "; tried " + Phrases.count(replay.variantsTried(), "other value") + " of delay or fail-nth";
        return failures.isEmpty()
                ? resultWithoutFailure(cex, replay.outcomeAsRecorded(), otherTimingsNote)
                : new Result(ReplayEnd.DIVERGED, "", failures);
    }

    /**
     * The programs that an input stands for.
     *
     * @throws IllegalArgumentException if its replay is a SKIP, since it has no translation
     */
    public List<Program> programs(KernelInput input) {
        if (input instanceof KernelInput.Calls calls) {
            return calls.cex().finding().programs();
        }
        try {
            return List.of(Translator.translate(((KernelInput.Steps) input).cex(), kernel));
        } catch (Untranslatable e) {
            throw new IllegalArgumentException(input.name() + " is a SKIP", e);
        }
    }

    /**
     * Returns a regression, which is a call that works only on the base, or null if there is none. Without a base, only
     * the recorded regression can be recognised.
     */
    private @Nullable Finding regression(Finding recorded, Outcome outcome) {
        Runner unpatched = base;
        if (unpatched == null) {
            return Regression.isShownBy(outcome, recorded.failure()) ? recorded : null;
        }
        return Finding.findRegression(runner, unpatched, recorded.earlier(), recorded.program());
    }

    /**
     * Returns the result of a replay without a failure. It is a SKIP if the file records a slab leak that this kernel
     * cannot count.
     *
     * @param otherTimingsNote the end of the message, which says how many other timings were tried
     */
    private Result resultWithoutFailure(KernelCex cex, Outcome outcome, String otherTimingsNote) {
        String abandoned = outcome.whyAbandoned();
        if (!kernel.countsSlabs() && recordsSlabLeak(cex)) {
            return new Result(ReplayEnd.NOT_APPLICABLE, NO_SLABS);
        }
        String tested = outcome.program().uses(Arg.UNCHECKED)
                ? "no failure in this unchecked program"
                : "every call agrees with the specification";
        return abandoned == null
                ? new Result(ReplayEnd.COMPLETED, tested + otherTimingsNote)
                : new Result(ReplayEnd.ABANDONED, abandoned);
    }

    private static boolean recordsSlabLeak(KernelCex cex) {
        // The subject of a leak is the name of the counter that grew.
        return LeakCounter.named(cex.finding().failure().subject(), cex.pageSize())
                .filter(LeakCounter::isSlab)
                .isPresent();
    }
}
