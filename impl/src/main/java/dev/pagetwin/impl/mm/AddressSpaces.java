package dev.pagetwin.impl.mm;

import dev.pagetwin.impl.Geometry;
import dev.pagetwin.impl.Ids;
import dev.pagetwin.impl.RepError;
import dev.pagetwin.impl.Snapshot;
import dev.pagetwin.impl.SparseIntArray;
import dev.pagetwin.spec.id.PfnNo;
import dev.pagetwin.spec.id.VpnNo;
import java.util.Arrays;
import java.util.Objects;

/**
 * All address spaces ({@code mm_struct}): their VMAs, page tables and pins.
 *
 * <p>An address space is identified by a number, {@code mm}, and a virtual page in it by another, {@code va}. A
 * <em>pin</em> is a reference that {@code pin_user_pages} has taken on the page at an address.
 *
 * <p>There are no VMA objects. Each virtual page has the flags of its VMA, and its offset in the shmem file if the VMA
 * is shared. These arrays, like the arrays of PTEs and pins, are indexed by {@code mm * vas + va}.
 *
 * <p>There is no PMD level either. A PMD mapping is stored as one PTE value for each of its pages, and a bit in
 * {@link #pmdBitmap} marks the range as PMD-mapped.
 */
public final class AddressSpaces {
    private static final int NO_OFFSET = -1;

    /** A bit of {@link #pinFlags}: see {@link #pinWrite}. */
    private static final int PIN_WRITE = 1;

    /** A bit of {@link #pinFlags}: see {@link #pinPlaced}. */
    private static final int PIN_PLACED = 1 << 1;

    /** The number of address spaces. */
    private final int mms;

    /** The number of virtual pages in each address space. */
    private final int vas;

    /** 1 for each address space that exists, otherwise 0. */
    private final byte[] alive;

    private final PageTables tables;

    /** The array inside {@link #tables}, for reads that need no young and dirty bits from a whole contpte block. */
    private final long[] ptes;

    /** The {@link VmaFlags} of each virtual page. */
    private final byte[] vmas;

    /** The shmem offset of each virtual page. Has length 0 if there is no file. */
    private final SparseIntArray offsets;

    /** The page that was pinned at each virtual page. It stays pinned if the address is unmapped. */
    private final SparseIntArray pins;

    /** {@link #PIN_WRITE} and {@link #PIN_PLACED} for each pin. */
    private final SparseIntArray pinFlags;

    /** The number of {@code VM_MTE} pages per address space. */
    private final int[] mtePages;

    /** log2 of the pages per PMD; 0 if there are no PMD mappings. */
    private final int pmdOrder;

    /** The number of bytes that each address space has in {@link #pmdBitmap}. */
    private final int bitmapBytesPerMm;

    /** One bit for each PMD-sized range of each address space, set if it holds a PMD mapping or migration entry. */
    private final byte[] pmdBitmap;

    /** The number of bits set in {@link #pmdBitmap}. */
    private int pmdCount;

    public AddressSpaces(Geometry geometry, PageTables tables) {
        this.tables = tables;
        mms = geometry.mms();
        vas = geometry.vas();
        alive = new byte[mms];
        ptes = tables.words();
        vmas = new byte[mms * vas];
        offsets = new SparseIntArray(geometry.offsets() == 0 ? 0 : mms * vas, NO_OFFSET);
        pins = new SparseIntArray(mms * vas, Ids.NO_PFN);
        pinFlags = new SparseIntArray(mms * vas, /* defaultValue= */ 0);
        mtePages = new int[mms];
        pmdOrder = geometry.order();
        int pmdRangesPerMm = pmdOrder == 0 ? 0 : vas >> pmdOrder;
        // One bit for each range, rounded up to whole bytes.
        bitmapBytesPerMm = (pmdRangesPerMm + Byte.SIZE - 1) / Byte.SIZE;
        pmdBitmap = new byte[mms * bitmapBytesPerMm];
    }

    // ---- existence

    public boolean alive(int mm) {
        return alive[mm] != 0;
    }

    /** Creates an empty address space. */
    public void create(int mm) {
        remove(mm);
        alive[mm] = 1;
    }

    /** Removes an address space and its contents. */
    public void remove(int mm) {
        alive[mm] = 0;
        tables.remove(mm);
        Arrays.fill(vmas, mm * vas, (mm + 1) * vas, VmaFlags.NONE);
        mtePages[mm] = 0;
        if (offsets.length() > 0) {
            offsets.clear(mm * vas, vas);
        }
        pins.clear(mm * vas, vas);
        pinFlags.clear(mm * vas, vas);
        if (pmdCount != 0) {
            pmdCount -= countBits(mm * bitmapBytesPerMm, (mm + 1) * bitmapBytesPerMm);
        }
        Arrays.fill(pmdBitmap, mm * bitmapBytesPerMm, (mm + 1) * bitmapBytesPerMm, (byte) 0);
    }

