package dev.pagetwin.checker.model.bug;

import static dev.pagetwin.checker.model.bug.BugBuilder.contpteBug;
import static dev.pagetwin.checker.model.bug.SeededBug.AGREEMENT;

import dev.pagetwin.impl.arch.contpte.ContpteTables;
import dev.pagetwin.impl.mm.PteCodec;
import java.util.List;

/**
 * Bugs in the young and dirty bits of contpte blocks. Hardware may set either in any PTE of a block, so the kernel must
 * gather them from all. Reclaim ages PTEs in {@code folio_referenced}, so those ids begin with "reference".
 */
final class ContpteAgeBugs {
    private ContpteAgeBugs() {}

    static final List<SeededBug> ALL = List.of(
            contpteBug("cold-clears-dirty", "contpte+aging", AGREEMENT)
                    .withOrigin("review of " + PatchSubjects.LAZYFREE)
                    .replacingPageTables(k -> new ContpteTables(k.geometry, k.frames, k.arch) {
                        @Override
                        protected boolean hasFlag(int flags, int flag) {
                            // The bug is "|" for "&". So a request to clear young also counts as one to clear dirty.
                            return (flags | flag) != 0;
                        }
                    }),
            // A write that races with MADV_COLD loses its dirty bit.
            contpteBug("cold-not-atomic", "contpte+aging", AGREEMENT)
                    .withOrigin("review of " + PatchSubjects.LAZYFREE)
                    .replacingPageTables(k -> new ContpteTables(k.geometry, k.frames, k.arch) {
                        @Override
                        protected void clearFlags(int mm, int va, int flags) {
                            // A separate read and write, in place of an atomic update.
                            long pte = readRaw(mm, va);
                            write(mm, va, withFlagsCleared(pte, flags));
                        }
                    }),
            // MADV_FREE cleans only the first contpte block of a batch.
            contpteBug("madv-free-stops-at-first-block", "tiny-contpte-age-blocks", AGREEMENT)
                    .withOrigin("review of " + PatchSubjects.LAZYFREE)
                    .replacingPageTables(k -> new ContpteTables(k.geometry, k.frames, k.arch) {
                        @Override
                        protected int endOfRange(int va, int count) {
                            // The end of the batch should be va + count.
                            return va + 1;
                        }
                    }),
            contpteBug("convert-forgets-young", "contpte+mprotect", "FolioPtesAgeTogether")
                    .replacingPageTables(k -> new ContpteTables(k.geometry, k.frames, k.arch) {
                        @Override
                        protected long clearBlock(int mm, int first, long pte) {
                            // The result should be pte plus the young and dirty bits of the block. Add only dirty.
                            long youngAndDirtyOfBlock = super.clearBlock(mm, first, pte);
                            long dirtyOfBlock = PteCodec.mkOld(youngAndDirtyOfBlock);
                            return PteCodec.withFlagsOf(pte, dirtyOfBlock);
                        }
                    }),
            // ptep_get misses an access flag set elsewhere in the contpte block.
            contpteBug("ptep-get-forgets-young", "contpte+aging", AGREEMENT)
                    .replacingPageTables(k -> new ContpteTables(k.geometry, k.frames, k.arch) {
                        @Override
                        protected long withFlagsOfBlock(int mm, int va, long word) {
                            long pte = super.withFlagsOfBlock(mm, va, word);
                            return PteCodec.isYoung(word) ? pte : PteCodec.mkOld(pte);
                        }
                    }),
            // A contpte block stays young after reclaim ages it.
            contpteBug("reference-clears-one", "contpte+aging", "AccessFlagFollowsUse")
                    .replacingPageTables(k -> new ContpteTables(k.geometry, k.frames, k.arch) {
                        @Override
                        protected void clearYoungOfBlock(int mm, int va) {
                            int first = blockStart(va);
                            write(mm, first, PteCodec.mkOld(readRaw(mm, first)));
                        }
                    }),
            contpteBug("reference-forgets-flush", "contpte+aging", "AgedPteIsFlushed")
                    .replacingPageTables(k -> new ContpteTables(k.geometry, k.frames, k.arch) {
                        @Override
                        protected void clearFlushYoung(int mm, int va) {
                            if (PteCodec.isCont(readRaw(mm, va))) {
                                // The TLB flush that should follow is missing.
                                clearYoungOfBlock(mm, va);
                            } else {
                                super.clearFlushYoung(mm, va);
                            }
                        }
                    }),
            // Aging clears PTE_CONT in one PTE of a contpte block.
            contpteBug("reference-unfolds-one", "contpte+aging", "BreakBeforeMake")
                    .replacingPageTables(k -> new ContpteTables(k.geometry, k.frames, k.arch) {
                        @Override
                        protected void clearYoungOfBlock(int mm, int va) {
                            long withoutCont = PteCodec.withoutCont(readRaw(mm, va));
                            write(mm, va, PteCodec.mkOld(withoutCont));
                        }
                    }),
            // Clearing a batch of PTEs loses the dirty bit of a store that races with it.
            contpteBug("batch-clear-takes-first-only", "tiny-contpte-age-blocks", AGREEMENT)
                    .replacingPageTables(k -> new ContpteTables(k.geometry, k.frames, k.arch) {
                        @Override
                        public long getAndClearAll(int mm, int va, int count) {
                            // Each PTE should be read and cleared in one atomic exchange. Here the read comes first.
                            long pteBeforeClear = PteCodec.withoutCont(get(mm, va));
                            super.getAndClearAll(mm, va, count);
                            return pteBeforeClear;
                        }
                    }));

    // Not listed: clearing a block reports the gathered bits for its first PTE only. That would do no harm, since the
    // folio ends up in the same state.
}
