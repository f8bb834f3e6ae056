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
import dev.pagetwin.spec.Profile;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.state.SlotId;
import dev.pagetwin.spec.state.Va;
import dev.pagetwin.spec.tagstorage.Region;
import java.nio.file.Path;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * What {@code show --serve} opens in the browser: the design, the size of the modelled machine, and the initial steps.
 * The command line fixes these, and requests can only choose other steps.
 *
 * @param design the implementation under test
 * @param bug the id of the design's seeded bug (a deliberate mistake), or null
 * @param compare how the design is compared with the specification
 * @param bounds the size of the machine
 * @param steps the steps that are shown at first
 * @param moves the actions that are available besides single steps
 */
public record Opening(
        Design design, @Nullable String bug, Compare compare, Bounds bounds, List<Op> steps, Moves moves) {
    private static final int MOST_STEPS = 1_000;

    /**
     * The web page holds the state after each step. This is the most PTEs, frames and swap slots that those states may
     * have in total.
     */
    private static final int MOST_ENTRIES = 150_000;

    /** Small enough to read, with room for three processes, a shmem file and folios of four pages. */
    private static final Bounds EMPTY_MACHINE = new Bounds(
                    /* mms= */ 3,
                    /* vas= */ 12,
                    /* pages= */ 24,
                    /* slots= */ 8,
                    /* granules= */ 2,
                    /* tags= */ 16,
                    /* data= */ 16,
                    Profile.DEFAULT)
            .withOrder(2)
            .withOffsets(2);

    /** The size of the empty machine's contpte blocks, in PTEs, if the design supports them. */
    private static final int CONTPTE_BLOCK = 4;

    private Opening(Design design, @Nullable String bug, Compare compare, Bounds bounds, List<Op> steps) {
        this(design, bug, compare, bounds, steps, Moves.STEPS);
    }

    /**
     * Reads a counterexample or a step file; without a file, the machine is empty.
     *
     * @param selected the design that the user chose. If null, a counterexample uses its own design, and anything else
     *     the reference
     * @throws BadInput if the file is malformed, or does not suit the design
     * @throws Unsupported if the run is too long for the web page
     */
    public static Opening of(@Nullable Path file, @Nullable Design selected, Compare compare) {
        Design design = selected == null ? Designs.reference() : selected;
        if (file == null) {
            return new Opening(design, /* bug= */ null, compare, emptyMachine(design), List.of()).validated();
        }
        CexFiles.Input input = CexFiles.input(file);
        requireModelSteps(input);
        boolean isStepFile = StepFileRunner.accepts(input);
        if (isStepFile) {
            LiveRun run =
                    TakenSteps.of(input.name(), input.bytes(), design, compare).run();
            return ofRun(new SizedRun(run.machine().bounds(), List.copyOf(run.ops())), design, compare);
        }
        return ofCounterexample(input, selected, compare).validated().enlarged();
    }

    /** Opens steps that the caller has chosen. Throws as {@link #of} does. */
    public static Opening ofRun(SizedRun run, Design design, Compare compare) {
        return new Opening(design, /* bug= */ null, compare, run.bounds(), run.ops())
                .validated()
                .enlarged();
    }

    /** Returns a copy that offers other moves. */
    public Opening with(Moves otherMoves) {
        return new Opening(design, bug, compare, bounds, steps, otherMoves);
    }

    /** @throws BadInput if the input has system calls in place of steps */
    public static void requireModelSteps(CexFiles.Input input) {
        if (input.name().endsWith(".litmus")) {
            throw new BadInput(input.name() + ": found a litmus test, expected a counterexample or a step file");
        }
        if (input.hasSystemCalls()) {
            throw new BadInput(input.name()
                    + ": is a kernel's counterexample, which the model cannot run; pagetwin linux show prints it");
        }
    }

    /** The machine for a start without a file. It has tag storage or contpte blocks if the design can use them. */
    private static Bounds emptyMachine(Design design) {
        Bounds basic = EMPTY_MACHINE.withProfile(design.profile(Profile.DEFAULT));
        if (design.managesTagStorage()) {
            return basic.withRegions(List.of(new Region(
                    /* memStart= */ 4,
                    /* memPages= */ 16,
                    /* tagStart= */ 0,
                    /* tagPages= */ 4,
                    /* blockPages= */ 1,
                    /* ratio= */ 4)));
        }
        Bounds withContpte = basic.withCont(CONTPTE_BLOCK);
        boolean supportsContpte = design.skipReason(withContpte) == null;
        return supportsContpte ? withContpte : basic;
    }

    private static Opening ofCounterexample(CexFiles.Input input, @Nullable Design selected, Compare compare) {
        Counterexample cex = input.steps().counterexample();
        if (selected != null) {
            DesignField.requireSameParameters(cex, selected);
            Bounds bounds =
                    cex.bounds().withProfile(selected.profile(cex.bounds().profile()));
            return new Opening(
                    selected,
                    /* bug= */ null,
                    // A deadlock or livelock shows only under the progress check, so that mode is kept.
                    cex.compare() == Compare.PROGRESS ? Compare.PROGRESS : compare,
                    bounds,
                    cex.allOps());
        }
        Design design = DesignTarget.designOf(cex, /* selected= */ null);
        if (design == null) {
            throw new BadInput(input.name() + ": " + DesignTarget.unknown(cex));
        }
        // Compare states rather than only results, so that a difference shows at the step that causes it.
        return new Opening(
                design,
                cex.bug(),
                cex.compare() == Compare.RESULTS ? Compare.STATE : cex.compare(),
                cex.bounds(),
                cex.ops());
    }

    /**
     * Checks that the design can boot on this machine and that the steps are not too many. Returns a copy without the
     * steps that follow a failure.
     */
    private Opening validated() {
        boot(compare);
        if (steps.size() > mostSteps()) {
            throw new Unsupported("--serve: found " + steps.size() + " steps, expected at most " + mostSteps()
                    + " on a machine of this size");
        }
        return new Opening(design, bug, compare, bounds, run().ops());
    }

    /**
     * Returns a copy with a larger machine. A shrunk counterexample has the smallest machine that fails, which leaves
     * the user no room to try, say, a fork. Returns this opening instead if the steps would run differently there.
     */
    private Opening enlarged() {
        int folioPages = 1 << bounds.order();
        int extraAddresses = Math.max(folioPages, bounds.contPtes());
        int processes = bounds.mms() < EMPTY_MACHINE.mms() ? bounds.mms() + 1 : bounds.mms();
        int addresses = Math.min(Va.MAX, bounds.vas() + extraAddresses);
        // The frames are doubled, since system calls allocate only from one NUMA node, which has half of the frames.
        int frames = ModelSize.isLarge(bounds) ? bounds.pages() : 2 * (bounds.pages() + folioPages);
        // With several swap devices, more slots would change which device a slot number belongs to.
        int slots = bounds.devices() == 1 ? Math.min(SlotId.MAX, bounds.slots() + folioPages) : bounds.slots();
        Bounds wider = new Bounds(
                processes,
                addresses,
                frames,
                slots,
                bounds.granules(),
                EMPTY_MACHINE.tags(),
                EMPTY_MACHINE.data(),
                bounds.profile(),
                bounds.offsets(),
                bounds.order(),
                bounds.devices(),
                bounds.cont(),
                bounds.regions());
        Opening larger = new Opening(design, bug, compare, wider, steps);
        boolean designSupportsSize = design.skipReason(wider) == null;
        boolean fits = designSupportsSize && steps.size() < larger.mostSteps();
        return fits && larger.run().equals(run()) ? larger : this;
    }

    /** Runs the initial steps from boot, up to the first failure. */
    private Run run() {
        return Run.of(bounds, design, compare, steps);
    }

    /** Boots the specification and the design side by side, without any step. */
    LiveRun boot(Compare comparison) {
        try {
            return LiveRun.boot(bounds, design, comparison);
        } catch (NotApplicable reason) {
            throw new BadInput("design " + design.name() + ": " + reason.getMessage());
        }
    }

    int mostSteps() {
        return mostSteps(bounds);
    }

    /** The length of the longest run whose states fit on the web page. */
    public static int mostSteps(Bounds bounds) {
        return Math.min(MOST_STEPS, MOST_ENTRIES / ModelSize.entries(bounds));
    }

    /**
     * The sentence that says which rule the design's seeded bug breaks. It is read from the bug's committed
     * counterexample, and is empty if the design has no seeded bug.
     */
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
