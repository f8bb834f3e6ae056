package dev.pagetwin.checker.reviews;

import static dev.pagetwin.checker.reviews.Concern.passingAsPosted;
import static dev.pagetwin.checker.reviews.Concern.uncovering;
import static dev.pagetwin.checker.reviews.Concern.uncoveringWithheld;

import dev.pagetwin.checker.model.design.AdiDesign;
import dev.pagetwin.checker.model.design.Designs;
import dev.pagetwin.checker.model.twin.Compare;
import java.util.List;

/** The review of the series that saves SPARC ADI tags across swap and migration. */
final class AdiReview {
    private AdiReview() {}

    static Review create() {
        return new Review(
                "adi",
                AdiDesign.POSTED,
                AdiDesign.REPAIRED,
                /* proposals= */ List.of(AdiDesign.CHECK_FIRST),
                /* alternatives= */ List.of(AdiDesign.REPAIRED, Designs.reference()),
                List.of(
                        uncoveringWithheld(
                                "Saving tags fails: is the swap count restored?",
                                "adi-swap-count",
                                AdiDesign.POSTED,
                                "tiny-adi",
                                Compare.STATE,
                                "SwapCountMatchesEntries"),
                        uncovering(
                                "The save succeeds, the page is pinned: is it undone?", "adi-failed-unmap-leaks-tags"),
                        uncoveringWithheld(
                                "swapoff maps the page (unuse_pte): are the tags back?",
                                "adi-swapoff",
                                AdiDesign.POSTED,
                                "tiny-adi",
                                Compare.STATE,
                                "ProgramReadsItsTags"),
                        uncoveringWithheld(
                                "A fault maps the page: are tags restored first?",
                                "adi-fault",
                                AdiDesign.POSTED,
                                "mremap+adi",
                                Compare.STATE,
                                "FlagAfterTags"),
                        uncovering("Migration succeeds or fails: are saved tags freed?", "adi-migration-leaks-tags"),
                        uncovering("The swap entry is zapped: are saved tags freed?", "adi-zap-leaks-tags"),
                        uncoveringWithheld(
                                "mremap moves the swap entry: do its tags follow?",
                                "adi-mremap",
                                AdiDesign.POSTED,
                                "mremap+adi",
                                Compare.STATE,
                                "NoLostTags"),
                        uncoveringWithheld(
                                "mprotect: does a program see only its own tags?",
                                "adi-mprotect",
                                AdiDesign.POSTED,
                                "mprotect+adi",
                                Compare.RESULTS,
                                "ProgramReadsItsTags"),
                        uncoveringWithheld(
                                "fork copies the swap entry: does the child get tags?",
                                "adi-fork",
                                AdiDesign.POSTED,
                                "tiny-adi",
                                Compare.STATE,
                                "NoLostTags"),
                        uncoveringWithheld(
                                "shmem is swapped out: are its tags saved?",
                                "adi-shmem",
                                AdiDesign.POSTED,
                                "tiny-adi-shmem",
                                Compare.STATE,
                                "NoLostTags"),
                        uncovering(
                                "THP split, then migration by PTE: are all saved tags freed?", "adi-split-leaks-tags"),
                        passingAsPosted("A PMD-mapped THP migrates: do its tags follow?", "NoLostTags", "tiny-adi-pmd"),
                        passingAsPosted(
                                "A PMD-mapped THP is split: are saved tags freed?",
                                "NoLeakedTagStorage",
                                "tiny-adi-pmd")));
    }
}
