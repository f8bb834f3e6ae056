package dev.pagetwin.checker.bug;

import static dev.pagetwin.checker.bug.Rows.bug;
import static dev.pagetwin.checker.bug.Rows.replacing;

import dev.pagetwin.checker.catalogue.SeededBug;
import dev.pagetwin.impl.path.Willneed;
import java.util.List;

/** Bugs in {@code MADV_WILLNEED} swap readahead. */
final class WillneedBugs {
    private WillneedBugs() {}

    static final List<SeededBug> ALL = List.of(bug(
            "willneed-frees-saved-tags",
            "tiny-willneed",
            "NoLostTags",
            "synthetic",
            replacing(Willneed.class, k -> new Willneed(k) {
                @Override
                protected void read(int slot, int pfn) {
                    super.read(slot, pfn);
                    k.arch.swapInvalidatePage(slot);
                }
            })));
}
