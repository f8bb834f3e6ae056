package dev.pagetwin.checker.model.bug;

import static dev.pagetwin.checker.model.bug.Row.adi;
import static dev.pagetwin.checker.model.bug.Row.bug;
import static dev.pagetwin.checker.model.bug.SeededBug.AGREEMENT;

import dev.pagetwin.checker.model.design.AdiDesign;
import dev.pagetwin.checker.model.design.Mte2020Design;
import dev.pagetwin.impl.arch.adi.AdiRepaired;
import dev.pagetwin.impl.path.shared.Paths;
import java.util.List;

/**
 * Bugs in SPARC ADI, which saves tags by virtual address, and in the April 2020 MTE swap series and its variants.
 *
 * <p>Each entry is a deliberate bug that the checker must find. The last three strings are the bug's id, the preset
 * (machine and operations) in which a search finds it, and the property that it violates; {@code AGREEMENT} means any
 * difference from the specification. The faulty code follows. See {@link Row}.
 */
final class SeriesBugs {
    private SeriesBugs() {}

    static final List<SeededBug> ALL = List.of(
            // The ADI save hook reports success and stores no tags.
            adi("adi-save-does-nothing", "tiny-adi", AGREEMENT)
                    .in(new AdiDesign(
                            "adi-repaired",
                            () -> new AdiRepaired() {
                                @Override
                                protected boolean save(int mm, int va, int pfn) {
                                    return env().allocTagBuffer();
                                }
                            },
                            Paths.REFERENCE)),
            // The repaired ADI without its hook for zap leaks saved tags.
            // The posted design has several leaks, and a random test would find another one first.
            adi("zap-forgets-saved-tags", "tiny-adi", "NoLeakedTagStorage")
                    .in(new AdiDesign(
                            "adi-repaired",
                            () -> new AdiRepaired() {
                                @Override
                                public void zapPte(int mm, int va, long oldPte) {}
                            },
                            Paths.REFERENCE)),
            // Zapping a swap entry leaks its saved tags.
            adi("adi-zap-leaks-tags", "tiny-adi", "NoLeakedTagStorage")
                    .from("review of " + Subjects.ADI_FIX)
                    .in(AdiDesign.POSTED),
            // A failed unmap of a pinned page leaks its saved tags.
            adi("adi-failed-unmap-leaks-tags", "tiny-adi-pin", "NoLeakedTagStorage")
                    .from("review of " + Subjects.ADI_FIX)
                    .in(AdiDesign.POSTED),
            // Each migration leaks saved tags.
            adi("adi-migration-leaks-tags", "migration+adi", "NoLeakedTagStorage")
                    .from("review of " + Subjects.ADI_FIX)
                    .in(AdiDesign.POSTED),
            // Migration of a PTE-mapped THP leaks saved tags for each page.
            adi("adi-split-leaks-tags", "tiny-pmd-migrate", "NoLeakedTagStorage")
                    .from("review of " + Subjects.ADI_FIX)
                    .in(AdiDesign.POSTED),
            // A second restore overwrites newer tags.
            bug("swap", "mte-2020-restores-over-newer-tags", "tiny-swap", "ProgramReadsItsTags")
                    .from("review of " + Subjects.MTE_SWAP)
                    .in(Mte2020Design.FLAG_LAST),
            // swap_free erases the saved tags before set_pte_at restores them.
            bug("swap", "mte-implicit-slot-freed-first", "tiny-sync", "ProgramReadsItsTags")
                    .from("introduced by commit c145e0b47c77, fixed by " + Subjects.RESTORE_FIX)
                    .in(Mte2020Design.IMPLICIT),
            // Tags restored at readahead are lost when the clean page is reclaimed.
            bug("swap", "mte-cached-forgets-drop", "tiny-swap", "NoLostTags")
                    .from("review of " + Subjects.MTE_SWAP)
                    .in(Mte2020Design.CACHED_ONLY));
}
