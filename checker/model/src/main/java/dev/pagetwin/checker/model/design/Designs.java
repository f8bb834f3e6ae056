package dev.pagetwin.checker.model.design;

import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/** The registry of built-in designs. */
public final class Designs {
    /** All built-in designs. */
    public static final List<Design> ALL = List.of(
            Reference.MTE,
            StoreDesign.SLAB,
            StoreDesign.COMPRESSED,
            StoreDesign.SPILLED,
            StoreDesign.WITH_DATA,
            StoreDesign.INLINE,
            ContpteDesign.MERGED,
            ContpteDesign.BBML3,
            ContpteDesign.V2,
            ContpteDesign.PER_PAGE,
            TagStorageDesign.V2,
            TagStorageDesign.V3,
            Mte2020Design.POSTED,
            Mte2020Design.FLAG_LAST,
            Mte2020Design.FIXED,
            Mte2020Design.IMPLICIT,
            Mte2020Design.CACHED,
            Mte2020Design.CACHED_ONLY,
            AdiDesign.POSTED,
            AdiDesign.CHECK_FIRST,
            AdiDesign.REPAIRED);

    /** Descriptions, in the order of {@link #ALL}. */
    private static final List<String> SENTENCES = List.of(
            "arm64 MTE as in Linux: the reference, which agrees with the specification.",
            "The reference, with saved tags in a dedicated slab cache.",
            "The reference, with compressed saved tags.",
            "The reference, with the saved tags of all but one page spilled to a file.",
            "Tags are written to swap with the data, so a save cannot fail.",
            "A page with one tag throughout is saved inline, without an allocation.",
            "The reference, with contpte, transparent to core mm.",
            "contpte that folds and unfolds without a flush on CPUs with BBML3.",
            "Version 2 of the contpte patch series.",
            "contpte without PTE batching in core mm: correct but slow.",
            "Version 2 of the tag storage reuse patch series.",
            "Version 3 of the tag storage reuse patch series.",
            "The 2020 arm64 MTE swap patch series, as first posted.",
            "The 2020 series, with PG_mte_tagged set after the tags are written.",
            "The 2020 series, with PG_mte_tagged set last, a tag lock and no second restore.",
            "arm64 MTE as in 6.1.20, which frees the swap slot before it sets the PTE.",
            "arm64 MTE, with tags restored while the page is in the swap cache.",
            "mte-cached without a hook for clean pages dropped from the swap cache.",
            "SPARC ADI as merged.",
            "SPARC ADI as merged, but checking for pins before saving the tags.",
            "SPARC ADI with the fixes that its review calls for.");

    private Designs() {}

    /** The design that agrees with the specification. */
    public static Design reference() {
        return Reference.MTE;
    }

    /** The one-sentence description of a built-in design. */
    public static String sentence(Design design) {
        return SENTENCES.get(ALL.indexOf(design));
    }

    /** The design with this name, or null. */
    public static @Nullable Design named(String name) {
        return ALL.stream().filter(d -> d.name().equals(name)).findFirst().orElse(null);
    }

    /** How a design is judged by default: the reference must equal the specification, and any other must refine it. */
    public static Compare compare(Design design) {
        return design == reference() ? Compare.STATE : Compare.REFINEMENT;
    }
}
