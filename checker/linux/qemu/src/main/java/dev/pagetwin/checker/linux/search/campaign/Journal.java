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
 * An {@link Engine} that saves the result of each job, so that an interrupted search can resume.
 *
 * <p>A search is deterministic: it plans its jobs from its seed and earlier results alone. So it resumes by starting
 * from the beginning. The journal answers each job that has a saved result from the {@link Store}, and passes the
 * others to the real engine.
 */
public final class Journal implements Engine {
    /** A submitted job: the name of its result in the store, and that result if it is there already. */
    private record Pending(String name, @Nullable JobResult saved) {}

    /**
     * The class of a transition (one tested call). The corpus tracks executed code separately for different classes, so
     * code counts as known only within one class.
     */
    private record TransitionClass(boolean failed, boolean ranPatch, boolean enteredChangedFunction, boolean differs) {
        static TransitionClass of(Transition transition) {
            return new TransitionClass(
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
    private final Map<TransitionClass, BitSet> codeByClass = new HashMap<>();
    /**
     * A digest of all jobs so far. The result of the latest job is saved under this name. A saved result omits the
     * kernel code that earlier jobs have run, so it is valid only after the same earlier jobs.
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
     * space, and the corpus needs only the new part.
     */
    private void dropKnownCode(JobResult result) {
        result.coverage().andNot(coverage);
        coverage.or(result.coverage());
        result.transitions().replaceAll(tested -> {
            Transition transition = tested.transition();

            BitSet knownCode = codeByClass.computeIfAbsent(TransitionClass.of(transition), absent -> new BitSet());
            boolean isNew = tested.code().addToAndReportGrowth(knownCode);
            return isNew ? tested : new JobResult.TestedTransition(transition, Code.NONE, tested.key());
        });
    }

    /** The steps of the results that were read from the store. */
    public long reusedSteps() {
        return reusedSteps;
    }

    @Override
    public void close() {
        engine.close();
    }
}
