package dev.pagetwin.checker.jqwik;

import dev.pagetwin.checker.common.stop.Unsupported;
import dev.pagetwin.checker.model.cex.shrink.SizeShrinker;
import dev.pagetwin.checker.model.explain.Hunt;
import dev.pagetwin.checker.model.random.PlannedRun;
import dev.pagetwin.checker.model.random.RandomSearch;
import dev.pagetwin.checker.model.random.RunSchedule;
import dev.pagetwin.checker.model.twin.LiveRun;
import dev.pagetwin.checker.model.twin.ModelSize;
import dev.pagetwin.checker.model.twin.Observer;
import dev.pagetwin.checker.model.twin.Twin;
import dev.pagetwin.checker.model.twin.UnshrunkFailure;
import dev.pagetwin.checker.model.twin.ending.RunEnding;
import dev.pagetwin.spec.op.Op;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.IntPredicate;
import java.util.stream.Stream;
import net.jqwik.api.Shrinkable;
import net.jqwik.api.ShrinkingDistance;
import net.jqwik.api.state.ActionChain;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * A try of a property: one run of the {@link RunSchedule}. Its steps are chosen while it runs, from the live twin, so they
 * are known only afterwards. Shrinking then works on those steps.
 */
final class DrawnChain implements Shrinkable<ActionChain<Twin>> {

    private final Scenario scenario;
    private final PlannedRun planned;
    private final int maxSteps;
    private final Runnable onStart;
    private final AtomicReference<@Nullable Object> firstFailure = new AtomicReference<>();
    private @Nullable List<Op> taken;

    /** Whether the run ended without a failure that its steps repeat, so that there is nothing to shrink. */
    private boolean inconclusive;

    private RandomSearch.@Nullable Found found;

    /** @param onStart is called when the property runs the chain */
    DrawnChain(Scenario scenario, PlannedRun planned, int maxSteps, Runnable onStart) {
        this.onStart = onStart;
        this.scenario = scenario;
        this.planned = planned;
        this.maxSteps = Math.min(maxSteps, planned.maxSteps());
    }

    @Override
    public ActionChain<Twin> value() {
        return new TwinChain(scenario, new LiveSteps(), firstFailure);
    }

    private final class LiveSteps implements TwinChain.Steps {
        /** @throws AssertionError if the reference implementation crashes */
        @Override
        public Twin boot() {
            onStart.run();

            // Runs after a failure belong to its shrinking.
            ChainStatistics statistics = firstFailure.get() == null ? ChainStatistics.CURRENT.get() : null;
            try {
                return planned.boot(statistics == null ? Observer.NONE : statistics.start(planned.preset()));
            } catch (UnshrunkFailure crash) {
                throw errorOf(crash);
            }
        }

        @Override
        public @Nullable DivergenceError take(Twin twin, IntPredicate afterEachStep) {
            execute(twin, run -> afterEachStep.test(run.ops().size()));
            RandomSearch.Found failure = found;
            ChainStatistics statistics = ChainStatistics.CURRENT.get();
            if (failure == null
                    && statistics != null
                    && !RunEnding.leftOver(twin.machine()).isEmpty()) {
                statistics.addNote("the restrictions kept some chains from reading back and freeing all their pages");
            }
            return failure == null ? null : new DivergenceError(scenario, failure.ops(), failure.divergence());
        }

        @Override
        public List<Op> ops() {
            return steps();
        }

        @Override
        public boolean isShrunk() {
            return false;
        }
    }

    private List<Op> execute(Twin twin, Consumer<LiveRun> afterEachStep) {
        LiveRun run = new LiveRun(twin).restrictedTo(scenario.allowed()).limitedTo(maxSteps);
        run.afterEachStep(op -> afterEachStep.accept(run));
        taken = run.ops();
        RandomSearch.Found failure;
        try {
            failure = planned.execute(run);
        } catch (UnshrunkFailure e) {
            throw errorOf(e);
        } catch (Unsupported | IllegalStateException e) {
            inconclusive = e instanceof Unsupported || run.hasFailed();
            if (!run.hasFailed()) {
                throw e;
            }
            throw new AssertionError(
                    e.getMessage() + "; no counterexample was written. Does the property step the twin itself?", e);
        }
        List<Op> ops = failure == null ? run.ops() : failure.ops();
        found = failure;
        taken = ops;
        return ops;
    }

    private AssertionError errorOf(UnshrunkFailure failure) {
        inconclusive = true;
        taken = failure.run().ops();
        return new JunitCheck(planned.preset().name(), scenario.reports()).errorOf(failure);
    }

    /** The steps of the last run. jqwik recreates a shrunk chain without running the drawn one, so this may have to. */
    private List<Op> steps() {
        List<Op> known = taken;
        return known == null ? execute(planned.boot(Observer.NONE), run -> {}) : known;
    }

    /** The first candidate of a divergence at a real size has smaller sizes, which makes all later ones cheap. */
    @Override
    public Stream<Shrinkable<ActionChain<Twin>>> shrink() {
        List<Op> ops = steps();
        if (inconclusive) {
            return Stream.empty();
        }
        RandomSearch.Found failure = found;
        if (failure == null || !SizeShrinker.appliesTo(failure.preset().bounds(), ops.size())) {
            return fixed(scenario, ops).shrink();
        }
        RandomSearch.Found smaller = Hunt.withSmallerSizes(
                scenario.design(),
                scenario.compare(),
                failure,
                scenario.allowed(),
                Heartbeat.start("shrinking the sizes of " + failure.preset().name()));
        Shrinkable<ActionChain<Twin>> candidate = fixed(scenario.in(smaller.preset()), smaller.ops());
        // jqwik would use up its time for shrinking on a chain that is still long or large.
        boolean slow = smaller.ops().size() > SizeShrinker.LONG_RUN
                || ModelSize.isLarge(smaller.preset().bounds());
        return Stream.of(slow ? candidate.makeUnshrinkable() : candidate);
    }

    private Shrinkable<ActionChain<Twin>> fixed(Scenario where, List<Op> ops) {
        return new ShrinkableSteps(ops).map(steps -> new TwinChain(where, new FixedSteps(where, steps), firstFailure));
    }

    /** Above that of every candidate, and known without a run. */
    @Override
    public ShrinkingDistance distance() {
        return ShrinkingDistance.of(Integer.MAX_VALUE);
    }
}
