package dev.pagetwin.checker.csource;

import dev.pagetwin.checker.common.stop.Unsupported;
import dev.pagetwin.checker.csource.coverage.SourceCoverage;
import dev.pagetwin.checker.csource.coverage.Substitution;
import dev.pagetwin.checker.csource.wasm.Trap;
import dev.pagetwin.checker.csource.wasm.WasmInstance;
import dev.pagetwin.impl.Geometry;
import dev.pagetwin.impl.Ids;
import dev.pagetwin.impl.arch.ArchHooks;
import dev.pagetwin.impl.arch.contpte.ContpteTables;
import dev.pagetwin.impl.mm.PteCodec;
import dev.pagetwin.impl.page.Frames;
import dev.pagetwin.spec.id.Cpu;
import dev.pagetwin.spec.id.VpnNo;
import java.util.List;
import java.util.Map;

/**
 * Implements the model's page table accessors with the kernel's own {@code contpte.c} and {@code asm/pgtable.h}, which
 * run in a WebAssembly sandbox.
 *
 * <p>Each accessor calls the C function of the same purpose. When the C code reads or writes a PTE, {@link TableMemory}
 * forwards the access to {@link #read} or {@link #write}. The C code sees the PTEs of all address spaces as one array,
 * with the index {@code mm * PTES_PER_MM + va}. Atomic operations, TLB flushes and questions about the CPU go
 * through {@link TableImports}.
 *
 * <p>In Linux, the caller of an accessor flushes the TLB for the PTEs that it asked to change. Here each accessor
 * includes that flush, as in the Java version. Work that pagetwin does in place of the C code is recorded as a
 * {@link Substitution}, so that the report can say that it was not tested.
 *
 * <p>The superclass holds the PTEs and the TLB. An accessor whose name ends in {@code All} handles {@code count}
 * consecutive PTEs.
 */
final class TablesInC extends ContpteTables implements TableMemory.ForwardedWords {
    /** The PTEs per address space in the C code's array. Must match pagetwin's C wrappers around the accessors. */
    private static final int PTES_PER_MM = 1 << 16;

    /** The most address spaces. Must match the C wrappers too. */
    private static final int MAX_MMS = 64;

    /** The size of the sandbox's memory, in WebAssembly's pages of 64 KB. */
    private static final int WASM_PAGES = 3;

    /** {@code CONT_PTES} with 4 KB pages. */
    private static final int REAL_CONT_PTES = 16;

    private final SourceCoverage coverage;
    private final WasmInstance instance;

    // The C functions behind the accessors.
    private final WasmInstance.Export get;
    private final WasmInstance.Export getLockless;
    private final WasmInstance.Export setPtes;
    private final WasmInstance.Export clear;
    private final WasmInstance.Export clearFullPtes;
    private final WasmInstance.Export getAndClear;
    private final WasmInstance.Export getAndClearFullPtes;
    private final WasmInstance.Export wrprotectPtes;
    private final WasmInstance.Export setAccessFlags;
    private final WasmInstance.Export clearYoungDirtyPtes;
    private final WasmInstance.Export clearFlushYoungPtes;
    private final WasmInstance.Export modifyProtStartPtes;
    private final WasmInstance.Export modifyProtCommitPtes;

    /** Compiler defines for contpte blocks of this size. */
    static List<String> defines(int ptesPerBlock) {
        return List.of("-DCONFIG_ARM64_CONT_PTE_SHIFT=" + Integer.numberOfTrailingZeros(ptesPerBlock));
    }

    /**
     * The CPUs to test on. Some CPUs relax the break-before-make rule, which says that a PTE must be cleared and
     * flushed before its block changes size. These CPUs are included only if the C code asks for that feature.
     */
    static List<Cpu> cpus(SourceCompiler compiler) {
        return compiler.module(defines(REAL_CONT_PTES)).importNames().contains("has_bbml3") ? Cpu.ALL : Cpu.STRICTEST;
    }

