package dev.pagetwin.impl.path.migrate;

import dev.pagetwin.impl.Ids;
import dev.pagetwin.impl.ResultCode;
import dev.pagetwin.impl.mm.PteCodec;
import dev.pagetwin.impl.mm.VmaFlags;
import dev.pagetwin.impl.path.shared.Core;
import dev.pagetwin.impl.path.shared.FailNth;
import dev.pagetwin.impl.path.shared.KernelPath;
import dev.pagetwin.spec.id.Errno;
import dev.pagetwin.spec.id.FolioLock;
import dev.pagetwin.spec.id.PfnNo;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.id.SlotNo;
import dev.pagetwin.spec.id.VpnNo;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * {@code migrate_pages_batch}: moves a folio, the source, to other frames, the destination. Other threads may run
 * between the steps:
 *
 * <ol>
 *   <li>{@link #isolate} locks the source.
 *   <li>{@link #unmap} replaces each of its PTEs with a migration entry.
 *   <li>{@link #copy} allocates the destination and copies data and tags to it.
 *   <li>{@link #move} commits the migration: the destination takes the source's place in the swap cache or page cache.
 *       As in Linux 6.12, {@code move} can fail although the copy is done. {@link #undo} then frees the destination.
 *   <li>{@link #remap} replaces each migration entry with a PTE of the destination, or of the source if nothing was
 *       moved.
 *   <li>{@link #finish} unlocks both folios.
 * </ol>
 *
 * <p>For example, a page p0 that one PTE maps migrates to p1:
 *
 * <pre>
 * after     the PTE                  refcount of p0  refcount of p1
 * isolate   maps p0                  2               free
 * unmap     migration entry for p0   1               free
 * copy      migration entry for p0   1               1
 * move      migration entry for p0   1               1
 * remap     maps p1                  1               2
 * finish    maps p1                  free            1
 * </pre>
 */
public class Migrate extends KernelPath {
    public Migrate(Core k) {
        super(k);
    }

    private @Nullable Rejection requireIsolated(@PfnNo int pfn) {
        return k.guards.requireIsolatedBy(pfn, FolioLock.MIGRATION);
    }

    private @Nullable Rejection requireUncommittedCopy(@PfnNo int pfn) {
        Rejection rejection = requireIsolated(pfn);
        if (rejection != null) {
            return rejection;
        }
        if (k.frames.moved(pfn)) {
            return Rejection.MOVED;
        }
        return hasUncommittedDestination(pfn) ? null : Rejection.NOT_COPIED;
    }

    private boolean hasUncommittedDestination(@PfnNo int pfn) {
        return k.frames.migrationTo(pfn) != Ids.NO_PFN && !k.frames.moved(pfn);
    }

    /** The swap cache holds one reference for each page. */
    private int cacheReferences(@PfnNo int pfn) {
        int swapCacheReferences = k.frames.inSwapCache(pfn) ? k.frames.pages(pfn) : 0;
        int pageCacheReferences = k.cache.holds(pfn) ? 1 : 0;
        return swapCacheReferences + pageCacheReferences;
    }

    // ---- isolation

    /**
     * {@code isolate_folio_to_list}: isolates the folio of {@code page}, which means that migration takes a reference
     * and the folio lock.
     */
    public long isolate(@PfnNo int page) {
        @PfnNo int source = k.frames.head(page);
        Rejection rejection = isolateGuard(source);
        if (rejection != null) {
            return ResultCode.rejected(rejection);
        }
        k.frames.get(source);
        k.frames.setLock(source, FolioLock.MIGRATION);
        return ResultCode.OK;
    }

    private @Nullable Rejection isolateGuard(@PfnNo int pfn) {
        if (k.frames.isFree(pfn)) {
            return Rejection.PAGE_FREE;
        }
        if (k.frames.locked(pfn)) {
            return Rejection.FOLIO_LOCKED;
        }
        if (k.frames.writeback(pfn)) {
            return Rejection.UNDER_WRITEBACK;
        }
        boolean isUnmappedAndUncached = k.frames.folioMapcount(pfn) == 0 && cacheReferences(pfn) == 0;
        return isUnmappedAndUncached ? Rejection.NOT_MAPPED : null;
    }

    // ---- unmap

    /**
     * {@code try_to_migrate_one}: replaces a PTE with a migration entry. Fails with ENOMEM if the page's tags cannot be
     * saved, or with EBUSY if the page is exclusive and pinned.
     */
    public long unmap(int mm, @VpnNo int va) {
        Rejection rejection = k.guards.canUnmapPte(mm, va);
        if (rejection != null) {
            return ResultCode.rejected(rejection);
        }
        long pte = k.mms.pte(mm, va);
        @PfnNo int pfn = PteCodec.pfn(pte);
        rejection = requireIsolated(pfn);
        if (rejection != null) {
            return ResultCode.rejected(rejection);
        }
        if (!saveTagsOfPte(mm, va, pte, pfn)) {
            return ResultCode.failed(Errno.ENOMEM);
        }
        boolean exclusive = k.frames.anonExclusive(pfn);
        if (!tryShare(pfn)) {
            // The page is pinned, so it must stay mapped. Linux finds that out only after it has cleared the PTE, and
            // then restores the PTE. Do the same here.
            k.mapping.clearAndRestore(mm, va);
            // Let the architecture undo saveTagsOfPte.
            k.arch.remapOne(mm, va, pte, pfn);
            return ResultCode.failed(Errno.EBUSY);
        }
        long cleared = k.mms.clearPte(mm, va);
        keepDirty(cleared, pfn);
        long migrationEntry = PteCodec.migration(pfn, migrationType(pte, exclusive), PteCodec.isDirty(cleared));
        k.mms.setPte(mm, va, migrationEntry);
        k.frames.removeRmap(pfn);
        dropReferenceOfPte(pfn);
        return ResultCode.OK;
    }

    /**
     * {@code arch_unmap_one}: lets the architecture save the page's tags. Returns false if it has no memory for them.
     */
    private boolean saveTagsOfPte(int mm, @VpnNo int va, long pte, @PfnNo int pfn) {
        k.tagAccess.beginAllocations(FailNth.NEVER);
        boolean saved = k.arch.migrateOne(mm, va, pte, pfn);
        k.tagAccess.endAllocations();
        return saved;
    }

    protected void keepDirty(long pte, @PfnNo int pfn) {
        k.release.keepDirty(pte, pfn);
    }

    /**
     * {@code page_try_share_anon_rmap}: clears {@code PageAnonExclusive}, or returns false if the page is exclusive and
     * pinned. Clearing the flag cannot be undone, so {@link #unmap} does it after everything else that can fail.
     */
    protected boolean tryShare(@PfnNo int pfn) {
        return k.mapping.tryShare(pfn);
    }

    protected int migrationType(long pte, boolean exclusive) {
        if (PteCodec.prot(pte).writable()) {
            return PteCodec.MIGRATION_WRITE;
        }
        return exclusive ? PteCodec.MIGRATION_READ_EXCLUSIVE : PteCodec.MIGRATION_READ;
    }

    protected void dropReferenceOfPte(@PfnNo int pfn) {
        k.release.put(pfn);
    }

    // ---- copy

    /**
     * {@code folio_mc_copy}: copies the folio to the destination. Allocates the destination first, unless the folio has
     * one already.
     *
     * @param to the first frame of the destination, or {@link Ids#NO_PFN} to make the allocation fail with ENOMEM
     */
    public long copy(@PfnNo int page, @PfnNo int to) {
        @PfnNo int source = k.frames.head(page);
        Rejection rejection = copyGuard(source, to);
        if (rejection != null) {
            return ResultCode.rejected(rejection);
        }
        if (to == Ids.NO_PFN) {
            return ResultCode.failed(Errno.ENOMEM);
        }
        if (k.frames.migrationTo(source) == Ids.NO_PFN) {
            allocDestination(source, to);
        }
        k.frames.setAwaitsCopy(to, false);
        copyPages(to, source);
        return ResultCode.OK;
    }

    /** {@code get_new_folio}: allocates and locks a destination, to which nothing is copied yet. */
    void allocDestination(@PfnNo int pfn, @PfnNo int to) {
        k.pages.alloc(to, k.frames.order(pfn), /* zero= */ false, needsTaggableDestination(pfn));
        k.frames.setLock(to, FolioLock.DESTINATION);
        k.frames.setMigrationTo(pfn, to, /* moved= */ false);
        k.frames.setAwaitsCopy(to, true);
    }

    private @Nullable Rejection copyGuard(@PfnNo int pfn, @PfnNo int to) {
        Rejection rejection = requireIsolated(pfn);
        if (rejection != null) {
            return rejection;
        }
        if (k.frames.moved(pfn)) {
            return Rejection.MOVED;
        }
        if (k.frames.folioMapcount(pfn) > 0) {
            return Rejection.STILL_MAPPED;
        }
        // unmap() fails for a pinned private page, but succeeds for a pinned shmem page. Such a page must not be
        // copied: the device that has pinned it could write to the source afterwards, and that write would be lost.
        if (k.cache.holds(pfn) && k.frames.pincount(pfn) > 0) {
            return Rejection.PINNED;
        }
        if (hasUncommittedDestination(pfn)) {
            // The folio may be copied to the destination that it has, but it cannot get a second destination.
            return k.frames.migrationTo(pfn) == to ? null : Rejection.COPIED;
        }
        // To ask whether the folio needs tags takes a search, which a destination that can have them spares.
        Rejection ifTagged = k.guards.canAllocate(to, k.frames.order(pfn), /* tagged= */ true);
        if (ifTagged != Rejection.NOT_TAGGABLE || needsTaggableDestination(pfn)) {
            return ifTagged;
        }
        return k.guards.canAllocate(to, k.frames.order(pfn), /* tagged= */ false);
    }

    /**
     * With dynamic tag storage, some frames can never have tags. They will not do if the source has tags or tag
     * storage, or if a {@code VM_MTE} VMA uses it.
     */
    protected boolean needsTaggableDestination(@PfnNo int pfn) {
        boolean sourceUsesTags = k.storage.needsTaggableDestination(pfn);
        return sourceUsesTags || (k.storage.isDynamic() && inTaggedVma(pfn));
    }

    private boolean inTaggedVma(@PfnNo int pfn) {
        @PfnNo int head = k.frames.head(pfn);
        if (k.frames.folioMapcount(head) == 0) {
            // An unmapped folio has only migration entries, which are few and quickly found.
            return k.mms.anyTaggedMigration(head, k.frames.pages(head));
        }
        @VpnNo int last = k.mms.lastVa();
        for (int mm = 0; mm < k.geometry.mms(); mm++) {
            @VpnNo int va = k.mms.alive(mm) ? k.mms.firstWithPage(mm, 0, last) : Ids.NO_VPN;
            while (va != Ids.NO_VPN) {
                if (refersToFolio(k.mms.pte(mm, va), head) && VmaFlags.mte(k.mms.vma(mm, va))) {
                    return true;
                }
                va = k.mms.firstWithPage(mm, va + 1, last);
            }
        }
        return false;
    }

    private boolean refersToFolio(long pte, @PfnNo int head) {
        return (PteCodec.isMigration(pte) && k.frames.head(PteCodec.migrationPfn(pte)) == head)
                || (PteCodec.isPresent(pte) && k.frames.head(PteCodec.pfn(pte)) == head);
    }

    /** {@code folio_copy}: page by page. */
    protected void copyPages(@PfnNo int to, @PfnNo int from) {
        for (int i = 0; i < k.frames.pages(from); i++) {
            copyPage(Ids.pfn(to + i), Ids.pfn(from + i));
        }
    }

    /** {@code copy_highpage}: copies the data, then the tags. */
    protected void copyPage(@PfnNo int to, @PfnNo int from) {
        k.frames.setData(to, k.frames.data(from));
        copyTags(to, from);
    }

    protected void copyTags(@PfnNo int to, @PfnNo int from) {
        k.arch.copyHighpage(to, from);
    }

    // ---- move

    /**
     * {@code folio_migrate_mapping}: replaces the folio with its copy. Fails with EAGAIN on an extra reference.
     *
     * @param busy whether to act as if another thread held a brief extra reference to the folio
     */
    public long move(@PfnNo int page, boolean busy) {
        @PfnNo int source = k.frames.head(page);
        Rejection rejection = requireUncommittedCopy(source);
        if (rejection != null) {
            return ResultCode.rejected(rejection);
        }
        if (k.frames.awaitsCopy(source)) {
            return ResultCode.rejected(Rejection.NOT_COPIED);
        }
        if (hasExtraReference(source, busy)) {
            return ResultCode.failed(Errno.EAGAIN);
        }
        @PfnNo int destination = k.frames.migrationTo(source);
        moveDirty(destination, source);
        k.frames.setLazyFree(destination, k.frames.lazyFree(source));
        k.frames.setKsm(destination, k.frames.ksm(source));
        if (k.frames.inSwapCache(source)) {
            moveSlot(destination, source, k.frames.slot(source));
        }
        if (k.cache.holds(source)) {
            moveInFile(destination, source);
        }
        k.frames.setMigrationTo(source, destination, /* moved= */ true);
        return ResultCode.OK;
    }

    protected boolean hasExtraReference(@PfnNo int pfn, boolean busy) {
        int isolationReferences = 1;
        return busy || k.frames.refcount(pfn) != isolationReferences + cacheReferences(pfn);
    }

    protected void moveDirty(@PfnNo int to, @PfnNo int from) {
        k.frames.setDirty(to, k.frames.dirty(from));
        k.frames.setDirty(from, false);
    }

    protected void moveSlot(@PfnNo int to, @PfnNo int from, @SlotNo int slot) {
        k.release.addToSwapCache(to, slot);
        k.frames.setSlot(from, Ids.NO_SLOT);
        for (int i = 0; i < k.frames.pages(from); i++) {
            k.release.put(from);
        }
    }

    protected void moveInFile(@PfnNo int to, @PfnNo int from) {
        k.frames.get(to);
        k.cache.replace(from, to);
        k.release.put(from);
    }

    // ---- undo

    /** {@code migrate_folio_undo_dst}: frees the destination. {@link #remap} will then map the source again. */
    public long undo(@PfnNo int page) {
        @PfnNo int source = k.frames.head(page);
        Rejection rejection = requireUncommittedCopy(source);
        if (rejection != null) {
            return ResultCode.rejected(rejection);
        }
        @PfnNo int destination = k.frames.migrationTo(source);
        k.frames.setMigrationTo(source, Ids.NO_PFN, /* moved= */ false);
        k.frames.setAwaitsCopy(destination, false);
        putDestination(destination);
        return ResultCode.OK;
    }

    protected void putDestination(@PfnNo int to) {
        k.release.unlockAndPut(to);
    }

    // ---- remap

    /**
     * {@code remove_migration_pte}: replaces a migration entry with a present PTE, using the VMA's current protection.
     */
    public long remap(int mm, @VpnNo int va) {
        Rejection rejection = canBeginRemap(mm, va);
        if (rejection != null) {
            return ResultCode.rejected(rejection);
        }
        long entry = k.mms.pte(mm, va);
        @PfnNo int pfn = migrationTarget(PteCodec.migrationPfn(entry));
        k.frames.get(pfn);
        // A shmem page is never exclusive.
        boolean becomesExclusive = wasExclusive(entry) && !k.cache.holds(pfn);
        k.mapping.restoreExclusiveFlag(pfn, becomesExclusive);
        k.mapping.map(mm, va, pteAfterMigration(entry, pfn, k.mms.vma(mm, va)));
        return ResultCode.OK;
    }

    public @Nullable Rejection canBeginRemap(int mm, @VpnNo int va) {
        if (!k.mms.alive(mm)) {
            return Rejection.NO_SUCH_MM;
        }
        long entry = k.mms.pte(mm, va);
        if (!PteCodec.isMigration(entry)) {
            return Rejection.NOT_MIGRATING;
        }
        if (k.mms.isPmdMapped(mm, va)) {
            return Rejection.PMD_MAPPED;
        }
        byte vma = k.mms.vma(mm, va);
        if (!VmaFlags.mapped(vma)) {
            return Rejection.NOT_MAPPED;
        }
        @PfnNo int pfn = PteCodec.migrationPfn(entry);
        if (hasUncommittedDestination(pfn)) {
            return Rejection.NOT_MOVED;
        }
        // The step must wait if the new PTE would give access to tags that another thread is still initialising.
        long newPte = pteAfterMigration(entry, migrationTarget(pfn), vma);
        return k.mapping.waitsForTags(newPte) ? Rejection.TAGS_LOCKED : null;
    }

    protected @PfnNo int migrationTarget(@PfnNo int pfn) {
        return k.frames.moved(pfn) ? k.frames.migrationTo(pfn) : pfn;
    }

    /**
     * The PTE that replaces the migration entry. It has the VMA's protection, but in a private VMA it is writable only
     * if the migration entry was.
     */
    protected long pteAfterMigration(long entry, @PfnNo int pfn, byte vma) {
        // A shared mapping has no copy-on-write, so only its VMA limits it.
        Prot limit = VmaFlags.shared(vma) ? Prot.RW : protAllowedBy(entry);
        Prot prot = VmaFlags.prot(vma).min(limit);
        return PteCodec.present(pfn, prot, isRemappedAsTagged(pfn, vma), PteCodec.migrationDirty(entry));
    }

    protected Prot protAllowedBy(long entry) {
        return PteCodec.migrationWritable(entry) ? Prot.RW : Prot.RO;
    }

    protected boolean isRemappedAsTagged(@PfnNo int pfn, byte vma) {
        return VmaFlags.mte(vma);
    }

    protected boolean wasExclusive(long entry) {
        return PteCodec.migrationExclusive(entry);
    }

    // ---- finish

    /**
     * {@code migrate_folio_done} and {@code migrate_folio_undo_src}: unlocks the source and any destination. Rejected
     * while a migration entry is left.
     */
    public long finish(@PfnNo int page) {
        @PfnNo int source = k.frames.head(page);
        Rejection rejection = requireIsolated(source);
        if (rejection != null) {
            return ResultCode.rejected(rejection);
        }
        if (hasUncommittedDestination(source)) {
            return ResultCode.rejected(Rejection.NOT_MOVED);
        }
        for (int i = 0; i < k.frames.pages(source); i++) {
            if (hasMigrationEntries(Ids.pfn(source + i))) {
                return ResultCode.rejected(Rejection.STILL_MIGRATING);
            }
        }
        @PfnNo int destination = k.frames.migrationTo(source);
        k.frames.setMigrationTo(source, Ids.NO_PFN, /* moved= */ false);
        // This frees a moved source, unless it has other users.
        k.release.unlockAndPut(source);
        if (destination != Ids.NO_PFN) {
            k.release.unlockAndPut(destination);
        }
        return ResultCode.OK;
    }

    /** Whether {@code rmap_walk} finds a remaining migration entry. */
    protected boolean hasMigrationEntries(@PfnNo int pfn) {
        return k.mms.anyMigration(pfn);
    }
}
