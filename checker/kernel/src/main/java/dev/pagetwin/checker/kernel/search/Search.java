package dev.pagetwin.checker.kernel.search;

import dev.pagetwin.checker.kernel.oracle.Runner;
import dev.pagetwin.checker.kernel.triage.Bug;
import dev.pagetwin.checker.kernel.triage.Bugs;
import dev.pagetwin.checker.kernel.vm.Trace;
import dev.pagetwin.checker.kernel.vm.Vm;
import dev.pagetwin.checker.stop.Stop;
import dev.pagetwin.spec.syscall.Program;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * A coverage-guided search on a kernel. It runs in rounds: the corpus is dealt out to several sessions, and their results
 * are added up. The same seed, corpus, calls and width give the same result on any engine.
 */
public final class Search {
    /** The sessions should soon learn from each other. */
    private static final long CALLS_PER_SESSION = 80_000;

    private static final long MIN_CALLS_PER_SESSION = 10_000;

    /** The speed of one guest on a busy machine, boots included. It is assumed until a round has been timed. */
    private static final double CALLS_PER_MILLISECOND = 0.05;

    private static final long MIN_CALLS_PER_TIMED_SESSION = 500;

    /** The input of one {@link Session}: its share of the corpus, and the coverage and bugs of all earlier rounds. */
    public record Task(int number, long calls, Corpus corpus, BitSet reached, List<Bug> bugs) {
        /** The result if the session cannot run. */
        public Result failed(String error) {
            return new Result(List.of(), new Statistics(), new BitSet(), corpus, List.of(error));
        }
    }

    /** Runs sessions. */
    public interface Engine {
        /** The most sessions in a round. */
        int width();

        /** Returns the results in the order of the tasks. */
        List<Result> run(Campaign campaign, List<Task> tasks, Monitor monitor);
    }

    /**
     * Runs the sessions in threads of this process. One thread runs them in their order.
     *
     * @param width the most sessions in a round
     * @param tested gives the VMs of the campaign's kernel
     * @param base gives those of its base, or null
     */
    public record Threads(int width, int threads, Vm.Image tested, Vm.@Nullable Image base) implements Engine {
        @Override
        public List<Result> run(Campaign campaign, List<Task> tasks, Monitor monitor) {
            ExecutorService pool = Executors.newFixedThreadPool(threads);
            try {
                List<CompletableFuture<Result>> results = tasks.stream()
                        .map(task -> CompletableFuture.supplyAsync(
                                () -> Session.run(campaign, tested, base, task, monitor), pool))
                        .toList();
                CompletableFuture.allOf(results.toArray(new CompletableFuture<?>[0]))
                        .join();
                return results.stream().map(CompletableFuture::join).toList();
            } catch (CompletionException e) {
                throw e.getCause() instanceof RuntimeException cause ? cause : e;
            } finally {
                pool.shutdown();
            }
        }
    }

    /** The surroundings of a search. Several threads call it. {@link #requested()} also ends shrinking. */
    public interface Monitor extends Stop, Bugs.Listener {
        /** Whether to start no further program. */
        boolean enough();

        /** The rest of the time budget, or {@link Long#MAX_VALUE} if there is none. */
        default long millisLeft() {
            return Long.MAX_VALUE;
        }

        /**
         * A round has ended without an interrupt or a failure of QEMU. A search that starts from this result goes on as
         * this one does.
         */
        default void checkpoint(Result result) {}

        /** This much of the budget, in calls, was spent. */
        void advance(long calls);
    }

    /**
     * What a search found and did.
     *
     * @param coverage the kernel instructions that ran, numbered as by {@link Trace#instruction}
     * @param errors failures of QEMU, each of which cut a boot short
     */
    public record Result(List<Bug> bugs, Statistics statistics, BitSet coverage, Corpus corpus, List<String> errors) {
        /** The start of a search, with the programs of earlier ones. */
        public static Result initial(List<Program> imported) {
            return new Result(List.of(), new Statistics(), new BitSet(), new Corpus(List.of(), imported), List.of());
        }

        /** The same with further programs to import, which come first. */
        public Result startingFrom(List<Program> programs) {
            return new Result(bugs, statistics, coverage, new Corpus(List.of(), programs).plus(corpus), errors);
        }

        /** Task {@code index} of the next round. */
        public Task task(int index, int width, long calls) {
            return new Task(
                    (int) statistics.get(Statistics.SESSIONS) + index,
                    calls,
                    corpus.share(index, width),
                    coverage,
                    bugs);
        }

        /** After a round. Of the bugs that one signature covers, the one with the shortest program stays. */
        public Result plus(List<Result> round) {
            List<Result> parts = Stream.concat(Stream.of(this), round.stream()).toList();
            Corpus returned = round.stream().map(Result::corpus).reduce(Corpus.EMPTY, Corpus::plus);
            Result all = new Result(new ArrayList<>(), new Statistics(), new BitSet(), returned, new ArrayList<>());
            for (Result part : parts) {
                all.statistics.add(part.statistics);
                all.coverage.or(part.coverage);
                all.errors.addAll(part.errors);
            }
            parts.stream()
                    .flatMap(part -> part.bugs.stream())
                    .sorted(Comparator.comparing((Bug bug) -> !bug.isNew())
                            .thenComparing(bug -> bug.signature().traits().size())
                            .thenComparing(
                                    bug -> bug.finding().program().calls().size()))
                    .forEach(all::add);
            return all;
        }

        private void add(Bug bug) {
            for (int i = 0; i < bugs.size(); i++) {
                if (bugs.get(i).covers(bug)) {
                    bugs.set(i, bugs.get(i).seenAgain(bug.count()));
                    return;
                }
            }
            bugs.add(bug);
        }
    }

    private Search() {}

    /**
     * Goes on from {@code start} until so many calls were judged in all, or the monitor says that it is enough.
     *
     * @throws Runner.Crash if the kernel crashes with no program running
     */
    public static Result run(Campaign campaign, Result start, long calls, Engine engine, Monitor monitor) {
        Result result = start;
        double speed = CALLS_PER_MILLISECOND * engine.width();
        while (result.statistics.get(Statistics.SPENT) < calls && result.errors.isEmpty() && !monitor.enough()) {
            long left = calls - result.statistics.get(Statistics.SPENT);
            // At least one session with zswap, and one without.
            int width = (int) Math.max(2, Math.min(engine.width(), left / MIN_CALLS_PER_SESSION));
            long millis = monitor.millisLeft();
            // A session that the clock cuts short never gets to its second CPU.
            long inTime = Math.max(MIN_CALLS_PER_TIMED_SESSION, (long) (speed * millis / width));
            long each = Math.min(Math.min(CALLS_PER_SESSION, inTime), 1 + (left - 1) / width);
            List<Task> tasks = new ArrayList<>();
            for (int i = 0; i < width; i++) {
                tasks.add(result.task(i, width, each));
            }
            result = result.plus(engine.run(campaign, tasks, monitor));
            speed = (double) each * width / Math.max(1, millis - monitor.millisLeft());
            if (result.errors.isEmpty() && !monitor.requested()) {
                monitor.checkpoint(result);
            }
        }
        return result;
    }
}
