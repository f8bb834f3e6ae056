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
 * Replays a counterexample of the specification's steps on a real kernel. Only the usual checks can make it fail. A
 * pass without the expected {@link StepEffect}s proves nothing, and is reported as skipped.
 */
public final class StepReplay {
    /** Half of the device. */
    private static final int FILLER_PAGES = 3;

    private static final String TAG_LEAK = "NoLeakedTagStorage";

    /** The leak check is slow, so it runs only for counterexamples that break one of these invariants. */
    public static final Set<String> LEAK_PROPERTIES = Invariants.namesWith(Attribute.SHOWS_AS_LEAK);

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
        List<String> brokenInvariants = cex.divergence().broken();
        boolean checksLeaks = brokenInvariants.stream().anyMatch(LEAK_PROPERTIES::contains);
        Outcome outcome = run(runner, kernel, script.program(), checksLeaks);
        Failure failure = outcome.failure();
        if (failure != null) {
            return new Result(ReplayEnd.DIVERGED, failure.text(), new Finding(outcome.program(), failure));
        }
        // A run may end early for a reason that is no bug, such as a lack of memory.
        String whyAbandoned = outcome.whyAbandoned();
        if (whyAbandoned != null) {
            return skip(whyAbandoned);
        }
        Trace trace = outcome.trace();
        for (StepEffect effect : script.expectedEffects) {
            var tablesBeforeCall = trace.pageTables(effect.call() - 1);
            var tablesAfterCall = trace.pageTables(effect.call());
            if (!effect.isShownBy(tablesBeforeCall, tablesAfterCall)) {
                return skip(effect.describeAbsence());
            }
        }
        if (brokenInvariants.contains(TAG_LEAK) && !kernel.countsSlabs()) {
            return skip("it needs CONFIG_SLUB_DEBUG to count saved tags");
        }
        List<String> messageParts = new ArrayList<>();
        messageParts.add(outcome.judgedCalls() + " calls as specified" + (checksLeaks ? ", no leak" : ""));
        messageParts.addAll(script.caveats);
        return new Result(ReplayEnd.COMPLETED, String.join("; ", messageParts), /* finding= */ null);
    }

    private static Outcome run(Runner runner, Capabilities kernel, Program program, boolean checksLeaks) {
        Outcome outcome = checksLeaks ? runner.runWithLeakCheck(program) : runner.run(program);
        if (outcome.failure() == null && kernel.has(Feature.LOOP)) {
            Outcome crowded = runner.run(onCrowdedSwapDevice(program));
            if (crowded.failure() != null) {
                return crowded;
            }
        }
        return outcome;
    }

    /**
     * Fills half of a tiny swap device first. Only then does the kernel free swap slots promptly; otherwise the swap
     * cache and the slot cache hold on to them. Calls that become unpredictable are dropped.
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
