package dev.pagetwin.impl.mm;

import dev.pagetwin.impl.Geometry;
import dev.pagetwin.impl.Ids;
import dev.pagetwin.impl.Snapshot;
import dev.pagetwin.spec.id.PfnNo;
import dev.pagetwin.spec.id.SlotNo;
import dev.pagetwin.spec.id.VpnNo;
import dev.pagetwin.spec.id.ZapReason;

/**
 * The system call or page fault in progress in each address space, with the local variables that it keeps between its
 * steps. Each field is an array indexed by address space. The kinds of call share the fields, like the members of a C
 * union. Unused fields are 0, because the checker compares snapshots byte by byte.
 */
public final class Calls {
    public static final int MAX_TRIES = 3;

    /**
     * The value of {@link #flag} in an mprotect that is zeroing the memory tags of its next page. An mprotect that
     * turns on memory tagging must do that for an untagged page before it changes the PTE.
     */
    private static final byte CLEARING_TAGS = 1;

    /**
     * The value of {@link #flag} in an mprotect that has found its next page untagged, but is not zeroing the tags yet.
     */
    private static final byte SAW_UNTAGGED = 2;

    static final CallKind[] CALL_KINDS = CallKind.values();
    static final ZapReason[] ZAP_REASONS = ZapReason.values();

    // The 0 of an unused field, for each type of number. These differ from Ids.NO_PFN and its like, which are -1.
    private static final @PfnNo int UNUSED_PFN = Ids.pfn(0);
    private static final @SlotNo int UNUSED_SLOT = Ids.slot(0);
    private static final @VpnNo int UNUSED_VPN = Ids.vpn(0);

    final byte[] kind;

    /** The next PTE, the start of the range, or the address of the fault. */
    final @VpnNo int[] va;

    /** The last PTE of the range. For mremap, the next PTE to move. */
    final @VpnNo int[] lastOrNext;

    final byte[] reason;

    final int[] child;

    /** A boolean of the call, except that an mprotect has 0, {@link #CLEARING_TAGS} or {@link #SAW_UNTAGGED}. */
    final byte[] flag;

    /** The source page of a COW fault, or the tag storage block that is being reserved. */
    final @PfnNo int[] sourceOrBlock;

    /** The page on which the call holds a reference. */
    final @PfnNo int[] page;

    final @SlotNo int[] slot;

    final @VpnNo int[] to;

    /** The old length of an mremap, or the failed attempts to reserve a block. */
    final int[] lenOrTries;

    final int[] size;

    /** How many address spaces are in each kind of call. That spares most searches. */
    private final int[] countOfKind = new int[CALL_KINDS.length];

    public Calls(Geometry geometry) {
        int mmCount = geometry.mms();
        kind = new byte[mmCount];
        va = new @VpnNo int[mmCount];
        lastOrNext = new @VpnNo int[mmCount];
        reason = new byte[mmCount];
        child = new int[mmCount];
        flag = new byte[mmCount];
        sourceOrBlock = new @PfnNo int[mmCount];
        page = new @PfnNo int[mmCount];
        slot = new @SlotNo int[mmCount];
        to = new @VpnNo int[mmCount];
        lenOrTries = new int[mmCount];
        size = new int[mmCount];
        countOfKind[CallKind.NONE.ordinal()] = mmCount;
    }

    // ---- all kinds of call

    public CallKind kind(int mm) {
        return CALL_KINDS[kind[mm]];
    }

    public boolean is(int mm, CallKind callKind) {
        return kind[mm] == callKind.ordinal();
    }

    /** The next PTE to handle, the address of a fault, or the start of the range of a zap, mremap or collapse. */
    public @VpnNo int va(int mm) {
        return va[mm];
    }

    /** The last PTE, of a zap, an mprotect or a collapse. */
    public @VpnNo int last(int mm) {
        return lastOrNext[mm];
    }

