package dev.pagetwin.checker.reviews;

import static dev.pagetwin.checker.reviews.Concern.passingAsPosted;
import static dev.pagetwin.checker.reviews.Concern.passingOnceFixed;

import dev.pagetwin.checker.model.bug.SeededBug;
import dev.pagetwin.checker.model.bug.SeededBugs;
import dev.pagetwin.checker.model.design.AdiDesign;
import dev.pagetwin.checker.model.design.ContpteDesign;
import dev.pagetwin.checker.model.design.Designs;
import dev.pagetwin.checker.model.design.Mte2020Design;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * A kernel patch series and the questions that its reviewers asked. {@link ReviewAnswerer} answers the questions by
 * searching the states of the model. The constants of this class are the available reviews.
 *
 * <p>A {@link Design} is the model of one version of the series. A <em>preset</em>, such as {@code "tiny-pair"}, is a
 * small machine to search. A <em>property</em>, such as {@code "NoLostTags"}, is a check that must hold in every state.
 * Each question is written in one of four ways:
 *
 * <ul>
 *   <li>{@code passingAsPosted(question, property, preset)}: the series should pass as it was posted.
 *   <li>{@code passingOnceFixed(question, property, preset)}: the series should pass once its known bugs are fixed.
 *   <li>{@code uncovering(question, bugId)}: the question uncovers a bug. {@link SeededBugs}, the list of known bugs,
 *       gives the property and the preset.
 *   <li>{@code new Withheld(question, bugId)}: the question uncovers a bug that a released kernel has too. We do not
 *       publish the steps that show it, so a search must find them.
 * </ul>
 *
 * @param name the name on the command line
 * @param postedSeries the series as it was posted
 * @param fixedSeries the series with its known bugs fixed. The {@code passingOnceFixed} questions are checked on it,
 *     because a search of the posted series would stop at a known bug
 * @param proposals the fixes that were proposed during the review. Every question is asked again for each of them
 * @param alternatives designs that should have no bug. They are searched for any failure, once in each preset.
 *     {@code Designs.reference()} is pagetwin's own implementation
 * @param concerns the questions
 */
