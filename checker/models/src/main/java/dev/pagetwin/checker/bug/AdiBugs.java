package dev.pagetwin.checker.bug;

import static dev.pagetwin.checker.bug.Rows.adi;

import dev.pagetwin.checker.catalogue.SeededBug;
import dev.pagetwin.checker.design.AdiDesign;
import dev.pagetwin.checker.twin.Compare;
import dev.pagetwin.impl.arch.adi.AdiRepaired;
import dev.pagetwin.impl.path.Paths;
import java.util.List;

/** Bugs in SPARC ADI, which saves tags by virtual address. */
final class AdiBugs {
    private AdiBugs() {}

    static final List<SeededBug> ALL = List.of(
            new SeededBug(
                    "adi-save-does-nothing",
                    "adi",
                    "tiny-adi",
                    Compare.STATE,
                    SeededBug.AGREEMENT,
                    "synthetic",
                    new AdiDesign(
                            "adi-repaired",
                            () -> new AdiRepaired() {
                                @Override
                                protected boolean save(int mm, int va, int pfn) {
                                    return env().allocTagBuffer();
                                }
                            },
                            Paths.REFERENCE)),
            adi("adi-zap-leaks-tags", "tiny-adi", "NoLeakedTagStorage", "review of " + Subjects.ADI_FIX),
            adi("adi-failed-unmap-leaks-tags", "tiny-adi-pin", "NoLeakedTagStorage", "review of " + Subjects.ADI_FIX),
            adi("adi-migration-leaks-tags", "tiny-adi-migrate", "NoLeakedTagStorage", "review of " + Subjects.ADI_FIX),
            adi("adi-split-leaks-tags", "tiny-pmd-migrate", "NoLeakedTagStorage", "review of " + Subjects.ADI_FIX));
}
