package dev.pagetwin.checker.linux.search.campaign;

import dev.pagetwin.checker.common.host.Digest;
import dev.pagetwin.checker.common.stop.Stop;
import dev.pagetwin.checker.linux.search.Counter;
import dev.pagetwin.checker.linux.search.Engine;
import dev.pagetwin.checker.linux.search.Job;
import dev.pagetwin.checker.linux.search.JobResult;
import dev.pagetwin.checker.linux.search.Transition;
import dev.pagetwin.checker.linux.vm.Code;
import java.util.ArrayDeque;
import java.util.BitSet;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Keeps the result of each job. A search plans its jobs by earlier results alone, so it resumes by starting again. */
public final class Journal implements Engine {
    private record Pending(String name, @Nullable JobResult saved) {}

    private final Store store;
    private final Engine engine;
    private final Stop stop;
    private final Deque<Pending> pending = new ArrayDeque<>();
    private final BitSet coverage = new BitSet();
    private final Map<List<Object>, BitSet> code = new HashMap<>();
    /** Of all jobs so far, since a saved result lacks the kernel code that earlier ones have. */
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
        reused += saved == null ? 0 : saved.statistics().get(Counter.STEPS);
        return result;
    }

    /** It is most of a result, and the corpus asks only whether it is new for such a transition. */
    private void dropKnownCode(JobResult result) {
        result.coverage().andNot(coverage);
        coverage.or(result.coverage());
        result.transitions().replaceAll(made -> {
            Transition one = made.transition();
            List<Object> kind = List.of(
                    one.failed(),
                    one.ranPatch(),
                    one.reach().context() == 0,
                    one.differences().isEmpty());
            boolean isNew = made.code().addTo(code.computeIfAbsent(kind, any -> new BitSet()));
            return isNew ? made : new JobResult.Made(one, Code.NONE, made.key());
        });
    }

    /** The steps that were read and not made. */
    public long reused() {
        return reused;
    }

    @Override
    public void close() {
        engine.close();
    }
}