    /** The page on which a fault, collapse or ptrace write holds a reference. A swap-in may have {@link Ids#NO_PFN}. */
    public @PfnNo int page(int mm) {
        return page[mm];
    }

    public void end(int mm) {
        begin(mm, CallKind.NONE, UNUSED_VPN);
    }

    private void begin(int mm, CallKind callKind, @VpnNo int at) {
        countOfKind[kind[mm]]--;
        countOfKind[callKind.ordinal()]++;
        kind[mm] = (byte) callKind.ordinal();
        va[mm] = at;
        lastOrNext[mm] = UNUSED_VPN;
        reason[mm] = 0;
        child[mm] = 0;
        flag[mm] = 0;
        sourceOrBlock[mm] = UNUSED_PFN;
        page[mm] = UNUSED_PFN;
        slot[mm] = UNUSED_SLOT;
        to[mm] = UNUSED_VPN;
        lenOrTries[mm] = 0;
        size[mm] = 0;
    }

    private static byte toFlag(boolean value) {
        return (byte) (value ? 1 : 0);
    }

    // ---- zap: munmap, exit or MADV_DONTNEED clears the PTEs of a range

    public void recordZap(int mm, @VpnNo int first, @VpnNo int lastVa, ZapReason why) {
        begin(mm, CallKind.ZAPPING, first);
        lastOrNext[mm] = lastVa;
        reason[mm] = (byte) why.ordinal();
    }

    public ZapReason reason(int mm) {
        return ZAP_REASONS[reason[mm]];
    }

    // ---- fork

    public void recordFork(int mm, int childMm, @VpnNo int next) {
        begin(mm, CallKind.FORKING, next);
        child[mm] = childMm;
    }

    public int child(int mm) {
        return child[mm];
    }

    // ---- mprotect

    /**
     * Records an mprotect with PTEs {@code next} to {@code lastVa} remaining. If {@code clearing}, it is clearing the
     * tags at {@code next}.
     */
    public void recordMprotect(int mm, @VpnNo int next, @VpnNo int lastVa, boolean clearing) {
        begin(mm, CallKind.PROTECTING, next);
        lastOrNext[mm] = lastVa;
        flag[mm] = clearing ? CLEARING_TAGS : 0;
    }

    public void setSawUntagged(int mm) {
        flag[mm] = SAW_UNTAGGED;
    }

    /** Whether an mprotect is clearing tags under the page table lock. */
    public boolean isClearingTags(int mm) {
        return is(mm, CallKind.PROTECTING) && flag[mm] == CLEARING_TAGS;
    }

    /** Whether an mprotect has found its next page untagged, and holds the page table lock, but is not clearing yet. */
    public boolean sawUntagged(int mm) {
        return is(mm, CallKind.PROTECTING) && flag[mm] == SAW_UNTAGGED;
    }

    // ---- mremap

    /**
     * Records an mremap of {@code pages} pages at {@code at} to {@code newSize} pages at {@code destination}.
     *
     * @param next the next PTE to move, or {@link Ids#NO_VPN} while the call is still unmapping the destination and
     *     the truncated tail, which is the part of the old range beyond the new size
     * @param rollingBack whether the call has failed, and is moving the PTEs back
     */
    public void recordMremap(
            int mm,
            @VpnNo int at,
            int pages,
            @VpnNo int destination,
            int newSize,
            @VpnNo int next,
            boolean rollingBack) {
        begin(mm, CallKind.MOVING, at);
        lenOrTries[mm] = pages;
        to[mm] = destination;
        size[mm] = newSize;
        lastOrNext[mm] = next;
        flag[mm] = toFlag(rollingBack);
    }

    public @VpnNo int mremapNext(int mm) {
        return lastOrNext[mm];
    }

    public @VpnNo int mremapDestination(int mm) {
        return to[mm];
    }

    /** The old length of mremap, in pages. */
    public int mremapOldLength(int mm) {
        return lenOrTries[mm];
    }

