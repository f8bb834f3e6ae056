package dev.pagetwin.impl.mm;

import dev.pagetwin.impl.Geometry;
import dev.pagetwin.impl.Ids;
import dev.pagetwin.impl.RepError;
import dev.pagetwin.impl.Snapshot;
import dev.pagetwin.impl.SparseIntArray;
import dev.pagetwin.impl.Threshold;
import dev.pagetwin.spec.id.PfnNo;
import dev.pagetwin.spec.id.VpnNo;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Objects;
import java.util.function.IntPredicate;
import java.util.stream.Stream;

/**
 * The VMAs, page tables and pins of all address spaces ({@code mm_struct}).
 *
 * <p>There are no VMA objects. Each virtual page has a byte with the flags of its VMA. The arrays are indexed by
 * {@code mm * pagesPerMm + va}. All shared VMAs map the machine's only file, a shmem file.
 *
 * <p>There is no PMD level either. A PMD mapping (a huge page) is stored as one PTE for each of its pages, and is
 * marked in a {@link PmdBitmap}.
 */
public final class AddressSpaces {
    private static final int NO_OFFSET = -1;

    private final int mmCount;

    private final int pagesPerMm;

    private final byte[] alive;

    private final PageTables tables;

    /** The array inside {@link #tables}. Only read here, except when a snapshot is loaded. */
    private final long[] ptes;

    private final byte[] vmas;

    /** The shmem offset of each virtual page. Has length 0 if there is no file. */
    private final SparseIntArray offsets;

    /** For each address space, the blocks of {@link #vmas} that may have a VMA. Fork and exit skip the others. */
    private final BitSet[] usedBlocks;

    private final int blockShift;

    /** The pages of all {@code VM_MTE} VMAs. */
    private int mtePages;

    /** log2 of the pages per PMD; 0 if there are no PMD mappings. */
    private final int pmdOrder;

    private final PmdBitmap pmdBitmap;
    private final PinTable pins;

    public AddressSpaces(Geometry geometry, PageTables tables) {
        this.tables = tables;
        mmCount = geometry.mms();
        pagesPerMm = geometry.vas();
        alive = new byte[mmCount];
        ptes = tables.words();
        vmas = new byte[mmCount * pagesPerMm];
        int filePages = geometry.offsets();
        offsets = new SparseIntArray(filePages == 0 ? 0 : mmCount * pagesPerMm, NO_OFFSET, geometry.thresholds());
        usedBlocks = Stream.generate(() -> new BitSet(0)).limit(mmCount).toArray(BitSet[]::new);
        blockShift = geometry.thresholds().log2Of(Threshold.PTE_BLOCK);
        pmdOrder = geometry.order();
        pmdBitmap = new PmdBitmap(geometry, tables);
        pins = new PinTable(mmCount, pagesPerMm, geometry.thresholds());
    }

    /** The PTE-level accessors. Not for PMD-mapped ranges. */
    public PageTables tables() {
        return tables;
    }

    public PinTable pins() {
        return pins;
    }

    public @VpnNo int lastVa() {
        return Ids.vpn(pagesPerMm - 1);
    }

    // ---- existence

    public boolean alive(int mm) {
        return alive[mm] != 0;
    }

    public void create(int mm) {
        remove(mm);
        alive[mm] = 1;
    }

    public void remove(int mm) {
        alive[mm] = 0;
        tables.remove(mm);
        removeVmas(mm, 0, pagesPerMm);
        usedBlocks[mm].clear();
        pins.removeAll(mm);
        pmdBitmap.clear(mm);
    }

    // ---- VMAs

    private boolean hasFile() {
        return offsets.length() > 0;
    }

    public boolean anyTagged() {
        return mtePages > 0;
    }

    /** The first page with a VMA from {@code from} to before {@code end}, or else {@code end}. */
    public int firstMapped(int mm, int from, int end) {
        int va = from;
        while (va < end && !VmaFlags.mapped(vmas[mm * pagesPerMm + va])) {
            int block = usedBlocks[mm].nextSetBit(va >> blockShift);
            if (block < 0) {
                return end;
            } else if (block > va >> blockShift) {
                va = block << blockShift;
            } else {
                va += vmaRunLength(mm, Ids.vpn(va), Math.min(end, (block + 1) << blockShift) - va);
            }
        }
        return Math.min(va, end);
    }