    @SuppressWarnings("nullness") // no callback runs before construction completes
    TablesInC(SourceCompiler compiler, SourceCoverage coverage, Geometry geometry, Frames frames, ArchHooks arch) {
        super(geometry, frames, arch);
        this.coverage = coverage;
        if (geometry.mms() > MAX_MMS || geometry.vas() > PTES_PER_MM) {
            throw new IllegalArgumentException(
                    "the C shim supports " + MAX_MMS + " address spaces of " + PTES_PER_MM + " pages");
        }
        Map<String, WasmInstance.ImportHandler> handlers = new TableImports(this, coverage).handlers(frames, arch);
        instance = compiler.newSandbox(
                defines(geometry.cont()), WASM_PAGES, handlers, limits -> new TableMemory(limits, this));
        get = instance.export("get");
        getLockless = instance.export("get_lockless");
        setPtes = instance.export("set_ptes");
        clear = instance.export("clear");
        clearFullPtes = instance.export("clear_full_ptes");
        getAndClear = instance.export("get_and_clear");
        getAndClearFullPtes = instance.export("get_and_clear_full_ptes");
        wrprotectPtes = instance.export("wrprotect_ptes");
        setAccessFlags = instance.export("set_access_flags");
        clearYoungDirtyPtes = instance.export("clear_young_dirty_ptes");
        clearFlushYoungPtes = instance.export("clear_flush_young_ptes");
        modifyProtStartPtes = instance.export("modify_prot_start_ptes");
        modifyProtCommitPtes = instance.export("modify_prot_commit_ptes");
    }

    // ---- calls from C

    Cpu simulatedCpu() {
        return cpu();
    }

    String stringAt(long address) {
        return instance.memory().readCString((int) address);
    }

    /**
     * Passes a TLB flush of the C code to the model. The part of the range outside the model's small address space is
     * left out.
     *
     * @param local whether only this CPU's TLB is flushed
     * @param devices whether the TLBs of devices are flushed too
     */
    void flushFromC(int mm, int va, int count, boolean local, boolean devices) {
        int first = Math.max(va, 0);
        int pages = Math.min(va + count, vas()) - first;
        if (pages <= 0) {
            return;
        }
        if (local) {
            flushedLocally(mm, first, pages);
        } else {
            flushed(mm, first, pages, devices);
        }
    }

    /** @throws Trap if the index is outside the page tables */
    @Override
    public long read(int index) {
        return word(mmOf(checkedIndex(index)), vaOf(index));
    }

    /** @throws Trap if the index is outside the page tables */
    @Override
    public void write(int index, long value) {
        write(mmOf(checkedIndex(index)), vaOf(index), value);
    }

    long exchangePte(int index, long value) {
        return exchange(mmOf(index), vaOf(index), value);
    }

    long compareAndExchangePte(int index, long expected, long value) {
        return compareAndExchange(mmOf(index), vaOf(index), expected, value);
    }

    private static int mmOf(int index) {
        return index / PTES_PER_MM;
    }

    private static int vaOf(int index) {
        return index % PTES_PER_MM;
    }

    /** The index of the PTE that an atomic operation of {@code size} bytes accesses. */
    int indexForAtomic(long address, long size) {
        if (address < TableMemory.FORWARDED_BASE || size != Long.BYTES) {
            throw new Unsupported("an atomic access to something other than a whole PTE");
        }
        return checkedIndex((int) (address - TableMemory.FORWARDED_BASE) / Long.BYTES);
    }

    /** Returns the index, or fails the run if the model has no PTE there. */
    private int checkedIndex(int index) {
        // The superclass keeps all PTEs in the array words(), and at(mm, va) is a PTE's index in it.
        if (vaOf(index) >= vas() || at(mmOf(index), vaOf(index)) >= words().length) {
            throw new Trap("accesses a PTE outside the page tables");
        }
        return index;
    }

    // ---- the accessors

    /** Does the TLB flush that the accessor's caller would do in Linux. */
    private void flushAsCaller(int mm, int va, int count) {
        coverage.recordSubstitution(Substitution.CALLERS_FLUSH);
        flushed(mm, va, count);
    }

    @Override
    public long get(int mm, @VpnNo int va) {
        return PteCodec.canonical(get.call(mm, va));
    }

    @Override
    public long getLockless(int mm, @VpnNo int va) {
        return getLockless.call(mm, va);
    }

