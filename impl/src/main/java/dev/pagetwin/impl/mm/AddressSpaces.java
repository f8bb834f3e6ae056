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

/** All address spaces ({@code mm_struct}): page tables, and the VMA flags and shmem offset of each virtual page. */
public final class AddressSpaces {
    private static final int NO_OFFSET = -1;
    private static final int PIN_WRITE = 1;
    private static final int PIN_PLACED = 1 << 1;

    private final int mms;
    private final int vas;
    private final byte[] alive;
    private final PageTables tables;

    /** The raw PTEs, sufficient to determine their kind. */
    private final long[] ptes;

    private final byte[] vmas;
    private final SparseIntArray offsets;
    private final SparseIntArray pins;
    private final SparseIntArray pinFlags;

    /** The number of {@code VM_MTE} pages per address space. */
    private final int[] tagged;

    /** The PMD order. {@code leaves} has one bit per PMD-sized range. */
    private final int order;

    private final int leafBytes;
    private final byte[] leaves;
    private int leafCount;

    public AddressSpaces(Geometry geometry, PageTables tables) {
        this.tables = tables;
        mms = geometry.mms();
        vas = geometry.vas();
        alive = new byte[mms];
        ptes = tables.words();
        vmas = new byte[mms * vas];
        offsets = new SparseIntArray(geometry.offsets() == 0 ? 0 : mms * vas, NO_OFFSET);
        pins = new SparseIntArray(mms * vas, Ids.NO_PFN);
        pinFlags = new SparseIntArray(mms * vas, 0);
        tagged = new int[mms];
        order = geometry.order();
        leafBytes = order == 0 ? 0 : ((vas >> order) + 7) / 8;
        leaves = new byte[mms * leafBytes];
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
        tagged[mm] = 0;
        if (offsets.length() > 0) {
            offsets.clear(mm * vas, vas);
        }
        pins.clear(mm * vas, vas);
        pinFlags.clear(mm * vas, vas);
        leafCount -= leafCount == 0 ? 0 : countLeaves(mm * leafBytes, (mm + 1) * leafBytes);
        Arrays.fill(leaves, mm * leafBytes, (mm + 1) * leafBytes, (byte) 0);
    }

    // ---- VMAs

