package dev.pagetwin.checker.linux.run;

import dev.pagetwin.checker.cex.Counterexamples;
import dev.pagetwin.checker.kernel.search.Search;
import dev.pagetwin.checker.kernel.search.Statistics;
import dev.pagetwin.checker.kernel.triage.Bug;
import dev.pagetwin.checker.kernel.triage.Finding;
import dev.pagetwin.checker.kernel.triage.Judgement;
import dev.pagetwin.checker.target.RunContext;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.function.Consumer;
import java.util.function.Supplier;

/** Connects a kernel search to the clock, the progress line and the output directory. */
final class KernelMonitor implements Search.Monitor {
    private final RunContext context;
    private final KernelFailures failures;
    private final Consumer<Search.Result> afterRound;
    private final long start = System.nanoTime();
    private final Set<Path> unshrunk = new ConcurrentSkipListSet<>();
    /** Shrunk failures. A shorter program for the same bug may yet replace each. */
    private final Set<Path> interim = new HashSet<>();

    /** With --fail-fast, the other sessions wait while one shrinks: their work would most likely be thrown away. */
    private final Object turn = new Object();

    private volatile boolean failed;
    private long calls;
    private long spent;
    private boolean writable = true;

    KernelMonitor(RunContext context, KernelFailures failures, Consumer<Search.Result> afterRound) {
        this.context = context;
        this.failures = failures;
        this.afterRound = afterRound;
    }

    /** A search starts from this result, and goes on up to so many calls. */
    synchronized void begin(Search.Result result, long total) {
        calls = total;
        spent = result.statistics().get(Statistics.SPENT);
        result.bugs().forEach(this::found);
        report(0);
    }

    /** Deletes the saved failures, once the final ones are written. Unless the search was {@code whole}, some have none. */
    synchronized void end(boolean whole) {
        interim.removeIf(KernelMonitor::delete);
        if (whole) {
            unshrunk.removeIf(KernelMonitor::delete);
        }
    }

    private static boolean delete(Path file) {
        return file.toFile().delete() || !Files.exists(file);
    }

    @Override
    public synchronized void checkpoint(Search.Result result) {
        Set<Path> replaced = new HashSet<>(interim);
        result.bugs().forEach(bug -> replaced.remove(interimFile(bug)));
        if (writable) {
            interim.removeIf(file -> replaced.contains(file) && delete(file));
            unshrunk.removeIf(KernelMonitor::delete);
        }
        afterRound.accept(result);
    }

    private Path interimFile(Bug bug) {
        return failures.of(bug)
                .path(bug.finding(), KernelFailures.name(bug.finding()) + "-interim" + Counterexamples.ENDING);
    }

    /** The saved failures that are still on disk. */
    Set<Path> unshrunk() {
        return unshrunk;
    }

    @Override
    public boolean requested() {
        return context.stop().requested() || failed && failures.target().failFast();
    }

    @Override
    public synchronized void found(Bug bug) {
        if (!bug.known()) {
            failed |= bug.isNew();
            write(failures.of(bug), bug.finding(), interimFile(bug), interim);
        }
    }

    @Override
    public boolean enough() {
        return requested() || millisLeft() <= 0;
    }

    @Override
    public long millisLeft() {
        Duration time = context.budget().time();
        return time == null ? Long.MAX_VALUE : time.toMillis() - elapsedMillis();
    }

    private long elapsedMillis() {
        return Duration.ofNanos(System.nanoTime() - start).toMillis();
    }

    @Override
    public Judgement during(Supplier<Judgement> work) {
        if (!failures.target().failFast()) {
            return work.get();
        }
        synchronized (turn) {
            Judgement judgement = work.get();
            failed |= judgement instanceof Judgement.New;
            return judgement;
        }
    }

    @Override
    public void advance(long more) {
        synchronized (turn) {
            report(more);
        }
    }

    private synchronized void report(long more) {
        spent += more;
        Duration time = context.budget().time();
        context.progress()
                .at(
                        interim.isEmpty() ? "searching" : "searching, failures saved: " + interim.size(),
                        time == null ? spent : elapsedMillis(),
                        time == null ? calls : time.toMillis());
    }

    @Override
    public synchronized Runnable save(Finding finding) {
        Path file = failures.path(finding, KernelFailures.name(finding) + "-unshrunk" + Counterexamples.ENDING);
        write(failures, finding, file, unshrunk);
        return () -> {
            if (delete(file)) {
                unshrunk.remove(file);
            }
        };
    }

    private void write(KernelFailures rules, Finding finding, Path file, Set<Path> written) {
        // A full disk is reported once, not for every failure.
        writable = writable && rules.write(finding, file);
        if (writable) {
            written.add(file);
        }
    }
}
