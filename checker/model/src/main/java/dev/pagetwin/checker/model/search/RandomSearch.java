package dev.pagetwin.checker.model.search;

import dev.pagetwin.checker.common.result.Progress;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.Divergence;
import dev.pagetwin.checker.model.twin.FailureClass;
import dev.pagetwin.checker.model.twin.Twin;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.preset.Preset;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Random differential testing of an implementation against the specification in one preset. Executes runs from
 * consecutive seeds until one diverges or the limit is reached.
 */
public final class RandomSearch {

    private final List<Preset> variants;
    private final List<Generator> generators;
    private final Design design;
    private final Compare compare;
    private Coverage coverage = new Coverage();
    private long runs;

    /** A diverging run, before shrinking. */
    public record Found(Preset preset, List<Op> ops, Divergence divergence) {}

    /** Creates a search that starts at run 0. */
    public RandomSearch(Preset preset, Design design, Compare compare) {
        this(List.of(preset), design, compare);
    }

    /** Creates a search whose runs use the variants of one preset in turn. They differ only in tag values and granules. */
    public RandomSearch(List<Preset> variants, Design design, Compare compare) {
        this.variants = variants;
        this.generators = variants.stream().map(Generator::new).toList();
        this.design = design;
        this.compare = compare;
    }

    /** Returns the first diverging run, or null at the limit. Call again to continue. */
    public @Nullable Found run(long seed, Limit limit, Progress progress) {
        return run(seed, limit, progress, found -> true);
    }

    /**
     * Returns the first diverging run that matches {@code wanted}, or null at the limit. Executes at least one run
     * unless cancelled. Call again to continue.
     */
    public @Nullable Found run(long seed, Limit limit, Progress progress, Predicate<Found> wanted) {
        long stepsBefore = coverage.steps();
        boolean first = limit.steps() > 0 && !limit.stop().requested();
        while (first || !limit.reached(coverage.steps() - stepsBefore)) {
            first = false;
            Found found = oneRun(seed(seed, runs++), limit.steps() - (coverage.steps() - stepsBefore));
            progress.at(variants.get(0).name(), coverage.steps() - stepsBefore, limit.steps());
            if (found != null && wanted.test(found)) {
                return found;
            }
        }
        return null;
    }

    /**
     * Returns the first diverging run, but prefers one within {@code near} further steps that violates a property,
     * which explains more than a state mismatch. A crash is returned immediately, as it has a location.
     */
    public @Nullable Found findClearest(long seed, Limit limit, long near) {
        Found found = run(seed, limit, Progress.NONE);
        if (found == null || violatesProperty(found) || found.divergence().failure() == FailureClass.CRASH) {
            return found;
        }
        Limit soon = Limit.ofSteps(near).or(limit.stop());
        Found telling = run(seed, soon, Progress.NONE, RandomSearch::violatesProperty);
        return telling == null ? found : telling;
    }

    /** Whether the divergence also violates a property. */
    public static boolean violatesProperty(Found found) {
        return !found.divergence().broken().isEmpty();
    }

    /** Returns the coverage and resets it. */
    public Coverage drained() {
        Coverage seen = coverage;
        coverage = new Coverage();
        return seen;
    }

    /** Sets the number of the next run. */
    public void skipTo(long run) {
        runs = run;
    }

    /** Executes one run of at most {@code max} steps; returns it if it diverges, otherwise null. */
    public @Nullable Found next(long seed, long max) {
        return oneRun(seed(seed, runs++), max);
    }

    private static long seed(long seed, long run) {
        return seed * 1_000_003L + run;
    }

    /** The number of steps in the given run, unless it diverges earlier. */
    public static int length(Generator generator, long seed, long run) {
        return generator.randomRun(seed(seed, run)).length();
    }

    private @Nullable Found oneRun(long seed, long max) {
        int variant = Math.floorMod(seed, variants.size());
        Preset preset = variants.get(variant);
        Twin twin = new Twin(preset.bounds(), design, compare, coverage);
        Generator.RandomRun randomRun = generators.get(variant).randomRun(seed);
        List<Op> ops = new ArrayList<>();

        try {
            while (ops.size() < Math.min(randomRun.length(), max)) {
                Op op = randomRun.next(twin.machine());

                ops.add(op);
                Divergence divergence = twin.step(op);
                if (divergence != null) {
                    return new Found(preset, List.copyOf(ops), divergence);
                }
            }
            return null;
        } finally {
            twin.report();
        }
    }

    /** The coverage so far. */
    public Coverage coverage() {
        return coverage;
    }

    /** The number of runs started. */
    public long runs() {
        return runs;
    }
}