    @Override
    public void set(int mm, @VpnNo int va, long pte) {
        if (pte == PteCodec.NONE) {
            clear.call(mm, va);
            flushAsCaller(mm, va, 1);
            return;
        }
        // Linux's callers clear a present PTE before they replace it, so do that for the C code.
        if (PteCodec.isMapped(words()[at(mm, va)])) {
            coverage.recordSubstitution(Substitution.CLEAR_BEFORE_SET);
            getAndClear(mm, va);
        }
        setPtes.call(mm, va, pte, 1);
        flushAsCaller(mm, va, 1);
    }

    @Override
    public void setAll(int mm, @VpnNo int va, long pte, int count) {
        setPtes.call(mm, va, pte, count);
    }

    @Override
    public long getAndClear(int mm, @VpnNo int va) {
        long pte = getAndClear.call(mm, va);
        flushAsCaller(mm, va, 1);
        return PteCodec.canonical(pte);
    }

    @Override
    public long getAndClearAll(int mm, @VpnNo int va, int count) {
        // There are two C functions for this job. Use one for each kind of CPU, so that both are tested.
        long pte = cpu().managesDirty() ? getAndClearFullPtes.call(mm, va, count) : readThenClear(mm, va, count);
        flushAsCaller(mm, va, count);
        return PteCodec.canonical(pte);
    }

    /**
     * Does the job of {@link #getAndClearAll} with {@code clear_full_ptes}. That C function returns nothing, but the
     * model needs the young and dirty flags of the PTEs. So this method reads the flags first. That is safe only on a
     * CPU that never sets the flags by itself.
     */
    private long readThenClear(int mm, @VpnNo int va, int count) {
        coverage.recordSubstitution(Substitution.FLAGS_BEFORE_CLEAR);
        // Merge the flags of all the PTEs. The first and last go through get(), which adds the flags of their whole
        // contpte block.
        long pte = get(mm, va);
        for (int i = va + 1; i < va + count; i++) {
            pte = PteCodec.withFlagsOf(pte, word(mm, i));
        }
        pte = PteCodec.withFlagsOf(pte, get(mm, Ids.vpn(va + count - 1)));
        clearFullPtes.call(mm, va, count);
        return pte;
    }

    @Override
    public void wrprotectAll(int mm, @VpnNo int va, int count) {
        wrprotectPtes.call(mm, va, count);
        flushAsCaller(mm, va, count);
    }

    @Override
    public void setAccessFlags(int mm, @VpnNo int va, long pte) {
        // The result of the C function is ignored, and the report says so. Its last argument is "dirty".
        coverage.recordSubstitution(Substitution.ACCESS_FLAGS_RESULT);
        setAccessFlags.call(mm, va, pte, PteCodec.isDirty(pte) ? 1 : 0);
        flushAsCaller(mm, va, 1);
    }

    @Override
    public void clearYoungDirtyAll(int mm, @VpnNo int va, int count, int flags) {
        clearYoungDirtyPtes.call(mm, va, count, flags);
        flushAsCaller(mm, va, count);
    }

    @Override
    public void clearFlushYoungAll(int mm, @VpnNo int va, int count) {
        // The C function returns whether any PTE was young. checkingYoung runs it, and verifies that answer.
        checkingYoung(mm, va, count, () -> clearFlushYoungPtes.call(mm, va, count) != 0);
    }

    @Override
    public long modifyProtStart(int mm, @VpnNo int va, int count) {
        long pte = modifyProtStartPtes.call(mm, va, count);
        flushAsCaller(mm, va, count);
        return PteCodec.canonical(pte);
    }

    @Override
    public void modifyProtCommit(int mm, @VpnNo int va, long oldPte, long newPte, int count) {
        // Linux derives the new PTE from the old PTE with pte_modify, which keeps PTE_CONT. So copy that bit.
        long pteToCommit = PteCodec.isCont(oldPte) ? PteCodec.withCont(newPte) : newPte;
        modifyProtCommitPtes.call(mm, va, oldPte, pteToCommit, count);
        flushAsCaller(mm, va, count);
    }
}
