package dev.pagetwin.impl.mm;

import dev.pagetwin.impl.Geometry;
import dev.pagetwin.impl.HardwareListener;
import dev.pagetwin.impl.Ids;
import dev.pagetwin.spec.id.Cpu;
import dev.pagetwin.spec.id.PfnNo;
import dev.pagetwin.spec.id.VpnNo;
import java.util.Arrays;
import java.util.function.LongUnaryOperator;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The page tables of all address spaces, as one flat array of PTEs ({@link #words}), and Linux's generic PTE accessors.
 * There are two layers:
 *
 * <ul>
 *   <li>The public accessors, such as {@link #get} and {@link #set}, are what core mm calls. An architecture may
 *       override them, as arm64's contpte does. In Linux, the caller of an accessor flushes the TLB. Here, the accessor
 *       does that itself.
 *   <li>The protected primitives {@link #word}, {@link #write}, {@link #exchange} and {@link #compareAndExchange}
 *       access one raw PTE. To test races, the checker can attach an {@link OtherCpu}, which may set a young or dirty
 *       bit just before one of these accesses.
 * </ul>
 *
 * <p>A <em>word</em> is a raw 64-bit PTE as it is stored, in the format of {@link PteCodec}. A PTE is addressed by the
 * number of its address space, {@code mm}, and of its virtual page, {@code va}. An accessor whose name ends in
 * {@code All} acts on {@code count} consecutive PTEs, like Linux's {@code *_ptes} functions.
 *
 * <p>For example, with 8 pages in each address space, the PTE of {@code mm} 1 and {@code va} 3 is {@code words[11]}.
 * Each write also updates two search aids. {@link #counts} lets a scan skip empty ranges. {@link #lowestPfn} and
 * {@link #highestPfn} let an rmap walk skip address spaces.
 *
 * <p>The model has no TLB. The methods named {@code flushed} only report a flush to the <em>listener</em>, which also
 * hears of each PTE write. From these reports, the checker tests that the architecture's rules are obeyed.
 *
 * <p>With <em>contpte</em>, an aligned group of PTEs that map consecutive pages is a <em>contpte block</em>. A subclass
 * <em>folds</em> a block into one TLB entry by setting {@code PTE_CONT} in each PTE. This class never folds. A
 * <em>step</em> is one operation of the simulated kernel, such as a page fault.
 */
public class PageTables {
    /** Flag for {@link #clearYoungDirtyAll}: clear the young bit. */
    public static final int YOUNG = 1;

    /** Flag for {@link #clearYoungDirtyAll}: clear the dirty bit. */
    public static final int DIRTY = 1 << 1;

    /**
     * The size of a <em>counting block</em>: this many consecutive PTEs share one set of counters in {@link #counts}. A
     * counting block has nothing to do with a contpte block.
     */
    public static final int BLOCK = 1 << PteCounts.BLOCK_SHIFT;

    /** The maximum number of PTEs, so that index arithmetic cannot overflow. */
    private static final int MAX_WORDS = 1 << 30;

    // The PFN bounds of an address space that has mapped nothing. No PFN lies between them.
    private static final int EMPTY_LOWEST_PFN = Integer.MAX_VALUE;
    private static final int EMPTY_HIGHEST_PFN = -1;

    /** The number of virtual pages in each address space. */
    private final int vas;

    private final long[] words;

    /**
     * For each counting block, the number of its PTEs of each <em>kind</em>: present, swap entry or migration entry. A
     * search for one kind can thus skip the blocks that have no such PTE.
     */
    private final PteCounts counts;

    /**
     * The <em>PFN bounds</em>: for each address space, the lowest and the highest PFN that its PTEs have ever referred
     * to. An rmap walk skips an address space if the page lies outside the bounds. Every PTE write widens them as
     * needed.
     */
    private final int[] lowestPfn;

    private final int[] highestPfn;

    /** {@code CONT_PTES}: the number of PTEs in a contpte block. */
    private final int contPtes;

    /** The CPU's features, such as whether it sets the young and dirty bits itself. */
    private Cpu cpu = Cpu.DEFAULT;

    /** How often a valid, young PTE has been overwritten while {@link #otherCpu} was set. */
    private int racedYoungWrites;

    private @Nullable HardwareListener listener;

    /** The CPU that races with the current step, or null. */
    @Nullable
    OtherCpu otherCpu;

    /** @throws IllegalArgumentException if the PTEs of all address spaces do not fit in one array */
    public PageTables(Geometry geometry) {
        vas = geometry.vas();
        if ((long) geometry.mms() * vas > MAX_WORDS) {
            throw new IllegalArgumentException("mms=" + geometry.mms() + " times vas=" + vas + " is too much");
        }
        words = new long[geometry.mms() * vas];
        counts = new PteCounts(words.length);
        lowestPfn = new int[geometry.mms()];
        highestPfn = new int[geometry.mms()];
        Arrays.fill(lowestPfn, EMPTY_LOWEST_PFN);
        Arrays.fill(highestPfn, EMPTY_HIGHEST_PFN);
        contPtes = geometry.cont();
    }

    /** {@code CONT_PTES}: the number of PTEs in a contpte block. */
    protected final int block() {
        return contPtes;
    }

    public final Cpu cpu() {
        return cpu;
    }

    /** Sets the CPU, before the first step. */
    public final void setCpu(Cpu value) {
        cpu = value;
    }

    /** Whether another CPU races with the current step. */
    public final boolean isRacing() {
        return otherCpu != null;
    }

    final @Nullable HardwareListener listener() {
        return listener;
    }

    /**
     * The raw PTEs, ordered by address space. With contpte, a raw PTE may lack the young and dirty bits of its block.
     */
    public final long[] words() {
        return words;
    }

    /** The index of a PTE in {@link #words}. */
    protected final int at(int mm, int va) {
        return mm * vas + va;
    }

    /** The number of virtual pages per address space. */
    protected final int vas() {
        return vas;
    }

    /** {@code __ptep_get}: reads a raw PTE. A racing CPU may act just before. */
    protected final long word(int mm, int va) {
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
     * How often a valid, young PTE has been overwritten while another CPU was racing with the step. A subclass reads
     * this count before and after it clears young bits. If the count has grown, some PTE was young when it was written,
     * perhaps because the other CPU had just accessed its page.
     */
    protected final int racedYoungWrites() {
        return racedYoungWrites;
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
            oldValue = word(mm, va);
        } while (compareAndExchange(mm, va, oldValue, change.applyAsLong(oldValue)) != oldValue);
    }

    /** Stores a PTE without telling the listener, and updates the counters and PFN bounds. Returns the old PTE. */
    private long storeUnreported(int mm, int va, long word) {
        int index = mm * vas + va;
        long oldValue = words[index];
        words[index] = word;
        widenPfnBounds(mm, word);
        counts.changed(index, oldValue, word);
        return oldValue;
    }

    /** Stores a PTE and tells the listener. Returns the old PTE. */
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

    /** Reports a flush of the TLB of this CPU only, for {@code count} pages. */
    protected final void flushedLocally(int mm, int va, int count) {
        if (listener != null) {
            listener.flushedLocally(mm, Ids.vpn(va), Ids.vpn(va + count - 1));
        }
    }

    /** Reports a completed TLB flush of {@code count} pages, on all CPUs and devices. */
    protected final void flushed(int mm, int va, int count) {
        flushed(mm, va, count, /* devices= */ true);
    }

    /** Reports a TLB flush on all CPUs and, if {@code devices}, on devices ({@code arch_invalidate_secondary_tlbs}). */
    protected final void flushed(int mm, int va, int count, boolean devices) {
        if (listener != null) {
            listener.flushed(mm, Ids.vpn(va), Ids.vpn(va + count - 1), devices);
        }
    }

    /**
     * Prepares for writing the PTE {@code next}. Arm's break-before-make rule forbids replacing a valid PTE directly by
     * a valid PTE for another page. In that case, this method clears the old PTE and flushes it from the TLB ({@code
     * ptep_clear_flush}).
     */
    protected final void breakFor(int mm, int va, long next) {
        long oldValue = word(mm, va);
        boolean areBothValid = PteCodec.isValid(oldValue) && PteCodec.isValid(next);
        if (areBothValid && !PteCodec.isSamePage(oldValue, next)) {
            write(mm, va, PteCodec.NONE);
            flushed(mm, va, /* count= */ 1);
        }
    }

    /** Sets the listener for page table writes and TLB flushes. */
    public final void setListener(@Nullable HardwareListener value) {
        listener = value;
    }

    /** Widens the address space's PFN bounds to include the page that the PTE refers to, if any. */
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

    /** Whether the address space may have a present PTE or migration entry for the page. */
    public final boolean mayMap(int mm, @PfnNo int pfn) {
        return pfn >= lowestPfn[mm] && pfn <= highestPfn[mm];
    }

    /** {@code ptep_get}. */
    public long get(int mm, @VpnNo int va) {
        return words[at(mm, va)];
    }

    /** {@code ptep_get_lockless}. */
    public long getLockless(int mm, @VpnNo int va) {
        return word(mm, va);
    }

    /** {@code ptep_clear_flush}: clears a PTE of any kind, and returns it with the flags that it had at that moment. */
    public long getAndClear(int mm, @VpnNo int va) {
        long pte = exchange(mm, va, PteCodec.NONE);
        flushed(mm, va, /* count= */ 1);
        // A PTE can encode "dirty" in several ways. canonical() picks one, so that equivalent PTEs are equal.
        return PteCodec.canonical(pte);
    }

    /** {@code set_pte_at}, including the caller's clear and flush of any old PTE. */
    public void set(int mm, @VpnNo int va, long pte) {
        breakFor(mm, va, pte);
        write(mm, va, pte);
        flushed(mm, va, /* count= */ 1);
    }

    /** {@code set_ptes}: maps two or more consecutive pages at empty PTEs. */
    public void setAll(int mm, @VpnNo int va, long pte, int count) {
        for (int i = 0; i < count; i++) {
            // advance() adds i to the PFN in the PTE.
            write(mm, va + i, PteCodec.advance(pte, i));
        }
    }

    /** {@code get_and_clear_full_ptes}: returns the first PTE, with young and dirty gathered from all. */
    public long getAndClearAll(int mm, @VpnNo int va, int count) {
        long pte = PteCodec.withoutCont(exchange(mm, va, PteCodec.NONE));
        for (int i = va + 1; i < va + count; i++) {
            long clearedPte = exchange(mm, i, PteCodec.NONE);
            // withFlagsOf() adds the young and dirty bits of its second argument to the first.
            pte = PteCodec.withFlagsOf(pte, clearedPte);
        }
        flushed(mm, va, count);
        return PteCodec.canonical(pte);
    }

    /** {@code wrprotect_ptes}: write-protects PTEs of consecutive pages. */
    public void wrprotectAll(int mm, @VpnNo int va, int count) {
        for (int i = va; i < va + count; i++) {
            update(mm, i, PteCodec::wrprotect);
        }
        flushed(mm, va, count);
    }

    /**
     * {@code ptep_set_access_flags}: replaces a PTE by {@code pte}, which allows more access to the same page. Keeps a
     * young or dirty bit that hardware has set meanwhile.
     */
    public void setAccessFlags(int mm, @VpnNo int va, long pte) {
        update(mm, va, oldValue -> PteCodec.withFlagsOf(pte, oldValue));
        flushed(mm, va, /* count= */ 1);
    }

    /**
     * {@code clear_young_dirty_ptes}: the range must map a whole folio.
     *
     * @param flags {@link #YOUNG}, {@link #DIRTY} or both
     */
    public void clearYoungDirtyAll(int mm, @VpnNo int va, int count, int flags) {
        for (int i = va; i < va + count; i++) {
            clearFlags(mm, i, flags);
        }
        flushed(mm, va, count);
    }

    /** Clears flags in one PTE with a {@code cmpxchg} loop. */
    protected void clearFlags(int mm, int va, int flags) {
        update(mm, va, oldValue -> cleared(oldValue, flags));
    }

    /** The PTE with {@code flags} cleared. */
    protected final long cleared(long word, int flags) {
        long pte = hasFlag(flags, DIRTY) ? PteCodec.clean(word) : word;
        return hasFlag(flags, YOUNG) ? PteCodec.mkOld(pte) : pte;
    }

    /**
     * Whether {@code flags} includes {@code flag}. A test of the checker overrides this method, to plant a bug that the
     * checker must find.
     */
    protected boolean hasFlag(int flags, int flag) {
        return (flags & flag) != 0;
    }

    /**
     * {@code modify_prot_start_ptes}: clears {@code count} present PTEs of one folio. Returns the first PTE, with young
     * and dirty gathered from all.
     */
    public long modifyProtStart(int mm, @VpnNo int va, int count) {
        return count == 1 ? getAndClear(mm, va) : getAndClearAll(mm, va, count);
    }

    /**
     * {@code modify_prot_commit_ptes}: writes new values to all or some of the PTEs that {@link #modifyProtStart} has
     * cleared. {@code oldPte} is there only for an architecture's override.
     */
    public void modifyProtCommit(int mm, @VpnNo int va, long oldPte, long newPte, int count) {
        if (count == 1) {
            set(mm, va, newPte);
        } else {
            setAll(mm, va, newPte, count);
        }
    }

    /** {@code clear_flush_young_ptes}: ages PTEs of consecutive pages of one folio. */
    public void clearFlushYoungAll(int mm, @VpnNo int va, int count) {
        for (int i = 0; i < count; i++) {
            clearFlushYoung(mm, Ids.vpn(va + i));
        }
    }

    /** {@code ptep_clear_flush_young}. */
    protected void clearFlushYoung(int mm, @VpnNo int va) {
        update(mm, va, PteCodec::mkOld);
        flushed(mm, va, /* count= */ 1);
    }

    /** Whether contpte is enabled, so that young and dirty may apply to a whole block. */
    public boolean folds() {
        return false;
    }

    /** {@code pte_batch_hint}: the number of PTEs from {@code va} known to differ only in PFN. */
    public int batchHint(int mm, @VpnNo int va) {
        return 1;
    }

    /** The hardware PTE update on a write. */
    public void hardwareDirty(int mm, @VpnNo int va) {
        words[at(mm, va)] = PteCodec.mkYoung(PteCodec.mkDirty(words[at(mm, va)]));
    }

    /** The hardware PTE update on a read. */
    public void hardwareYoung(int mm, @VpnNo int va) {
        words[at(mm, va)] = PteCodec.mkYoung(words[at(mm, va)]);
    }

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
        flushed(mm, va, pages);
    }

    /** The hardware update of a PMD mapping on an access. */
    final void hardwareMarkPmd(int mm, @VpnNo int va, int pages, boolean write) {
        for (int i = at(mm, va); i < at(mm, va + pages); i++) {
            long accessed = write ? PteCodec.mkDirty(words[i]) : words[i];
            words[i] = PteCodec.mkYoung(accessed);
        }
    }

    /** Clears all page tables of an address space. */
    public final void remove(int mm) {
        lowestPfn[mm] = EMPTY_LOWEST_PFN;
        highestPfn[mm] = EMPTY_HIGHEST_PFN;
        // Jump from one non-empty PTE to the next.
        int last = at(mm, vas - 1);
        int index = firstOfKinds(at(mm, 0), last, PteCounts.ALL);
        while (index <= last) {
            counts.changed(index, words[index], PteCodec.NONE);
            words[index] = PteCodec.NONE;
            index = firstOfKinds(index, last, PteCounts.ALL);
        }
    }

    // ---- PTEs of a kind

    /**
     * Searches {@link #words} from the index {@code from} to the index {@code last} for a PTE of a wanted kind. Returns
     * its index, or {@code last + 1} if there is none.
     *
     * @param kinds a bit mask with bit number k set if the kind k is wanted; {@link PteCounts#ALL} means any non-empty
     *     PTE
     */
    final int firstOfKinds(int from, int last, int kinds) {
        int index = counts.skipEmptyBlocks(from, last, kinds);
        while (index <= last) {
            // Setting the low bits rounds up to the last index of the counting block.
            int lastOfBlock = index | (BLOCK - 1);
            int end = Math.min(last, lastOfBlock);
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

    /**
     * Updates {@link #counts} after a caller has changed {@code count} PTEs directly in {@link #words}, for speed. The
     * caller must also pass newly mapped PFNs to {@link #widenPfnBounds}.
     *
     * @param index the index of one of the PTEs; all must lie in the same counting block
     * @param oldValue any PTE of the kind that they had before
     * @param newValue any PTE of the kind that they have now
     */
    public final void changedAll(int index, long oldValue, long newValue, int count) {
        counts.changeKind(index, PteCounts.kind(oldValue), PteCounts.kind(newValue), count);
    }

    /** Widens the address space's PFN bounds to include {@code count} frames from {@code first}. */
    public final void widenPfnBounds(int mm, @PfnNo int first, int count) {
        if (count > 0) {
            lowestPfn[mm] = Math.min(lowestPfn[mm], first);
            highestPfn[mm] = Math.max(highestPfn[mm], first + count - 1);
        }
    }

    /** Widens the address space's PFN bounds to include the bounds of the address space {@code other}. */
    public final void inheritPfnBounds(int mm, int other) {
        lowestPfn[mm] = Math.min(lowestPfn[mm], lowestPfn[other]);
        highestPfn[mm] = Math.max(highestPfn[mm], highestPfn[other]);
    }

    /** The index of a PTE in {@link #words}: the public form of {@link #at}. */
    public final int index(int mm, @VpnNo int va) {
        return at(mm, va);
    }

    /**
     * Rebuilds derived state after loading a snapshot. The PFN bounds are not saved, so they become as wide as
     * possible.
     */
    final void rebuildAfterLoad() {
        counts.recount(words);
        Arrays.fill(lowestPfn, 0);
        Arrays.fill(highestPfn, Integer.MAX_VALUE);
    }

    /** Describes an inconsistent PTE counter or PFN bound, or returns an empty string. */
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

    /** Describes a malformed PTE in the address space, or returns an empty string. */
    public String malformed(int mm) {
        for (int va = 0; va < vas; va++) {
            long word = words[at(mm, va)];
            boolean hasContBit = PteCodec.withoutCont(word) != word;
            if (hasContBit) {
                return "va " + va + ": PTE_CONT is set, but contpte is disabled";
            }
        }
        return "";
    }
}
