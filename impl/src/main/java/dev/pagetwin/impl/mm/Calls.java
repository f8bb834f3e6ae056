package dev.pagetwin.impl.mm;

import dev.pagetwin.impl.Geometry;
import dev.pagetwin.impl.Ids;
import dev.pagetwin.impl.Snapshot;
import dev.pagetwin.spec.id.PfnNo;
import dev.pagetwin.spec.id.SlotNo;
import dev.pagetwin.spec.id.VpnNo;
import dev.pagetwin.spec.id.ZapReason;

/**
 * The system call or page fault that is in progress in each address space, at most one. A call that takes several steps
 * keeps its local variables here between them.
 *
 * <p>Each field is an array indexed by address space, and the kinds of call share the fields. A method under
 * "transitions" starts or advances one kind of call, and shows which fields that kind uses. A method under "queries"
 * reads a field under the name that it has for that kind. Unused fields are 0, so that equal calls give equal
 * snapshots.
 *
 * <p>For example, {@link #fork} records the child and the next PTE to copy. Each later step of the fork reads them with
 * {@link #child} and {@link #va}, copies that PTE, and calls {@code fork} again with the address of the following PTE.
 * After the last PTE, it calls {@link #end} instead.
 *
 * <p>A <em>zap</em> clears the PTEs of a range, for munmap, exit or {@code MADV_DONTNEED}. To <em>reserve</em> a tag
 * storage block is to empty it of data, so that it can hold the memory tags of a page.
 */
public final class Calls {
    /** The maximum number of attempts to reserve a tag storage block. */
    public static final int MAX_TRIES = 3;

    /** The value of {@link #flag} in an mprotect that is clearing the tags of its next page. */
    private static final byte CLEARING = 1;

    /** The value of {@link #flag} in an mprotect that has found its next page untagged. */
    private static final byte SAW_UNTAGGED = 2;

    private static final CallKind[] KINDS = CallKind.values();
    private static final ZapReason[] REASONS = ZapReason.values();
    private static final @PfnNo int UNUSED_PFN = Ids.pfn(0);
    private static final @SlotNo int UNUSED_SLOT = Ids.slot(0);
    private static final @VpnNo int UNUSED_VPN = Ids.vpn(0);

    /** The ordinal of the call's {@link CallKind}. */
    private final byte[] kind;

    /** The next PTE, the start of the range, or the address of the fault. */
    private final @VpnNo int[] va;

    /** The last PTE of the range. For mremap, the next PTE to move. */
    private final @VpnNo int[] last;

    /** The ordinal of a zap's {@link ZapReason}. */
    private final byte[] reason;

    /** The address space that a fork creates. */
    private final int[] child;

    /**
     * For most kinds of call, a boolean whose meaning depends on the kind. For an mprotect, it is 0, {@link #CLEARING}
     * or {@link #SAW_UNTAGGED}.
     */
    private final byte[] flag;

    /** The source page of a COW fault, or the tag storage block that is being reserved. */
    private final @PfnNo int[] from;

    /** The page on which the call holds a reference. */
    private final @PfnNo int[] page;

    /** The swap slot of a swap-in. */
    private final @SlotNo int[] slot;

    /** The destination of an mremap. */
    private final @VpnNo int[] to;

    /** The old length of an mremap, or the failed attempts to reserve a block. */
    private final int[] len;

    /** The new length of an mremap. */
    private final int[] size;

    /** The number of forks in progress. It is usually 0, which lets {@link #beingForked} skip its search. */
    private int forks;

    public Calls(Geometry geometry) {
        int n = geometry.mms();
        kind = new byte[n];
        va = new @VpnNo int[n];
        last = new @VpnNo int[n];
        reason = new byte[n];
        child = new int[n];
        flag = new byte[n];
        from = new @PfnNo int[n];
        page = new @PfnNo int[n];
        slot = new @SlotNo int[n];
        to = new @VpnNo int[n];
        len = new int[n];
        size = new int[n];
    }

    // ---- transitions

