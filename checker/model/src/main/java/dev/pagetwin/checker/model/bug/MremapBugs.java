package dev.pagetwin.checker.model.bug;

import static dev.pagetwin.checker.model.bug.Row.bug;
import static dev.pagetwin.checker.model.bug.SeededBug.AGREEMENT;

import dev.pagetwin.impl.Ids;
import dev.pagetwin.impl.mm.PteCodec;
import dev.pagetwin.impl.path.vma.Mremap;
import java.util.List;

/** Bugs in which mremap loses, duplicates or changes PTEs. */
final class MremapBugs {
    private MremapBugs() {}

    static final List<SeededBug> ALL = List.of(
            bug("vma", "mremap-skips-swap-entries", "tiny-mremap", AGREEMENT).in(Mremap.class, k -> new Mremap(k) {
                @Override
                protected int nextToMove(int mm, int from, int last) {
                    return k.mms.firstWithPage(mm, from, last);
                }
            }),
            bug("vma", "mremap-keeps-old-pte", "tiny-mremap", "MapcountMatchesMappings")
                    .in(Mremap.class, k -> new Mremap(k) {
                        @Override
                        protected void moveOnePte(int mm, int from, int to) {
                            k.mms.setPte(mm, to, k.mms.pte(mm, from));
                        }
                    }),
            bug("vma", "mremap-overwrites-destination", "tiny-mremap", AGREEMENT)
                    .in(Mremap.class, k -> new Mremap(k) {
                        @Override
                        protected int firstPopulatedToClear(int mm) {
                            int first = super.firstPopulatedToClear(mm);
                            int to = k.calls.to(mm);
                            boolean destination = first >= to && first < to + k.calls.size(mm);
                            return destination ? Ids.NO_VPN : first;
                        }
                    }),
            bug("vma", "mremap-forgets-tail", "tiny-mremap", AGREEMENT).in(Mremap.class, k -> new Mremap(k) {
                @Override
                protected int firstPopulatedToClear(int mm) {
                    int first = super.firstPopulatedToClear(mm);
                    int to = k.calls.to(mm);
                    boolean destination = first >= to && first < to + k.calls.size(mm);
                    return destination ? first : Ids.NO_VPN;
                }
            }),
            bug("vma", "mremap-failure-keeps-both-vmas", "tiny-mremap", "AddressSpaceIsWellFormed")
                    .in(Mremap.class, k -> new Mremap(k) {
                        @Override
                        protected void rollBack(int mm) {
                            k.calls.end(mm);
                        }
                    }),
            bug("vma", "mremap-loses-dirty", "tiny-mremap", AGREEMENT).in(Mremap.class, k -> new Mremap(k) {
                @Override
                protected void moveOnePte(int mm, int from, int to) {
                    super.moveOnePte(mm, from, to);
                    long pte = k.mms.pte(mm, to);
                    if (PteCodec.isPresent(pte)) {
                        boolean tagged = PteCodec.isTagged(pte);
                        k.mms.setPte(
                                mm,
                                to,
                                PteCodec.present(PteCodec.pfn(pte), PteCodec.prot(pte), tagged, /* dirty= */ false));
                    }
                }
            }),
            bug("vma", "mremap-loses-tagged-attribute", "tiny-mremap", "PteFollowsVma")
                    .in(Mremap.class, k -> new Mremap(k) {
                        @Override
                        protected void moveOnePte(int mm, int from, int to) {
                            super.moveOnePte(mm, from, to);
                            long pte = k.mms.pte(mm, to);
                            if (PteCodec.isPresent(pte)) {
                                boolean dirty = PteCodec.isDirty(pte);
                                k.mms.setPte(
                                        mm,
                                        to,
                                        PteCodec.present(
                                                PteCodec.pfn(pte), PteCodec.prot(pte), /* tagged= */ false, dirty));
                            }
                        }
                    }));
}
