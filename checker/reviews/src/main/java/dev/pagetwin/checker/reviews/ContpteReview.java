package dev.pagetwin.checker.reviews;

import static dev.pagetwin.checker.reviews.Concern.passingAsPosted;
import static dev.pagetwin.checker.reviews.Concern.passingOnceFixed;
import static dev.pagetwin.checker.reviews.Concern.uncovering;
import static dev.pagetwin.checker.reviews.Concern.uncoveringWithheld;

import dev.pagetwin.checker.model.bug.SeededBug;
import dev.pagetwin.checker.model.design.ContpteDesign;
import dev.pagetwin.checker.model.design.Designs;
import dev.pagetwin.checker.model.twin.Compare;
import java.util.List;

/** The review of version 2 of the arm64 series for contiguous PTE mappings. */
final class ContpteReview {
    private ContpteReview() {}

    static Review create() {
        return new Review(
                "contpte",
                ContpteDesign.V2,
                ContpteDesign.MERGED,
                /* proposals= */ List.of(),
                /* alternatives= */ List.of(ContpteDesign.MERGED, Designs.reference()),
                List.of(
                        passingAsPosted(
                                "Partial MADV_DONTNEED: is the block unfolded?",
                                "ContpteBlockIsWhole",
                                "tiny-contpte-dontneed"),
                        passingAsPosted(
                                "mprotect splits the VMA in a block: still valid?",
                                "ContpteBlockIsUniform",
                                "tiny-contpte-mprotect"),
                        passingAsPosted(
                                "munmap splits the VMA in a block: still valid?",
                                "ContpteBlockIsWhole",
                                "tiny-contpte-blocks"),
                        passingAsPosted(
                                "mlock splits the VMA in a block: may it stay contpte?",
                                "ContpteBlockIsOneFolio",
                                "tiny-contpte-mlock"),
                        passingAsPosted(
                                "try_to_unmap_one clears one PTE: are the rest valid?",
                                "ContpteBlockIsWhole",
                                "swap+contpte"),
                        passingAsPosted(
                                "mremap to another alignment: is CONT left behind?",
                                "ContpteBlockIsAligned",
                                "contpte+mremap"),
                        passingAsPosted(
                                "mremap to a congruent address: is it folded again?",
                                "ContpteBlockIsAligned",
                                "contpte+mremap+mprotect"),
                        passingAsPosted(
                                "PTEs are remapped one by one: folded when all match?",
                                "ContpteBlockIsUniform",
                                "swap+contpte"),
                        passingAsPosted(
                                "The folio migrates: is the new mapping contpte?",
                                "ContpteBlockIsOneFolio",
                                "contpte+migration+split"),
                        passingAsPosted(
                                "The folio is split: do its PTEs stay unfolded?",
                                "ContpteBlockIsOneFolio",
                                "contpte+migration+split"),
                        passingAsPosted(
                                "MADV_FREE of a folio: is only that folio cleaned?",
                                SeededBug.AGREEMENT,
                                "tiny-contpte-dontneed"),
                        passingOnceFixed(
                                "fork copies part of a block: is the rest unchanged?",
                                "ContpteBlockIsUniform",
                                "contpte+fork"),
                        passingOnceFixed(
                                "COW replaces a page in a block: is it unfolded?",
                                "ContpteBlockIsOneFolio",
                                "contpte+fork"),
                        uncovering(
                                "exit clears PTEs one by one: does the block stay valid?",
                                "contpte-v2-exit-keeps-cont"),
                        uncoveringWithheld(
                                "Is every device fault resolved?",
                                "contpte-v2-device",
                                ContpteDesign.V2,
                                "tiny-contpte-four",
                                Compare.STATE,
                                SeededBug.AGREEMENT),
                        uncovering("Flags are set in a block, as in v1: is it flushed?", "flags-forget-flush")));
    }
}