    /** Ends the call in progress. */
    public void end(int mm) {
        begin(mm, CallKind.NONE, UNUSED_VPN);
    }

    /** Records a zap that has yet to clear the populated PTEs from {@code first} to {@code lastVa}. */
    public void zap(int mm, @VpnNo int first, @VpnNo int lastVa, ZapReason why) {
        begin(mm, CallKind.ZAPPING, first);
        last[mm] = lastVa;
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
        last[mm] = lastVa;
        flag[mm] = clearing ? CLEARING : 0;
    }

    /** Records that an mprotect has found its next page untagged. */
    public void setSawUntagged(int mm) {
        flag[mm] = SAW_UNTAGGED;
    }

    /**
     * Records an mremap of {@code pages} pages at {@code at} to {@code newSize} pages at {@code destination}.
     *
     * @param next the next PTE to move, or {@link Ids#NO_VPN} while unmapping the destination and truncated tail
     * @param back whether a failed call is rolling back
     */
    public void move(
            int mm, @VpnNo int at, int pages, @VpnNo int destination, int newSize, @VpnNo int next, boolean back) {
        begin(mm, CallKind.MOVING, at);
        len[mm] = pages;
        to[mm] = destination;
        size[mm] = newSize;
        last[mm] = next;
        flag[mm] = toFlag(back);
    }

    /** Records a COW or unshare fault that has yet to map its copy. It holds a reference on both pages. */
    public void copy(int mm, @VpnNo int at, @PfnNo int original, @PfnNo int copy, boolean unshare) {
        begin(mm, CallKind.COPYING, at);
        from[mm] = original;
        page[mm] = copy;
        flag[mm] = toFlag(unshare);
    }

    /** Records a {@code PTRACE_POKEMTETAGS} and the page it holds. */
    public void poke(int mm, @PfnNo int held) {
        begin(mm, CallKind.POKING, UNUSED_VPN);
        page[mm] = held;
    }

    /** Records a tag storage reservation: the held page, its first block, and whether the folio is new. */
    public void reserve(int mm, @VpnNo int at, @PfnNo int held, @PfnNo int block, boolean allocating) {
        begin(mm, CallKind.RESERVING, at);
        page[mm] = held;
        from[mm] = block;
        flag[mm] = toFlag(allocating);
    }

    /**
     * Records the block that a tag storage reservation works on next, and how many attempts to reserve that block have
     * failed.
     */
    public void reserveNext(int mm, @PfnNo int block, int tries) {
        from[mm] = block;
        len[mm] = tries;
    }

    /** Records a swap-in: the held page or {@link Ids#NO_PFN}, and whether it bypassed the swap cache. */
    public void swapIn(int mm, @VpnNo int at, @SlotNo int swapSlot, @PfnNo int held, boolean bypass) {
        begin(mm, CallKind.SWAPPING_IN, at);
        slot[mm] = swapSlot;
        page[mm] = held;
        flag[mm] = toFlag(bypass);
    }

    /** Records a swap-in that has freed its slot and has yet to map the held page. */
    public void install(int mm, @VpnNo int at, @SlotNo int swapSlot, @PfnNo int held) {
        begin(mm, CallKind.INSTALLING, at);
        slot[mm] = swapSlot;
        page[mm] = held;
    }

    /** Records a THP collapse: its range, the new folio it holds, and whether the copy is done. */
    public void collapse(int mm, @VpnNo int first, @VpnNo int lastVa, @PfnNo int folio, boolean copied) {
        begin(mm, CallKind.COLLAPSING, first);
        last[mm] = lastVa;
        page[mm] = folio;
        flag[mm] = toFlag(copied);
    }

