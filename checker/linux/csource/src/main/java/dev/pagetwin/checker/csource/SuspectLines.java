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

/**
 * Lists the C lines that only the failing step ran, or only it skipped, compared with passing steps of its kind from
 * the same run and from short random tests.
 */
final class SuspectLines {
    private static final int RANDOM_RUNS = 12;
    private static final int STEPS_PER_RUN = 40;

    private final SourceCompiler compiler;
    private final Design design;
    private final Bounds bounds;
    private final Compare compare;
    private final Class<?> failingKind;

    /** The sandbox fills this set. */
    private final BitSet linesOfCurrentStep = new BitSet();

    private final BitSet linesOfFailingStep = new BitSet();

    private final BitSet linesOfSomePassingStep = new BitSet();
    /** A step that ran no line does not count. */
    private final BitSet linesOfEveryPassingStep = new BitSet();

    private boolean hasPassingStep;

    private SuspectLines(SourceCompiler compiler, Design design, Bounds bounds, Compare compare, Op last) {
        this.compiler = compiler;
        this.compare = compare;
        this.design = design;
        this.bounds = bounds;
        this.failingKind = kindOf(last);
    }

    private static Class<?> kindOf(Op op) {
        return Raced.withoutRace(op).getClass();
    }

    /** @param ops the steps of a run that fails at its last step */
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

    private void runRandomTests() {
        Preset allKindsOfStep =
                Preset.withAllOperations(/* name= */ "any", /* description= */ "all operations", bounds);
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
