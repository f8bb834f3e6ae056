package dev.pagetwin.checker.csource;

import dev.pagetwin.checker.csource.coverage.SourceCoverage;
import dev.pagetwin.checker.csource.coverage.Substitution;
import dev.pagetwin.checker.csource.wasm.ForwardingMemory;
import dev.pagetwin.checker.csource.wasm.WasmInstance;
import dev.pagetwin.impl.Geometry;
import dev.pagetwin.impl.Ids;
import dev.pagetwin.impl.arch.ArchHooks;
import dev.pagetwin.impl.arch.contpte.ContpteUnderTest;
import dev.pagetwin.impl.mm.PteCodec;
import dev.pagetwin.impl.page.Frames;
import dev.pagetwin.spec.id.Cpu;
import dev.pagetwin.spec.id.VpnNo;
import java.util.List;
import java.util.function.BooleanSupplier;

/**
 * Runs the kernel's {@code contpte.c} and {@code asm/pgtable.h} as the accessors of the model's page tables. Some work
 * that the model expects of an accessor, such as the TLB flush, is its caller's in Linux. This class adds it, and
 * records a substitution.
 */
final class TablesInC extends ContpteUnderTest {
    /** The size of the sandbox's memory, in WebAssembly's pages of 64 KB. */
    private static final int WASM_PAGES = 3;

    /** {@code CONT_PTES} with 4 KB pages. */
    private static final int REAL_CONT_PTES = 16;

    private final SourceCoverage coverage;
    private final WasmInstance instance;
    private final CFunctions inC;

    @SuppressWarnings("nullness") // no callback runs before construction completes
    TablesInC(SourceCompiler compiler, SourceCoverage coverage, Geometry geometry, Frames frames, ArchHooks arch) {
        super(geometry, frames, arch);
        this.coverage = coverage;
        TableImports imports = new TableImports(this, geometry, coverage);
        instance = compiler.newSandbox(
                defines(geometry.cont()),
                WASM_PAGES,
                imports.handlers(frames, arch),
                limits -> new ForwardingMemory(limits, imports));
        inC = new CFunctions(instance);
    }

    static List<String> defines(int ptesPerBlock) {
        return List.of("-DCONFIG_ARM64_CONT_PTE_SHIFT=" + Integer.numberOfTrailingZeros(ptesPerBlock));
    }

    /** CPUs that relax break-before-make are included only if the C code asks for that. */
    static List<Cpu> cpus(SourceCompiler compiler) {
        boolean asksForRelaxedRule =
                compiler.module(defines(REAL_CONT_PTES)).importNames().contains("has_bbml3");
        return asksForRelaxedRule ? Cpu.ALL : Cpu.STRICTEST;
    }

    // ---- the accessors

    @Override
    public long get(int mm, @VpnNo int va) {
        // A PTE can encode "dirty" in several ways. canonical() converts them to the one form that the model uses.
        return PteCodec.canonical(inC.get.call(mm, va));
    }

    /** Needs no {@code canonical()}: the result goes only to the check of races, and not to the model's mm code. */
    @Override
    public long getLockless(int mm, @VpnNo int va) {
        return inC.getLockless.call(mm, va);
    }

    @Override
    public void set(int mm, @VpnNo int va, long pte) {
        if (pte == PteCodec.NONE) {
            inC.clear.call(mm, va);
            flushAsCaller(mm, va, /* count= */ 1);
            return;
        }
        // Linux's callers clear a present PTE before they replace it, so do that for the C code.
        if (PteCodec.isMapped(peekPte(mm, va))) {
            coverage.recordSubstitution(Substitution.CLEAR_BEFORE_SET);
            getAndClear(mm, va);
        }
        inC.setPtes.call(mm, va, pte, 1);
        flushAsCaller(mm, va, /* count= */ 1);
    }

    /** Like {@link #readRawPte}, but is no simulated access: a racing CPU gets no chance to act. */
    private long peekPte(int mm, @VpnNo int va) {
        long[] allPtes = words();
        return allPtes[index(mm, va)];
    }

    /** Needs no TLB flush, because the PTEs were empty. */
    @Override
    public void setAll(int mm, @VpnNo int va, long pte, int count) {
        inC.setPtes.call(mm, va, pte, count);
    }

    @Override
    public long getAndClear(int mm, @VpnNo int va) {
        long pte = inC.getAndClear.call(mm, va);
        flushAsCaller(mm, va, /* count= */ 1);
        return PteCodec.canonical(pte);
    }

    @Override
    public long getAndClearAll(int mm, @VpnNo int va, int count) {
        // Test both of Linux's functions. readThenClear() is safe only if the CPU never sets PTE flags by itself.
        boolean cpuSetsFlags = cpu().managesDirty();
        long pte = cpuSetsFlags ? inC.getAndClearFullPtes.call(mm, va, count) : readThenClear(mm, va, count);
        flushAsCaller(mm, va, count);
        return PteCodec.canonical(pte);
    }

