package dev.pagetwin.impl.mm;

import dev.pagetwin.impl.Geometry;
import dev.pagetwin.impl.Ids;
import dev.pagetwin.impl.Snapshot;
import dev.pagetwin.spec.id.PfnNo;
import dev.pagetwin.spec.id.SlotNo;
import dev.pagetwin.spec.id.VpnNo;
import dev.pagetwin.spec.id.ZapReason;

/**
 * Remembers the system call or page fault that is in progress in each address space. Both are named <em>calls</em>
 * here, and an address space has at most one. A call may take several <em>steps</em>, pieces of kernel code that run
 * without interruption, such as copying one PTE. Between its steps, the call keeps its local variables here.
 * {@code mm} is the number of an address space, and addresses are page numbers.
 *
 * <p>Each field is an array indexed by address space. The kinds of call share the fields, like the members of a C
 * union. Each kind has a method that writes its fields, and queries that read them, so two queries may read the same
 * field. Unused fields are 0, because the checker compares saved copies of the kernel's state (snapshots) byte by byte.
 *
 * <p>These are the fields that each kind of call uses, and what they then hold:
 *
 * <pre>
 * kind         the call       va         lastOrNext  page       sourceOrBlock  flag          other fields
 * ZAPPING      munmap etc.    first PTE  last PTE                                            reason
 * FORKING      fork           next PTE                                                       child
 * PROTECTING   mprotect       next PTE   last PTE                              tag clearing
 * MOVING       mremap         old start  next PTE                              rollingBack   to, lenOrTries, size
 * COPYING      COW fault      address                the copy   the original   unshare
 * SWAPPING_IN  swap fault     address                page, or -1               bypass        slot
 * INSTALLING   its last part  address                page                                    slot
 * COLLAPSING   THP collapse   first PTE  last PTE    new folio                 copied
 * POKING       ptrace write                          page
 * RESERVING    tag fault      address                page       block          allocating    lenOrTries
 * </pre>
 *
 * <p>For example, {@link #fork} records the child and the next PTE to copy. Each later step of the fork reads them with
 * {@link #child} and {@link #va}, copies that PTE, and calls {@code fork} again with the address of the following PTE.
 * After the last PTE, it calls {@link #end} instead.
 *
 * <p>A <em>zap</em> clears the PTEs of a range, for munmap, exit or {@code MADV_DONTNEED}. On some machines, the memory
 * for a page's tags, a <em>tag storage block</em>, holds ordinary data until it is needed. A "tag fault" then
 * <em>reserves</em> the block, by migrating that data away.
 */
public final class Calls {
    /** The maximum number of attempts to reserve a tag storage block. */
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

    private static final CallKind[] CALL_KINDS = CallKind.values();
    private static final ZapReason[] ZAP_REASONS = ZapReason.values();

    // The 0 of an unused field, for each type of number. These differ from Ids.NO_PFN and its like, which are -1.
    private static final @PfnNo int UNUSED_PFN = Ids.pfn(0);
    private static final @SlotNo int UNUSED_SLOT = Ids.slot(0);
    private static final @VpnNo int UNUSED_VPN = Ids.vpn(0);

    /** The ordinal of the call's {@link CallKind}. */
    private final byte[] kind;

    /** The next PTE, the start of the range, or the address of the fault. */
    private final @VpnNo int[] va;

    /** The last PTE of the range. For mremap, the next PTE to move. */
    private final @VpnNo int[] lastOrNext;

    /** The ordinal of a zap's {@link ZapReason}. */
    private final byte[] reason;

    /** The address space that a fork creates. */
    private final int[] child;

    /**
     * For most kinds of call, a boolean, which has its own query: {@link #rollingBack}, {@link #copied}, {@link
     * #bypass}, {@link #unshare} or {@link #allocating}. For an mprotect, it is 0, {@link #CLEARING_TAGS} or {@link
     * #SAW_UNTAGGED}.
     */
    private final byte[] flag;

    /** The source page of a COW fault, or the tag storage block that is being reserved. */
    private final @PfnNo int[] sourceOrBlock;

    /** The page on which the call holds a reference. */
    private final @PfnNo int[] page;

    /** The swap slot of a swap-in. */
    private final @SlotNo int[] slot;

    /** The destination of an mremap. */
    private final @VpnNo int[] to;

    /** The old length of an mremap, or the failed attempts to reserve a block. */
    private final int[] lenOrTries;

    /** The new length of an mremap. */
    private final int[] size;