    /** The first page of a shared VMA from {@code from} to before {@code end}, or else {@code end}. */
    public int firstShared(int mm, int from, int end) {
        return offsets.nextNonDefault(mm * pagesPerMm + from, mm * pagesPerMm + end) - mm * pagesPerMm;
    }

    /** @throws IndexOutOfBoundsException if {@code va} is outside the address space */
    public byte vma(int mm, @VpnNo int va) {
        return vmas[mm * pagesPerMm + Objects.checkIndex(va, pagesPerMm)];
    }

    public int vmaRunLength(int mm, @VpnNo int va, int max) {
        if (max == 1) {
            return 1;
        }
        int index = mm * pagesPerMm + va;
        int lastOfRun = Arrays.mismatch(vmas, index, index + max - 1, vmas, index + 1, index + max);
        return lastOfRun < 0 ? max : lastOfRun + 1;
    }

    /** The range must lie within the address space. */
    public int countCopiedByFork(int mm, @VpnNo int va, int max) {
        int copiedPages = 0;
        while (copiedPages < max && VmaFlags.copied(vma(mm, Ids.vpn(va + copiedPages)))) {
            copiedPages += vmaRunLength(mm, Ids.vpn(va + copiedPages), max - copiedPages);
        }
        return copiedPages;
    }

    /** All the pages must have the same VMA flags before the call. */
    public void setVmas(int mm, @VpnNo int va, int count, byte flags) {
        int index = mm * pagesPerMm + va;
        if (VmaFlags.mte(vmas[index]) != VmaFlags.mte(flags)) {
            mtePages += VmaFlags.mte(flags) ? count : -count;
        }
        if (!VmaFlags.mapped(flags)) {
            int firstWholeBlock = Math.ceilDiv(va, 1 << blockShift);
            usedBlocks[mm].clear(firstWholeBlock, Math.max(firstWholeBlock, (va + count) >> blockShift));
        } else if (!VmaFlags.mapped(vmas[index])) {
            usedBlocks[mm].set(va >> blockShift, ((va + count - 1) >> blockShift) + 1);
        }
        Arrays.fill(vmas, index, index + count, flags);
        if (hasFile() && !VmaFlags.shared(flags)) {
            offsets.clear(index, count);
        }
    }

    /** Clears the page's file offset unless the VMA is shared. */
    public void setVma(int mm, @VpnNo int va, byte flags) {
        int index = mm * pagesPerMm + va;
        if (VmaFlags.mte(vmas[index]) != VmaFlags.mte(flags)) {
            mtePages += VmaFlags.mte(flags) ? 1 : -1;
        }
        usedBlocks[mm].set(va >> blockShift);
        vmas[index] = flags;
        if (hasFile() && !VmaFlags.shared(flags)) {
            offsets.set(index, NO_OFFSET);
        }
    }

    public void removeVmas(int mm, int first, int count) {
        int end = first + count;
        int va = firstMapped(mm, first, end);
        while (va < end) {
            int runLength = vmaRunLength(mm, Ids.vpn(va), end - va);
            setVmas(mm, Ids.vpn(va), runLength, VmaFlags.NONE);
            va = firstMapped(mm, va + runLength, end);
        }
    }

    /** The shmem page offset that a shared VMA maps here (from {@code vm_pgoff}), or -1. */
    public int offset(int mm, @VpnNo int va) {
        return hasFile() ? offsets.get(mm * pagesPerMm + va) : NO_OFFSET;
    }

    public void setOffset(int mm, @VpnNo int va, int offset) {
        offsets.set(mm * pagesPerMm + va, offset);
    }

    /** Copies the VMAs for fork, skipping {@code VM_DONTCOPY} and clearing {@code VM_LOCKED}. */
    public void copyVmas(int mm, int child) {
        int va = firstMapped(mm, 0, pagesPerMm);
        while (va < pagesPerMm) {
            int runLength = vmaRunLength(mm, Ids.vpn(va), pagesPerMm - va);
            byte flags = vma(mm, Ids.vpn(va));
            if (!VmaFlags.dontCopy(flags)) {
                setVmas(child, Ids.vpn(va), runLength, VmaFlags.locked(flags, /* value= */ false));
                if (VmaFlags.shared(flags)) {
                    offsets.copy(mm * pagesPerMm + va, child * pagesPerMm + va, runLength);
                }
            }
            va = firstMapped(mm, va + runLength, pagesPerMm);
        }
    }

