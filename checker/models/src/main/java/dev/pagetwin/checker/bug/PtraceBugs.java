package dev.pagetwin.checker.bug;

import static dev.pagetwin.checker.bug.Rows.bug;
import static dev.pagetwin.checker.bug.Rows.replacing;
import static dev.pagetwin.checker.catalogue.SeededBug.AGREEMENT;

import dev.pagetwin.checker.catalogue.SeededBug;
import dev.pagetwin.impl.mm.PteCodec;
import dev.pagetwin.impl.path.Ptrace;
import java.util.List;

/** Bugs in tag access through ptrace. */
final class PtraceBugs {
    private PtraceBugs() {}

    static final List<SeededBug> ALL = List.of(
            bug(
                    "poke-forgets-dirty",
                    "tiny-ptrace",
                    "OnlyLazyFreeIsDiscardable",
                    "synthetic",
                    replacing(Ptrace.class, k -> new Ptrace(k) {
                        @Override
                        protected void markDirty(int pfn) {}
                    })),
            bug(
                    "poke-writes-read-only-page",
                    "tiny-ptrace",
                    AGREEMENT,
                    "synthetic",
                    replacing(Ptrace.class, k -> new Ptrace(k) {
                        @Override
                        protected boolean followsWrite(long pte) {
                            return PteCodec.isPresent(pte) && PteCodec.prot(pte).readable();
                        }
                    })));
}
