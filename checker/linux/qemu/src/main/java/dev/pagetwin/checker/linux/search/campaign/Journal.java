package dev.pagetwin.checker.linux.search.campaign;

import dev.pagetwin.checker.common.host.Digest;
import dev.pagetwin.checker.common.stop.Stop;
import dev.pagetwin.checker.linux.guest.vm.Code;
import dev.pagetwin.checker.linux.search.Engine;
import dev.pagetwin.checker.linux.search.Job;
import dev.pagetwin.checker.linux.search.JobResult;
import dev.pagetwin.checker.linux.search.Transition;
import java.util.ArrayDeque;
import java.util.BitSet;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Saves each job's result, so that a search can resume. A search is deterministic, so it starts again and submits the
 * same jobs, and the journal returns the results that it has.
 */
public final class Journal implements Engine {
    private record Pending(String name, @Nullable JobResult saved) {}

    /** The search tracks code separately for each category, so code that is known in one may be new in another. */
    private record Category(boolean failed, boolean ranPatch, boolean enteredChangedFunction, boolean differs) {
        static Category of(Transition transition) {
            return new Category(
                    transition.failed(),
                    transition.ranPatch(),
                    transition.enteredChangedFunction(),
                    transition.hasDifferences());
        }
    }

    private final Store store;
    private final Engine engine;
    private final Stop stop;
    private final Deque<Pending> pending = new ArrayDeque<>();
    private final BitSet coverage = new BitSet();
    private final Map<Category, BitSet> codeByCategory = new HashMap<>();
    /** A digest of all jobs so far, because a saved result omits the code that the earlier ones have run. */
    private String digest = "";

    private long reusedSteps;

    public Journal(Store store, Engine engine, Stop stop) {
        this.store = store;
        this.engine = engine;
        this.stop = stop;
    }

    @Override
    public void submit(Job job) {
        digest = Digest.of(digest, Codec.encode(new Codec.Jobs(List.of(job))));
        JobResult saved = store.read(digest, JobResult.class);
        pending.add(new Pending(digest, saved));
        if (saved == null) {
            engine.submit(job);
        }
    }

    @Override
    public JobResult take() {
        Pending oldest = pending.remove();
        JobResult saved = oldest.saved;
        JobResult result = saved == null ? engine.take() : saved;
        dropKnownCode(result);
        // After a stop or an error the result may be incomplete, so it is not saved.
        if (saved == null && !stop.shouldStop() && result.errors().isEmpty()) {
            store.write(oldest.name, result);
        }
        if (saved != null) {
            reusedSteps += saved.steps();
        }
        return result;
    }

    /**
     * Coverage takes most of a result's space, and the search needs only the new part. A transition keeps all its code
     * if any of it is new in its {@link Category}, and else none.
     */
    private void dropKnownCode(JobResult result) {
        result.coverage().andNot(coverage);
        coverage.or(result.coverage());
        result.transitions().replaceAll(tested -> {
            Transition transition = tested.transition();
            BitSet knownCode = codeByCategory.computeIfAbsent(Category.of(transition), _ -> new BitSet());
            boolean isNew = tested.code().addToAndReportGrowth(knownCode);
            return isNew ? tested : new JobResult.TestedTransition(transition, Code.NONE, tested.key());
        });
    }

    public long reusedSteps() {
        return reusedSteps;
    }

    @Override
    public void close() {
        engine.close();
    }
}
