package dev.pagetwin.checker.model.design;

import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/** The built-in designs, which users select by name. */
public final class Designs {
    private record Entry(Design design, String description) {}

    private static final List<Entry> ENTRIES = List.of(
            new Entry(Reference.MTE, "arm64 MTE as in Linux: the reference, which agrees with the specification."),
            new Entry(StoreDesign.SLAB, "The reference, with saved tags in a dedicated slab cache."),
            new Entry(StoreDesign.COMPRESSED, "The reference, with compressed saved tags."),
            new Entry(StoreDesign.SPILLED, "The reference, with the saved tags of all but one page spilled to a file."),
            new Entry(StoreDesign.WITH_DATA, "Tags are written to swap with the data, so a save cannot fail."),
            new Entry(StoreDesign.INLINE, "A page with one tag throughout is saved inline, without an allocation."),
            new Entry(ContpteDesign.MERGED, "The reference, with contpte, transparent to core mm."),
            new Entry(ContpteDesign.BBML3, "contpte that folds and unfolds without a flush on CPUs with BBML3."),
            new Entry(ContpteDesign.V2, "Version 2 of the contpte patch series."),
            new Entry(ContpteDesign.PER_PAGE, "contpte without PTE batching in core mm: correct but slow."),
            new Entry(TagStorageDesign.V2, "Version 2 of the tag storage reuse patch series."),
            new Entry(TagStorageDesign.V3, "Version 3 of the tag storage reuse patch series."),
            new Entry(Mte2020Design.POSTED, "The 2020 arm64 MTE swap patch series, as first posted."),
            new Entry(Mte2020Design.FLAG_LAST, "The 2020 series, with PG_mte_tagged set after the tags are written."),
            new Entry(
                    Mte2020Design.FIXED,
                    "The 2020 series, with PG_mte_tagged set last, a tag lock and no second restore."),
            new Entry(
                    Mte2020Design.SLOT_FREED_FIRST,
                    "arm64 MTE as in 6.1.20, which frees the swap slot before it sets the PTE."),
            new Entry(Mte2020Design.CACHED, "arm64 MTE, with tags restored while the page is in the swap cache."),
            new Entry(
                    Mte2020Design.CACHED_UNHOOKED,
                    "mte-cached without a hook for clean pages dropped from the swap cache."),
            new Entry(AdiDesign.POSTED, "SPARC ADI as merged."),
            new Entry(AdiDesign.CHECK_FIRST, "SPARC ADI as merged, but checking for pins before saving the tags."),
            new Entry(AdiDesign.REPAIRED, "SPARC ADI with the fixes that its review calls for."));

    public static final List<Design> ALL =
            List.copyOf(ENTRIES.stream().map(Entry::design).toList());

    private Designs() {}

    public static Design reference() {
        return Reference.MTE;
    }

    public static String descriptionOf(Design design) {
        return ENTRIES.get(ALL.indexOf(design)).description();
    }

    public static @Nullable Design named(String name) {
        return ALL.stream().filter(d -> d.name().equals(name)).findFirst().orElse(null);
    }

    /** The reference must have exactly the specification's state. Any other design must only keep the promises. */
    public static Compare defaultComparison(Design design) {
        return design == reference() ? Compare.STATE : Compare.REFINEMENT;
    }

    /** Whether the design ships with pagetwin, either for users to choose or for pagetwin's own test suite. */
    public static boolean isBuiltIn(Design design) {
        return ALL.contains(design) || SuiteDesigns.contains(design);
    }
}