    // ---- PTEs

    /**
     * {@code ptep_get}: the PTE, with the young and dirty bits of its whole contpte block.
     *
     * @throws IndexOutOfBoundsException if {@code va} is outside the address space
     */
    public long pte(int mm, @VpnNo int va) {
        return tables.get(mm, Ids.vpn(Objects.checkIndex(va, pagesPerMm)));
    }

    /** The raw PTE, without young and dirty gathered from its contpte block. */
    public long rawPte(int mm, @VpnNo int va) {
        return ptes[mm * pagesPerMm + va];
    }

    /** {@code set_pte_at}. Not for a PMD mapping. */
    public void setPte(int mm, @VpnNo int va, long pte) {
        tables.set(mm, va, pte);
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
            // setPmd() wants the PTE of the huge page's first page, so move the PFN back to that page.
            int pagesFromStart = va - pmdStart(va);
            long pteOfFirstPage = PteCodec.advance(pte, -pagesFromStart);
            setPmd(mm, pmdStart(va), pteOfFirstPage);
        } else {
            tables.setAccessFlags(mm, va, pte);
        }
    }

    // ---- young and dirty bits

    /** A hardware read: marks the PTE or PMD young. */
    public void markYoung(int mm, @VpnNo int va) {
        if (isPmdMapped(mm, va)) {
            tables.hardwareMarkPmd(mm, pmdStart(va), 1 << pmdOrder, /* write= */ false);
        } else if (tables.cpu().managesDirty()) {
            tables.hardwareYoung(mm, va);
        } else {
            faultToSetYoungOrDirty(mm, va, /* write= */ false);
        }
    }

    /** A hardware write: marks the PTE or PMD young and dirty. */
    public void markDirty(int mm, @VpnNo int va) {
        if (isPmdMapped(mm, va)) {
            tables.hardwareMarkPmd(mm, pmdStart(va), 1 << pmdOrder, /* write= */ true);
        } else if (tables.cpu().managesDirty()) {
            tables.hardwareDirty(mm, va);
        } else {
            faultToSetYoungOrDirty(mm, va, /* write= */ true);
        }
    }

    /**
     * A CPU that cannot set young and dirty faults, and the kernel sets them. A repeated fault is a bug of the page
     * table code, thrown as a {@link RepError}.
     */
    private void faultToSetYoungOrDirty(int mm, @VpnNo int va, boolean write) {
        boolean resolved = resolveFlagFault(mm, va, write);
        if (!resolved) {
            throw new RepError(
                    "va " + va + ": a CPU that cannot set the flags faults again after ptep_set_access_flags");
        }
    }

    /**
     * Makes the PTE young, and dirty for a write, unless {@link #permits} holds already. This is how the kernel handles
     * the fault of a CPU or device that cannot set these bits itself. Returns false if the access would still fault.
     */
    public boolean resolveFlagFault(int mm, @VpnNo int va, boolean write) {
        if (!permits(mm, va, write)) {
            long young = PteCodec.mkYoung(pte(mm, va));
            setAccessFlags(mm, va, write ? PteCodec.withContOf(PteCodec.mkDirty(young), young) : young);
        }
        return permits(mm, va, write);
    }

    /**
     * A CPU or device that cannot set young and dirty faults unless the PTE is young already and, for a write, dirty.
     */
    public boolean permits(int mm, @VpnNo int va, boolean write) {
        long pte = ptes[mm * pagesPerMm + va];
        return PteCodec.isYoung(pte) && (write ? PteCodec.permits(pte) : PteCodec.isValid(pte));
    }

    // ---- PMDs

    /** {@code set_pmd_at}, for an empty or PMD-mapped range. A PMD is encoded as the PTE of its first page. */
    public void setPmd(int mm, @VpnNo int first, long pmd) {
        tables.setPmd(mm, first, 1 << pmdOrder, pmd);
        setPmdMapped(mm, first, /* value= */ true);
    }

    /** {@code pmdp_huge_clear_flush}: leaves the range with empty PTEs. */
    public void clearPmd(int mm, @VpnNo int first) {
        tables.setPmd(mm, first, 1 << pmdOrder, PteCodec.NONE);
        setPmdMapped(mm, first, /* value= */ false);
    }

    /** Whether the page is covered by a PMD mapping ({@code pmd_leaf}) or a PMD migration entry. */
    public boolean isPmdMapped(int mm, int va) {
        return pmdOrder != 0 && pmdBitmap.isSet(mm, va);
    }

    public void setPmdMapped(int mm, int va, boolean value) {
        pmdBitmap.set(mm, va, value);
    }

    public int pmdMappingsOf(@PfnNo int head) {
        return pmdBitmap.countPmdsOf(head, /* withMigrationEntries= */ false);
    }

    public int pmdEntriesOf(@PfnNo int head) {
        return pmdBitmap.countPmdsOf(head, /* withMigrationEntries= */ true);
    }

    /** The size of the mapping in pages: 1, or the PMD size. */
    public int pages(int mm, @VpnNo int va) {
        return isPmdMapped(mm, va) ? 1 << pmdOrder : 1;
    }

    public @VpnNo int pmdStart(@VpnNo int va) {
        int range = va >> pmdOrder;
        return Ids.vpn(range << pmdOrder);
    }

    // ---- searches for PTEs

    public @VpnNo int firstPopulated(int mm, int first, int last) {
        return firstOfKinds(mm, first, last, PteCounts.NON_EMPTY_MASK);
    }

    public @VpnNo int firstSwapped(int mm, int first, int last) {
        return firstOfKinds(mm, first, last, PteCounts.SWAP_MASK);
    }

    /** The first mapped PTE (even of the zero page) or migration entry in the range, or {@link Ids#NO_VPN}. */
    public @VpnNo int firstWithPage(int mm, int first, int last) {
        return firstOfKinds(mm, first, last, PteCounts.MAPPED_MASK | PteCounts.MIGRATION_MASK);
    }

    private @VpnNo int firstOfKinds(int mm, int first, int last, int kinds) {
        int base = mm * pagesPerMm;
        int index = tables.firstOfKinds(base + first, base + last, kinds);
        // The search returns an index past the range if it finds nothing.
        return index <= base + last ? Ids.vpn(index - base) : Ids.NO_VPN;
    }

    public boolean anyMigration(@PfnNo int pfn) {
        return anyMigrationAt(index -> PteCodec.migrationPfn(ptes[index]) == pfn);
    }

    /** Whether a {@code VM_MTE} VMA has a migration entry for one of these frames. */
    public boolean anyTaggedMigration(@PfnNo int first, int count) {
        return anyMigrationAt(index -> {
            int pfn = PteCodec.migrationPfn(ptes[index]);
            return pfn >= first && pfn < first + count && VmaFlags.mte(vmas[index]);
        });
    }

    private boolean anyMigrationAt(IntPredicate isWanted) {
        for (int index = tables.nextMigration(0); index >= 0; index = tables.nextMigration(index + 1)) {
            if (isWanted.test(index)) {
                return true;
            }
        }
        return false;
    }

    // ---- snapshots

    public void save(Snapshot.Writer out) {
        out.put(alive);
        out.put(ptes);
        out.put(vmas);
        offsets.save(out);
        pins.save(out);
        pmdBitmap.save(out);
    }

    public void load(Snapshot.Reader in) {
        in.get(alive);
        in.get(ptes);
        in.get(vmas);
        offsets.load(in);
        pins.load(in);
        pmdBitmap.load(in);
        // A snapshot has no counters, so compute them again.
        tables.rebuildAfterLoad();
        mtePages = countMtePages();
        for (BitSet blocks : usedBlocks) {
            blocks.set(0, Math.ceilDiv(pagesPerMm, 1 << blockShift));
        }
    }

    private int countMtePages() {
        int taggedPages = 0;
        for (byte flags : vmas) {
            taggedPages += VmaFlags.mte(flags) ? 1 : 0;
        }
        return taggedPages;
    }

    // ---- self-check

    public String miscounted() {
        if (mtePages != countMtePages()) {
            return "VMAs: count " + mtePages + " VM_MTE pages, have " + countMtePages();
        }
        for (int mm = 0; mm < mmCount; mm++) {
            for (int va = 0; va < pagesPerMm; va++) {
                if (vmas[mm * pagesPerMm + va] != VmaFlags.NONE && !usedBlocks[mm].get(va >> blockShift)) {
                    return "mm " + mm + ": va " + va + " has a VMA in a block that counts as unused";
                }
            }
        }
        String wrongPmdCount = pmdBitmap.miscounted();
        return wrongPmdCount.isEmpty() ? tables.miscounted() : wrongPmdCount;
    }
}
