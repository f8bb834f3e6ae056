package dev.pagetwin.checker.model.bug;

import static dev.pagetwin.checker.model.bug.BugBuilder.tagStorageBug;
import static dev.pagetwin.checker.model.bug.SeededBug.AGREEMENT;

import dev.pagetwin.impl.arch.contpte.ContpteTables;
import dev.pagetwin.impl.mm.CallKind;
import dev.pagetwin.impl.mm.PageTables;
import dev.pagetwin.impl.mm.PteCodec;
import dev.pagetwin.impl.mm.VmaFlags;
import dev.pagetwin.impl.path.access.Ptrace;
import dev.pagetwin.impl.path.shared.Core;
import dev.pagetwin.impl.path.shared.Mapping;
import dev.pagetwin.impl.path.tagstorage.Storage;
import dev.pagetwin.impl.path.vma.Mprotect;
import dev.pagetwin.spec.id.PfnNo;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.id.VpnNo;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Bugs that let a program or a debugger reach a page's tags before they have storage. Until then a PTE in a PROT_MTE
 * mapping must be waiting: PROT_NONE, so that an access faults and reserves the storage.
 */
final class WaitingPteBugs {
    private WaitingPteBugs() {}

    static final List<SeededBug> ALL = List.of(
            tagStorageBug("tagstorage-maps-unreserved", "tag-storage+mprotect+migration", "SuccessHasItsEffect")
                    .replacing(Storage.class, k -> new Storage(k) {
                        @Override
                        protected boolean hasTagStorage(@PfnNo int pfn) {
                            return true;
                        }
                    }),
            // mprotect installs an accessible tagged PTE for a page without tag storage.
            tagStorageBug("tagstorage-pte-not-prot-none", "tag-storage+mprotect+ptrace", "AccessibleTagsHaveStorage")
                    .withOrigin("synthetic: omits a safeguard of " + PatchSubjects.TAG_STORAGE)
                    .replacing(Mapping.class, k -> new Mapping(k) {
                        @Override
                        protected long asFaultOnAccess(long pte) {
                            // The correct method returns the PROT_NONE form of the PTE.
                            return pte;
                        }
                    }),
            // A PTE made PROT_NONE for tag storage loses its tagged memory type.
            tagStorageBug(
                            "tagstorage-prot-none-loses-attribute",
                            "tag-storage+mprotect+ptrace",
                            "PteWithoutStorageIsProtNone")
                    .replacing(Mapping.class, k -> new Mapping(k) {
                        @Override
                        protected long asFaultOnAccess(long pte) {
                            long untagged = PteCodec.present(
                                    PteCodec.pfn(pte), PteCodec.prot(pte), /* tagged= */ false, PteCodec.isDirty(pte));
                            return PteCodec.waiting(untagged);
                        }
                    }),
            tagStorageBug("tagstorage-mprotect-clears-vm-mte", "medium-storage", "PteWithoutStorageIsProtNone")
                    .replacing(Mprotect.class, k -> new Mprotect(k) {
                        @Override
                        protected byte newVmaFlags(byte vma, Prot prot, boolean mte) {
                            // The correct method keeps VM_MTE from the old flags, "vma".
                            return VmaFlags.changed(vma, prot, mte);
                        }
                    }),
            tagStorageBug("tagstorage-poke-unreserved", "tag-storage+mprotect+ptrace", AGREEMENT)
                    .withOrigin("RFC v2 of " + PatchSubjects.TAG_STORAGE)
                    .replacing(Ptrace.class, k -> new Ptrace(k) {
                        @Override
                        protected boolean allowsWrite(long pte) {
                            // The correct method refuses a waiting PTE.
                            return PteCodec.isWaiting(pte) || super.allowsWrite(pte);
                        }
                    }),
            tagStorageBug("tagstorage-peek-unreserved", "tag-storage+mprotect+ptrace", AGREEMENT)
                    .withOrigin("RFC v2 of " + PatchSubjects.TAG_STORAGE)
                    .replacing(Ptrace.class, k -> new Ptrace(k) {
                        @Override
                        protected @Nullable Rejection requireTagStorage(long pte) {
                            // Null means that the read may go ahead.
                            return null;
                        }
                    }),
            // mprotect makes a PTE wait without unfolding its contpte block.
            tagStorageBug("tagstorage-prot-none-keeps-cont", "tag-storage+contpte", "ContpteBlockIsWhole")
                    .replacing(PageTables.class, WaitsWithoutUnfolding::new));

    /**
     * mprotect calls {@code getAndClear}, then {@code set}. For a PTE that is to wait, these do not unfold its block.
     */
    private static final class WaitsWithoutUnfolding extends ContpteTables {
        private final Core k;

        WaitsWithoutUnfolding(Core k) {
            super(k.geometry, k.frames, k.arch);
            this.k = k;
        }

        @Override
        public long getAndClear(int mm, @VpnNo int va) {
            long pte = readRaw(mm, va);
            boolean willWait = k.calls.is(mm, CallKind.PROTECTING)
                    && VmaFlags.mte(k.mms.vma(mm, va))
                    && !k.storage.hasStorage(PteCodec.pfn(pte));
            return willWait ? exchange(mm, va, PteCodec.NONE) : super.getAndClear(mm, va);
        }

        @Override
        public void set(int mm, @VpnNo int va, long pte) {
            if (PteCodec.isWaiting(pte)) {
                write(mm, va, pte);
            } else {
                super.set(mm, va, pte);
            }
        }
    }
}
