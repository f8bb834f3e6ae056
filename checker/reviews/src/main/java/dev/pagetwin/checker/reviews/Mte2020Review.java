package dev.pagetwin.checker.reviews;

import static dev.pagetwin.checker.reviews.Concern.passingOnceFixed;
import static dev.pagetwin.checker.reviews.Concern.uncovering;
import static dev.pagetwin.checker.reviews.Concern.uncoveringWithheld;

import dev.pagetwin.checker.model.design.Designs;
import dev.pagetwin.checker.model.design.Mte2020Design;
import dev.pagetwin.checker.model.twin.Compare;
import java.util.List;

/**
 * The review of the arm64 MTE swap series of 2020. Later kernels free the slot before they set the PTE, which breaks
 * it. So questions that need the old order use a preset that ends in {@code @linux-5.10}.
 */
final class Mte2020Review {
    private Mte2020Review() {}

    static Review create() {
        return new Review(
                "mte-2020",
                Mte2020Design.POSTED,
                Mte2020Design.FIXED,
                /* proposals= */ List.of(),
                /* alternatives= */ List.of(Designs.reference()),
                List.of(
                        uncoveringWithheld(
                                "Is PG_mte_tagged set before the tags are written?",
                                "mte-2020-flag",
                                Mte2020Design.POSTED,
                                "tiny-swap",
                                Compare.STATE,
                                "FlagAfterTags"),
                        uncovering(
                                "The kernel frees the slot first, as from 5.18 on?", "mte-implicit-slot-freed-first"),
                        uncovering("Tags restored in the swap cache: are they saved again?", "mte-cached-forgets-drop"),
                        uncovering("The tags are restored twice: is it harmless?", "mte-2020-restores-over-newer-tags"),
                        passingOnceFixed("Readahead reads an unmapped page: are tags kept?", "NoLostTags", "tiny-pair"),
                        passingOnceFixed(
                                "fork: does the child get the tags?", "ProgramReadsItsTags", "swap+fork@linux-5.10"),
                        passingOnceFixed(
                                "The slot is reused: are old saved tags replaced?",
                                "NoStaleTags",
                                "swap+mremap@linux-5.10"),
                        passingOnceFixed("Saving tags fails: are page and PTEs unchanged?", "NoLostTags", "tiny-pair"),
                        passingOnceFixed(
                                "The swap entry is zapped: are saved tags freed?", "NoLeakedTagStorage", "tiny-pair"),
                        passingOnceFixed(
                                "swapoff maps the page (unuse_pte): tags back?", "ProgramReadsItsTags", "fork+swapoff"),
                        passingOnceFixed(
                                "mremap moves the swap entry: do its tags follow?", "NoLostTags", "tiny-mremap"),
                        passingOnceFixed(
                                "The page migrates: do its tags follow?",
                                "NoLostTags",
                                "swap+fork+migration@linux-5.10"),
                        passingOnceFixed(
                                "shmem is swapped in without a PTE: tags restored?", "NoLostTags", "swapoff+shmem")));
    }
}
