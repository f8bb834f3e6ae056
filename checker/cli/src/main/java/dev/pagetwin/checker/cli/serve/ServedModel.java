package dev.pagetwin.checker.cli.serve;

import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.model.bug.SeededBug;
import dev.pagetwin.checker.model.bug.SeededBugs;
import dev.pagetwin.checker.model.bug.input.CexFiles;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.LiveRun;
import dev.pagetwin.checker.model.twin.ModelSize;
import dev.pagetwin.checker.model.twin.NotApplicable;
import dev.pagetwin.checker.model.twin.Run;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.op.Op;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * What {@code show --serve} opens in the browser: the design, the size of the modelled machine, and the initial steps.
 * A step is one operation of the modelled kernel. In the browser the user can change the steps, but not the design or
 * the machine. {@link ServedModelLoader} creates this record from a file.
 *
 * @param design the implementation under test
 * @param bug the id of the design's seeded bug (a deliberate mistake), or null
 * @param compare how the design is compared with the specification
 * @param bounds the size of the machine
 * @param initialSteps the steps that are shown at first
 * @param moves the sequences of steps, such as whole system calls, that the user can take with one click
 */
public record ServedModel(
        Design design, @Nullable String bug, Compare compare, Bounds bounds, List<Op> initialSteps, Moves moves) {
    /** The most steps of a run, however small the machine is. */
    private static final int MAX_STEPS = 1_000;

    /**
     * Limits the size of the web page, which holds the state after each step. The number of steps times the entries of
     * one state (its PTEs, frames, swap slots and shmem pages) may not exceed this value.
     */
    private static final int MAX_ENTRIES = 150_000;

    /** Creates a model with the default moves. */
    ServedModel(Design design, @Nullable String bug, Compare compare, Bounds bounds, List<Op> steps) {
        this(design, bug, compare, bounds, steps, Moves.STEPS);
    }

    /** Returns a copy that offers other moves. */
    public ServedModel withMoves(Moves otherMoves) {
        return new ServedModel(design, bug, compare, bounds, initialSteps, otherMoves);
    }

    ServedModel withBounds(Bounds otherBounds) {
        return new ServedModel(design, bug, compare, otherBounds, initialSteps, moves);
    }

    ServedModel withInitialSteps(List<Op> steps) {
        return new ServedModel(design, bug, compare, bounds, steps, moves);
    }

    /** Runs the initial steps from boot, up to the first failure. */
    Run runInitialSteps() {
        return Run.of(bounds, design, compare, initialSteps);
    }

    /** Boots the specification and the design side by side, without any step. */
    LiveRun boot(Compare comparison) {
        try {
            return LiveRun.boot(bounds, design, comparison);
        } catch (NotApplicable reason) {
            throw new BadInput("design " + design.name() + ": " + reason.getMessage());
        }
    }

    int maxSteps() {
        return maxSteps(bounds);
    }

    /** The most steps that a run in the browser may have, on a machine of this size. */
    public static int maxSteps(Bounds bounds) {
        return Math.min(MAX_STEPS, MAX_ENTRIES / ModelSize.stateEntries(bounds));
    }

    /**
     * The sentence that says which rule the design's seeded bug breaks. It is read from the bug's committed
     * counterexample, and is empty if the design has no seeded bug.
     */
    String seededBugExplanation() {
        SeededBug seeded = bug == null ? null : SeededBugs.named(bug);
        return seeded == null
                ? ""
                : CexFiles.read(seeded.file()).counterexample().why();
    }

    String designName() {
        return design.name() + (bug == null ? "" : " with the seeded bug " + bug);
    }
}
