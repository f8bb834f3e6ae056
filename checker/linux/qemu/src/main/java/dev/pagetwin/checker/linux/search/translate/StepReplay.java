package dev.pagetwin.checker.linux.search.translate;

import dev.pagetwin.checker.linux.guest.calls.Capabilities;
import dev.pagetwin.checker.linux.guest.calls.Feature;
import dev.pagetwin.checker.linux.guest.vm.Trace;
import dev.pagetwin.checker.linux.oracle.Failure;
import dev.pagetwin.checker.linux.oracle.Outcome;
import dev.pagetwin.checker.linux.oracle.ReplayEnd;
import dev.pagetwin.checker.linux.oracle.Runner;
import dev.pagetwin.checker.linux.oracle.finding.Finding;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.Program;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.spec.invariant.Invariant.Attribute;
import dev.pagetwin.spec.invariant.Invariants;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Replays a counterexample that consists of steps of the specification on a real kernel.
 *
 * <ol>
 *   <li>The {@link Translator} turns the steps into a program of system calls.
 *   <li>The program runs, and is judged like any other program. Only those checks can make the replay fail.
 *   <li>If it passes, the page tables must show that the kernel has really taken the steps; see {@link StepEffect}.
 *       Otherwise the result is a SKIP.
 * </ol>
 */
public final class StepReplay {
    /** The pages with which {@link #onCrowdedSwapDevice} fills the swap device. */
    private static final int FILLER_PAGES = 3;

    private static final String TAG_LEAK = "NoLeakedTagStorage";

    /** The leak check is slow, so it runs only for counterexamples that break one of these properties. */
    public static final Set<String> LEAK_PROPERTIES = Invariants.namesWith(Attribute.SHOWS_AS_LEAK);

    /**
     * The result of a replay.
     *
     * @param message one line: what was tested, the failure, or the reason for skipping
     * @param finding null unless the replay has diverged
     */
    public record Result(
            ReplayEnd end, String message, @Nullable Finding finding) {}

    private StepReplay() {}

    /**
     * Replays a counterexample from the guest's initial state.
     *
     * @throws Runner.Crash if the kernel crashes while no program runs
     */
    public static Result replay(Runner runner, Capabilities kernel, Counterexample cex) {
        Script script;
        try {
            script = Translator.script(cex, kernel);
        } catch (Untranslatable e) {
            return skip(e.getMessage());
        }
        List<String> brokenProperties = cex.divergence().broken();
        boolean checksLeaks = brokenProperties.stream().anyMatch(LEAK_PROPERTIES::contains);
        Outcome outcome = run(runner, kernel, script.program(), checksLeaks);
        Failure failure = outcome.failure();
        if (failure != null) {
            return new Result(ReplayEnd.DIVERGED, failure.text(), new Finding(outcome.program(), failure));
        }
        String abandoned = outcome.whyAbandoned();
        if (abandoned != null) {
            return skip(abandoned);
        }
        Trace trace = outcome.trace();
        for (StepEffect effect : script.expectedEffects) {
            if (!effect.isShownBy(trace.pageTables(effect.call() - 1), trace.pageTables(effect.call()))) {
                return skip(effect.describeAbsence());
            }
        }
        if (brokenProperties.contains(TAG_LEAK) && !kernel.countsSlabs()) {
            return skip("it needs CONFIG_SLUB_DEBUG to count saved tags");
        }
        List<String> tested = new ArrayList<>(script.caveats);
        tested.add(0, outcome.judgedCalls() + " calls as specified" + (checksLeaks ? ", no leak" : ""));
        return new Result(ReplayEnd.COMPLETED, String.join("; ", tested), /* finding= */ null);
    }

    /** Runs a program and, if it passes and has only small pages, runs it again on a nearly full swap device. */
    private static Outcome run(Runner runner, Capabilities kernel, Program program, boolean checksLeaks) {
        Outcome outcome = checksLeaks ? runner.runWithLeakCheck(program) : runner.run(program);
        Call setup = program.setup();
        boolean hasOnlySmallPages = !setup.has(Arg.ORDER) && !setup.has(Arg.HUGETLB);
        if (outcome.failure() == null && kernel.has(Feature.LOOP) && hasOnlySmallPages) {
            Outcome crowded = runner.run(onCrowdedSwapDevice(program));
            if (crowded.failure() != null) {
                return crowded;
            }
        }
        return outcome;
    }

    /**
     * Returns the given program, preceded by calls that fill half of a tiny swap device. The kernel frees swap slots
     * promptly only when the device is that full. Otherwise the swap cache and the slot cache hold on to them.
     */
    private static Program onCrowdedSwapDevice(Program program) {
        int pages = program.setup().get(Arg.PAGES);
        Stream<Call> filler = Stream.of("mmap", "store data=1", "madvise.pageout")
                .map(call -> Call.parse(call).with(Arg.VA, pages).with(Arg.LEN, FILLER_PAGES));
        return new Program(
                        program.setup().with(Arg.SWAP, "tiny").with(Arg.PAGES, pages + FILLER_PAGES),
                        Stream.concat(filler, program.calls().stream()).toList())
                .withoutUndefinedCalls();
    }

    private static Result skip(String reason) {
        return new Result(ReplayEnd.NOT_APPLICABLE, reason, /* finding= */ null);
    }
}
