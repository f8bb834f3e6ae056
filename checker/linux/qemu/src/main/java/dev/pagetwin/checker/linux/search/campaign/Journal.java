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
 * An {@link Engine} that saves the result of each job, a batch of kernel tests, so that an interrupted search can
 * resume.
 *
 * <p>A search is deterministic: its jobs depend only on its random seed and on earlier results. So it resumes by
 * starting from the beginning, and submits the same jobs again. If the {@link Store} on disk has the result of a job,
 * the journal returns that result. It passes the other jobs to the real engine.
 */
public final class Journal implements Engine {
    /** A submitted job: the name of its result in the store, and that result if it is there already. */
    private record Pending(String name, @Nullable JobResult saved) {}

    /**
     * The category of a {@link Transition}, which is one tested system call. The search tracks the executed kernel code
     * separately for each category. So code that is known in one category may still be new in another.
     *
     * @param differs whether the call behaved differently on the kernel without the patch
     */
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
    /** The kernel instructions that the results so far have reported. */
    private final BitSet coverage = new BitSet();
    /** The kernel instructions that the transitions of each category have run so far. */
    private final Map<Category, BitSet> codeByCategory = new HashMap<>();
    /**
     * A digest of all jobs so far, under which the result of the latest job is saved. The earlier jobs are part of the
     * name because a saved result omits the kernel code that they have run. So it is valid only after the same jobs.
     */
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
     * Removes from a result the coverage that earlier results have reported already. Coverage takes most of a result's
     * space, and the search needs only the new part. A transition keeps all its code if any of it is new in its
     * {@link Category}, and else none.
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

    /** The work that the saved results have spared, in steps. A step is about the cost of one system call. */
    public long reusedSteps() {
        return reusedSteps;
    }

    @Override
    public void close() {
        engine.close();
    }
}
