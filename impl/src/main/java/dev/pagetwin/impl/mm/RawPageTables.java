package dev.pagetwin.impl.mm;

import dev.pagetwin.impl.Geometry;
import dev.pagetwin.impl.HardwareListener;
import dev.pagetwin.impl.Ids;
import dev.pagetwin.spec.id.PfnNo;
import dev.pagetwin.spec.id.VpnNo;
import java.util.Arrays;
import java.util.function.LongUnaryOperator;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The page tables of all address spaces as one flat array, with the primitives that read and write one PTE.
 *
 * <p>A word is a raw 64-bit PTE, in the format of {@link PteCodec}.
 *
 * <p>The model has no TLB, so a flush is only a report to the listener. An {@link OtherCpu} may act just before a
 * primitive reads or writes a PTE.
 */
public abstract class RawPageTables {

    /** The maximum number of PTEs, so that index arithmetic cannot overflow. */
    private static final int MAX_WORDS = 1 << 30;

    // The PFN bounds of an address space that has mapped nothing. No PFN lies between them.
    private static final int EMPTY_LOWEST_PFN = Integer.MAX_VALUE;
    private static final int EMPTY_HIGHEST_PFN = -1;

    private final int vas;

    final long[] words;

    private final PteCounts counts;

    /**
     * For each address space, bounds on the PFNs that its PTEs refer to. An rmap walk skips an address space if the
     * page lies outside them.
     */
    private final int[] lowestPfn;

    private final int[] highestPfn;

    private int racedYoungWrites;

    private @Nullable HardwareListener listener;

    @Nullable
    OtherCpu otherCpu;

    /** @throws IllegalArgumentException if the PTEs of all address spaces do not fit in one array */
    RawPageTables(Geometry geometry) {
        vas = geometry.vas();
        if ((long) geometry.mms() * vas > MAX_WORDS) {
            throw new IllegalArgumentException("mms=" + geometry.mms() + " times vas=" + vas + " is too much");
        }
        words = new long[geometry.mms() * vas];
        counts = new PteCounts(words.length, geometry.thresholds());
        lowestPfn = new int[geometry.mms()];
        highestPfn = new int[geometry.mms()];
        Arrays.fill(lowestPfn, EMPTY_LOWEST_PFN);
        Arrays.fill(highestPfn, EMPTY_HIGHEST_PFN);
    }

    /**
     * The raw PTEs, ordered by address space. With contpte, a raw PTE may lack the young and dirty bits of its block.
     */
    public final long[] words() {
        return words;
    }

    protected final int at(int mm, int va) {
        return mm * vas + va;
    }

    public final int index(int mm, @VpnNo int va) {
        return at(mm, va);
    }

    protected final int vas() {
        return vas;
    }

    public final void setListener(@Nullable HardwareListener value) {
        listener = value;
    }

    final @Nullable HardwareListener listener() {
        return listener;
    }

    public final boolean isRacing() {
        return otherCpu != null;
    }

    // ---- reading and writing one PTE

    /** {@code __ptep_get}: reads a raw PTE. A racing CPU may act just before. */
    protected final long readRaw(int mm, int va) {
        if (otherCpu != null) {
            otherCpu.beforeRead(mm, va);
        }
        return words[mm * vas + va];
    }

    /** {@code __set_pte}: a plain store. */
    protected final void write(int mm, int va, long word) {
        exchange(mm, va, word);
    }

    /** {@code xchg_relaxed}: stores a PTE, and returns the old PTE. */
    protected final long exchange(int mm, int va, long word) {
        if (otherCpu != null) {
            otherCpu.beforeWrite(mm, va);
        }
        return storeAndReport(mm, va, word);
    }

    /**
     * {@code cmpxchg_relaxed}: stores {@code word} if the current PTE equals {@code expected}. Returns the old PTE in
     * either case.
     */
    protected final long compareAndExchange(int mm, int va, long expected, long word) {
        if (otherCpu != null) {
            otherCpu.beforeWrite(mm, va);
        }
        long found = words[mm * vas + va];
        return found == expected ? storeAndReport(mm, va, word) : found;
    }

    /** Changes a PTE in place with a {@code cmpxchg} loop, so that no hardware update is lost. */
    protected final void update(int mm, int va, LongUnaryOperator change) {
        long oldValue;
        do {
            oldValue = readRaw(mm, va);
        } while (compareAndExchange(mm, va, oldValue, change.applyAsLong(oldValue)) != oldValue);
    }

    private long storeAndReport(int mm, int va, long word) {
        long oldValue = storeUnreported(mm, va, word);
        if (otherCpu != null && PteCodec.isValid(oldValue) && PteCodec.isYoung(oldValue)) {
            racedYoungWrites++;
        }
        if (listener != null) {
            listener.pteWritten(mm, Ids.vpn(va), oldValue, word);
        }
        return oldValue;
    }

    private long storeUnreported(int mm, int va, long word) {
        int index = mm * vas + va;
        long oldValue = words[index];
        words[index] = word;
        widenPfnBounds(mm, word);
        counts.changed(index, oldValue, word);
        return oldValue;
    }

    /**
     * How often a valid, young PTE has been overwritten while another CPU was racing with the kernel. A subclass reads
     * this count before and after it clears young bits. If the count has grown, some PTE was young when it was written,
     * perhaps because the other CPU had just accessed its page.
     */
    protected final int racedYoungWrites() {
        return racedYoungWrites;
    }

