package dev.pagetwin.checker.cli.serve;

import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.stop.Unsupported;
import dev.pagetwin.checker.model.bug.SeededBug;
import dev.pagetwin.checker.model.bug.SeededBugs;
import dev.pagetwin.checker.model.bug.input.CexFiles;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.cex.DesignField;
import dev.pagetwin.checker.model.cex.shrink.SizedRun;
import dev.pagetwin.checker.model.check.DesignTarget;
import dev.pagetwin.checker.model.check.StepFileRunner;
import dev.pagetwin.checker.model.design.Designs;
import dev.pagetwin.checker.model.script.steps.TakenSteps;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.LiveRun;
import dev.pagetwin.checker.model.twin.ModelSize;
import dev.pagetwin.checker.model.twin.NotApplicable;
import dev.pagetwin.checker.model.twin.Run;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.op.Op;
import java.nio.file.Path;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * What {@code show --serve} opens in the browser: the design, the size of the modelled machine, and the initial steps.
 * A step is one operation of the modelled kernel. In the browser the user can change the steps, but not the design or
 * the machine.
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

    private ServedModel(Design design, @Nullable String bug, Compare compare, Bounds bounds, List<Op> steps) {
        this(design, bug, compare, bounds, steps, Moves.STEPS);
    }

    /**
     * Opens a file: either a counterexample, which records a failing run, or a step file, which a user writes by hand.
     * Without a file, the run starts on the default machine with no steps.
     *
     * @param selected the design that the user chose, or null for the default. The default for a counterexample is the
     *     design that it names. In all other cases the default is pagetwin's own implementation, the reference
     * @throws BadInput if the file is malformed, or does not suit the design
     * @throws Unsupported if the run is too long for the web page
     */
    public static ServedModel openFile(@Nullable Path file, @Nullable Design selected, Compare compare) {
        Design design = selected == null ? Designs.reference() : selected;
        if (file == null) {
            Bounds bounds = ServedMachineSizes.defaultMachineFor(design);
            return new ServedModel(design, /* bug= */ null, compare, bounds, List.of()).validated();
        }
        CexFiles.Input input = CexFiles.readUnparsed(file);
        requireModelSteps(input);
        boolean isStepFile = StepFileRunner.isStepFile(input);
        if (isStepFile) {
            // A step file may omit arguments, so run it to learn its exact steps and its machine.
            LiveRun run = TakenSteps.parseAndRun(input.name(), input.bytes(), design, compare)
                    .run();
            return openRun(new SizedRun(run.machine().bounds(), List.copyOf(run.ops())), design, compare);
        }
        return openCounterexample(input, selected, compare).validated().enlarged();
    }

    /** Opens a given list of steps, on a machine of a given size. Throws as {@link #openFile} does. */
    public static ServedModel openRun(SizedRun run, Design design, Compare compare) {
        return new ServedModel(design, /* bug= */ null, compare, run.bounds(), run.ops())
                .validated()
                .enlarged();
    }

    /** Returns a copy that offers other moves. */
    public ServedModel withMoves(Moves otherMoves) {
        return new ServedModel(design, bug, compare, bounds, initialSteps, otherMoves);
    }

    /**
     * Refuses the files that are meant for a real kernel: litmus tests (short test programs), and counterexamples that
     * were found on a kernel. Both consist of system calls, and not of steps of the model.
     *
     * @throws BadInput if the input has system calls in place of steps
     */
    public static void requireModelSteps(CexFiles.Input input) {
        if (input.name().endsWith(".litmus")) {
            throw new BadInput(input.name() + ": found a litmus test, expected a counterexample or a step file");
        }
        if (input.hasSystemCalls()) {
            throw new BadInput(input.name()
                    + ": is a kernel's counterexample, which the model cannot run; pagetwin linux show prints it");
        }
    }

    /** Opens a counterexample on the design that the user has selected, or else on the design that the file names. */
    private static ServedModel openCounterexample(CexFiles.Input input, @Nullable Design selected, Compare compare) {
        Counterexample cex = input.parseSteps().counterexample();
        if (selected != null) {
            // If the user has selected the design that the file names, its parameters must match the file's too. With
            // other parameters the counterexample might pass although the bug is still there.
            DesignField.requireSameParameters(cex, selected);
            // Switch to the closest swap configuration (profile) that the selected design supports.
            Bounds bounds =
                    cex.bounds().withProfile(selected.profile(cex.bounds().profile()));
            // Only the mode PROGRESS detects a deadlock or livelock, so keep that mode if the counterexample has it.
            Compare comparison = cex.compare() == Compare.PROGRESS ? Compare.PROGRESS : compare;
            // allOps() includes the final steps that read back and free all pages.
            return new ServedModel(selected, /* bug= */ null, comparison, bounds, cex.allOps());
        }
        Design design = DesignTarget.designToRun(cex, /* selected= */ null);
        if (design == null) {
            throw new BadInput(input.name() + ": " + DesignTarget.unknownDesignMessage(cex));
        }
        // Compare states rather than only results, so that a difference shows at the step that causes it.
        Compare comparison = cex.compare() == Compare.RESULTS ? Compare.STATE : cex.compare();
        return new ServedModel(design, cex.bug(), comparison, cex.bounds(), cex.ops());
    }

    /**
     * Checks that the design can boot on this machine and that the steps are not too many. Returns a copy without the
     * steps that follow a failure.
     */
    private ServedModel validated() {
        // The result is not needed. The call throws if the design does not suit this machine.
        boot(compare);
        if (initialSteps.size() > maxSteps()) {
            throw new Unsupported("--serve: found " + initialSteps.size() + " steps, expected at most " + maxSteps()
                    + " on a machine of this size");
        }
        return new ServedModel(design, bug, compare, bounds, runInitialSteps().ops());
    }

    /**
     * Returns a copy with room for one more process and one more folio. The user needs that room for further steps such
     * as a fork, because a counterexample comes with the smallest machine on which it fails.
     *
     * <p>Returns this object unchanged if the larger machine does not suit the design, or if the steps would run
     * differently on it.
     */
    private ServedModel enlarged() {
        Bounds largerBounds = ServedMachineSizes.enlarge(bounds);
        ServedModel larger = new ServedModel(design, bug, compare, largerBounds, initialSteps);
        boolean designSupportsSize = design.skipReason(largerBounds) == null;
        boolean fits = designSupportsSize && initialSteps.size() < larger.maxSteps();
        if (!fits) {
            return this;
        }
        boolean runsTheSame = larger.runInitialSteps().equals(runInitialSteps());
        return runsTheSame ? larger : this;
    }

    /** Runs the initial steps from boot, up to the first failure. */
    private Run runInitialSteps() {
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

    /** The length of the longest run whose states fit on the web page. */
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
