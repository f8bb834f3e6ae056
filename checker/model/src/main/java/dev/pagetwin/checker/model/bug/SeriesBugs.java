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
 * Bugs in two published patch series, and in variants of them: SPARC ADI, which saves tags by virtual address, and the
 * series of April 2020 that added swap to arm64 MTE.
 */
final class SeriesBugs {
    private SeriesBugs() {}

    static final List<SeededBug> ALL = List.of(
            adiBug("adi-save-does-nothing", "tiny-adi", AGREEMENT)
                    .inDesign(new AdiDesign(
                            "adi-repaired",
                            () -> new AdiRepaired() {
                                @Override
                                protected boolean saveTags(int mm, int va, int pfn) {
                                    // Succeed whenever the allocation does, but store nothing.
                                    return env().allocTagBuffer();
                                }
                            },
                            Paths.REFERENCE)),
            // Zap leaks saved tags. The next entry is the same leak in the published code. That code has other leaks
            // too, which a random test would find first, so this entry plants the leak in the repaired code.
            adiBug("zap-forgets-saved-tags", "tiny-adi", "NoLeakedTagStorage")
                    .inDesign(new AdiDesign(
                            "adi-repaired",
                            () -> new AdiRepaired() {
                                @Override
                                public void zapPte(int mm, int va, long oldPte) {}
                            },
                            Paths.REFERENCE)),
            adiBug("adi-zap-leaks-tags", "tiny-adi", "NoLeakedTagStorage")
                    .withOrigin("review of " + PatchSubjects.ADI_FIX)
                    .inDesign(AdiDesign.POSTED),
            adiBug("adi-failed-unmap-leaks-tags", "tiny-adi-pin", "NoLeakedTagStorage")
                    .withOrigin("review of " + PatchSubjects.ADI_FIX)
                    .inDesign(AdiDesign.POSTED),
            adiBug("adi-migration-leaks-tags", "migration+adi", "NoLeakedTagStorage")
                    .withOrigin("review of " + PatchSubjects.ADI_FIX)
                    .inDesign(AdiDesign.POSTED),
            // Migration of a PTE-mapped THP leaks saved tags for each page.
            adiBug("adi-split-leaks-tags", "tiny-pmd-migrate", "NoLeakedTagStorage")
                    .withOrigin("review of " + PatchSubjects.ADI_FIX)
                    .inDesign(AdiDesign.POSTED),
            // A second restore overwrites newer tags. FLAG_LAST is the published series with one other bug fixed: it
            // sets PG_mte_tagged only after writing the tags.
            mteBug("swap", "mte-2020-restores-over-newer-tags", "tiny-swap", "ProgramReadsItsTags")
                    .withOrigin("review of " + PatchSubjects.MTE_SWAP)
                    .inDesign(Mte2020Design.FLAG_LAST),
            // swap_free erases the saved tags before set_pte_at restores them. The design is Linux 6.1.20 to 6.1.51.
            mteBug("swap", "mte-implicit-slot-freed-first", "tiny-sync", "ProgramReadsItsTags")
                    .withOrigin("introduced by commit c145e0b47c77, fixed by " + PatchSubjects.RESTORE_FIX)
                    .inDesign(Mte2020Design.SLOT_FREED_FIRST),
            // Tags restored at readahead are lost when the clean page is reclaimed. The design restores tags while the
            // page is in the swap cache, and has no hook for dropping a clean page from that cache.
            mteBug("swap", "mte-cached-forgets-drop", "tiny-swap", "NoLostTags")
                    .withOrigin("review of " + PatchSubjects.MTE_SWAP)
                    .inDesign(Mte2020Design.CACHED_UNHOOKED));
}
