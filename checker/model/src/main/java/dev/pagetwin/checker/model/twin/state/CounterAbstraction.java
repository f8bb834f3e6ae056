package dev.pagetwin.checker.model.twin.state;

import dev.pagetwin.impl.KernelView;
import dev.pagetwin.spec.Accounting;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.state.IdMap;
import dev.pagetwin.spec.state.Pfn;
import java.util.ArrayList;
import java.util.List;

/**
 * Reads the implementation's reference counts and leaks, so that they can be compared with the specification's. This is
 * a part of the {@link Abstraction}, which reads the whole state.
 *
 * <p>The counters are the refcount and the mapcount of each page, the swap count of each slot, and the user count of
 * each block of <em>dynamic tag storage</em>. Such a block is a group of frames that is reserved on demand to hold the
 * tags of other pages. Those pages are its users.
 */
final class CounterAbstraction {
    private final KernelView view;
    private final Bounds bounds;

    CounterAbstraction(KernelView view, Bounds bounds) {
        this.view = view;
        this.bounds = bounds;
    }

    /** The implementation's counters and leaks. The specification's state {@code spec} gives the machine's layout. */
    Accounting accounting(Machine spec) {
        List<String> leakedTags = leakedTags();
        boolean hasDynamicTagStorage = spec.managed();
        List<Pfn> framesToSearchForBlocks = hasDynamicTagStorage ? spec.bounds().pfns() : List.of();
        // IdMap.of() calls its function for each id, and leaves out the ids for which the function returns null.
        return new Accounting(
                IdMap.of(spec.bounds().pfns(), id -> view.refcount(id.index())),
                IdMap.of(spec.bounds().pfns(), id -> view.mapcount(id.index())),
                // The swap counts.
                IdMap.of(spec.bounds().slotIds(), id -> view.swapCount(id.index())),
                IdMap.of(
                        framesToSearchForBlocks,
                        id -> beginsStorageBlock(id.index()) ? view.blockUsers(id.index()) : null),
                List.copyOf(leakedTags));
    }

    /** Describes each leak, such as saved tags that no page needs any more. */
    List<String> leakedTags() {
        List<String> leakedTags = new ArrayList<>();
        view.leakedTags(leakedTags::add);
        return leakedTags;
    }

    /** Whether the implementation's counters have the expected values. */
    boolean agreesOnCounts(ReferenceCounts expectedCounts) {
        for (int pfn = 0; pfn < bounds.pages(); pfn++) {
            if (expectedCounts.refcount(pfn) != view.refcount(pfn)
                    || expectedCounts.mapcount(pfn) != view.mapcount(pfn)) {
                return false;
            }
        }
        for (int slot = 0; slot < bounds.slots(); slot++) {
            if (expectedCounts.swapCount(slot) != view.swapCount(slot)) {
                return false;
            }
        }
        return agreesOnBlocks(expectedCounts);
    }

    /** Whether the blocks of dynamic tag storage begin at the expected frames, and have the expected user counts. */
    boolean agreesOnBlocks(ReferenceCounts expectedCounts) {
        for (Pfn page : expectedCounts.possibleBlockStarts()) {
            boolean isBlockStart = expectedCounts.beginsBlock(page);
            int frame = page.index();
            if (isBlockStart != beginsStorageBlock(frame)) {
                return false;
            }
            if (isBlockStart && expectedCounts.storageUsers(frame) != view.blockUsers(frame)) {
                return false;
            }
        }
        return true;
    }

    /** Whether a frame is the first of a block of dynamic tag storage, in the implementation. */
    private boolean beginsStorageBlock(int pfn) {
        // blockAround() returns the first frame of the block that contains the frame.
        return view.blockAround(pfn) == pfn;
    }
}
