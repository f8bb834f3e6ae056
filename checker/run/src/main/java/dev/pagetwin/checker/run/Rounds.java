package dev.pagetwin.checker.run;

import dev.pagetwin.checker.html.Throughput;
import dev.pagetwin.checker.report.CheckReport;
import dev.pagetwin.checker.report.CheckReport.PresetRow;
import dev.pagetwin.checker.search.Coverage;
import dev.pagetwin.checker.search.Limit;
import dev.pagetwin.checker.search.Progress;
import dev.pagetwin.checker.search.RandomSearch;
import dev.pagetwin.checker.stop.Stop;
import dev.pagetwin.checker.target.Baseline;
import dev.pagetwin.checker.target.RunContext;
import dev.pagetwin.checker.twin.Compare;
import dev.pagetwin.checker.twin.Design;
import dev.pagetwin.spec.preset.Preset;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.TreeSet;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Runs random tests on several presets, round robin. */
final class Rounds {
    static final long STEPS_PER_TURN = 20_000;

    /** Short, so that the first presets also run after JIT warm-up. */
    private static final long NANOS_PER_TURN = 100_000_000;

    /** A preset without swap-out barely exercises saved tags, so it gets less time. */
    private static final int IDLE_ONE_IN = 8;

    /** Steps per preset after which a gap in coverage is no longer put down to a slow machine. */
    static final long COVERAGE_STEPS = 50_000;

    private static final long COVERAGE_STEPS_PER_TURN = 1_000;

    private static final String ALL = "all presets";

    private final List<Turn> turns;
    private final long seed;
    private final Progress reporter;
    private final Throughput throughput;
    private final Stop stop;
    private final Baseline baseline;
    private final Set<String> known = new TreeSet<>();

    /** The failure that ended the search. */
    record Stopped(Preset preset, RandomSearch.Found found) {}

    private static final class Turn {
        private final Preset preset;
        private final RandomSearch search;

        /** The relative share of time. */
        private final int share;

        private long nanos;

        Turn(Preset preset, Design design) {
            this.preset = preset;
            this.search = new RandomSearch(preset, design, Compare.STATE);
            this.share = design.isStore() && !preset.swapsOut() ? 1 : IDLE_ONE_IN;
        }

        long steps() {
            return search.coverage().steps();
        }
    }

    Rounds(List<Preset> presets, Design design, RunContext context, Throughput throughput) {
        this.turns = presets.stream().map(preset -> new Turn(preset, design)).toList();
        this.seed = context.seed();
        this.reporter = context.progress();
        this.throughput = throughput;
        this.stop = context.stop();
        this.baseline = context.baseline();
        throughput.at(ALL, 0);
    }

    /** Runs this many steps, shared evenly. */
    @Nullable
    Stopped steps(long all) {
        boolean more = true;
        while (more && !stop.requested()) {
            more = false;
            for (int i = 0; i < turns.size(); i++) {
                Turn turn = turns.get(i);
                long share = all / turns.size() + (i < all % turns.size() ? 1 : 0);
                long chunk = Math.min(STEPS_PER_TURN, share - turn.steps());
                if (chunk > 0) {
                    long before = done();
                    Progress progress = (what, n, most) -> reporter.at(what, before + n, all);
                    Stopped stopped = take(turn, seed, Limit.ofSteps(chunk), progress);
                    if (stopped != null) {
                        return stopped;
                    }
                    more = true;
                }
            }
        }
        return null;
    }

    /** Runs for this long. */
    @Nullable
    Stopped time(Duration all) {
        long begun = System.nanoTime();
        long shares = turns.stream().mapToLong(turn -> turn.share).sum();
        long rounds = Math.max(1, all.toNanos() * IDLE_ONE_IN / (NANOS_PER_TURN * shares));
        long slice = all.toNanos() / (rounds * shares);
        long ends = begun;
        for (long round = 0; round < rounds; round++) {
            for (int i = 0; i < turns.size() && !stop.requested(); i++) {
                Turn turn = turns.get(i);
                long before = done();
                // An overrun shortens the following slices. Every slice executes at least one run.
                ends += slice * turn.share;
                Duration left = Duration.ofNanos(ends - System.nanoTime());
                // A slice fits only a few runs, so each preset gets its own seed to vary the operation weights.
                Stopped stopped = take(
                        turn,
                        seed + i,
                        Limit.ofTime(left),
                        (what, n, most) -> reporter.at(
                                String.format(Locale.ROOT, "%s, %,d steps", what, before + n),
                                System.nanoTime() - begun,
                                all.toNanos()));
                if (stopped != null) {
                    return stopped;
                }
            }
        }
        return null;
    }

    /** Continues a timed search until coverage is complete. The bound is in steps, so machine speed does not decide. */
    @Nullable
    Stopped untilCovered() {
        for (long goal = COVERAGE_STEPS_PER_TURN; goal <= COVERAGE_STEPS; goal += COVERAGE_STEPS_PER_TURN) {
            if (stop.requested() || CheckReport.neverReached(rows(), coverage()).isEmpty()) {
                break;
            }
            for (int i = 0; i < turns.size(); i++) {
                Turn turn = turns.get(i);
                if (turn.steps() < goal) {
                    Stopped stopped = take(
                            turn,
                            seed + i,
                            Limit.ofSteps(COVERAGE_STEPS_PER_TURN),
                            (what, n, most) -> reporter.at(what + ", completing coverage", 0, 0));
                    if (stopped != null) {
                        return stopped;
                    }
                }
            }
        }
        return null;
    }

    /** The steps taken so far. */
    long done() {
        return turns.stream().mapToLong(Turn::steps).sum();
    }

    private @Nullable Stopped take(Turn turn, long from, Limit most, Progress progress) {
        Limit limit = most.or(stop);
        long begun = System.nanoTime();
        RandomSearch.Found found = baseline.equals(Baseline.NONE)
                ? turn.search.findClearest(from, limit, progress, STEPS_PER_TURN)
                : turn.search.run(from, limit, progress, this::isNew);
        turn.nanos += System.nanoTime() - begun;
        throughput.at(ALL, done());
        return found == null ? null : new Stopped(turn.preset, found);
    }

    /** The totals per preset. */
    List<PresetRow> rows() {
        return turns.stream()
                .map(turn -> new PresetRow(turn.preset.name(), turn.steps(), turn.search.runs(), turn.nanos))
                .toList();
    }

    /** The coverage of all presets. */
    Coverage coverage() {
        Coverage all = new Coverage();
        turns.forEach(turn -> all.add(turn.search.coverage()));
        return all;
    }

    private boolean isNew(RandomSearch.Found found) {
        String signature = Failures.signature(found.divergence());
        if (baseline.accepts(signature)) {
            known.add(signature);
            return false;
        }
        return true;
    }

    /** The signatures of the known failures that the search met and continued past. */
    Set<String> known() {
        return known;
    }
}
