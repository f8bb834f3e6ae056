package dev.pagetwin.impl.mm;

import dev.pagetwin.impl.Geometry;
import dev.pagetwin.impl.Ids;
import dev.pagetwin.spec.id.Cpu;
import dev.pagetwin.spec.id.VpnNo;

/**
 * Linux's generic PTE accessors, such as {@code ptep_get} and {@code set_pte_at}, which an architecture may override.
 *
 * <p>An accessor whose name ends in {@code All} acts on {@code count} consecutive PTEs, like Linux's {@code *_ptes}
 * functions. In Linux, the caller of an accessor usually flushes the TLB. Here the accessor does that itself, by
 * reporting the flush to the checker.
 *
 * <p>The subclasses implement arm64's contpte.
 */
public class PageTables extends RawPageTables {
    public static final int YOUNG = 1;

    public static final int DIRTY = 1 << 1;

    /** {@code CONT_PTES}: the number of PTEs in a contpte block. */
    private final int contPtes;

    private Cpu cpu = Cpu.DEFAULT;

    /** @throws IllegalArgumentException if the PTEs of all address spaces do not fit in one array */
    public PageTables(Geometry geometry) {
        super(geometry);
        contPtes = geometry.cont();
    }

    protected final int ptesPerContBlock() {
        return contPtes;
    }

    public final Cpu cpu() {
        return cpu;
    }

    /** Sets the CPU, before the kernel first runs. */
    public final void setCpu(Cpu value) {
        cpu = value;
    }

    // ---- reading, setting and clearing

    /** {@code ptep_get}. */
    public long get(int mm, @VpnNo int va) {
        return words[at(mm, va)];
    }

    /** {@code ptep_get_lockless}. */
    public long getLockless(int mm, @VpnNo int va) {
        return readRaw(mm, va);
    }

    /** {@code set_pte_at}, including the caller's clear and flush of any old PTE. */
    public void set(int mm, @VpnNo int va, long pte) {
        breakBeforeMake(mm, va, pte);
        write(mm, va, pte);
        reportFlush(mm, va, /* count= */ 1);
    }

    /**
     * Arm's break-before-make forbids replacing a valid PTE directly by a valid PTE for another page. So the old PTE is
     * first cleared and flushed ({@code ptep_clear_flush}).
     */
    protected final void breakBeforeMake(int mm, int va, long next) {
        long oldValue = readRaw(mm, va);
        boolean areBothValid = PteCodec.isValid(oldValue) && PteCodec.isValid(next);
        if (areBothValid && !PteCodec.isSamePage(oldValue, next)) {
            write(mm, va, PteCodec.NONE);
            reportFlush(mm, va, /* count= */ 1);
        }
    }

    /** {@code set_ptes}: maps two or more consecutive pages at empty PTEs. */
    public void setAll(int mm, @VpnNo int va, long pte, int count) {
        for (int i = 0; i < count; i++) {
            write(mm, va + i, PteCodec.advance(pte, i));
        }
    }

    /** {@code ptep_clear_flush}: clears a PTE of any kind, and returns it with the flags that it had at that moment. */
    public long getAndClear(int mm, @VpnNo int va) {
        long pte = exchange(mm, va, PteCodec.NONE);
        reportFlush(mm, va, /* count= */ 1);
        // A PTE can encode "dirty" in several ways. canonical() picks one, so that equivalent PTEs are equal.
        return PteCodec.canonical(pte);
    }

    /** {@code get_and_clear_full_ptes}: returns the first PTE, {@code PTE_CONT} too, with young and dirty of all. */
    public long getAndClearAll(int mm, @VpnNo int va, int count) {
        long pte = exchange(mm, va, PteCodec.NONE);
        for (int i = va + 1; i < va + count; i++) {
            long clearedPte = exchange(mm, i, PteCodec.NONE);
            pte = PteCodec.withFlagsOf(pte, clearedPte);
        }
        reportFlush(mm, va, count);
        return PteCodec.canonical(pte);
    }

    // ---- changing the protection

    /** {@code wrprotect_ptes}: write-protects PTEs of consecutive pages. */
    public void wrprotectAll(int mm, @VpnNo int va, int count) {
        for (int i = va; i < va + count; i++) {
            update(mm, i, PteCodec::wrprotect);
        }
        reportFlush(mm, va, count);
    }

    /**
     * {@code ptep_set_access_flags}: replaces a PTE by {@code pte}, which allows more access to the same page. Keeps a
     * young or dirty bit that hardware has set meanwhile.
     */
    public void setAccessFlags(int mm, @VpnNo int va, long pte) {
        update(mm, va, oldValue -> PteCodec.withFlagsOf(pte, oldValue));
        reportFlush(mm, va, /* count= */ 1);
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

    // ---- clearing young and dirty

    /**
     * {@code clear_young_dirty_ptes}: the range must map a whole folio.
     *
     * @param flags {@link #YOUNG}, {@link #DIRTY} or both
     */
    public void clearYoungDirtyAll(int mm, @VpnNo int va, int count, int flags) {
        for (int i = va; i < va + count; i++) {
            clearFlags(mm, i, flags);
        }
        reportFlush(mm, va, count);
    }

    protected void clearFlags(int mm, int va, int flags) {
        update(mm, va, oldValue -> withFlagsCleared(oldValue, flags));
    }

    protected final long withFlagsCleared(long word, int flags) {
        long pte = hasFlag(flags, DIRTY) ? PteCodec.clean(word) : word;
        return hasFlag(flags, YOUNG) ? PteCodec.mkOld(pte) : pte;
    }

    /** A seeded bug overrides this method. */
    protected boolean hasFlag(int flags, int flag) {
        return (flags & flag) != 0;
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
        reportFlush(mm, va, /* count= */ 1);
    }

    // ---- what hardware does on an access

    /** The hardware PTE update on a write. */
    public void hardwareDirty(int mm, @VpnNo int va) {
        words[at(mm, va)] = PteCodec.mkYoung(PteCodec.mkDirty(words[at(mm, va)]));
    }

    /** The hardware PTE update on a read. */
    public void hardwareYoung(int mm, @VpnNo int va) {
        words[at(mm, va)] = PteCodec.mkYoung(words[at(mm, va)]);
    }

    /** The hardware update of a PMD mapping on an access. */
    final void hardwareMarkPmd(int mm, @VpnNo int va, int pages, boolean write) {
        for (int i = at(mm, va); i < at(mm, va + pages); i++) {
            long accessed = write ? PteCodec.mkDirty(words[i]) : words[i];
            words[i] = PteCodec.mkYoung(accessed);
        }
    }

    // ---- for contpte to override

    /** Whether contpte is enabled, so that young and dirty may apply to a whole block. */
    public boolean folds() {
        return false;
    }

    /** {@code pte_batch_hint}: the number of PTEs from {@code va} known to differ only in PFN. */
    public int batchHint(int mm, @VpnNo int va) {
        return 1;
    }

    public String malformed(int mm) {
        for (int va = 0; va < vas(); va++) {
            long word = words[at(mm, va)];
            boolean hasContBit = PteCodec.withoutCont(word) != word;
            if (hasContBit) {
                return "va " + va + ": PTE_CONT is set, but contpte is disabled";
            }
        }
        return "";
    }
}