    /** The new length of mremap, in pages. */
    public int mremapNewLength(int mm) {
        return size[mm];
    }

    public boolean rollingBack(int mm) {
        return is(mm, CallKind.MOVING) && flag[mm] != 0;
    }

    // ---- copy-on-write fault

    /**
     * Records a COW fault that has copied a page and has yet to map the copy. The fault holds a reference on both
     * pages.
     *
     * @param unshare whether the fault only makes the page exclusive ({@code FAULT_FLAG_UNSHARE}), without a write
     */
    public void recordCowFault(int mm, @VpnNo int at, @PfnNo int original, @PfnNo int copy, boolean unshare) {
        begin(mm, CallKind.COPYING, at);
        sourceOrBlock[mm] = original;
        page[mm] = copy;
        flag[mm] = toFlag(unshare);
    }

    public @PfnNo int cowSource(int mm) {
        return sourceOrBlock[mm];
    }

    /** Whether a COW fault has {@code FAULT_FLAG_UNSHARE}. */
    public boolean isUnshareFault(int mm) {
        return is(mm, CallKind.COPYING) && flag[mm] != 0;
    }

    // ---- fault on a swap entry

    /**
     * @param held the page on which the fault has a reference, or {@link Ids#NO_PFN} if it has no page yet
     * @param bypass whether the page was read without adding it to the swap cache
     */
    public void recordSwapIn(int mm, @VpnNo int at, @SlotNo int swapSlot, @PfnNo int held, boolean bypass) {
        begin(mm, CallKind.SWAPPING_IN, at);
        slot[mm] = swapSlot;
        page[mm] = held;
        flag[mm] = toFlag(bypass);
    }

    /**
     * Records the last phase of a fault on a swap entry: the slot is freed, and the PTE for {@code held} is not set
     * yet.
     */
    public void recordPteInstall(int mm, @VpnNo int at, @SlotNo int swapSlot, @PfnNo int held) {
        begin(mm, CallKind.INSTALLING, at);
        slot[mm] = swapSlot;
        page[mm] = held;
    }

    public @SlotNo int slot(int mm) {
        return slot[mm];
    }

    public boolean bypassedSwapCache(int mm) {
        return is(mm, CallKind.SWAPPING_IN) && flag[mm] != 0;
    }

    // ---- THP collapse

    /** Records khugepaged's collapse of the pages from {@code first} to {@code lastVa}. */
    public void recordCollapse(int mm, @VpnNo int first, @VpnNo int lastVa, @PfnNo int folio, boolean copied) {
        begin(mm, CallKind.COLLAPSING, first);
        lastOrNext[mm] = lastVa;
        page[mm] = folio;
        flag[mm] = toFlag(copied);
    }

    public boolean copied(int mm) {
        return is(mm, CallKind.COLLAPSING) && flag[mm] != 0;
    }

    // ---- ptrace write

    /** Records a debugger's write to memory tags ({@code PTRACE_POKEMTETAGS}). */
    public void recordTagPoke(int mm, @PfnNo int held) {
        begin(mm, CallKind.POKING, UNUSED_VPN);
        page[mm] = held;
    }

    // ---- fault that reserves tag storage

    /**
     * Records a page fault that is reserving tag storage.
     *
     * @param block the first PFN of the first block to reserve
     * @param allocating whether the fault has just allocated the folio, which is thus not mapped yet
     */
    public void recordReservation(int mm, @VpnNo int at, @PfnNo int held, @PfnNo int block, boolean allocating) {
        begin(mm, CallKind.RESERVING, at);
        page[mm] = held;
        sourceOrBlock[mm] = block;
        flag[mm] = toFlag(allocating);
    }

    public void recordNextBlock(int mm, @PfnNo int block, int tries) {
        sourceOrBlock[mm] = block;
        lenOrTries[mm] = tries;
    }

