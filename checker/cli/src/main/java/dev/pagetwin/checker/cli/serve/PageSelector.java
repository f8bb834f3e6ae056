package dev.pagetwin.checker.cli.serve;

import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.model.report.RecordedRun;
import dev.pagetwin.checker.model.report.diagram.PagePlace;
import dev.pagetwin.checker.model.report.diagram.Projection;
import dev.pagetwin.checker.model.twin.Divergence;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.catalog.OpKind;
import dev.pagetwin.spec.op.catalog.Ops;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Va;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;

/**
 * Decides which page of memory is selected in the browser's view of a run, for each request to {@link StepServer}. The
 * user's own choice wins. Without one, this class picks the page that the user most likely wants to see.
 */
final class PageSelector {
    private PageSelector() {}

    /**
     * Selects the page with this name, such as {@code A v0} for address v0 of process A. For an empty name, selects the
     * page at which the run has failed, or, if the run has not failed, the last page that was an argument of a step.
     *
     * @throws BadInput if the machine has no such page
     */
    static SelectedPage select(ChosenRun run, String name) {
        if (name.isEmpty()) {
            return run.hasFailed() ? pageOfFailure(run) : lastUsed(run);
        }
        return SelectedPage.allPages(run.machine()).stream()
                .filter(page -> page.name().equals(name))
                .findFirst()
                .orElseThrow(() -> new BadInput("page: found '" + name + "', expected one such as 'A v0'"));
    }

    /**
     * The page of the last step whose first arguments are a process and an address, or else the machine's first page.
     */
    private static SelectedPage lastUsed(ChosenRun run) {
        SelectedPage last = new SelectedPage(run.machine(), MmId.of(0), Va.of(0));
        for (Op op : run.ops()) {
            List<OpKind.Arg> args = Ops.kindOf(op).args();
            // Arg.of(op) is the value that the argument has in this step.
            if (args.size() > 1
                    && args.get(0).of(op) instanceof MmId owner
                    && args.get(1).of(op) instanceof Va address) {
                last = new SelectedPage(run.machine(), owner, address);
            }
        }
        return last;
    }

    /** Guesses which page a failure concerns. The clues are tried from the strongest to the weakest. */
    private static SelectedPage pageOfFailure(ChosenRun run) {
        RecordedRun recording = run.recording();
        RecordedRun.StepSnapshot end = recording.snapshotAfter(recording.lastStep());
        int previousStep = Math.max(recording.firstStep(), end.step() - 1);
        Machine before = recording.snapshotAfter(previousStep).spec().machine();
        Divergence failure = run.divergence();
        // A failure lists the differences between the specification and the implementation. This predicate tests
        // whether the first difference concerns the object with a given name, such as the process A or the address v0.
        Predicate<String> isInFirstDifference = symbol -> !failure.differences().isEmpty()
                && failure.differences().get(0).place().mentions(symbol);
        // A contpte block is a group of adjacent PTEs that share a TLB entry. The block is torn if only some of its
        // PTEs have the bit PTE_CONT.
        Predicate<SelectedPage> hasTornContpteBlock = page -> Projection.hasMixedContBits(end, page.mm(), page.va());
        Predicate<SelectedPage> addressDiffers =
                page -> isInFirstDifference.test(page.mm().symbol())
                        && isInFirstDifference.test(page.va().symbol());
        Predicate<SelectedPage> frameOrSlotDiffers =
                page -> frameAndSlot(page, page.machine()).stream().anyMatch(isInFirstDifference);
        Predicate<SelectedPage> formerFrameOrSlotDiffers =
                page -> frameAndSlot(page, before).stream().anyMatch(isInFirstDifference);
        Predicate<SelectedPage> movedInLastStep =
                page -> !frameAndSlot(page, page.machine()).equals(frameAndSlot(page, before));
        List<Predicate<SelectedPage>> clues = List.of(
                hasTornContpteBlock, addressDiffers, frameOrSlotDiffers, formerFrameOrSlotDiffers, movedInLastStep);

        // If several pages fit a clue, prefer the page that was last an argument of a step, so put that page first.
        SelectedPage last = lastUsed(run);
        List<SelectedPage> pages = new ArrayList<>(List.of(last));
        pages.addAll(SelectedPage.allPages(run.machine()));
        for (Predicate<SelectedPage> clue : clues) {
            for (SelectedPage page : pages) {
                if (clue.test(page)) {
                    return page;
                }
            }
        }
        return last;
    }

    /** The names of a page's frame and swap slot in a state, with "null" for a missing frame or slot. */
    private static List<String> frameAndSlot(SelectedPage page, Machine state) {
        PagePlace place = PagePlace.of(state, page.mm(), page.va());
        return List.of(String.valueOf(place.frame()), String.valueOf(place.slot()));
    }
}
