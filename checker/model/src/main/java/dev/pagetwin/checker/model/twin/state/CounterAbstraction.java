package dev.pagetwin.checker.model.twin.state;

import dev.pagetwin.impl.KernelView;
import dev.pagetwin.spec.Accounting;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.state.IdMap;
import dev.pagetwin.spec.state.Pfn;
import java.util.ArrayList;
import java.util.List;

/** Reads the implementation's reference counts and leaks. */
final class CounterAbstraction {
    private final KernelView view;
    private final Bounds bounds;

    CounterAbstraction(KernelView view, Bounds bounds) {
        this.view = view;
        this.bounds = bounds;
    }

    Accounting accounting(Machine spec) {
        List<String> leakedTags = leakedTags();
        boolean hasDynamicTagStorage = spec.managed();
        List<Pfn> framesToSearchForBlocks = hasDynamicTagStorage ? spec.bounds().pfns() : List.of();
        return new Accounting(
                IdMap.of(spec.bounds().pfns(), id -> view.refcount(id.index())),
                IdMap.of(spec.bounds().pfns(), id -> view.mapcount(id.index())),
                IdMap.of(spec.bounds().slotIds(), id -> view.swapCount(id.index())),
                IdMap.of(
                        framesToSearchForBlocks,
                        id -> beginsStorageBlock(id.index()) ? view.blockUsers(id.index()) : null),
                List.copyOf(leakedTags));
    }

    List<String> leakedTags() {
        List<String> leakedTags = new ArrayList<>();
        view.leakedTags(leakedTags::add);
        return leakedTags;
    }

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

    private boolean beginsStorageBlock(int pfn) {
        return view.blockAround(pfn) == pfn;
    }
}