    /** Replaces the call in progress with one of this kind, whose other fields are all 0. */
    private void begin(int mm, CallKind callKind, @VpnNo int at) {
        if (is(mm, CallKind.FORKING)) {
            forks--;
        }
        if (callKind == CallKind.FORKING) {
            forks++;
        }
        kind[mm] = (byte) callKind.ordinal();
        va[mm] = at;
        last[mm] = UNUSED_VPN;
        reason[mm] = 0;
        child[mm] = 0;
        flag[mm] = 0;
        from[mm] = UNUSED_PFN;
        page[mm] = UNUSED_PFN;
        slot[mm] = UNUSED_SLOT;
        to[mm] = UNUSED_VPN;
        len[mm] = 0;
        size[mm] = 0;
    }

    private static byte toFlag(boolean value) {
        return (byte) (value ? 1 : 0);
    }

    // ---- queries

    public CallKind kind(int mm) {
        return KINDS[kind[mm]];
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
        return last[mm];
    }

    /** The next PTE that mremap moves, or {@link Ids#NO_VPN} while it unmaps the destination and truncated tail. */
    public @VpnNo int next(int mm) {
        return last[mm];
    }

    /** The destination of mremap. */
    public @VpnNo int to(int mm) {
        return to[mm];
    }

    /** The old length of mremap, in pages. */
    public int len(int mm) {
        return len[mm];
    }

    /** The new length of mremap, in pages. */
    public int size(int mm) {
        return size[mm];
    }

    /** Whether mremap is rolling back. */
    public boolean rollingBack(int mm) {
        return is(mm, CallKind.MOVING) && flag[mm] != 0;
    }

    public ZapReason reason(int mm) {
        return REASONS[reason[mm]];
    }

    public int child(int mm) {
        return child[mm];
    }

    /** Whether an mprotect is clearing tags under the page table lock. */
    public boolean clearing(int mm) {
        return is(mm, CallKind.PROTECTING) && flag[mm] == CLEARING;
    }