    /** The number of forks in progress. It is usually 0, which lets {@link #beingForked} skip its search. */
    private int forksInProgress;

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
    }

    // ---- recording a call

    /** Ends the call in progress. */
    public void end(int mm) {
        begin(mm, CallKind.NONE, UNUSED_VPN);
    }

    /** Records a zap that has yet to clear the populated PTEs from {@code first} to {@code lastVa}. */
    public void zap(int mm, @VpnNo int first, @VpnNo int lastVa, ZapReason why) {
        begin(mm, CallKind.ZAPPING, first);
        lastOrNext[mm] = lastVa;
        reason[mm] = (byte) why.ordinal();
    }

    /** Records a fork that has yet to copy the populated PTEs from {@code next} on to the child. */
    public void fork(int mm, int childMm, @VpnNo int next) {
        begin(mm, CallKind.FORKING, next);
        child[mm] = childMm;
    }

    /**
     * Records an mprotect with PTEs {@code next} to {@code lastVa} remaining. If {@code clearing}, it is clearing the
     * tags at {@code next}.
     */
    public void protect(int mm, @VpnNo int next, @VpnNo int lastVa, boolean clearing) {
        begin(mm, CallKind.PROTECTING, next);
        lastOrNext[mm] = lastVa;
        flag[mm] = clearing ? CLEARING_TAGS : 0;
    }

    /** Records that an mprotect has found its next page untagged. */
    public void setSawUntagged(int mm) {
        flag[mm] = SAW_UNTAGGED;
    }

    /**
     * Records an mremap of {@code pages} pages at {@code at} to {@code newSize} pages at {@code destination}.
     *
     * @param next the next PTE to move, or {@link Ids#NO_VPN} while the call is still unmapping the destination and
     *     the truncated tail, which is the part of the old range beyond the new size
     * @param back whether the call has failed, and is moving the PTEs back
     */
    public void move(
            int mm, @VpnNo int at, int pages, @VpnNo int destination, int newSize, @VpnNo int next, boolean back) {
        begin(mm, CallKind.MOVING, at);
        lenOrTries[mm] = pages;
        to[mm] = destination;
        size[mm] = newSize;
        lastOrNext[mm] = next;
        flag[mm] = toFlag(back);
    }

    /**
     * Records a copy-on-write (COW) fault that has copied a page and has yet to map the copy. The fault holds a
     * reference on both pages.
     *
     * @param unshare whether the fault only makes the page exclusive ({@code FAULT_FLAG_UNSHARE}), without a write
     */
    public void copy(int mm, @VpnNo int at, @PfnNo int original, @PfnNo int copy, boolean unshare) {
        begin(mm, CallKind.COPYING, at);
        sourceOrBlock[mm] = original;
        page[mm] = copy;
        flag[mm] = toFlag(unshare);
    }

    /**
     * Records a debugger's write to memory tags ({@code PTRACE_POKEMTETAGS}).
     *
     * @param held the page that is written, on which the call has a reference
     */
    public void poke(int mm, @PfnNo int held) {
        begin(mm, CallKind.POKING, UNUSED_VPN);
        page[mm] = held;
    }

    /**
     * Records a page fault that is reserving tag storage.
     *
     * @param held the page that needs the storage, on which the fault has a reference
     * @param block the first PFN of the first block to reserve
     * @param allocating whether the fault has just allocated the folio, which is thus not mapped yet
     */
    public void reserve(int mm, @VpnNo int at, @PfnNo int held, @PfnNo int block, boolean allocating) {
        begin(mm, CallKind.RESERVING, at);
        page[mm] = held;
        sourceOrBlock[mm] = block;
        flag[mm] = toFlag(allocating);
    }

    /**
     * Records the block that a tag storage reservation works on next, and how many attempts to reserve that block have
     * failed.
     */
    public void reserveNext(int mm, @PfnNo int block, int tries) {
        sourceOrBlock[mm] = block;
        lenOrTries[mm] = tries;
    }

    /**
     * Records a fault on a swap entry.
     *
     * @param held the page on which the fault has a reference, or {@link Ids#NO_PFN} if it has no page yet
     * @param bypass whether the page was read without adding it to the swap cache
     */
    public void swapIn(int mm, @VpnNo int at, @SlotNo int swapSlot, @PfnNo int held, boolean bypass) {
        begin(mm, CallKind.SWAPPING_IN, at);
        slot[mm] = swapSlot;
        page[mm] = held;
        flag[mm] = toFlag(bypass);
    }

    /**
     * Records the last phase of a fault on a swap entry: the slot is freed, and the PTE for {@code held} is not set
     * yet.
     */
    public void install(int mm, @VpnNo int at, @SlotNo int swapSlot, @PfnNo int held) {
        begin(mm, CallKind.INSTALLING, at);
        slot[mm] = swapSlot;
        page[mm] = held;
    }

    /**
     * Records khugepaged collapsing the pages from {@code first} to {@code lastVa} into a transparent huge page (THP).
     *
     * @param folio the new huge folio
     * @param copied whether the pages have been copied into that folio
     */
    public void collapse(int mm, @VpnNo int first, @VpnNo int lastVa, @PfnNo int folio, boolean copied) {
        begin(mm, CallKind.COLLAPSING, first);
        lastOrNext[mm] = lastVa;
        page[mm] = folio;
        flag[mm] = toFlag(copied);
    }

    /** Replaces the call in progress with a call of this kind at the address {@code at}. Zeroes all other fields. */
    private void begin(int mm, CallKind callKind, @VpnNo int at) {
        if (is(mm, CallKind.FORKING)) {
            forksInProgress--;
        }
        if (callKind == CallKind.FORKING) {
            forksInProgress++;
        }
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

    // ---- queries

    /** The kind of the call in progress, or {@code NONE}. */
    public CallKind kind(int mm) {
        return CALL_KINDS[kind[mm]];
    }

    public boolean is(int mm, CallKind callKind) {
        return kind[mm] == callKind.ordinal();
    }

    /** The next PTE, or the page of the fault. */
    public @VpnNo int va(int mm) {
        return va[mm];
    }

    /** The last PTE, of a zap, an mprotect or a collapse. */
    public @VpnNo int last(int mm) {
        return lastOrNext[mm];
    }

    /** The next PTE that mremap moves, or {@link Ids#NO_VPN} while it unmaps the destination and truncated tail. */
    public @VpnNo int next(int mm) {
        return lastOrNext[mm];
    }

    /** The destination of mremap. */
    public @VpnNo int to(int mm) {
        return to[mm];
    }

    /** The old length of mremap, in pages. */
    public int len(int mm) {
        return lenOrTries[mm];
    }

    /** The new length of mremap, in pages. */
    public int size(int mm) {
        return size[mm];
    }

    /** Whether mremap is rolling back. */
    public boolean rollingBack(int mm) {
        return is(mm, CallKind.MOVING) && flag[mm] != 0;
    }

    /** Why a zap clears its range: for munmap, exit or {@code MADV_DONTNEED}. */
    public ZapReason reason(int mm) {
        return ZAP_REASONS[reason[mm]];
    }

    /** The address space that a fork creates. */
    public int child(int mm) {
        return child[mm];
    }

    /** Whether an mprotect is clearing tags under the page table lock. */
    public boolean clearing(int mm) {
        return is(mm, CallKind.PROTECTING) && flag[mm] == CLEARING_TAGS;
    }

    /** Whether an mprotect has found its next page untagged, and holds the page table lock, but is not clearing yet. */
    public boolean sawUntagged(int mm) {
        return is(mm, CallKind.PROTECTING) && flag[mm] == SAW_UNTAGGED;
    }

    /** Whether a THP collapse has copied its source pages. */
    public boolean copied(int mm) {
        return is(mm, CallKind.COLLAPSING) && flag[mm] != 0;
    }

    /** Whether a swap-in bypassed the swap cache. */
    public boolean bypass(int mm) {
        return is(mm, CallKind.SWAPPING_IN) && flag[mm] != 0;
    }

    /** Whether a COW fault has {@code FAULT_FLAG_UNSHARE}. */
    public boolean unshare(int mm) {
        return is(mm, CallKind.COPYING) && flag[mm] != 0;
    }

    /** The source page of a COW fault. */
    public @PfnNo int from(int mm) {
        return sourceOrBlock[mm];
    }

    /** The new page of a COW fault or THP collapse, or the page that a swap-in holds, or {@link Ids#NO_PFN}. */
    public @PfnNo int page(int mm) {
        return page[mm];
    }

    /** The slot of a swap-in. */
    public @SlotNo int slot(int mm) {
        return slot[mm];
    }

    /** Whether a tag storage reservation is for a new folio, which is not mapped yet. */
    public boolean allocating(int mm) {
        return is(mm, CallKind.RESERVING) && flag[mm] != 0;
    }

    /** The first PFN of the tag storage block being reserved. */
    public @PfnNo int block(int mm) {
        return sourceOrBlock[mm];
    }

    /** The number of failed attempts to reserve the tag storage block. */
    public int tries(int mm) {
        return lenOrTries[mm];
    }

    /** Whether any address space is reserving tag storage. */
    public boolean anyReserving() {
        for (int mm = 0; mm < kind.length; mm++) {
            if (is(mm, CallKind.RESERVING)) {
                return true;
            }
        }
        return false;
    }

    // ---- locks held by calls in progress

    /** Whether the address space is a child that fork has not finished. */
    public boolean beingForked(int mm) {
        for (int parent = 0; forksInProgress > 0 && parent < kind.length; parent++) {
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
        boolean initialisingTags = (clearing(mm) || sawUntagged(mm)) && va[mm] == at;
        return collapsing || initialisingTags;
    }

    // ---- self-check

    /** Describes an invalid field of the call, or returns an empty string. */
    public String malformed(int mm, Geometry geometry) {
        if (!isIndex(kind[mm], CALL_KINDS.length) || !isIndex(reason[mm], ZAP_REASONS.length)) {
            return "the call is of no known kind";
        }
        if (!argumentsAreInRange(mm, geometry)) {
            return "the call has an out-of-range argument";
        }
        boolean isMremap = is(mm, CallKind.MOVING);
        boolean usesLen = isMremap || is(mm, CallKind.RESERVING);
        boolean hasStrayLen = !usesLen && lenOrTries[mm] != 0;
        // Only an mremap may have NO_VPN, which is negative, in lastOrNext.
        boolean hasMremapField = lastOrNext[mm] < 0 || to[mm] != 0 || hasStrayLen || size[mm] != 0;
        if (!isMremap && hasMremapField) {
            return "the call has a field of an mremap";
        }
        return unusedFieldsAreZero(mm) ? "" : "the call has a field that its kind does not use";
    }

    /** Whether each field is within the geometry. {@link #lastOrNext} and {@link #page} may also be -1, for "none". */
    private boolean argumentsAreInRange(int mm, Geometry geometry) {
        // The limits are exclusive. lenOrTries holds the failed attempts of a reservation, or else the length of an
        // mremap, which may be the whole address space.
        int lenLimit = is(mm, CallKind.RESERVING) ? MAX_TRIES : geometry.vas() + 1;
        boolean isFlagValid = flag[mm] == 0 || flag[mm] == 1 || sawUntagged(mm);
        return isIndex(va[mm], geometry.vas())
                && isIndexOrNone(lastOrNext[mm], geometry.vas())
                && isIndex(child[mm], geometry.mms())
                && isFlagValid
                && isIndex(sourceOrBlock[mm], geometry.frames())
                && isIndexOrNone(page[mm], geometry.frames())
                && isIndex(slot[mm], geometry.slots())
                && isIndex(to[mm], geometry.vas())
                && isIndex(lenOrTries[mm], lenLimit)
                && isIndex(size[mm], geometry.vas() + 1);
    }

    /** Whether each field that the kind of call does not use is 0, and a call that must hold a page has one. */
    private boolean unusedFieldsAreZero(int mm) {
        return switch (kind(mm)) {
            case NONE -> va[mm] == 0 && noLast(mm) && noReason(mm) && noChild(mm) && noFlag(mm) && noPagesOrSlot(mm);
            case ZAPPING -> noChild(mm) && noFlag(mm) && noPagesOrSlot(mm);
            case FORKING -> noLast(mm) && noReason(mm) && noFlag(mm) && noPagesOrSlot(mm);
            case PROTECTING, MOVING -> noReason(mm) && noChild(mm) && noPagesOrSlot(mm);
            case COPYING -> noLast(mm) && noReason(mm) && noChild(mm) && noSlot(mm) && holdsPage(mm);
            case COLLAPSING -> noReason(mm) && noChild(mm) && noSourceOrBlock(mm) && noSlot(mm) && holdsPage(mm);
            case SWAPPING_IN -> noLast(mm) && noReason(mm) && noChild(mm) && noSourceOrBlock(mm);
            case INSTALLING ->
                noLast(mm) && noReason(mm) && noChild(mm) && noFlag(mm) && noSourceOrBlock(mm) && holdsPage(mm);
            case RESERVING -> noLast(mm) && noReason(mm) && noChild(mm) && noSlot(mm) && holdsPage(mm);
            case POKING ->
                noLast(mm)
                        && noReason(mm)
                        && noChild(mm)
                        && noFlag(mm)
                        && noSlot(mm)
                        && noSourceOrBlock(mm)
                        && holdsPage(mm)
                        && va[mm] == 0;
        };
    }

    private static boolean isIndex(int value, int count) {
        return value >= 0 && value < count;
    }

    private static boolean isIndexOrNone(int value, int count) {
        return value == -1 || isIndex(value, count);
    }

    /** Whether {@link #page} is a real page, not {@link Ids#NO_PFN}. */
    private boolean holdsPage(int mm) {
        return page[mm] >= 0;
    }

    // Each of the following methods says that a field is unused, which means 0.

    private boolean noLast(int mm) {
        return lastOrNext[mm] == 0;
    }

    private boolean noSourceOrBlock(int mm) {
        return sourceOrBlock[mm] == 0;
    }

    private boolean noSlot(int mm) {
        return slot[mm] == 0;
    }

    private boolean noReason(int mm) {
        return reason[mm] == 0;
    }

    private boolean noChild(int mm) {
        return child[mm] == 0;
    }

    private boolean noFlag(int mm) {
        return flag[mm] == 0;
    }

    private boolean noPagesOrSlot(int mm) {
        return noSourceOrBlock(mm) && page[mm] == 0 && noSlot(mm);
    }

    // ---- snapshots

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
            // If the kind changes, begin() updates the count of forks and zeroes the fields. Otherwise neither is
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
