package dev.pagetwin.checker.model.bug;

import static dev.pagetwin.checker.model.bug.BugBuilder.adiBug;
import static dev.pagetwin.checker.model.bug.BugBuilder.mteBug;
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
 * difference from the specification. The faulty code follows. See {@link BugBuilder}.
 */
final class SeriesBugs {
    private SeriesBugs() {}

    static final List<SeededBug> ALL = List.of(
            // The ADI save hook reports success and stores no tags.
            adiBug("adi-save-does-nothing", "tiny-adi", AGREEMENT)
                    .inDesign(new AdiDesign(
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
            adiBug("zap-forgets-saved-tags", "tiny-adi", "NoLeakedTagStorage")
                    .inDesign(new AdiDesign(
                            "adi-repaired",
                            () -> new AdiRepaired() {
                                @Override
                                public void zapPte(int mm, int va, long oldPte) {}
                            },
                            Paths.REFERENCE)),
            // Zapping a swap entry leaks its saved tags.
            adiBug("adi-zap-leaks-tags", "tiny-adi", "NoLeakedTagStorage")
                    .withOrigin("review of " + PatchSubjects.ADI_FIX)
                    .inDesign(AdiDesign.POSTED),
            // A failed unmap of a pinned page leaks its saved tags.
            adiBug("adi-failed-unmap-leaks-tags", "tiny-adi-pin", "NoLeakedTagStorage")
                    .withOrigin("review of " + PatchSubjects.ADI_FIX)
                    .inDesign(AdiDesign.POSTED),
            // Each migration leaks saved tags.
            adiBug("adi-migration-leaks-tags", "migration+adi", "NoLeakedTagStorage")
                    .withOrigin("review of " + PatchSubjects.ADI_FIX)
                    .inDesign(AdiDesign.POSTED),
            // Migration of a PTE-mapped THP leaks saved tags for each page.
            adiBug("adi-split-leaks-tags", "tiny-pmd-migrate", "NoLeakedTagStorage")
                    .withOrigin("review of " + PatchSubjects.ADI_FIX)
                    .inDesign(AdiDesign.POSTED),
            // A second restore overwrites newer tags.
            mteBug("swap", "mte-2020-restores-over-newer-tags", "tiny-swap", "ProgramReadsItsTags")
                    .withOrigin("review of " + PatchSubjects.MTE_SWAP)
                    .inDesign(Mte2020Design.FLAG_LAST),
            // swap_free erases the saved tags before set_pte_at restores them.
            mteBug("swap", "mte-implicit-slot-freed-first", "tiny-sync", "ProgramReadsItsTags")
                    .withOrigin("introduced by commit c145e0b47c77, fixed by " + PatchSubjects.RESTORE_FIX)
                    .inDesign(Mte2020Design.IMPLICIT),
            // Tags restored at readahead are lost when the clean page is reclaimed.
            mteBug("swap", "mte-cached-forgets-drop", "tiny-swap", "NoLostTags")
                    .withOrigin("review of " + PatchSubjects.MTE_SWAP)
                    .inDesign(Mte2020Design.CACHED_ONLY));
}
