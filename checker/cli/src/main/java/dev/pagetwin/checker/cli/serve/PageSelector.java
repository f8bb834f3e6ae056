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
 * Decides which page of memory is selected in the browser's view of a run. The browser offers next steps near that
 * page. The user's own choice wins. If the user has not chosen, this class picks the page that is most likely of
 * interest.
 */
final class PageSelector {
    private PageSelector() {}

    /**
     * Selects the page with this name, such as {@code A v0} for address v0 of process A. If the name is empty and the
     * run has failed, selects the page that the failure concerns. If the name is empty and the run has not failed,
     * selects the page that a step has used last.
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
     * The page that a step has used last, or the machine's first page if no step has used any. A step uses a page if
     * its first two arguments are a process and an address.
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
        int previousStep = Math.max(recording.firstRecordedStep(), end.step() - 1);
        Machine beforeLastStep = recording.snapshotAfter(previousStep).spec().machine();
        Divergence failure = run.divergence();
        // A failure lists the differences between the specification and the implementation. This predicate tests
        // whether the first difference concerns the object with a given name, such as the process A or the address v0.
        Predicate<String> isInFirstDifference = symbol -> !failure.differences().isEmpty()
                && failure.differences().get(0).place().mentions(symbol);

        // The clues. Each tests whether a page is involved in the failure.
        // A contpte block is a group of adjacent PTEs that share a TLB entry. The block is torn if only some of its
        // PTEs have the bit PTE_CONT.
        Predicate<SelectedPage> hasTornContpteBlock = page -> Projection.hasMixedContBits(end, page.mm(), page.va());
        Predicate<SelectedPage> addressDiffers =
                page -> isInFirstDifference.test(page.mm().symbol())
                        && isInFirstDifference.test(page.va().symbol());
        Predicate<SelectedPage> frameOrSlotDiffers =
                page -> frameAndSlot(page, page.machine()).stream().anyMatch(isInFirstDifference);
        Predicate<SelectedPage> formerFrameOrSlotDiffers =
                page -> frameAndSlot(page, beforeLastStep).stream().anyMatch(isInFirstDifference);
        Predicate<SelectedPage> movedInLastStep =
                page -> !frameAndSlot(page, page.machine()).equals(frameAndSlot(page, beforeLastStep));
        List<Predicate<SelectedPage>> clues = List.of(
                hasTornContpteBlock, addressDiffers, frameOrSlotDiffers, formerFrameOrSlotDiffers, movedInLastStep);

        // Try the page that was used last first, so that it wins if several pages fit a clue.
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
