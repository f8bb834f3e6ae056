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
 * Runs the kernel's own {@code contpte.c} and {@code asm/pgtable.h} on the model's page tables. The C code runs in a
 * WebAssembly sandbox.
 *
 * <p>The superclass holds the PTEs, and has a Java version of each <em>accessor</em>: a function such as {@code
 * ptep_get} or {@code set_ptes}. This class overrides each accessor to call the C function of the same purpose. In all
 * methods, {@code mm} is the number of an address space, and {@code va} is a virtual page number in it. An accessor
 * whose name ends in {@code All} handles {@code count} consecutive PTEs.
 *
 * <p>The C code sees the PTEs of all address spaces as one array, with the index {@code mm * PTES_PER_MM + va}. When it
 * reads or writes a PTE, {@link ForwardingMemory} forwards the access to {@link #read} or {@link #write}. Atomic operations,
 * TLB flushes and questions about the CPU go through {@link TableImports}.
 *
 * <p>In Linux, the caller of an accessor flushes the TLB for the PTEs that it asked to change. The model expects the
 * accessor to include that flush, so this class adds it. Such work, which Java does in place of the C code, is recorded
 * as a {@link Substitution}. The report can then say that the C code was not tested for it.
 */
final class TablesInC extends ContpteTables implements ForwardingMemory.ForwardedWords {
    /** The PTEs per address space in the C code's array. Must match pagetwin's C wrappers around the accessors. */
    private static final int PTES_PER_MM = 1 << 16;

    /** The largest number of address spaces. Must match the C wrappers too. */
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
     * The CPUs to test on. The break-before-make rule says that a PTE must be cleared and flushed before its block
     * changes size. Some CPUs relax that rule. They are included only if the C code asks whether it runs on such a CPU.
     */
    static List<Cpu> cpus(SourceCompiler compiler) {
        boolean asksForRelaxedRule =
                compiler.module(defines(REAL_CONT_PTES)).importNames().contains("has_bbml3");
        return asksForRelaxedRule ? Cpu.ALL : Cpu.STRICTEST;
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
                defines(geometry.cont()), WASM_PAGES, handlers, limits -> new ForwardingMemory(limits, this));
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

    /**
     * Reads a PTE for the C code. The superclass's {@code word} is a raw read, like {@code __ptep_get}.
     *
     * @throws Trap if the index is outside the page tables
     */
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
        if (address < ForwardingMemory.FORWARDED_BASE || size != Long.BYTES) {
            throw new Unsupported("an atomic access to something other than a whole PTE");
        }
        return checkedIndex((int) (address - ForwardingMemory.FORWARDED_BASE) / Long.BYTES);
    }

    /** Returns the index, or fails the run if the model has no PTE there. */
    private int checkedIndex(int index) {
        // Each address space of the model has vas() pages. The superclass keeps all PTEs in the array words(), and
        // at(mm, va) is a PTE's index in that array.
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
        // A PTE can encode "dirty" in several ways. Here and below, canonical() converts them all to one form.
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
            flushAsCaller(mm, va, /* count= */ 1);
            return;
        }
        // Linux's callers clear a present PTE before they replace it, so do that for the C code.
        if (PteCodec.isMapped(words()[at(mm, va)])) {
            coverage.recordSubstitution(Substitution.CLEAR_BEFORE_SET);
            getAndClear(mm, va);
        }
        setPtes.call(mm, va, pte, 1);
        flushAsCaller(mm, va, /* count= */ 1);
    }

    @Override
    public void setAll(int mm, @VpnNo int va, long pte, int count) {
        setPtes.call(mm, va, pte, count);
    }

    @Override
    public long getAndClear(int mm, @VpnNo int va) {
        long pte = getAndClear.call(mm, va);
        flushAsCaller(mm, va, /* count= */ 1);
        return PteCodec.canonical(pte);
    }

    @Override
    public long getAndClearAll(int mm, @VpnNo int va, int count) {
        // Linux has two functions for this, and both should be tested. Use get_and_clear_full_ptes on a CPU that
        // updates PTE flags by itself, and clear_full_ptes on other CPUs.
        long pte = cpu().managesDirty() ? getAndClearFullPtes.call(mm, va, count) : readThenClear(mm, va, count);
        flushAsCaller(mm, va, count);
        return PteCodec.canonical(pte);
    }

    /**
     * Implements {@link #getAndClearAll} with {@code clear_full_ptes}. That C function returns nothing, but the model
     * needs the young and dirty flags of the PTEs. So this method reads the flags first. That is safe only on a CPU
     * that never sets the flags by itself.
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
        // The result of the C function is ignored, and the report says so.
        coverage.recordSubstitution(Substitution.ACCESS_FLAGS_RESULT);
        int dirty = PteCodec.isDirty(pte) ? 1 : 0;
        setAccessFlags.call(mm, va, pte, dirty);
        flushAsCaller(mm, va, /* count= */ 1);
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
