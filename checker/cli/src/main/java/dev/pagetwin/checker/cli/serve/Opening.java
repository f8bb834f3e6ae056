package dev.pagetwin.checker.cli.serve;

import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.stop.Unsupported;
import dev.pagetwin.checker.litmus.Litmus;
import dev.pagetwin.checker.model.bug.SeededBug;
import dev.pagetwin.checker.model.bug.SeededBugs;
import dev.pagetwin.checker.model.bug.input.CexFiles;
import dev.pagetwin.checker.litmus.LitmusFiles;
import dev.pagetwin.checker.model.cex.CexException;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.cex.DesignField;
import dev.pagetwin.checker.model.cex.shrink.SizedRun;
import dev.pagetwin.checker.model.check.DesignTarget;
import dev.pagetwin.checker.model.check.StepFileRunner;
import dev.pagetwin.checker.litmus.check.DesignColumn;
import dev.pagetwin.checker.model.design.Designs;
import dev.pagetwin.checker.litmus.run.CaseRunner;
import dev.pagetwin.checker.model.script.steps.StepFile;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.LiveRun;
import dev.pagetwin.checker.model.twin.ModelSize;
import dev.pagetwin.checker.model.twin.NotApplicable;
import dev.pagetwin.checker.model.twin.Run;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Profile;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.state.SlotId;
import dev.pagetwin.spec.state.Va;
import dev.pagetwin.spec.tagstorage.Region;
import java.nio.file.Path;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * What the command line has chosen. A request can change only the steps.
 *
 * @param bug the id of the design's seeded bug, or null
 * @param steps the steps of the first page
 */
public record Opening(Design design, @Nullable String bug, Compare compare, Bounds bounds, List<Op> steps) {
    private static final int MOST_STEPS = 1_000;

    /** A page has the state after each step. This limits their PTEs, frames and slots together. */
    private static final int MOST_ENTRIES = 150_000;

    /** Small enough to read, with room for three processes, a shmem file and folios of four pages. */
    private static final Bounds EMPTY_MACHINE =
            new Bounds(3, 12, 24, 8, 2, 16, 16, Profile.DEFAULT).withOrder(2).withOffsets(2);

    /**
     * Reads a counterexample, a file of steps or a litmus test; without a file, the machine is empty.
     *
     * @param selected null for the design of a counterexample, and else for the reference
     * @throws BadInput if the file is malformed, or does not suit the design
     * @throws Unsupported if the run is too long for a page, or the model lacks a call of the test
     */
    public static Opening of(@Nullable Path file, @Nullable Design selected, Compare compare) {
        Design design = selected == null ? Designs.reference() : selected;
        if (file == null) {
            return new Opening(design, null, compare, emptyMachine(design), List.of()).checked();
        }
        if (file.toString().endsWith(Litmus.EXTENSION)) {
            return ofLitmus(LitmusFiles.read(CexFiles.named(file)), design, compare)
                    .checked()
                    .withRoom();
        }
        CexFiles.Input input = CexFiles.input(file);
        Opening opening = StepFileRunner.accepts(file)
                ? ofSteps(input, design, compare)
                : ofCounterexample(input, selected, compare);
        return opening.checked().withRoom();
    }

    private static Bounds emptyMachine(Design design) {
        Bounds plain = EMPTY_MACHINE.withProfile(design.profile(Profile.DEFAULT));
        if (design.managesTagStorage()) {
            return plain.withRegions(List.of(new Region(4, 16, 0, 4, 1, 4)));
        }
        return design.skipReason(plain.withCont(4)) == null ? plain.withCont(4) : plain;
    }

    private static Opening ofLitmus(Litmus written, Design design, Compare compare) {
        Litmus test = written.forPageSize(DesignColumn.PAGE_SIZE);
        Litmus.Case first = test.cases().get(0);
        SizedRun run = new CaseRunner(design, compare).example(test, first.withProgram(first.withoutReadBack()));
        return new Opening(design, null, compare, run.bounds(), run.ops());
    }