    // ---- VMAs

    /** Whether any address space has a {@code VM_MTE} VMA. */
    public boolean anyTagged() {
        for (int mm = 0; mm < mms; mm++) {
            if (alive(mm) && mtePages[mm] > 0) {
                return true;
            }
        }
        return false;
    }

    /**
     * The VMA's attributes at this page, as {@link VmaFlags}.
     *
     * @throws IndexOutOfBoundsException if {@code va} is outside the address space
     */
    public byte vma(int mm, @VpnNo int va) {
        return vmas[mm * vas + Objects.checkIndex(va, vas)];
    }

    /** The number of consecutive pages from {@code va} with equal VMA flags, capped at {@code max}. */
    public int vmaRunLength(int mm, @VpnNo int va, int max) {
        int at = mm * vas + va;
        // Compare the array with itself, shifted by one page. The first mismatch is the last page of the run.
        int firstChange = Arrays.mismatch(vmas, at, at + max - 1, vmas, at + 1, at + max);
        return firstChange < 0 ? max : firstChange + 1;
    }

    /**
     * Counts the consecutive pages from {@code va} that lie in VMAs whose PTEs are copied by fork, up to {@code max}.
     *
     * @throws IndexOutOfBoundsException if the range reaches outside the address space
     */
    public int countCopiedByFork(int mm, @VpnNo int va, int max) {
        int n = 0;
        while (n < max && VmaFlags.copied(vma(mm, Ids.vpn(va + n)))) {
            n += vmaRunLength(mm, Ids.vpn(va + n), max - n);
        }
        return n;
    }

    /** {@link #setVma} for {@code count} pages whose current VMA flags are equal. */
    public void setVmas(int mm, @VpnNo int va, int count, byte flags) {
        int at = mm * vas + va;
        if (VmaFlags.mte(vmas[at]) != VmaFlags.mte(flags)) {
            mtePages[mm] += VmaFlags.mte(flags) ? count : -count;
        }
        Arrays.fill(vmas, at, at + count, flags);
        if (offsets.length() > 0 && !VmaFlags.shared(flags)) {
            offsets.clear(at, count);
        }
    }

    /** Sets a page's VMA flags. Clears its file offset unless the VMA is shared. */
    public void setVma(int mm, @VpnNo int va, byte flags) {
        int at = mm * vas + va;
        if (VmaFlags.mte(vmas[at]) != VmaFlags.mte(flags)) {
            mtePages[mm] += VmaFlags.mte(flags) ? 1 : -1;
        }
        vmas[at] = flags;
        if (offsets.length() > 0 && !VmaFlags.shared(flags)) {
            offsets.set(at, NO_OFFSET);
        }
    }

    /** Removes the VMAs from a range of pages. */
    public void removeVmas(int mm, int first, int count) {
        int at = mm * vas + first;
        int done = 0;
        while (done < count) {
            int runLength = vmaRunLength(mm, Ids.vpn(first + done), count - done);
            if (VmaFlags.mte(vmas[at + done])) {
                mtePages[mm] -= runLength;
            }
            done += runLength;
        }
        if (count > 0) {
            Arrays.fill(vmas, at, at + count, VmaFlags.NONE);
        }
        if (offsets.length() > 0 && count > 0) {
            offsets.clear(at, count);
        }
    }

    /** The shmem page offset that a shared VMA maps here (from {@code vm_pgoff}), or -1. */
    public int offset(int mm, @VpnNo int va) {
        return offsets.length() == 0 ? NO_OFFSET : offsets.get(mm * vas + va);
    }

    public void setOffset(int mm, @VpnNo int va, int offset) {
        offsets.set(mm * vas + va, offset);
    }

    /** Copies the VMAs for fork, skipping {@code VM_DONTCOPY} and clearing {@code VM_LOCKED}. */
    public void copyVmas(int mm, int child) {
        System.arraycopy(vmas, mm * vas, vmas, child * vas, vas);
        mtePages[child] = mtePages[mm];
        if (offsets.length() > 0) {
            offsets.copy(mm * vas, child * vas, vas);
        }
        int va = 0;
        while (va < vas) {
            int runLength = vmaRunLength(child, Ids.vpn(va), vas - va);
            byte flags = vma(child, Ids.vpn(va));
            if (VmaFlags.dontCopy(flags)) {
                removeVmas(child, va, runLength);
            } else if (VmaFlags.locked(flags)) {
                int at = child * vas + va;
                byte unlocked = VmaFlags.locked(flags, false);
                Arrays.fill(vmas, at, at + runLength, unlocked);
            }
            va += runLength;
        }
    }

