package dev.pagetwin.checker.search;

import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Outcome;
import dev.pagetwin.spec.Result;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.Ops;
import dev.pagetwin.spec.preset.Preset;
import java.util.Arrays;
import java.util.BitSet;

/**
 * Measures the generator's coverage in one preset by executing the runs of {@link RandomSearch} on the specification
 * alone.
 */
public final class GeneratorCoverage {
    private static final int NOBODY = -1;

    private final Preset preset;
    private final Generator generator;
    private final TouchedPages touches;
    private final CoveragePoints spots = new CoveragePoints();
    private final int[] last;
    private final PathCoverage.Pages pages;
    private long runs;
    private long steps;

    /** Starts with empty coverage. */
    public GeneratorCoverage(Preset preset) {
        this.preset = preset;
        this.generator = new Generator(preset);
        this.touches = new TouchedPages(preset.bounds());
        this.last = new int[touches.pages()];
        this.pages = spots.paths().new Pages(touches.pages());
    }

    /** Executes {@code more} additional steps. */
    public void run(long seed, long more) {
        long end = steps + more;
        while (steps < end) {
            Generator.RandomRun randomRun = RandomSearch.randomRun(generator, seed, runs++);
            Arrays.fill(last, NOBODY);
            pages.begin();
            Machine m = Machine.boot(preset.bounds());
            for (int i = 0; i < randomRun.length() && steps < end; i++) {
                m = step(m, randomRun.next(m));
            }
        }
    }

    private Machine step(Machine before, Op op) {
        steps++;
        int kind = CoveragePoints.place(Ops.kindOf(op));
        Outcome outcome = op.apply(before);
        if (outcome.result() instanceof Result.Rejected rejected) {
            spots.count(CoveragePoints.rejection(kind, rejected.reason()));
            return outcome.machine();
        }
        for (int i = 0; i < InFlight.ALL.size(); i++) {
            if (InFlight.ALL.get(i).test().test(before)) {
                spots.count(CoveragePoints.race(i, kind));
            }
        }
        BitSet touched = touches.of(op, before, outcome.machine());
        pages.touch(touched, Ops.kindOf(op).path(), outcome.machine());
        for (int page = touched.nextSetBit(0); page >= 0; page = touched.nextSetBit(page + 1)) {
            if (last[page] != NOBODY) {
                spots.count(CoveragePoints.pair(last[page], kind));
            }
            last[page] = kind;
        }
        return outcome.machine();
    }

    /** The coverage so far. */
    public CoveragePoints spots() {
        return spots;
    }

    /** How many steps were taken. */
    public long steps() {
        return steps;
    }
}
