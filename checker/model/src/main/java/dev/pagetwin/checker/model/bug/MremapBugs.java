package dev.pagetwin.checker.model.bug;

import static dev.pagetwin.checker.model.bug.BugBuilder.mteBug;
import static dev.pagetwin.checker.model.bug.SeededBug.AGREEMENT;

import dev.pagetwin.impl.Ids;
import dev.pagetwin.impl.mm.PteCodec;
import dev.pagetwin.impl.path.shared.Core;
import dev.pagetwin.impl.path.vma.Mremap;
import java.util.List;

final class MremapBugs {
    private MremapBugs() {}

    static final List<SeededBug> ALL = List.of(
            mteBug("vma", "mremap-skips-swap-entries", "tiny-mremap", AGREEMENT)
                    .replacing(Mremap.class, k -> new Mremap(k) {
                        @Override
                        protected int nextToMove(int mm, int from, int last) {
                            // Only present PTEs and migration entries point to a page, so this misses swap entries.
                            return k.mms.firstWithPage(mm, from, last);
                        }
                    }),
            mteBug("vma", "mremap-keeps-old-pte", "tiny-mremap", "MapcountMatchesMappings")
                    .replacing(Mremap.class, k -> new Mremap(k) {
                        @Override
                        protected void moveOnePte(int mm, int from, int to) {
                            k.mms.setPte(mm, to, k.mms.pte(mm, from));
                        }
                    }),
            // Before it moves anything, mremap must zap its destination, and the tail that it cuts off. This one does
            // not zap the destination.
            mteBug("vma", "mremap-overwrites-destination", "tiny-mremap", AGREEMENT)
                    .replacing(Mremap.class, k -> new Mremap(k) {
                        @Override
                        protected int nextPteToZap(int mm) {
                            int va = super.nextPteToZap(mm);
                            // NO_VPN means that nothing is left to zap.
                            return isInDestination(k, mm, va) ? Ids.NO_VPN : va;
                        }
                    }),
            // A shrinking mremap leaves PTEs outside any VMA.
            mteBug("vma", "mremap-forgets-tail", "tiny-mremap", AGREEMENT)
                    // The reverse of the previous bug: zap the destination, but not the tail.
                    .replacing(Mremap.class, k -> new Mremap(k) {
                        @Override
                        protected int nextPteToZap(int mm) {
                            int va = super.nextPteToZap(mm);
                            return isInDestination(k, mm, va) ? va : Ids.NO_VPN;
                        }
                    }),
            mteBug("vma", "mremap-failure-keeps-both-vmas", "tiny-mremap", "AddressSpaceIsWellFormed")
                    .replacing(Mremap.class, k -> new Mremap(k) {
                        @Override
                        protected void rollBack(int mm) {
                            // End the system call without undoing the partial move.
                            k.calls.end(mm);
                        }
                    }),
            mteBug("vma", "mremap-loses-dirty", "tiny-mremap", AGREEMENT).replacing(Mremap.class, k -> new Mremap(k) {
                @Override
                protected void moveOnePte(int mm, int from, int to) {
                    super.moveOnePte(mm, from, to);
                    long pte = k.mms.pte(mm, to);
                    if (PteCodec.isPresent(pte)) {
                        long cleanPte = PteCodec.present(
                                PteCodec.pfn(pte), PteCodec.prot(pte), PteCodec.isTagged(pte), /* dirty= */ false);
                        k.mms.setPte(mm, to, cleanPte);
                    }
                }
            }),
            mteBug("vma", "mremap-loses-tagged-attribute", "tiny-mremap", "PteFollowsVma")
                    .replacing(Mremap.class, k -> new Mremap(k) {
                        @Override
                        protected void moveOnePte(int mm, int from, int to) {
                            super.moveOnePte(mm, from, to);
                            long pte = k.mms.pte(mm, to);
                            if (PteCodec.isPresent(pte)) {
                                boolean dirty = PteCodec.isDirty(pte);
                                long untaggedPte = PteCodec.present(
                                        PteCodec.pfn(pte), PteCodec.prot(pte), /* tagged= */ false, dirty);
                                k.mms.setPte(mm, to, untaggedPte);
                            }
                        }
                    }));

    private static boolean isInDestination(Core k, int mm, int va) {
        int newStart = k.calls.mremapDestination(mm);
        return va >= newStart && va < newStart + k.calls.mremapNewLength(mm);
    }
}
