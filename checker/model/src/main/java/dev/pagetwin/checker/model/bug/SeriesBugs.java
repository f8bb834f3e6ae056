package dev.pagetwin.checker.model.bug;

import static dev.pagetwin.checker.model.bug.Row.adi;
import static dev.pagetwin.checker.model.bug.Row.bug;
import static dev.pagetwin.checker.model.bug.SeededBug.AGREEMENT;

import dev.pagetwin.checker.model.design.AdiDesign;
import dev.pagetwin.checker.model.design.Mte2020Design;
import dev.pagetwin.impl.arch.adi.AdiRepaired;
import dev.pagetwin.impl.path.shared.Paths;
import java.util.List;

/** Bugs in SPARC ADI, which saves tags by virtual address, and in the April 2020 MTE swap series and its variants. */
final class SeriesBugs {
    private SeriesBugs() {}

    static final List<SeededBug> ALL = List.of(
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
            // The posted design has several leaks, and a random test would find another one first.
            adi("zap-forgets-saved-tags", "tiny-adi", "NoLeakedTagStorage")
                    .in(new AdiDesign(
                            "adi-repaired",
                            () -> new AdiRepaired() {
                                @Override
                                public void zapPte(int mm, int va, long oldPte) {}
                            },
                            Paths.REFERENCE)),
            adi("adi-zap-leaks-tags", "tiny-adi", "NoLeakedTagStorage")
                    .from("review of " + Subjects.ADI_FIX)
                    .in(AdiDesign.POSTED),
            adi("adi-failed-unmap-leaks-tags", "tiny-adi-pin", "NoLeakedTagStorage")
                    .from("review of " + Subjects.ADI_FIX)
                    .in(AdiDesign.POSTED),
            adi("adi-migration-leaks-tags", "migration+adi", "NoLeakedTagStorage")
                    .from("review of " + Subjects.ADI_FIX)
                    .in(AdiDesign.POSTED),
            adi("adi-split-leaks-tags", "tiny-pmd-migrate", "NoLeakedTagStorage")
                    .from("review of " + Subjects.ADI_FIX)
                    .in(AdiDesign.POSTED),
            bug("swap", "mte-2020-restores-over-newer-tags", "tiny-swap", "ProgramReadsItsTags")
                    .from("review of " + Subjects.MTE_SWAP)
                    .in(Mte2020Design.FLAG_LAST),
            bug("swap", "mte-implicit-slot-freed-first", "tiny-sync", "ProgramReadsItsTags")
                    .from("introduced by commit c145e0b47c77, fixed by " + Subjects.RESTORE_FIX)
                    .in(Mte2020Design.IMPLICIT),
            bug("swap", "mte-cached-forgets-drop", "tiny-swap", "NoLostTags")
                    .from("review of " + Subjects.MTE_SWAP)
                    .in(Mte2020Design.CACHED_ONLY));
}
