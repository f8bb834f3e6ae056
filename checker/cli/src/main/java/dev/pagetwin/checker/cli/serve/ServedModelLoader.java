package dev.pagetwin.checker.cli.serve;

import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.stop.Unsupported;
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
import dev.pagetwin.spec.Bounds;
import java.nio.file.Path;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Opens the input of {@code show --serve}, and chooses the design and the size of the machine on which the browser runs
 * it. A design is the implementation under test.
 */
public final class ServedModelLoader {
    private ServedModelLoader() {}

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
            return checkedAndCutAtFailure(new ServedModel(design, /* bug= */ null, compare, bounds, List.of()));
        }
        CexFiles.Input input = CexFiles.readUnparsed(file);
        rejectKernelTests(input);
        if (StepFileRunner.isStepFile(input)) {
            // A step file may omit arguments, so run it to learn its exact steps and its machine.
            LiveRun run = TakenSteps.parseAndRun(input.name(), input.bytes(), design, compare)
                    .run();
            return openRun(new SizedRun(run.machine().bounds(), List.copyOf(run.ops())), design, compare);
        }
        ServedModel model = selected == null ? openOnOwnDesign(input) : openOnSelectedDesign(input, selected, compare);
        return enlargedIfPossible(checkedAndCutAtFailure(model));
    }

    /** Opens a given list of steps, on a machine of a given size. Throws as {@link #openFile} does. */
    public static ServedModel openRun(SizedRun run, Design design, Compare compare) {
        ServedModel model = new ServedModel(design, /* bug= */ null, compare, run.bounds(), run.ops());
        return enlargedIfPossible(checkedAndCutAtFailure(model));
    }

    /**
     * Refuses the files that are meant for a real kernel: litmus tests (short test programs), and counterexamples that
     * were found on a kernel. Both consist of system calls, and not of steps of the model.
     *
     * @throws BadInput if the input has system calls in place of steps
     */
    public static void rejectKernelTests(CexFiles.Input input) {
        if (input.name().endsWith(".litmus")) {
            throw new BadInput(input.name() + ": found a litmus test, expected a counterexample or a step file");
        }
        if (input.hasSystemCalls()) {
            throw new BadInput(input.name()
                    + ": is a kernel's counterexample, which the model cannot run; pagetwin linux show prints it");
        }
    }

    /** Opens a counterexample on the design that it names. */
    private static ServedModel openOnOwnDesign(CexFiles.Input input) {
        Counterexample cex = input.parseSteps().counterexample();
        Design design = DesignTarget.designToRun(cex, /* selected= */ null);
        if (design == null) {
            throw new BadInput(input.name() + ": " + DesignTarget.unknownDesignMessage(cex));
        }
        // Compare states rather than only results, so that a difference shows at the step that causes it.
        Compare comparison = cex.compare() == Compare.RESULTS ? Compare.STATE : cex.compare();
        return new ServedModel(design, cex.bug(), comparison, cex.bounds(), cex.ops());
    }

    /** Opens a counterexample on the design that the user has selected. */
    private static ServedModel openOnSelectedDesign(CexFiles.Input input, Design selected, Compare compare) {
        Counterexample cex = input.parseSteps().counterexample();
        // If the file names a user's class, and that class is selected, its parameters must match the file's. With
        // other parameters the counterexample might pass although the bug is still there.
        DesignField.requireSameParameters(cex, selected);
        // Switch to the closest swap configuration (profile) that the selected design supports.
        Bounds bounds =
                cex.bounds().withProfile(selected.adaptProfile(cex.bounds().profile()));
        // Only the mode PROGRESS detects a deadlock or livelock, so keep that mode if the counterexample has it.
        Compare comparison = cex.compare() == Compare.PROGRESS ? Compare.PROGRESS : compare;
        // allOps() includes the steps after the file's failure.
        return new ServedModel(selected, /* bug= */ null, comparison, bounds, cex.allOps());
    }

    /**
     * Checks that the design can boot on this machine and that the steps are not too many. Returns a copy without the
     * steps that follow a failure.
     */
    private static ServedModel checkedAndCutAtFailure(ServedModel model) {
        // The result is not needed. The call throws if the design does not suit this machine.
        model.boot(model.compare());
        int steps = model.initialSteps().size();
        if (steps > model.maxSteps()) {
            throw new Unsupported("--serve: found " + steps + " steps, expected at most " + model.maxSteps()
                    + " on a machine of this size");
        }
        return model.withInitialSteps(model.runInitialSteps().ops());
    }

    /**
     * Returns a copy on a larger machine ({@link ServedMachineSizes#enlarge}). The user needs room for further steps
     * such as a fork, because a counterexample's machine is usually just large enough for its steps.
     *
     * <p>Returns the model unchanged if the larger machine does not suit the design, if its lower limit on steps would
     * leave no room for another step, or if the steps would run differently on it.
     */
    private static ServedModel enlargedIfPossible(ServedModel model) {
        ServedModel larger = model.withBounds(ServedMachineSizes.enlarge(model.bounds()));
        boolean designSupportsSize = model.design().skipReason(larger.bounds()) == null;
        if (!designSupportsSize || model.initialSteps().size() >= larger.maxSteps()) {
            return model;
        }
        boolean runsTheSame = larger.runInitialSteps().equals(model.runInitialSteps());
        return runsTheSame ? larger : model;
    }
}