    public boolean allocating(int mm) {
        return is(mm, CallKind.RESERVING) && flag[mm] != 0;
    }

    public @PfnNo int blockToReserve(int mm) {
        return sourceOrBlock[mm];
    }

    public int failedAttempts(int mm) {
        return lenOrTries[mm];
    }

    public boolean anyReserving() {
        return countOfKind[CallKind.RESERVING.ordinal()] > 0;
    }

    // ---- locks held by calls in progress

    /** Whether the address space is a child that fork has not finished. */
    public boolean beingForked(int mm) {
        for (int parent = 0; countOfKind[CallKind.FORKING.ordinal()] > 0 && parent < kind.length; parent++) {
            if (is(parent, CallKind.FORKING) && child[parent] == mm) {
                return true;
            }
        }
        return false;
    }

    /** Whether a call in progress holds {@code mmap_lock} for reading or writing. */
    public boolean mmapLocked(int mm) {
        return !is(mm, CallKind.NONE) || beingForked(mm);
    }

    /** Whether {@code mmap_lock} is held for writing. */
    public boolean writeLocked(int mm) {
        boolean holdsWriteLock = switch (kind(mm)) {
            // munmap and exit take the write lock, but MADV_DONTNEED takes only the read lock.
            case ZAPPING -> reason(mm) != ZapReason.DONTNEED;
            case FORKING, PROTECTING, MOVING, COLLAPSING -> true;
            case NONE, COPYING, SWAPPING_IN, INSTALLING, POKING, RESERVING -> false;
        };
        return holdsWriteLock || beingForked(mm);
    }

    /** Whether a call in progress holds the page table lock of this PTE. */
    public boolean pteLocked(int mm, @VpnNo int at) {
        boolean collapsing = is(mm, CallKind.COLLAPSING) && at >= va[mm] && at <= lastOrNext[mm];
        boolean initialisingTags = (isClearingTags(mm) || sawUntagged(mm)) && va[mm] == at;
        return collapsing || initialisingTags;
    }

    // ---- self-check and snapshots

    public String malformed(int mm, Geometry geometry) {
        return CallSelfCheck.malformed(this, mm, geometry);
    }

    public void save(Snapshot.Writer out) {
        for (int mm = 0; mm < kind.length; mm++) {
            out.putByte(kind[mm]);
            if (!is(mm, CallKind.NONE)) {
                out.putInt(va[mm]);
                out.putInt(lastOrNext[mm]);
                out.putByte(reason[mm]);
                out.putInt(child[mm]);
                out.putByte(flag[mm]);
                out.putInt(sourceOrBlock[mm]);
                out.putInt(page[mm]);
                out.putInt(slot[mm]);
                out.putInt(to[mm]);
                out.putInt(lenOrTries[mm]);
                out.putInt(size[mm]);
            }
        }
    }

    public void load(Snapshot.Reader in) {
        for (int mm = 0; mm < kind.length; mm++) {
            CallKind saved = CALL_KINDS[in.getByte()];
            // If the kind changes, begin() updates the counts and zeroes the fields. Otherwise neither is
            // needed: the fields of NONE are 0 already, and the fields of other kinds are overwritten below.
            if (!is(mm, saved)) {
                begin(mm, saved, UNUSED_VPN);
            }
            if (saved != CallKind.NONE) {
                va[mm] = Ids.vpn(in.getInt());
                lastOrNext[mm] = Ids.vpn(in.getInt());
                reason[mm] = in.getByte();
                child[mm] = in.getInt();
                flag[mm] = in.getByte();
                sourceOrBlock[mm] = Ids.pfn(in.getInt());
                page[mm] = Ids.pfn(in.getInt());
                slot[mm] = Ids.slot(in.getInt());
                to[mm] = Ids.vpn(in.getInt());
                lenOrTries[mm] = in.getInt();
                size[mm] = in.getInt();
            }
        }
    }
}