    private static Opening ofSteps(CexFiles.Input input, Design design, Compare compare) {
        try {
            StepFile file = StepFile.parse(input.name(), input.bytes());
            LiveRun run = file.boot(design, compare);
            file.runIn(run);
            return new Opening(design, null, compare, file.bounds(design), List.copyOf(run.ops()));
        } catch (NotApplicable reason) {
            throw new BadInput(input.name() + ": " + reason.getMessage());
        } catch (CexException e) {
            throw new BadInput(String.valueOf(e.getMessage()));
        }
    }

    private static Opening ofCounterexample(CexFiles.Input input, @Nullable Design selected, Compare compare) {
        if (input.hasSystemCalls()) {
            throw new BadInput(input.name()
                    + ": is a kernel's counterexample, which the model cannot run; put its calls into a litmus test");
        }
        Counterexample cex = input.steps().counterexample();
        if (selected != null) {
            DesignField.requireSameParameters(cex, selected);
            Bounds bounds =
                    cex.bounds().withProfile(selected.profile(cex.bounds().profile()));
            return new Opening(
                    selected,
                    null,
                    cex.compare() == Compare.PROGRESS ? Compare.PROGRESS : compare,
                    bounds,
                    cex.allOps());
        }
        Design design = DesignTarget.designOf(cex, null);
        if (design == null) {
            throw new BadInput(input.name() + ": " + DesignTarget.unknown(cex));
        }
        // A divergence is to show at once, and not only in some later result.
        return new Opening(
                design,
                cex.bug(),
                cex.compare() == Compare.RESULTS ? Compare.STATE : cex.compare(),
                cex.bounds(),
                cex.ops());
    }

    /** This opening up to its divergence, if the design and the page can take it. */
    private Opening checked() {
        boot(compare);
        if (steps.size() > mostSteps()) {
            throw new Unsupported("--serve: found " + steps.size() + " steps, expected at most " + mostSteps()
                    + " on a machine of this size");
        }
        return new Opening(design, bug, compare, bounds, run().ops());
    }

    /** A shrunk machine has no room for "and if it forks here?". This adds some, unless the steps then end differently. */
    private Opening withRoom() {
        int folio = 1 << bounds.order();
        int block = Math.max(folio, bounds.contPtes());
        Bounds wider = new Bounds(
                Math.max(bounds.mms(), Math.min(bounds.mms() + 1, EMPTY_MACHINE.mms())),
                Math.min(Va.MAX, bounds.vas() + block),
                // Calls allocate from the lower half of the frames, which is their NUMA node.
                ModelSize.isLarge(bounds) ? bounds.pages() : 2 * (bounds.pages() + folio),
                bounds.devices() == 1 ? Math.min(SlotId.MAX, bounds.slots() + folio) : bounds.slots(),
                bounds.granules(),
                EMPTY_MACHINE.tags(),
                EMPTY_MACHINE.data(),
                bounds.profile(),
                bounds.offsets(),
                bounds.order(),
                bounds.devices(),
                bounds.cont(),
                bounds.regions());
        Opening roomy = new Opening(design, bug, compare, wider, steps);
        boolean fits = design.skipReason(wider) == null && steps.size() < roomy.mostSteps();
        return fits && roomy.run().equals(run()) ? roomy : this;
    }

    private Run run() {
        return Run.of(bounds, design, compare, steps);
    }

    LiveRun boot(Compare comparison) {
        try {
            return LiveRun.boot(bounds, design, comparison);
        } catch (NotApplicable reason) {
            throw new BadInput("design " + design.name() + ": " + reason.getMessage());
        }
    }

    int mostSteps() {
        return Math.min(MOST_STEPS, MOST_ENTRIES / ModelSize.entries(bounds));
    }

    /** The rule that the design's seeded bug breaks, from its committed file; empty without such a bug. */
    String why() {
        SeededBug seeded = bug == null ? null : SeededBugs.named(bug);
        return seeded == null
                ? ""
                : CexFiles.read(seeded.file()).counterexample().why();
    }

    String designName() {
        return design.name() + (bug == null ? "" : " with the seeded bug " + bug);
    }
}