    /** Whether an mprotect has found its next page untagged, and holds only the page table lock so far. */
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
        return from[mm];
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
        return from[mm];
    }

    /** The number of failed attempts to reserve the tag storage block. */
    public int tries(int mm) {
        return len[mm];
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
        for (int parent = 0; forks > 0 && parent < kind.length; parent++) {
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
            case ZAPPING -> reason(mm) != ZapReason.DONTNEED;
            case FORKING, PROTECTING, MOVING, COLLAPSING -> true;
            case NONE, COPYING, SWAPPING_IN, INSTALLING, POKING, RESERVING -> false;
        };
        return holdsWriteLock || beingForked(mm);
    }

    /** Whether a call in progress holds the page table lock of this PTE. */
    public boolean pteLocked(int mm, @VpnNo int at) {
        boolean collapsing = is(mm, CallKind.COLLAPSING) && at >= va[mm] && at <= last[mm];
        boolean initialisingTags = (clearing(mm) || sawUntagged(mm)) && va[mm] == at;
        return collapsing || initialisingTags;
    }

    // ---- representation invariant

    /** Describes an invalid field of the call, or returns an empty string. */
    public String malformed(int mm, Geometry geometry) {
        if (kind[mm] < 0 || kind[mm] >= KINDS.length || reason[mm] < 0 || reason[mm] >= REASONS.length) {
            return "the call is of no known kind";
        }
        if (!argumentsAreInRange(mm, geometry)) {
            return "the call has an out-of-range argument";
        }
        boolean isMremap = is(mm, CallKind.MOVING);
        boolean usesLen = isMremap || is(mm, CallKind.RESERVING);
        // Only an mremap may have NO_VPN, which is negative, in "last".
        boolean hasMremapField = last[mm] < 0 || to[mm] != 0 || (!usesLen && len[mm] != 0) || size[mm] != 0;
        if (!isMremap && hasMremapField) {
            return "the call has a field of an mremap";
        }
        return unusedFieldsAreZero(mm) ? "" : "the call has a field that its kind does not use";
    }

    /** Whether each field is within the geometry. {@link #last} and {@link #page} may also be -1, for "none". */
    private boolean argumentsAreInRange(int mm, Geometry geometry) {
        // A reservation uses "len" for its failed attempts. An mremap's length may be the whole address space.
        int lenLimit = is(mm, CallKind.RESERVING) ? MAX_TRIES : geometry.vas() + 1;
        return isIndex(va[mm], geometry.vas())
                && isIndexOrNone(last[mm], geometry.vas())
                && isIndex(child[mm], geometry.mms())
                && (flag[mm] == 0 || flag[mm] == 1 || sawUntagged(mm))
                && isIndex(from[mm], geometry.frames())
                && isIndexOrNone(page[mm], geometry.frames())
                && isIndex(slot[mm], geometry.slots())
                && isIndex(to[mm], geometry.vas())
                && isIndex(len[mm], lenLimit)
                && isIndex(size[mm], geometry.vas() + 1);
    }

    /** Whether each field that the kind of call does not use is 0, and a call that must hold a page has one. */
    private boolean unusedFieldsAreZero(int mm) {
        return switch (kind(mm)) {
            case NONE -> va[mm] == 0 && last[mm] == 0 && noReason(mm) && noChild(mm) && noFlag(mm) && noPages(mm);
            case ZAPPING -> noChild(mm) && noFlag(mm) && noPages(mm);
            case FORKING -> last[mm] == 0 && noReason(mm) && noFlag(mm) && noPages(mm);
            case PROTECTING, MOVING -> noReason(mm) && noChild(mm) && noPages(mm);
            case COPYING -> last[mm] == 0 && noReason(mm) && noChild(mm) && slot[mm] == 0 && holdsPage(mm);
            case COLLAPSING -> noReason(mm) && noChild(mm) && from[mm] == 0 && slot[mm] == 0 && holdsPage(mm);
            case SWAPPING_IN -> last[mm] == 0 && noReason(mm) && noChild(mm) && from[mm] == 0;
            case INSTALLING ->
                last[mm] == 0 && noReason(mm) && noChild(mm) && noFlag(mm) && from[mm] == 0 && holdsPage(mm);
            case RESERVING -> last[mm] == 0 && noReason(mm) && noChild(mm) && slot[mm] == 0 && holdsPage(mm);
            case POKING ->
                last[mm] == 0
                        && noReason(mm)
                        && noChild(mm)
                        && noFlag(mm)
                        && slot[mm] == 0
                        && from[mm] == 0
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

    private boolean holdsPage(int mm) {
        return page[mm] >= 0;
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

    private boolean noPages(int mm) {
        return from[mm] == 0 && page[mm] == 0 && slot[mm] == 0;
    }

    // ---- snapshots

    public void save(Snapshot.Writer out) {
        for (int mm = 0; mm < kind.length; mm++) {
            out.putByte(kind[mm]);
            if (!is(mm, CallKind.NONE)) {
                out.putInt(va[mm]);
                out.putInt(last[mm]);
                out.putByte(reason[mm]);
                out.putInt(child[mm]);
                out.putByte(flag[mm]);
                out.putInt(from[mm]);
                out.putInt(page[mm]);
                out.putInt(slot[mm]);
                out.putInt(to[mm]);
                out.putInt(len[mm]);
                out.putInt(size[mm]);
            }
        }
    }

    public void load(Snapshot.Reader in) {
        for (int mm = 0; mm < kind.length; mm++) {
            CallKind saved = KINDS[in.getByte()];
            // begin() keeps the count of forks right, and zeroes the fields. An unchanged kind needs neither.
            if (!is(mm, saved)) {
                begin(mm, saved, UNUSED_VPN);
            }
            if (saved != CallKind.NONE) {
                va[mm] = Ids.vpn(in.getInt());
                last[mm] = Ids.vpn(in.getInt());
                reason[mm] = in.getByte();
                child[mm] = in.getInt();
                flag[mm] = in.getByte();
                from[mm] = Ids.pfn(in.getInt());
                page[mm] = Ids.pfn(in.getInt());
                slot[mm] = Ids.slot(in.getInt());
                to[mm] = Ids.vpn(in.getInt());
                len[mm] = in.getInt();
                size[mm] = in.getInt();
            }
        }
    }
}