public record Review(
        String name,
        Design postedSeries,
        Design fixedSeries,
        List<Design> proposals,
        List<Design> alternatives,
        List<Concern> concerns) {
    /** The series that saves SPARC ADI tags across swap and migration. */
    private static final Review ADI = new Review(
            "adi",
            AdiDesign.POSTED,
            AdiDesign.REPAIRED,
            /* proposals= */ List.of(AdiDesign.CHECK_FIRST),
            /* alternatives= */ List.of(AdiDesign.REPAIRED, Designs.reference()),
            List.of(
                    new Withheld("Saving tags fails: is the swap count restored?", "adi-swap-count")
                            .expectedToBreak(AdiDesign.POSTED, "tiny-adi", Compare.STATE, "SwapCountMatchesEntries"),
                    uncovering("The save succeeds, the page is pinned: is it undone?", "adi-failed-unmap-leaks-tags"),
                    new Withheld("swapoff maps the page (unuse_pte): are the tags back?", "adi-swapoff")
                            .expectedToBreak(AdiDesign.POSTED, "tiny-adi", Compare.STATE, "ProgramReadsItsTags"),
                    new Withheld("A fault maps the page: are tags restored first?", "adi-fault")
                            .expectedToBreak(AdiDesign.POSTED, "mremap+adi", Compare.STATE, "FlagAfterTags"),
                    uncovering("Migration succeeds or fails: are saved tags freed?", "adi-migration-leaks-tags"),
                    uncovering("The swap entry is zapped: are saved tags freed?", "adi-zap-leaks-tags"),
                    new Withheld("mremap moves the swap entry: do its tags follow?", "adi-mremap")
                            .expectedToBreak(AdiDesign.POSTED, "mremap+adi", Compare.STATE, "NoLostTags"),
                    new Withheld("mprotect: does a program see only its own tags?", "adi-mprotect")
                            .expectedToBreak(AdiDesign.POSTED, "mprotect+adi", Compare.RESULTS, "ProgramReadsItsTags"),
                    new Withheld("fork copies the swap entry: does the child get tags?", "adi-fork")
                            .expectedToBreak(AdiDesign.POSTED, "tiny-adi", Compare.STATE, "NoLostTags"),
                    new Withheld("shmem is swapped out: are its tags saved?", "adi-shmem")
                            .expectedToBreak(AdiDesign.POSTED, "tiny-adi-shmem", Compare.STATE, "NoLostTags"),
                    uncovering("THP split, then migration by PTE: are all saved tags freed?", "adi-split-leaks-tags"),
                    passingAsPosted("A PMD-mapped THP migrates: do its tags follow?", "NoLostTags", "tiny-adi-pmd"),
                    passingAsPosted(
                            "A PMD-mapped THP is split: are saved tags freed?", "NoLeakedTagStorage", "tiny-adi-pmd")));

    /**
     * The arm64 MTE swap series of 2020. Later kernels free the swap slot before they set the PTE, which breaks this
     * series. The second question is about that change. Other questions that depend on the order use a preset that ends
     * in {@code @linux-5.10}, where the PTE is still set first.
     */
    private static final Review MTE_2020 = new Review(
            "mte-2020",
            Mte2020Design.POSTED,
            Mte2020Design.FIXED,
            /* proposals= */ List.of(),
            /* alternatives= */ List.of(Designs.reference()),
            List.of(
                    new Withheld("Is PG_mte_tagged set before the tags are written?", "mte-2020-flag")
                            .expectedToBreak(Mte2020Design.POSTED, "tiny-swap", Compare.STATE, "FlagAfterTags"),
                    uncovering("The kernel frees the slot first, as from 5.18 on?", "mte-implicit-slot-freed-first"),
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
                    passingOnceFixed("mremap moves the swap entry: do its tags follow?", "NoLostTags", "tiny-mremap"),
                    passingOnceFixed(
                            "The page migrates: do its tags follow?", "NoLostTags", "swap+fork+migration@linux-5.10"),
                    passingOnceFixed(
                            "shmem is swapped in without a PTE: tags restored?", "NoLostTags", "swapoff+shmem")));

    /** The arm64 series for contiguous PTE mappings, in its version 2. */
    private static final Review CONTPTE = new Review(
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
                    uncovering("exit clears PTEs one by one: does the block stay valid?", "contpte-v2-exit-keeps-cont"),
                    new Withheld("Is every device fault resolved?", "contpte-v2-device")
                            .expectedToBreak(ContpteDesign.V2, "tiny-contpte-four", Compare.STATE, SeededBug.AGREEMENT),
                    uncovering("Flags are set in a block, as in v1: is it flushed?", "flags-forget-flush")));

    /** All available reviews. */
    public static final List<Review> ALL = List.of(ADI, MTE_2020, CONTPTE);

    /**
     * A question that uncovers a bug which a released kernel has too. The steps of such a bug must not be committed;
     * see counterexamples/README.md.
     */
    private record Withheld(String question, String id) {
        /**
         * Completes the question: a search of this design and preset is expected to break this property.
         *
         * @param compare {@code STATE} to compare the whole state with the specification's, or {@code RESULTS} to
         *     compare only the results of steps
         * @param property the check that must fail, or {@link SeededBug#AGREEMENT} if any failure counts
         */
        Concern expectedToBreak(Design design, String preset, Compare compare, String property) {
            SeededBug bug = new SeededBug(
                    id, /* category= */ design.name(), preset, compare, property, /* origin= */ question, design);
            return new Concern(question, bug);
        }
    }

    private static Concern uncovering(String question, String bugId) {
        return new Concern(question, requireSeededBug(bugId));
    }

    static SeededBug requireSeededBug(String id) {
        SeededBug bug = SeededBugs.named(id);
        if (bug == null) {
            throw new IllegalStateException("no bug " + id);
        }
        return bug;
    }

    /** The review with this name, or null. */
    public static @Nullable Review named(String name) {
        return ALL.stream()
                .filter(review -> review.name().equals(name))
                .findFirst()
                .orElse(null);
    }

    /** This review without its {@link #alternatives}, whose searches take most of the time. */
    public Review withoutAlternatives() {
        return new Review(name, postedSeries, fixedSeries, proposals, /* alternatives= */ List.of(), concerns);
    }

    /** The distinct presets that the questions use, in question order. */
    public List<String> presets() {
        return concerns.stream().map(Concern::preset).distinct().toList();
    }
}
