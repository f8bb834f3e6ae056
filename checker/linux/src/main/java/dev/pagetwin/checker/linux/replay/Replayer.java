package dev.pagetwin.checker.linux.replay;

import dev.pagetwin.checker.common.result.Verdict;
import dev.pagetwin.checker.common.stop.Stop;
import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.linux.calls.Capabilities;
import dev.pagetwin.checker.linux.calls.Feature;
import dev.pagetwin.checker.linux.cex.KernelCex;
import dev.pagetwin.checker.linux.observe.LeakCounter;
import dev.pagetwin.checker.linux.oracle.Outcome;
import dev.pagetwin.checker.linux.oracle.Regression;
import dev.pagetwin.checker.linux.oracle.Runner;
import dev.pagetwin.checker.linux.translate.StepReplay;
import dev.pagetwin.checker.linux.translate.Translator;
import dev.pagetwin.checker.linux.translate.Untranslatable;
import dev.pagetwin.checker.linux.triage.Finding;
import dev.pagetwin.checker.linux.triage.Regressions;
import dev.pagetwin.checker.linux.triage.Timing;
import dev.pagetwin.checker.linux.vm.Code;
import dev.pagetwin.spec.syscall.Arg;
import dev.pagetwin.spec.syscall.Program;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Replays counterexamples of either format on a kernel. Its base, if it has one, says what is a regression. */
public record Replayer(Runner runner, @Nullable Runner base, Capabilities kernel) {
    /** Why leaked objects cannot be seen. */
    public static final String NO_SLABS = "needs CONFIG_SLUB_DEBUG, and no KASAN";

    /**
     * @param message what was tested, or the reason for a SKIP
     * @param failures all that showed, whichever the file records; none unless the verdict is FAIL
     */
    public record Result(Verdict verdict, String message, List<Finding> failures) {
        Result(Verdict verdict, String message) {
            this(verdict, message, List.of());
        }
    }

    /** Other timings are tried only if the program runs some of the {@code wanted} code, or that is empty. */
    public Result replay(KernelInput input, Code wanted) {
        if (input instanceof KernelInput.Steps steps) {
            StepReplay.Result result = StepReplay.replay(runner, kernel, steps.cex());
            return new Result(
                    result.verdict(),
                    result.message(),
                    Stream.ofNullable(result.finding()).toList());
        }
        KernelCex cex = ((KernelInput.Calls) input).cex();
        Finding recorded = cex.finding();
        for (Program program : recorded.programs()) {
            Feature missing = kernel.lacks(program);
            if (missing != null) {
                return new Result(
                        Verdict.SKIP,
                        "needs " + missing.text() + ": " + kernel.missing().get(missing));
            }
        }
        if (cex.pageSize() != kernel.pageSize()) {
            return new Result(Verdict.SKIP, "needs pages of " + cex.pageSize() / 1024 + " KB");
        }
        Timing.Replay replay = Timing.replay(runner, recorded, wanted);
        List<Finding> failures = new ArrayList<>(replay.failures());
        Runner unpatched = base;
        if (unpatched != null) {
            Stream.ofNullable(new Regressions(runner, unpatched, kernel, Stop.NEVER)
                            .in(recorded.earlier(), recorded.program()))
                    .forEach(regression -> failures.add(0, regression));
        } else if (Regression.shownBy(replay.exact(), recorded.failure())) {
            failures.add(0, recorded);
        }
        String varied = replay.variants() == 0
                ? ""
                : "; tried " + Phrases.count(replay.variants(), "other value") + " of delay or fail-nth";
        return failures.isEmpty() ? passed(cex, replay.exact(), varied) : new Result(Verdict.FAIL, "", failures);
    }

    /** The programs that an input stands for. Its replay must not be a SKIP. */
    public List<Program> programs(KernelInput input) {
        try {
            return input instanceof KernelInput.Steps steps
                    ? List.of(Translator.translate(steps.cex(), kernel))
                    : ((KernelInput.Calls) input).cex().finding().programs();
        } catch (Untranslatable e) {
            throw new IllegalArgumentException(input.name() + " is a SKIP", e);
        }
    }

    private Result passed(KernelCex cex, Outcome outcome, String varied) {
        String abandoned = outcome.abandoned();
        if (!kernel.countsSlabs()
                && LeakCounter.named(cex.finding().failure().subject(), cex.pageSize())
                        .filter(LeakCounter::slab)
                        .isPresent()) {
            return new Result(Verdict.SKIP, NO_SLABS);
        }
        String tested = outcome.program().uses(Arg.UNCHECKED)
                ? "no failure in this unchecked program"
                : "every call agrees with the specification";
        return abandoned == null
                ? new Result(Verdict.PASS, tested + varied)
                : new Result(Verdict.INCONCLUSIVE, abandoned);
    }
}