    // ---- PTEs

    /**
     * The PTE, as {@link PteCodec} reads it.
     *
     * @throws IndexOutOfBoundsException if {@code va} is outside the address space
     */
    public long pte(int mm, @VpnNo int va) {
        return tables.get(mm, Ids.vpn(Objects.checkIndex(va, vas)));
    }

    /** {@code set_pte_at}. Not for a PMD mapping. */
    public void setPte(int mm, @VpnNo int va, long pte) {
        tables.set(mm, va, pte);
    }

    /** {@code set_pmd_at}, for an empty or PMD-mapped range. A PMD is encoded as the PTE of its first page. */
    public void setPmd(int mm, @VpnNo int first, long pmd) {
        tables.setPmd(mm, first, 1 << pmdOrder, pmd);
        setPmdMapped(mm, first, true);
    }

    /** {@code pmdp_huge_clear_flush}: leaves the range with empty PTEs. */
    public void clearPmd(int mm, @VpnNo int first) {
        tables.setPmd(mm, first, 1 << pmdOrder, PteCodec.NONE);
        setPmdMapped(mm, first, false);
    }

    /**
     * {@code ptep_clear_flush}: clears the PTE and returns its last value. Hardware may have set the young or dirty bit
     * since an earlier read, so callers must take those bits from this result. Not for a PMD mapping.
     */
    public long clearPte(int mm, @VpnNo int va) {
        return tables.getAndClear(mm, va);
    }

    /** {@code ptep_set_access_flags} or its PMD equivalent: upgrades access to the same page. */
    public void setAccessFlags(int mm, @VpnNo int va, long pte) {
        if (isPmdMapped(mm, va)) {
            long pteOfFirstPage = PteCodec.advance(pte, pmdStart(va) - va);
            setPmd(mm, pmdStart(va), pteOfFirstPage);
        } else {
            tables.setAccessFlags(mm, va, pte);
        }
    }

    /** The raw PTE, without young and dirty gathered from its contpte block. */
    public long rawPte(int mm, @VpnNo int va) {
        return ptes[mm * vas + va];
    }

    /**
     * Whether a CPU or device that cannot set the access and dirty flags itself can make this access without a fault.
     */
    public boolean permits(int mm, @VpnNo int va, boolean write) {
        long word = ptes[mm * vas + va];
        // PteCodec.permits() says whether hardware can write without a fault or a PTE update.
        return PteCodec.isYoung(word) && (write ? PteCodec.permits(word) : PteCodec.isValid(word));
    }

    /** A hardware read: marks the PTE or PMD young. */
    public void markYoung(int mm, @VpnNo int va) {
        if (isPmdMapped(mm, va)) {
            tables.hardwareMarkPmd(mm, pmdStart(va), 1 << pmdOrder, /* write= */ false);
        } else if (tables.cpu().managesDirty()) {
            // This CPU updates the young and dirty flags in hardware.
            tables.hardwareYoung(mm, va);
        } else {
            takeFlagFault(mm, va, /* write= */ false);
        }
    }

    /** A hardware write: marks the PTE or PMD young and dirty. */
    public void markDirty(int mm, @VpnNo int va) {
        if (isPmdMapped(mm, va)) {
            tables.hardwareMarkPmd(mm, pmdStart(va), 1 << pmdOrder, /* write= */ true);
        } else if (tables.cpu().managesDirty()) {
            tables.hardwareDirty(mm, va);
        } else {
            takeFlagFault(mm, va, /* write= */ true);
        }
    }

    /** The fault of a CPU without hardware flag updates, in which the kernel marks the PTE young or dirty. */
    private void takeFlagFault(int mm, @VpnNo int va, boolean write) {
        if (!resolveFlagFault(mm, va, write)) {
            throw new RepError(
                    "va " + va + ": a CPU that cannot set the flags faults again after ptep_set_access_flags");
        }
    }

    /**
     * Handles the fault, if any, of a CPU or device that cannot set the access and dirty flags itself. Returns false if
     * the access would fault for ever.
     */
    public boolean resolveFlagFault(int mm, @VpnNo int va, boolean write) {
        if (!permits(mm, va, write)) {
            long young = PteCodec.mkYoung(pte(mm, va));
            setAccessFlags(mm, va, write ? PteCodec.mkDirty(young) : young);
        }
        return permits(mm, va, write);
    }

