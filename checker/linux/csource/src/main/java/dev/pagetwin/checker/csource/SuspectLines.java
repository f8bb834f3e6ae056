package dev.pagetwin.checker.csource;

import dev.pagetwin.checker.model.random.generate.Generator;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.Divergence;
import dev.pagetwin.checker.model.twin.RunObserver;
import dev.pagetwin.checker.model.twin.Twin;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.compound.Raced;
import dev.pagetwin.spec.preset.Preset;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Set;

/**
 * Points to the C lines that probably hold a bug, for the report of a failure.
 *
 * <p>It records the lines that the failing step runs. For comparison, it records the lines that passing steps of the
 * same kind run: if a swap-in has failed, other swap-ins. These passing steps come from earlier in the failing run, and
 * from short random tests. It then lists the lines that only the failing step ran, and the lines that only the failing
 * step skipped.
 */
final class SuspectLines {
    private static final int RANDOM_RUNS = 12;
    private static final int STEPS_PER_RUN = 40;

    private final SourceCompiler compiler;
    /** The implementation under test, which includes the C code. */
    private final Design design;
    /** The size of the simulated machine. */
    private final Bounds bounds;
    /** How strictly the implementation is compared with the specification. */
    private final Compare compare;
    /** The kind of the failing step. Each kind of step is a subclass of {@link Op}. */
    private final Class<?> failingKind;

    /** The numbers of the lines that the current step has run. The sandbox fills this set. */
    private final BitSet linesOfCurrentStep = new BitSet();
    /** The lines that the failing step ran. */
    private final BitSet linesOfFailingStep = new BitSet();

    /** The lines that at least one passing step of the same kind ran. */
    private final BitSet linesOfSomePassingStep = new BitSet();
    /** The lines that every passing step of the same kind ran. A step that ran no line does not count. */
    private final BitSet linesOfEveryPassingStep = new BitSet();

    private boolean hasPassingStep;

    private SuspectLines(SourceCompiler compiler, Design design, Bounds bounds, Compare compare, Op last) {
        this.compiler = compiler;
        this.compare = compare;
        this.design = design;
        this.bounds = bounds;
        this.failingKind = kindOf(last);
    }

    /** The kind of a step. If another CPU races with the step, the step is wrapped in a {@link Raced}: ignore that. */
    private static Class<?> kindOf(Op op) {
        return Raced.withoutRace(op).getClass();
    }

    /**
     * Returns the part of the report that lists the suspect C lines.
     *
     * @param ops the steps of a run that fails at its last step
     */
    static List<String> of(SourceCompiler compiler, Design design, Bounds bounds, Compare compare, List<Op> ops) {
        SuspectLines suspects = new SuspectLines(compiler, design, bounds, compare, ops.getLast());
        compiler.traceLinesInto(suspects.linesOfCurrentStep, () -> {
            suspects.runFailingTrace(ops);
            suspects.runRandomTests();
        });
        return suspects.describe(ops.size());
    }

    private void runFailingTrace(List<Op> ops) {
        Twin twin = new Twin(bounds, design, compare, RunObserver.NONE);
        for (Op op : ops) {
            if (passes(twin, op)) {
                recordPassing(op);
            } else {
                linesOfFailingStep.or(linesOfCurrentStep);
                return;
            }
        }
    }

    private boolean passes(Twin twin, Op op) {
        linesOfCurrentStep.clear();
        Divergence divergence = twin.step(op);
        return divergence == null;
    }

    private void recordPassing(Op op) {
        if (failingKind.isInstance(Raced.withoutRace(op)) && !linesOfCurrentStep.isEmpty()) {
            linesOfSomePassingStep.or(linesOfCurrentStep);
            if (!hasPassingStep) {
                linesOfEveryPassingStep.or(linesOfCurrentStep); // the intersection starts with the first step's lines
                hasPassingStep = true;
            }
            linesOfEveryPassingStep.and(linesOfCurrentStep);
        }
    }

    /** Records the lines of passing steps in short random tests. */
    private void runRandomTests() {
        Preset allKindsOfStep = new Preset(
                /* name= */ "any",
                /* description= */ "all operations",
                bounds,
                Preset.OPTIONAL_PATHS,
                /* disabled= */ Set.of());
        Generator generator = new Generator(allKindsOfStep);
        for (int seed = 0; seed < RANDOM_RUNS; seed++) {
            Twin twin = new Twin(bounds, design, compare, RunObserver.NONE);
            Generator.RandomRun steps = generator.randomRun(seed);
            for (int i = 0; i < STEPS_PER_RUN; i++) {
                Op op = steps.next(twin.machine());
                if (!passes(twin, op)) {
                    break;
                }
                recordPassing(op);
            }
        }
    }

    private List<String> describe(int step) {
        BitSet onlyInFailure = (BitSet) linesOfFailingStep.clone();
        onlyInFailure.andNot(linesOfSomePassingStep);
        BitSet skippedInFailure = (BitSet) linesOfEveryPassingStep.clone();
        skippedInFailure.andNot(linesOfFailingStep);
        List<String> report = new ArrayList<>();
        addSection(
                report,
                "C that ran at step " + step + (hasPassingStep ? ", but in no passing step of this kind" : ""),
                onlyInFailure);
        addSection(
                report,
                "C that did not run at step " + step + ", but in every passing step of this kind",
                skippedInFailure);
        return report;
    }

    private void addSection(List<String> report, String title, BitSet lines) {
        if (!lines.isEmpty()) {
            report.add(title);
            lines.stream().mapToObj(line -> "  " + compiler.describeLine(line)).forEach(report::add);
        }
    }
}
