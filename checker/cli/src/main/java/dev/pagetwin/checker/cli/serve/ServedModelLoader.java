package dev.pagetwin.checker.cli.serve;

import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.stop.Unsupported;
import dev.pagetwin.checker.model.bug.input.CexFiles;
import dev.pagetwin.checker.model.cex.CexException;
import dev.pagetwin.checker.model.cex.CexPrinter;
import dev.pagetwin.checker.model.cex.CexTextRules;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.cex.DesignField;
import dev.pagetwin.checker.model.cex.OpText;
import dev.pagetwin.checker.model.cex.shrink.SizedRun;
import dev.pagetwin.checker.model.check.DesignTarget;
import dev.pagetwin.checker.model.check.StepFileRunner;
import dev.pagetwin.checker.model.design.Designs;
import dev.pagetwin.checker.model.script.steps.BadLine;
import dev.pagetwin.checker.model.script.steps.Transcript;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.LiveRun;
import dev.pagetwin.checker.model.twin.NotApplicable;
import dev.pagetwin.checker.model.twin.Run;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.op.Op;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Turns the input of {@code show --serve} into the page's first step file. */
public final class ServedModelLoader {
    private ServedModelLoader() {}

    /**
     * Opens a step file or a counterexample, or without a file an empty machine.
     *
     * @param selected null for the design that a counterexample names, or else for the reference
     * @throws BadInput if the file cannot be read, or does not suit the design
     * @throws BadLine if a step file is not text
     * @throws Unsupported if the run is too long for a page
     */
    public static ServedModel openFile(@Nullable Path file, @Nullable Design selected, Compare compare) {
        return openFile(file, selected, compare, _ -> {});
    }

    /**
     * @param onCounterexample gets the input if it is no step file, and so may be a mail with unread parts
     * @throws BadLine if a step file is not text
     */
    public static ServedModel openFile(
            @Nullable Path file,
            @Nullable Design selected,
            Compare compare,
            Consumer<CexFiles.Input> onCounterexample) {
        Design design = selected == null ? Designs.reference() : selected;
        if (file == null) {
            Bounds bounds = ServedMachineSizes.defaultMachineFor(design);
            return open(design, /* bug= */ null, compare, StepText.of("bounds " + CexPrinter.formatBounds(bounds)));
        }
        CexFiles.Input input = CexFiles.readUnparsed(file);
        rejectKernelTests(input);
        if (StepFileRunner.isStepFile(input)) {
            try {
                StepText text = StepText.of(CexTextRules.decode(input.name(), input.bytes()));
                return open(design, /* bug= */ null, compare, text);
            } catch (CexException e) {
                throw new BadLine(e);
            }
        }
        ServedModel model = selected == null ? openOnOwnDesign(input) : openOnSelectedDesign(input, selected, compare);
        onCounterexample.accept(input);
        return model;
    }

    /** Opens given steps. Throws as {@link #openFile} does. */
    public static ServedModel openRun(SizedRun run, Design design, Compare compare) {
        return open(design, /* bug= */ null, compare, textOf(run, run.ops().size(), design, compare));
    }

    /** @throws BadInput if the input is a litmus test or a kernel's counterexample, which have calls and no steps */
    public static void rejectKernelTests(CexFiles.Input input) {
        if (input.name().endsWith(".litmus")) {
            throw new BadInput(input.name() + ": a litmus test needs pagetwin linux show");
        }
        if (input.hasSystemCalls()) {
            throw new BadInput(input.name()
                    + ": is a kernel's counterexample, which the model cannot run; pagetwin linux show prints it");
        }
    }

    private static ServedModel openOnOwnDesign(CexFiles.Input input) {
        Counterexample cex = input.parseSteps().counterexample();
        Design design = DesignTarget.designToRun(cex, /* selected= */ null);
        if (design == null) {
            throw new BadInput(input.name() + ": " + DesignTarget.unknownDesignMessage(cex));
        }
        // Compare states rather than only results, so that a difference shows at the step that causes it.
        Compare compare = cex.compare() == Compare.RESULTS ? Compare.STATE : cex.compare();
        SizedRun run = new SizedRun(cex.bounds(), cex.ops());
        return open(design, cex.bug(), compare, textOf(run, cex.ops().size(), design, compare));
    }

    private static ServedModel openOnSelectedDesign(CexFiles.Input input, Design selected, Compare given) {
        Counterexample cex = input.parseSteps().counterexample();
        // With other parameters, the counterexample might pass although the bug is still there.
        DesignField.requireSameParameters(cex, selected);
        Bounds bounds =
                cex.bounds().withProfile(selected.adaptProfile(cex.bounds().profile()));
        // Only PROGRESS detects a deadlock or livelock.
        Compare compare = cex.compare() == Compare.PROGRESS ? Compare.PROGRESS : given;
        SizedRun run = new SizedRun(bounds, cex.allOps());
        return open(selected, /* bug= */ null, compare, textOf(run, cex.ops().size(), selected, compare));
    }

    private static ServedModel open(Design design, @Nullable String bug, Compare compare, StepText text) {
        // Refuse a file that no address can hold now, and not in the browser.
        Address.urlOf(text);
        return new ServedModel(design, bug, compare, text, Moves.NONE);
    }

    /**
     * Writes the steps for a machine with room for more, since a counterexample's is just large enough.
     *
     * @param stepsToKeep steps beyond these are dropped after a failure, since some are possible only with the bug
     */
    private static StepText textOf(SizedRun sized, int stepsToKeep, Design design, Compare compare) {
        Bounds bounds = sized.bounds();
        List<Op> ops = sized.ops();
        ServedModel.requireFewSteps(ops.size(), bounds);
        try {
            LiveRun.boot(bounds, design, compare);
        } catch (NotApplicable reason) {
            throw new BadInput("design " + design.name() + ": " + reason.getMessage());
        }
        Bounds roomy =
                ServedMachineSizes.largerIfSameRun(bounds, ServedMachineSizes.enlarge(bounds), design, compare, ops);
        Run run = Run.of(roomy, design, compare, ops);
        List<String> lines =
                new ArrayList<>(Transcript.settingsOf(roomy).lines().toList());
        lines.addAll(Transcript.linesOf(run, /* from= */ 0));
        ops.stream().limit(stepsToKeep).skip(run.ops().size()).map(OpText::of).forEach(lines::add);
        return new StepText(lines);
    }
}
