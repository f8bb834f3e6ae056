package dev.pagetwin.checker.model.bug;

import static dev.pagetwin.checker.model.bug.BugBuilder.mteBug;
import static dev.pagetwin.checker.model.bug.SeededBug.AGREEMENT;

import dev.pagetwin.impl.Ids;
import dev.pagetwin.impl.mm.PteCodec;
import dev.pagetwin.impl.path.vma.Mremap;
import java.util.List;

/**
 * Bugs in which mremap loses, duplicates or changes PTEs.
 *
 * <p>Each entry is a deliberate bug that the checker must find. The strings are the chapter of the specification, the
 * bug's id, the preset (machine and operations) in which a search finds it, and the property that it violates;
 * {@code AGREEMENT} means any difference from the specification. The faulty code follows, mostly as a subclass of one
 * part of the kernel {@code k}. See {@link BugBuilder}.
 */
final class MremapBugs {
    private MremapBugs() {}

    static final List<SeededBug> ALL = List.of(
            // mremap leaves swap entries behind.
            mteBug("vma", "mremap-skips-swap-entries", "tiny-mremap", AGREEMENT)
                    .replacing(Mremap.class, k -> new Mremap(k) {
                        @Override
                        protected int nextToMove(int mm, int from, int last) {
                            return k.mms.firstWithPage(mm, from, last);
                        }
                    }),
            // mremap does not clear the old PTE.
            mteBug("vma", "mremap-keeps-old-pte", "tiny-mremap", "MapcountMatchesMappings")
                    .replacing(Mremap.class, k -> new Mremap(k) {
                        @Override
                        protected void moveOnePte(int mm, int from, int to) {
                            k.mms.setPte(mm, to, k.mms.pte(mm, from));
                        }
                    }),
            // mremap does not unmap its destination.
            mteBug("vma", "mremap-overwrites-destination", "tiny-mremap", AGREEMENT)
                    .replacing(Mremap.class, k -> new Mremap(k) {
                        @Override
                        protected int firstPopulatedToClear(int mm) {
                            int first = super.firstPopulatedToClear(mm);
                            int to = k.calls.to(mm);
                            boolean destination = first >= to && first < to + k.calls.size(mm);
                            return destination ? Ids.NO_VPN : first;
                        }
                    }),
            // A shrinking mremap leaves PTEs outside any VMA.
            mteBug("vma", "mremap-forgets-tail", "tiny-mremap", AGREEMENT).replacing(Mremap.class, k -> new Mremap(k) {
                @Override
                protected int firstPopulatedToClear(int mm) {
                    int first = super.firstPopulatedToClear(mm);
                    int to = k.calls.to(mm);
                    boolean destination = first >= to && first < to + k.calls.size(mm);
                    return destination ? first : Ids.NO_VPN;
                }
            }),
            // A failed mremap leaves both VMAs mapped.
            mteBug("vma", "mremap-failure-keeps-both-vmas", "tiny-mremap", "AddressSpaceIsWellFormed")
                    .replacing(Mremap.class, k -> new Mremap(k) {
                        @Override
                        protected void rollBack(int mm) {
                            k.calls.end(mm);
                        }
                    }),
            // mremap loses the PTE's dirty bit.
            mteBug("vma", "mremap-loses-dirty", "tiny-mremap", AGREEMENT).replacing(Mremap.class, k -> new Mremap(k) {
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
            // mremap loses the PTE's tagged memory type.
            mteBug("vma", "mremap-loses-tagged-attribute", "tiny-mremap", "PteFollowsVma")
                    .replacing(Mremap.class, k -> new Mremap(k) {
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
