package dev.pagetwin.checker.model.bug;

import static dev.pagetwin.checker.model.bug.BugBuilder.contpteBug;

import dev.pagetwin.impl.arch.contpte.ContpteBbml3;
import dev.pagetwin.impl.arch.contpte.ContpteTables;
import dev.pagetwin.impl.mm.PteCodec;
import java.util.List;

/** Contpte bugs that need a second CPU, mostly to race with the kernel, or a certain kind of CPU. */
final class ContpteRaceBugs {
    private ContpteRaceBugs() {}

    static final List<SeededBug> ALL = List.of(
            contpteBug("ptep-get-forgets-dirty", "contpte+zap", "NoLostDirtyBit")
                    .replacingPageTables(k -> new ContpteTables(k.geometry, k.frames, k.arch) {
                        @Override
                        protected long withFlagsOfBlock(int mm, int va, long pte) {
                            // The correct method adds the young and dirty bits of the whole block to the PTE.
                            long withoutDirtyBit = PteCodec.clean(super.withFlagsOfBlock(mm, va, pte));
                            long withYoungBitOnly = PteCodec.withFlagsOf(pte, withoutDirtyBit);
                            return PteCodec.canonical(withYoungBitOnly);
                        }
                    }),
            // An unfold loses the dirty bit of a racing store.
            contpteBug("convert-not-atomic", "contpte+zap", "NoLostDirtyBit")
                    .replacingPageTables(k -> new ContpteTables(k.geometry, k.frames, k.arch) {
                        @Override
                        protected long clearBlock(int mm, int first, long pte) {
                            // Read the young and dirty bits first, and clear the PTEs later, instead of using xchg.
                            long withStaleBits = withFlagsOfBlock(mm, first, pte);
                            super.clearBlock(mm, first, pte);
                            return withStaleBits;
                        }
                    }),
            // fork loses the dirty bit of a racing store.
            contpteBug("wrprotect-not-atomic", "contpte+fork", "NoLostDirtyBit")
                    .replacingPageTables(k -> new ContpteTables(k.geometry, k.frames, k.arch) {
                        @Override
                        public void wrprotectAll(int mm, int va, int count) {
                            unfoldToProtect(mm, va, count);
                            for (int i = va; i < va + count; i++) {
                                // Another CPU may dirty the PTE between this read and the write.
                                long pte = readRaw(mm, i);
                                write(mm, i, wrprotected(pte));
                            }
                            reportFlush(mm, va, count);
                        }
                    }),
            // GUP-fast takes the dirty bit of another folio.
            contpteBug("lockless-ignores-pfn", "tiny-contpte-replace", "LocklessReadIsConsistent")
                    .replacingPageTables(k -> new ContpteTables(k.geometry, k.frames, k.arch) {
                        @Override
                        protected boolean isOfSameBlock(long neighbour, long expected) {
                            // Give the neighbouring PTE the expected PFN, so that a wrong PFN goes unnoticed.
                            return super.isOfSameBlock(PteCodec.withPfnOf(neighbour, expected), expected);
                        }
                    }),
            contpteBug("convert-flushes-locally", "contpte+zap", "BreakBeforeMake")
                    .replacingPageTables(k -> new ContpteTables(k.geometry, k.frames, k.arch) {
                        @Override
                        protected void flushBlock(int mm, int first) {
                            int ptesPerBlock = ptesPerContBlock();
                            reportLocalFlush(mm, first, ptesPerBlock);
                        }
                    }),
            // An unfold leaves out the TLB flush on a CPU with BBML2 (level 2 of arm64's break-before-make support).
            contpteBug("convert-trusts-bbml2", "contpte+zap@bbml2", "BreakBeforeMake")
                    .replacingPageTables(k -> new ContpteBbml3(k.geometry, k.frames, k.arch) {
                        @Override
                        protected boolean allowsTwoSizes() {
                            // Whether the TLB may hold entries of two sizes for one address. Level 2 is not enough.
                            return cpu().bbmLevel() >= 2;
                        }
                    }));
}
