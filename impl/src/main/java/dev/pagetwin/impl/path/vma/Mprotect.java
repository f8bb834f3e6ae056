package dev.pagetwin.impl.path.vma;

import dev.pagetwin.impl.Ids;
import dev.pagetwin.impl.ResultCode;
import dev.pagetwin.impl.mm.CallKind;
import dev.pagetwin.impl.mm.PteCodec;
import dev.pagetwin.impl.mm.VmaFlags;
import dev.pagetwin.impl.path.shared.Core;
import dev.pagetwin.impl.path.shared.KernelPath;
import dev.pagetwin.spec.id.PfnNo;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.id.VpnNo;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The {@code mprotect} system call ({@code mprotect_fixup} and {@code change_pte_range}). The step {@link #mprotect}
 * changes all VMAs of the range at once. Each {@link #changePte} then changes one PTE, and records in {@code k.calls}
 * which PTE is next. Swap entries are skipped.
 *
 * <p>If the new PTE makes the tags of an untagged page accessible, the tags must be initialised first.
 * {@link #clearTags} zeroes them, and {@link #changePte} then marks them valid. These are separate steps so that the
 * checker can explore a race: another process that shares the page may try to initialise its tags at the same time.
 */
public class Mprotect extends KernelPath {
    public Mprotect(Core k) {
        super(k);
    }

    public long mprotect(int mm, @VpnNo int va, int len, Prot prot, boolean mte) {
        Rejection rejection = k.guards.canBeginRangeCall(mm, va, len);
        if (rejection != null) {
            return ResultCode.rejected(rejection);
        }
        // A PMD mapping that lies only partly in the range must be split into PTEs.
        k.pmd.splitAcross(mm, va, Ids.vpn(va + len - 1));
        changeVmas(mm, va, len, prot, mte);
        proceed(mm, va, Ids.vpn(va + len - 1));
        return ResultCode.OK;
    }

    private void changeVmas(int mm, @VpnNo int first, int len, Prot prot, boolean mte) {
        int done = 0;
        while (done < len) {
            @VpnNo int va = Ids.vpn(first + done);
            int equalPages = k.mms.vmaRunLength(mm, va, len - done);
            k.mms.setVmas(mm, va, equalPages, newVmaFlags(k.mms.vma(mm, va), prot, mte));
            done += equalPages;
        }
    }

    /** Once {@code VM_MTE} is set, mprotect cannot clear it. */
    protected byte newVmaFlags(byte vma, Prot prot, boolean mte) {
        return VmaFlags.changed(vma, prot, mte || VmaFlags.mte(vma));
    }

    /**
     * Records the first present PTE or migration entry from {@code from} to {@code last} as the next to change. Ends
     * the call if there is none.
     */
    public void proceed(int mm, int from, @VpnNo int last) {
        @VpnNo int next = k.mms.firstWithPage(mm, from, last);
        if (next == Ids.NO_VPN) {
            k.calls.end(mm);
        } else {
            k.calls.recordMprotect(mm, next, last, /* clearing= */ false);
        }
    }

    // ---- tag initialisation

    /** Zeroes the tags of the next page. {@link #changePte} completes their initialisation. */
    public long clearTags(int mm) {
        Rejection rejection = canClearTags(mm);
        if (rejection != null) {
            return ResultCode.rejected(rejection);
        }
        @VpnNo int va = k.calls.va(mm);
        k.arch.clearTags(PteCodec.pfn(computeNewPte(mm, va)));
        k.calls.recordMprotect(mm, va, k.calls.last(mm), /* clearing= */ true);
        return ResultCode.OK;
    }

    @Nullable
    Rejection canClearTags(int mm) {
        Rejection rejection = k.guards.requireCall(mm, CallKind.PROTECTING);
        if (rejection != null) {
            return rejection;
        }
        @VpnNo int va = k.calls.va(mm);
        long newPte = computeNewPte(mm, va);
        if (newPte == PteCodec.NONE) {
            return Rejection.NOT_PRESENT;
        }
        if (k.mms.isPmdMapped(mm, va)) {
            return Rejection.PMD_MAPPED;
        }
        boolean hasClearedTags = k.calls.isClearingTags(mm);
        if (hasClearedTags || !needsTagInit(newPte)) {
            return Rejection.TAGS_VALID;
        }
        return k.mapping.waitsForTags(newPte) ? Rejection.TAGS_LOCKED : null;
    }

    public boolean needsTagInit(long newPte) {
        @PfnNo int pfn = PteCodec.pfn(newPte);
        return PteCodec.exposesTags(newPte) && k.storage.hasStorage(pfn) && !k.storage.hasTags(pfn);
    }

    // ---- PTE update

    public long changePte(int mm) {
        Rejection rejection = canChangePte(mm);
        if (rejection != null) {
            return ResultCode.rejected(rejection);
        }
        @VpnNo int va = k.calls.va(mm);
        int pages = k.mms.pages(mm, va);
        if (k.mms.isPmdMapped(mm, va)) {
            changeHugePmd(mm, va);
        } else {
            changeOnePte(mm, va);
        }
        proceed(mm, va + pages, k.calls.last(mm));
        return ResultCode.OK;
    }

    public @Nullable Rejection canChangePte(int mm) {
        Rejection rejection = k.guards.requireCall(mm, CallKind.PROTECTING);
        if (rejection != null) {
            return rejection;
        }
        boolean hasClearedTags = k.calls.isClearingTags(mm);
        if (hasClearedTags) {
            // This call holds the page's PG_mte_lock itself, and has nothing to wait for.
            return null;
        }
        @VpnNo int va = k.calls.va(mm);
        int pages = k.mms.pages(mm, va);
        for (int i = 0; i < pages; i++) {
            // The step must wait if the new PTE would give access to tags that another task is still initialising.
            if (k.mapping.waitsForTags(computeNewPte(mm, Ids.vpn(va + i)))) {
                return Rejection.TAGS_LOCKED;
            }
        }
        long newPte = computeNewPte(mm, va);
        // A PTE needs the step clearTags first. A PMD does not, because changeHugePmd initialises the tags itself.
        boolean mustClearTagsFirst = pages == 1 && newPte != PteCodec.NONE && needsTagInit(newPte);
        return mustClearTagsFirst ? Rejection.TAGS_NOT_CLEARED : null;
    }

    /** {@code change_huge_pmd}: changes the PMD and initialises its pages' tags in one step. */
    private void changeHugePmd(int mm, @VpnNo int va) {
        if (PteCodec.isPresent(k.mms.pte(mm, va))) {
            k.pmd.change(mm, va, computeNewPte(mm, va));
        } else {
            k.mms.setPmd(mm, va, PteCodec.migrationReadOnly(k.mms.pte(mm, va)));
        }
    }

    private void changeOnePte(int mm, @VpnNo int va) {
        long newPte = computeNewPte(mm, va);
        boolean mapsOrdinaryPage = newPte != PteCodec.NONE;
        long oldPte = PteCodec.NONE;
        if (mapsOrdinaryPage) {
            // modify_prot_start_ptes clears the PTE and returns its last value. Hardware may have made the PTE young or
            // dirty since it was read above, so copy those two bits.
            oldPte = k.mms.tables().modifyProtStart(mm, va, /* count= */ 1);
            newPte = PteCodec.withFlagsOf(newPte, oldPte);
        }
        if (k.calls.sawUntagged(mm)) {
            // This call has lost a race to initialise the tags.
            resumeTagInit(mm, va, oldPte, newPte);
        } else if (mapsOrdinaryPage) {
            commit(mm, va, oldPte, newPte);
        } else if (PteCodec.isMigration(k.mms.pte(mm, va))) {
            changeMigration(mm, va);
        } else if (PteCodec.isZero(k.mms.pte(mm, va))) {
            k.mms.setPte(mm, va, newZeroPagePte(k.mms.pte(mm, va), k.mms.vma(mm, va)));
        }
    }

    private void commit(int mm, @VpnNo int va, long oldPte, long newPte) {
        // If the PTE is tagged but its page has no memory for tags yet, the entry is made inaccessible.
        long entry = k.mapping.withStorageCheck(newPte);
        k.mapping.syncTags(mm, va, entry);
        k.mms.tables().modifyProtCommit(mm, va, oldPte, entry, /* count= */ 1);
    }

    /**
     * Finishes a tag initialisation that has lost a race:
     *
     * <ol>
     *   <li>In the optional step {@link TagInit}, this task tested {@code PG_mte_tagged} and found it clear.
     *   <li>Another task then tagged the page.
     *   <li>This task now goes on as if the page were still untagged. It calls the hook that zeroes the tags, and
     *       installs the PTE. Correct hooks notice the race when they take a lock.
     * </ol>
     */
    private void resumeTagInit(int mm, @VpnNo int va, long oldPte, long newPte) {
        @PfnNo int pfn = PteCodec.pfn(newPte);
        Runnable zeroTags = () -> k.arch.clearTags(pfn);
        Runnable installPte = () -> commit(mm, va, oldPte, newPte);
        k.tagAccess.staleFlags().resume(pfn, zeroTags, installPte);
    }

    /**
     * Makes a migration entry read-only, whatever the VMA permits. {@code remove_migration_pte} applies the VMA's
     * protection later.
     */
    private void changeMigration(int mm, @VpnNo int va) {
        long pte = k.mms.pte(mm, va);
        boolean shared = VmaFlags.shared(k.mms.vma(mm, va));
        // In a shared VMA the entry is not exclusive, as no shmem page is.
        k.mms.setPte(mm, va, shared ? PteCodec.migrationShared(pte) : PteCodec.migrationReadOnly(pte));
    }

    // ---- the new value of a PTE

    /** Returns {@link PteCodec#NONE} if the PTE maps no ordinary page, such as a migration entry or the zero page. */
    private long computeNewPte(int mm, @VpnNo int va) {
        long pte = k.mms.pte(mm, va);
        return PteCodec.isPresent(pte) ? withVmaProtection(pte, k.mms.vma(mm, va)) : PteCodec.NONE;
    }

    /** The PTE with the VMA's protection, but without write access if the page needs copy-on-write. */
    public long withVmaProtection(long pte, byte vma) {
        boolean needsNoCopyOnWrite = VmaFlags.shared(vma) || isExclusive(PteCodec.pfn(pte));
        return withVmaProtection(pte, vma, /* writable= */ needsNoCopyOnWrite);
    }

    /** {@code can_change_private_pte_writable}: whether the page is exclusive and needs no write fault. */
    protected boolean isExclusive(@PfnNo int pfn) {
        return k.frames.anonExclusive(pfn);
    }

    public long withVmaProtection(long pte, byte vma, boolean writable) {
        Prot prot = VmaFlags.prot(vma).min(writable ? Prot.RW : Prot.RO);
        long youngPte = PteCodec.present(PteCodec.pfn(pte), prot, VmaFlags.mte(vma), PteCodec.isDirty(pte));
        return PteCodec.isYoung(pte) ? youngPte : PteCodec.mkOld(youngPte);
    }

    /** The new PTE for a mapping of the zero page. That page's tags are always valid, so none need clearing first. */
    protected long newZeroPagePte(long pte, byte vma) {
        return PteCodec.zero(VmaFlags.prot(vma).readable(), VmaFlags.mte(vma));
    }
}