    /** The PTE-level accessors. Not for PMD-mapped ranges. */
    public PageTables tables() {
        return tables;
    }

    /** Whether the page is PMD-mapped ({@code pmd_leaf}). */
    public boolean isPmdMapped(int mm, int va) {
        int range = va >> pmdOrder;
        // The pages after the last whole PMD-sized range have no bit.
        int wholeRanges = vas >> pmdOrder;
        if (pmdOrder == 0 || range >= wholeRanges) {
            return false;
        }
        return (pmdBitmap[bitmapIndex(mm, range)] & bitmapMask(range)) != 0;
    }

    /** The byte of {@link #pmdBitmap} that has the bit of a PMD-sized range. */
    private int bitmapIndex(int mm, int range) {
        return mm * bitmapBytesPerMm + (range >> 3);
    }

    /** The bit of a PMD-sized range within its byte. */
    private static int bitmapMask(int range) {
        return 1 << (range & 7);
    }

    /** Marks the PMD-sized range around the page as PMD-mapped or PTE-mapped. */
    public void setPmdMapped(int mm, int va, boolean value) {
        int at = bitmapIndex(mm, va >> pmdOrder);
        int bit = bitmapMask(va >> pmdOrder);
        boolean wasSet = (pmdBitmap[at] & bit) != 0;
        if (value != wasSet) {
            pmdCount += value ? 1 : -1;
        }
        pmdBitmap[at] = (byte) (value ? pmdBitmap[at] | bit : pmdBitmap[at] & ~bit);
    }

    /** The number of PMD mappings of a folio in all address spaces. */
    public int pmdMappingsOf(@PfnNo int head) {
        return countPmdsOf(head, /* withMigrationEntries= */ false);
    }

    /** The number of PMD mappings and PMD migration entries of a folio in all address spaces. */
    public int pmdEntriesOf(@PfnNo int head) {
        return countPmdsOf(head, /* withMigrationEntries= */ true);
    }

    /**
     * Counts the PMDs that refer to a folio. Skips the address spaces that cannot map the folio, because its PFN is
     * outside the range of PFNs that they have ever mapped.
     */
    private int countPmdsOf(@PfnNo int head, boolean withMigrationEntries) {
        int n = 0;
        for (int mm = 0; mm < mms && pmdCount > 0; mm++) {
            for (int i = 0; i < bitmapBytesPerMm && tables.mayMap(mm, head); i++) {
                // Visit the set bits of the byte, from the lowest. "bits &= bits - 1" clears the lowest set bit.
                for (int bits = pmdBitmap[mm * bitmapBytesPerMm + i] & 0xff; bits != 0; bits &= bits - 1) {
                    int range = i * Byte.SIZE + Integer.numberOfTrailingZeros(bits);
                    int va = range << pmdOrder;
                    if (refersTo(ptes[mm * vas + va], head, withMigrationEntries)) {
                        n++;
                    }
                }
            }
        }
        return n;
    }

    private static boolean refersTo(long pte, @PfnNo int head, boolean withMigrationEntries) {
        boolean maps = PteCodec.isPresent(pte) && PteCodec.pfn(pte) == head;
        return maps || (withMigrationEntries && PteCodec.isMigration(pte) && PteCodec.migrationPfn(pte) == head);
    }

    /** The number of bits set in the bytes of {@link #pmdBitmap} from {@code from} up to {@code to}, exclusive. */
    private int countBits(int from, int to) {
        int n = 0;
        for (int i = from; i < to; i++) {
            n += Integer.bitCount(pmdBitmap[i] & 0xff);
        }
        return n;
    }

    /** The size of the mapping in pages: 1, or the PMD size. */
    public int pages(int mm, @VpnNo int va) {
        return isPmdMapped(mm, va) ? 1 << pmdOrder : 1;
    }

    /** Rounds a virtual page down to a PMD boundary. */
    public @VpnNo int pmdStart(@VpnNo int va) {
        int range = va >> pmdOrder;
        return Ids.vpn(range << pmdOrder);
    }

    /** The address of the first non-empty PTE from {@code first} to {@code last}, or {@link Ids#NO_VPN}. */
    public @VpnNo int firstPopulated(int mm, int first, int last) {
        return firstOfKinds(mm, first, last, PteCounts.ALL);
    }