    // ---- whole PMDs and address spaces

    /**
     * {@code set_pmd_at} or {@code pmd_clear}, including the caller's flush. There is no PMD level, so a PMD is stored
     * as one PTE value for each of its {@code pages} pages. The listener hears of a single PMD write.
     */
    final void setPmd(int mm, @VpnNo int va, int pages, long pmd) {
        long oldValue = words[at(mm, va)];
        for (int i = 0; i < pages; i++) {
            if (otherCpu != null) {
                otherCpu.beforePmdWrite(mm, va + i);
            }
            storeUnreported(mm, va + i, PteCodec.ofPmd(pmd, i));
        }
        if (listener != null) {
            listener.pmdWritten(mm, va, oldValue, pmd);
        }
        reportFlush(mm, va, pages);
    }

    public final void remove(int mm) {
        lowestPfn[mm] = EMPTY_LOWEST_PFN;
        highestPfn[mm] = EMPTY_HIGHEST_PFN;
        int last = at(mm, vas - 1);
        int index = firstOfKinds(at(mm, 0), last, PteCounts.NON_EMPTY_MASK);
        while (index <= last) {
            counts.changed(index, words[index], PteCodec.NONE);
            words[index] = PteCodec.NONE;
            index = firstOfKinds(index, last, PteCounts.NON_EMPTY_MASK);
        }
    }

    // ---- TLB flushes

    protected final void reportLocalFlush(int mm, int va, int count) {
        if (listener != null) {
            listener.flushedLocally(mm, Ids.vpn(va), Ids.vpn(va + count - 1));
        }
    }

    protected final void reportFlush(int mm, int va, int count) {
        reportFlush(mm, va, count, /* devices= */ true);
    }

    /** Reports a TLB flush on all CPUs and, if {@code devices}, on devices ({@code arch_invalidate_secondary_tlbs}). */
    protected final void reportFlush(int mm, int va, int count, boolean devices) {
        if (listener != null) {
            listener.flushed(mm, Ids.vpn(va), Ids.vpn(va + count - 1), devices);
        }
    }

    // ---- PFN bounds

    /** Whether the address space may have a present PTE or migration entry for the page. */
    public final boolean mayMap(int mm, @PfnNo int pfn) {
        return pfn >= lowestPfn[mm] && pfn <= highestPfn[mm];
    }

    public final void inheritPfnBounds(int mm, int other) {
        lowestPfn[mm] = Math.min(lowestPfn[mm], lowestPfn[other]);
        highestPfn[mm] = Math.max(highestPfn[mm], highestPfn[other]);
    }

    private void widenPfnBounds(int mm, long word) {
        int pfn = pfnOf(word);
        if (pfn >= 0) {
            lowestPfn[mm] = Math.min(lowestPfn[mm], pfn);
            highestPfn[mm] = Math.max(highestPfn[mm], pfn);
        }
    }

    /** The PFN of a present PTE or migration entry, or -1. */
    private static int pfnOf(long word) {
        if (PteCodec.isPresent(word)) {
            return PteCodec.pfn(word);
        }
        return PteCodec.isMigration(word) ? PteCodec.migrationPfn(word) : -1;
    }

    // ---- PTEs of a kind

    /** Returns the index of the first PTE of a wanted kind, or {@code last + 1} if there is none. */
    final int firstOfKinds(int from, int last, int kinds) {
        int index = counts.skipEmptyBlocks(from, last, kinds);
        while (index <= last) {
            int end = Math.min(last, counts.lastOfBlock(index));
            for (; index <= end; index++) {
                int kindBit = 1 << PteCounts.kind(words[index]);
                if ((kinds & kindBit) != 0) {
                    return index;
                }
            }
            index = counts.skipEmptyBlocks(index, last, kinds);
        }
        return last + 1;
    }

    /** The index of the first migration entry from {@code from} on, or -1. */
    final int nextMigration(int from) {
        int last = counts.highestMigration();
        int index = firstOfKinds(Math.max(from, counts.lowestMigration()), last, PteCounts.MIGRATION_MASK);
        return index <= last ? index : -1;
    }

    /**
     * Updates {@link #counts} after a caller has changed {@code count} PTEs directly in {@link #words}, for speed. The
     * caller must also call {@link #inheritPfnBounds} for newly mapped PFNs.
     *
     * @param index the index of one of the PTEs; all must lie in the same counting block
     * @param oldValue any PTE of the kind that they had before
     * @param newValue any PTE of the kind that they have now
     */
    public final void updatePteCounts(int index, long oldValue, long newValue, int count) {
        counts.changeKind(index, PteCounts.kind(oldValue), PteCounts.kind(newValue), count);
    }

    // ---- snapshots and self-check

    /**
     * Rebuilds derived state after loading a snapshot. The PFN bounds are not saved, so they become as wide as
     * possible.
     */
    final void rebuildAfterLoad() {
        counts.recount(words);
        Arrays.fill(lowestPfn, 0);
        Arrays.fill(highestPfn, Integer.MAX_VALUE);
    }

    public final String miscounted() {
        for (int index = 0; index < words.length; index++) {
            int pfn = pfnOf(words[index]);
            int mm = index / vas;
            if (pfn >= 0 && (pfn < lowestPfn[mm] || pfn > highestPfn[mm])) {
                return "mm " + mm + ": refers to pfn " + pfn + ", outside its PFN bounds";
            }
        }
        return counts.malformed(words);
    }
}
