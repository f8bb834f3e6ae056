package dev.pagetwin.checker.design.trace;

import dev.pagetwin.checker.model.cex.DesignField;
import dev.pagetwin.checker.model.guard.StepListener;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.LiveRun;
import dev.pagetwin.checker.model.twin.RunObserver;
import dev.pagetwin.checker.model.twin.Twin;
import dev.pagetwin.impl.Kernel;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.op.Op;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Replays steps within a {@code ProbedImplLoader}, and hears which classes run. One thread at a time. */
public final class ProbedImplRun implements StepListener {
    /** Null between steps, when the checker reads the state. */
    private static @Nullable Set<String> running;

    private final Set<String> ofLatestStep = new LinkedHashSet<>();

    private ProbedImplRun() {}

    /** Each method of {@code impl} calls this first. */
    public static void enters(String className) {
        if (running != null) {
            running.add(className);
        }
    }

    /**
     * The arguments have only types that both class loaders share. Empty if the run ends before its last step.
     *
     * @throws IllegalArgumentException if the design is not one of pagetwin's own
     */
    public static List<String> classesOfLastStep(String designField, Bounds bounds, String compare, List<Op> ops) {
        Design design = DesignField.resolve(designField);
        if (design == null) {
            throw new IllegalArgumentException(designField + " is not built in");
        }
        // A first run also counts the classes that its last step only initialises.
        replay(design, bounds, Compare.valueOf(compare), ops);
        return replay(design, bounds, Compare.valueOf(compare), ops);
    }

    private static List<String> replay(Design design, Bounds bounds, Compare compare, List<Op> ops) {
        Kernel kernel = design.boot(bounds);
        // Otherwise the first bulk call would seem to run all fast loops, whose objects this creates.
        kernel.bulk();
        Twin twin = new Twin(bounds, kernel, compare, RunObserver.NONE);
        ProbedImplRun listener = new ProbedImplRun();
        twin.implementation().setStepListener(listener);
        try {
            ops.forEach(new LiveRun(twin).withReplayLength(ops.size())::take);
        } finally {
            listener.stepEnds();
        }
        return twin.ops().size() == ops.size() ? List.copyOf(listener.ofLatestStep) : List.of();
    }

    @Override
    public void stepBegins() {
        ofLatestStep.clear();
        running = ofLatestStep;
    }

    @Override
    public void stepEnds() {
        running = null;
    }
}