    /**
     * The address of the first PTE in the range whose kind is in the {@link PteCounts} mask {@code kinds}, or
     * {@link Ids#NO_VPN}.
     */
    private @VpnNo int firstOfKinds(int mm, int first, int last, int kinds) {
        int base = mm * vas;
        int at = tables.firstOfKinds(base + first, base + last, kinds);
        // The search returns an index past the range if it finds nothing.
        return at <= base + last ? Ids.vpn(at - base) : Ids.NO_VPN;
    }

    /** The first swap entry from first to last, or {@link Ids#NO_VPN}. */
    public @VpnNo int firstSwapped(int mm, int first, int last) {
        return firstOfKinds(mm, first, last, PteCounts.SWAP_MASK);
    }

    /** The first present PTE or migration entry from first to last, or {@link Ids#NO_VPN}. */
    public @VpnNo int firstWithPage(int mm, int first, int last) {
        return firstOfKinds(mm, first, last, PteCounts.MAPPED_MASK | PteCounts.MIGRATION_MASK);
    }

    /** Whether some migration entry, of any address space, refers to the page. */
    public boolean anyMigration(@PfnNo int pfn) {
        int last = ptes.length - 1;
        for (int at = tables.firstOfKinds(0, last, PteCounts.MIGRATION_MASK);
                at <= last;
                at = tables.firstOfKinds(at + 1, last, PteCounts.MIGRATION_MASK)) {
            if (PteCodec.migrationPfn(ptes[at]) == pfn) {
                return true;
            }
        }
        return false;
    }

    /** The last page of every address space. */
    public @VpnNo int lastVa() {
        return Ids.vpn(vas - 1);
    }

    // ---- pins

    /** The page that was pinned at this address, or {@link Ids#NO_PFN}. */
    public @PfnNo int pin(int mm, @VpnNo int va) {
        return Ids.pfn(pins.get(mm * vas + va));
    }

    /** Whether no page is pinned. */
    public boolean noPins() {
        return pins.none() && pinFlags.none();
    }

    /** Whether the pin has {@code FOLL_WRITE}. */
    public boolean pinWrite(int mm, @VpnNo int va) {
        return (pinFlags.get(mm * vas + va) & PIN_WRITE) != 0;
    }

    /** Whether the process has neither unmapped nor moved the page since pinning it. */
    public boolean pinPlaced(int mm, @VpnNo int va) {
        return (pinFlags.get(mm * vas + va) & PIN_PLACED) != 0;
    }

    public void setPin(int mm, @VpnNo int va, @PfnNo int pfn, boolean write) {
        pins.set(mm * vas + va, pfn);
        pinFlags.set(mm * vas + va, PIN_PLACED | (write ? PIN_WRITE : 0));
    }

    /** Records that the page pinned here, if any, was unmapped or moved. */
    public void displacePin(int mm, @VpnNo int va) {
        pinFlags.set(mm * vas + va, pinFlags.get(mm * vas + va) & ~PIN_PLACED);
    }

    public void removePin(int mm, @VpnNo int va) {
        pins.set(mm * vas + va, Ids.NO_PFN);
        pinFlags.set(mm * vas + va, 0);
    }

    // ---- snapshots

    public void save(Snapshot.Writer out) {
        out.put(alive);
        out.put(ptes);
        out.put(vmas);
        offsets.save(out);
        pins.save(out);
        pinFlags.save(out);
        out.put(pmdBitmap);
    }

    public void load(Snapshot.Reader in) {
        in.get(alive);
        in.get(ptes);
        in.get(vmas);
        offsets.load(in);
        pins.load(in);
        pinFlags.load(in);
        in.get(pmdBitmap);
        tables.rebuildAfterLoad();
        pmdCount = countBits(0, pmdBitmap.length);
        for (int mm = 0; mm < mms; mm++) {
            mtePages[mm] = countMtePages(mm);
        }
    }

    private int countMtePages(int mm) {
        int n = 0;
        for (int va = 0; va < vas; va++) {
            n += VmaFlags.mte(vmas[mm * vas + va]) ? 1 : 0;
        }
        return n;
    }

    // ---- representation invariant

    /** Describes an inconsistent VMA or PTE counter, or returns an empty string. */
    public String miscounted() {
        for (int mm = 0; mm < mms; mm++) {
            if (mtePages[mm] != countMtePages(mm)) {
                return "mm " + mm + ": counts " + mtePages[mm] + " VM_MTE pages, has " + countMtePages(mm);
            }
        }
        int markedRanges = countBits(0, pmdBitmap.length);
        if (pmdCount != markedRanges) {
            return "page tables: count " + pmdCount + " PMD mappings, have " + markedRanges;
        }
        return tables.miscounted();
    }
}