    /** Whether any address space has a {@code VM_MTE} VMA. */
    public boolean anyTagged() {
        for (int mm = 0; mm < mms; mm++) {
            if (alive(mm) && tagged[mm] > 0) {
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
        int differs = Arrays.mismatch(vmas, at, at + max - 1, vmas, at + 1, at + max);
        return differs < 0 ? max : differs + 1;
    }

    /**
     * The number of consecutive pages from {@code va} whose PTEs fork copies, capped at {@code max}.
     *
     * @throws IndexOutOfBoundsException if the range reaches outside the address space
     */
    public int copied(int mm, @VpnNo int va, int max) {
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
            tagged[mm] += VmaFlags.mte(flags) ? count : -count;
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
            tagged[mm] += VmaFlags.mte(flags) ? 1 : -1;
        }
        vmas[at] = flags;
        if (offsets.length() > 0 && !VmaFlags.shared(flags)) {
            offsets.set(at, NO_OFFSET);
        }
    }

    /** Removes the VMAs from a range of pages. */
    public void removeVmas(int mm, int first, int count) {
        int at = mm * vas + first;
        for (int i = 0, n; i < count; i += n) {
            n = vmaRunLength(mm, Ids.vpn(first + i), count - i);
            tagged[mm] -= VmaFlags.mte(vmas[at + i]) ? n : 0;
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
        tagged[child] = tagged[mm];
        if (offsets.length() > 0) {
            offsets.copy(mm * vas, child * vas, vas);
        }
        for (int va = 0, n; va < vas; va += n) {
            n = vmaRunLength(child, Ids.vpn(va), vas - va);
            byte flags = vma(child, Ids.vpn(va));
            if (VmaFlags.dontCopy(flags)) {
                removeVmas(child, va, n);
            } else if (VmaFlags.locked(flags)) {
                Arrays.fill(vmas, child * vas + va, child * vas + va + n, VmaFlags.locked(flags, false));
            }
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
        tables.setPmd(mm, first, 1 << order, pmd);
        setPmdMapped(mm, first, true);
    }

    /** {@code pmdp_huge_clear_flush}: leaves the range with empty PTEs. */
    public void clearPmd(int mm, @VpnNo int first) {
        tables.setPmd(mm, first, 1 << order, PteCodec.NONE);
        setPmdMapped(mm, first, false);
    }

    /**
     * {@code ptep_clear_flush}. Only its result has the flags that hardware has set since the PTE was read. Not for a
     * PMD mapping.
     */
    public long clearPte(int mm, @VpnNo int va) {
        return tables.getAndClear(mm, va);
    }

    /** {@code ptep_set_access_flags} or its PMD equivalent: upgrades access to the same page. */
    public void setAccessFlags(int mm, @VpnNo int va, long pte) {
        if (isPmdMapped(mm, va)) {
            setPmd(mm, pmdStart(va), PteCodec.advance(pte, pmdStart(va) - va));
        } else {
            tables.setAccessFlags(mm, va, pte);
        }
    }

    /** The raw PTE, without young and dirty gathered from its contpte block. */
    public long rawPte(int mm, @VpnNo int va) {
        return ptes[mm * vas + va];
    }

    /** Whether a walker without hardware access and dirty flag updates can make this access without a fault. */
    public boolean permits(int mm, @VpnNo int va, boolean write) {
        long word = ptes[mm * vas + va];
        return PteCodec.isYoung(word) && (write ? PteCodec.permits(word) : PteCodec.isValid(word));
    }

    /** A hardware read: marks the PTE or PMD young. */
    public void markYoung(int mm, @VpnNo int va) {
        if (isPmdMapped(mm, va)) {
            tables.hardwareMarkPmd(mm, pmdStart(va), 1 << order, /* write= */ false);
        } else if (tables.cpu().managesDirty()) {
            tables.hardwareYoung(mm, va);
        } else {
            takeFlagFault(mm, va, /* write= */ false);
        }
    }

    /** A hardware write: marks the PTE or PMD young and dirty. */
    public void markDirty(int mm, @VpnNo int va) {
        if (isPmdMapped(mm, va)) {
            tables.hardwareMarkPmd(mm, pmdStart(va), 1 << order, /* write= */ true);
        } else if (tables.cpu().managesDirty()) {
            tables.hardwareDirty(mm, va);
        } else {
            takeFlagFault(mm, va, /* write= */ true);
        }
    }

    private void takeFlagFault(int mm, @VpnNo int va, boolean write) {
        if (!resolveFlagFault(mm, va, write)) {
            throw new RepError(
                    "va " + va + ": a CPU that cannot set the flags faults again after ptep_set_access_flags");
        }
    }

    /**
     * Handles the fault, if any, of a walker that cannot set young and dirty. Returns false if it would fault for ever.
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
        int range = va >> order;
        return order > 0 && range < vas >> order && (leaves[mm * leafBytes + (range >> 3)] & 1 << (range & 7)) != 0;
    }

    /** Marks the PMD-sized range around the page as PMD-mapped or PTE-mapped. */
    public void setPmdMapped(int mm, int va, boolean value) {
        int at = mm * leafBytes + (va >> order >> 3);
        int bit = 1 << (va >> order & 7);
        leafCount += (value ? 1 : 0) - ((leaves[at] & bit) != 0 ? 1 : 0);
        leaves[at] = (byte) (value ? leaves[at] | bit : leaves[at] & ~bit);
    }

    /** The number of PMD mappings of a folio in all address spaces. */
    public int pmdMappingsOf(@PfnNo int head) {
        return leaves(head, /* migrating= */ false);
    }

    /** The number of PMD mappings and PMD migration entries of a folio in all address spaces. */
    public int pmdEntriesOf(@PfnNo int head) {
        return leaves(head, /* migrating= */ true);
    }

    private int leaves(@PfnNo int head, boolean migrating) {
        int n = 0;
        for (int mm = 0; mm < mms && leafCount > 0; mm++) {
            for (int i = 0; i < leafBytes && tables.mayMap(mm, head); i++) {
                for (int bits = leaves[mm * leafBytes + i] & 0xff; bits != 0; bits &= bits - 1) {
                    int va = (i << 3 | Integer.numberOfTrailingZeros(bits)) << order;
                    n += pmdEntriesOf(ptes[mm * vas + va], head, migrating) ? 1 : 0;
                }
            }
        }
        return n;
    }

    private static boolean pmdEntriesOf(long pte, @PfnNo int head, boolean migrating) {
        boolean maps = PteCodec.isPresent(pte) && PteCodec.pfn(pte) == head;
        return maps || (migrating && PteCodec.isMigration(pte) && PteCodec.migrationPfn(pte) == head);
    }

    private int countLeaves(int from, int to) {
        int n = 0;
        for (int i = from; i < to; i++) {
            n += Integer.bitCount(leaves[i] & 0xff);
        }
        return n;
    }

    /** The size of the mapping in pages: 1, or the PMD size. */
    public int pages(int mm, @VpnNo int va) {
        return isPmdMapped(mm, va) ? 1 << order : 1;
    }

    /** Rounds a virtual page down to a PMD boundary. */
    public @VpnNo int pmdStart(@VpnNo int va) {
        return Ids.vpn(va >> order << order);
    }

    /** The first PTE from first to last that is not none, or {@link Ids#NO_VPN}. */
    public @VpnNo int firstPopulated(int mm, int first, int last) {
        return first(mm, first, last, PteCounts.ALL);
    }

    private @VpnNo int first(int mm, int first, int last, int kinds) {
        int base = mm * vas;
        int at = tables.first(base + first, base + last, kinds);
        return at <= base + last ? Ids.vpn(at - base) : Ids.NO_VPN;
    }

    /** The first swap entry from first to last, or {@link Ids#NO_VPN}. */
    public @VpnNo int firstSwapped(int mm, int first, int last) {
        return first(mm, first, last, PteCounts.SWAP_ONES);
    }

    /** The first present PTE or migration entry from first to last, or {@link Ids#NO_VPN}. */
    public @VpnNo int firstWithPage(int mm, int first, int last) {
        return first(mm, first, last, PteCounts.MAPPED_ONES | PteCounts.MIGRATION_ONES);
    }

    /** Whether some migration entry, of any address space, refers to the page. */
    public boolean anyMigration(@PfnNo int pfn) {
        int last = ptes.length - 1;
        for (int at = tables.first(0, last, PteCounts.MIGRATION_ONES);
                at <= last;
                at = tables.first(at + 1, last, PteCounts.MIGRATION_ONES)) {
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
        out.put(leaves);
    }

    public void load(Snapshot.Reader in) {
        in.get(alive);
        in.get(ptes);
        in.get(vmas);
        offsets.load(in);
        pins.load(in);
        pinFlags.load(in);
        in.get(leaves);
        tables.loaded();
        leafCount = countLeaves(0, leaves.length);
        for (int mm = 0; mm < mms; mm++) {
            tagged[mm] = countTagged(mm);
        }
    }

    private int countTagged(int mm) {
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
            if (tagged[mm] != countTagged(mm)) {
                return "mm " + mm + ": counts " + tagged[mm] + " VM_MTE pages, has " + countTagged(mm);
            }
        }
        return leafCount == countLeaves(0, leaves.length)
                ? tables.miscounted()
                : "page tables: count " + leafCount + " PMD mappings, have " + countLeaves(0, leaves.length);
    }
}
