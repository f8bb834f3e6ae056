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

    /** The properties of a transition that decide where the corpus keeps its code. */
    private record Kind(boolean failed, boolean ranPatch, boolean enteredChangedFunction, boolean differs) {
        static Kind of(Transition transition) {
            return new Kind(
                    transition.failed(),
                    transition.ranPatch(),
                    transition.reach().context() != 0,
                    transition.hasDifferences());
        }
    }

    private final Store store;
    private final Engine engine;
    private final Stop stop;
    private final Deque<Pending> pending = new ArrayDeque<>();
    private final BitSet coverage = new BitSet();
    private final Map<Kind, BitSet> codeByKind = new HashMap<>();
    /**
     * A digest of all jobs so far, under which the result of the latest is saved. The earlier jobs are part of the name
     * because a saved result omits the kernel code that their results have.
     */
    private String digest = "";

    private long reused;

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
        // A stop may have cut the work short.
        if (saved == null && !stop.requested() && result.errors().isEmpty()) {
            store.write(oldest.name, result);
        }
        if (saved != null) {
            reused += saved.steps();
        }
        return result;
    }

    /**
     * Removes the kernel code that earlier results have. Code is most of a result, and the corpus needs only what is
     * new.
     */
    private void dropKnownCode(JobResult result) {
        result.coverage().andNot(coverage);
        coverage.or(result.coverage());
        result.transitions().replaceAll(tested -> {
            Transition transition = tested.transition();

            boolean isNew =
                    tested.code().addTo(codeByKind.computeIfAbsent(Kind.of(transition), absent -> new BitSet()));
            return isNew ? tested : new JobResult.TestedTransition(transition, Code.NONE, tested.key());
        });
    }

    /** The steps of the results that were read from the store. */
    public long reused() {
        return reused;
    }

    @Override
    public void close() {
        engine.close();
    }
}