    /**
     * {@code clear_full_ptes} returns nothing, but the model needs the young and dirty flags, so this reads them first.
     */
    private long readThenClear(int mm, @VpnNo int va, int count) {
        coverage.recordSubstitution(Substitution.FLAGS_BEFORE_CLEAR);
        // The first and last PTE go through get(), which adds the flags of their whole contpte block.
        long pte = get(mm, va);
        for (int i = va + 1; i < va + count; i++) {
            pte = PteCodec.withFlagsOf(pte, readRawPte(mm, i));
        }
        pte = PteCodec.withFlagsOf(pte, get(mm, Ids.vpn(va + count - 1)));
        inC.clearFullPtes.call(mm, va, count);
        return pte;
    }

    @Override
    public void wrprotectAll(int mm, @VpnNo int va, int count) {
        inC.wrprotectPtes.call(mm, va, count);
        flushAsCaller(mm, va, count);
    }

    @Override
    public void setAccessFlags(int mm, @VpnNo int va, long pte) {
        // The result of the C function is ignored, and the report says so.
        coverage.recordSubstitution(Substitution.ACCESS_FLAGS_RESULT);
        int dirty = PteCodec.isDirty(pte) ? 1 : 0;
        inC.setAccessFlags.call(mm, va, pte, dirty);
        flushAsCaller(mm, va, /* count= */ 1);
    }

    @Override
    public void clearYoungDirtyAll(int mm, @VpnNo int va, int count, int flags) {
        inC.clearYoungDirtyPtes.call(mm, va, count, flags);
        flushAsCaller(mm, va, count);
    }

    @Override
    public void clearFlushYoungAll(int mm, @VpnNo int va, int count) {
        BooleanSupplier clearYoung = () -> inC.clearFlushYoungPtes.call(mm, va, count) != 0;
        clearYoungAndCheckAnswer(mm, va, count, clearYoung);
    }

    @Override
    public long modifyProtStart(int mm, @VpnNo int va, int count) {
        long pte = inC.modifyProtStartPtes.call(mm, va, count);
        flushAsCaller(mm, va, count);
        return PteCodec.canonical(pte);
    }

    @Override
    public void modifyProtCommit(int mm, @VpnNo int va, long oldPte, long newPte, int count) {
        // Linux derives the new PTE with pte_modify, which keeps PTE_CONT.
        long pteToCommit = PteCodec.isCont(oldPte) ? PteCodec.withCont(newPte) : newPte;
        inC.modifyProtCommitPtes.call(mm, va, oldPte, pteToCommit, count);
        flushAsCaller(mm, va, count);
    }

    /** Tells the model's TLB of the flush that the accessor's caller would do in Linux. */
    private void flushAsCaller(int mm, int va, int count) {
        coverage.recordSubstitution(Substitution.CALLERS_FLUSH);
        reportFlush(mm, va, count);
    }

    // ---- for TableImports, which cannot call the protected methods of the superclasses

    boolean hasPte(int mm, int va) {
        int pagesPerMm = vas();
        int pteIndex = at(mm, va);
        int ptesOfAllMms = words().length;
        return va < pagesPerMm && pteIndex < ptesOfAllMms;
    }

    /** {@code __ptep_get}: reads a PTE as it is stored, without the flags of the rest of its contpte block. */
    long readRawPte(int mm, int va) {
        return readRaw(mm, va);
    }

    void writeRawPte(int mm, int va, long value) {
        write(mm, va, value);
    }

    long exchangeRawPte(int mm, int va, long value) {
        return exchange(mm, va, value);
    }

    long compareAndExchangeRawPte(int mm, int va, long expected, long value) {
        return compareAndExchange(mm, va, expected, value);
    }

    /** Omits the part outside the model's small address space. {@code local} flushes only this CPU's TLB. */
    void flushFromC(int mm, int va, int count, boolean local, boolean devices) {
        int pagesPerMm = vas();
        int first = Math.max(va, 0);
        int pages = Math.min(va + count, pagesPerMm) - first;
        if (pages <= 0) {
            return;
        }
        if (local) {
            reportLocalFlush(mm, first, pages);
        } else {
            reportFlush(mm, first, pages, devices);
        }
    }

    String stringAt(long address) {
        return instance.memory().readCString((int) address);
    }

    private static final class CFunctions {
        final WasmInstance.Export get;
        final WasmInstance.Export getLockless;
        final WasmInstance.Export setPtes;
        final WasmInstance.Export clear;
        final WasmInstance.Export clearFullPtes;
        final WasmInstance.Export getAndClear;
        final WasmInstance.Export getAndClearFullPtes;
        final WasmInstance.Export wrprotectPtes;
        final WasmInstance.Export setAccessFlags;
        final WasmInstance.Export clearYoungDirtyPtes;
        final WasmInstance.Export clearFlushYoungPtes;
        final WasmInstance.Export modifyProtStartPtes;
        final WasmInstance.Export modifyProtCommitPtes;

        CFunctions(WasmInstance instance) {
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
    }
}
