package dev.pagetwin.checker.csource;

import dev.pagetwin.checker.common.stop.Unsupported;
import dev.pagetwin.checker.csource.wasm.Trap;
import dev.pagetwin.checker.csource.wasm.WasmInstance;
import dev.pagetwin.impl.Geometry;
import dev.pagetwin.impl.Ids;
import dev.pagetwin.impl.arch.ArchHooks;
import dev.pagetwin.impl.arch.contpte.ContpteTables;
import dev.pagetwin.impl.mm.PteCodec;
import dev.pagetwin.impl.page.Frames;
import dev.pagetwin.spec.id.Cpu;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.id.VpnNo;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Accesses the model's PTEs through the kernel's own {@code contpte.c} and {@code asm/pgtable.h}. As in the Java
 * version, each accessor includes the caller's TLB flush of the requested PTEs.
 */
final class TablesInC extends ContpteTables implements TableMemory.Entries {
    /** PTEs per address space, and the number of address spaces. Both must match the C export wrappers. */
    private static final int STRIDE = 1 << 16;

    private static final int MMS = 64;

    /** The virtual page number at which each address space starts. */
    private static final int USER = 0x40000000 >> 12;

    private static final int PAGES = 3;

    /** {@code CONT_PTES} with 4 KB pages. */
    private static final int REAL_BLOCK = 16;

    private final SourceCoverage coverage;
    private final WasmInstance instance;
    private final WasmInstance.Export get;
    private final WasmInstance.Export getLockless;
    private final WasmInstance.Export set;
    private final WasmInstance.Export clear;
    private final WasmInstance.Export clearAll;
    private final WasmInstance.Export take;
    private final WasmInstance.Export takeAll;
    private final WasmInstance.Export wrprotect;
    private final WasmInstance.Export access;
    private final WasmInstance.Export clean;
    private final WasmInstance.Export age;
    private final WasmInstance.Export startProtect;
    private final WasmInstance.Export commitProtect;

    /** The imports that the Java host implements. */
    static Set<String> knownImports() {
        return Set.of(
                "wrong",
                "unmodelled",
                "xchg",
                "cmpxchg",
                "has_bbml3",
                "manages_dirty",
                "feature",
                "flushed",
                "sync_tags",
                "folio_head",
                "folio_nr_pages",
                "__ubsan_handle_type_mismatch_v1_abort");
    }

    /** Compiler defines for {@code cont} PTEs per contpte block. */
    static List<String> defines(int cont) {
        return List.of("-DCONFIG_ARM64_CONT_PTE_SHIFT=" + Integer.numberOfTrailingZeros(cont));
    }

    /** The CPUs that the compiled code can tell apart. */
    static List<Cpu> cpus(SourceCompiler compiler) {
        return compiler.code(defines(REAL_BLOCK)).calls().contains("has_bbml3") ? Cpu.ALL : Cpu.STRICTEST;
    }

    @SuppressWarnings("nullness") // no callback runs before construction completes
    TablesInC(SourceCompiler compiler, SourceCoverage coverage, Geometry geometry, Frames frames, ArchHooks arch) {
        super(geometry, frames, arch);
        this.coverage = coverage;
        if (geometry.mms() > MMS || geometry.vas() > STRIDE) {
            throw new IllegalArgumentException(
                    "the C shim supports " + MMS + " address spaces of " + STRIDE + " pages");
        }
        Map<String, WasmInstance.ImportHandler> answers = kernelImports(frames, arch);
        answers.putAll(hardwareImports());
        instance = compiler.sandbox(defines(geometry.cont()), PAGES, answers, limits -> new TableMemory(limits, this));
        get = instance.export("get");
        getLockless = instance.export("get_lockless");
        set = instance.export("set_ptes");
        clear = instance.export("clear");
        clearAll = instance.export("clear_full_ptes");
        take = instance.export("get_and_clear");
        takeAll = instance.export("get_and_clear_full_ptes");
        wrprotect = instance.export("wrprotect_ptes");
        access = instance.export("set_access_flags");
        clean = instance.export("clear_young_dirty_ptes");
        age = instance.export("clear_flush_young_ptes");
        startProtect = instance.export("modify_prot_start_ptes");
        commitProtect = instance.export("modify_prot_commit_ptes");
    }

    private Map<String, WasmInstance.ImportHandler> kernelImports(Frames frames, ArchHooks arch) {
        Map<String, WasmInstance.ImportHandler> answers = new HashMap<>();
        answers.put("wrong", a -> {
            throw new Trap(stringAt(a[0]));
        });
        answers.put("__ubsan_handle_type_mismatch_v1_abort", a -> {
            throw new Trap("NULL pointer dereference");
        });
        answers.put("unmodelled", a -> {
            throw new Unsupported(stringAt(a[0]));
        });
        answers.put("sync_tags", a -> {
            coverage.substituted(Substitution.TAGS_BEFORE_SET);
            for (int i = 0; i < a[1]; i++) {
                arch.setPte(
                        0,
                        Ids.vpn(0),
                        PteCodec.present(Ids.pfn((int) a[0] + i), Prot.RW, /* tagged= */ true, /* dirty= */ false));
            }
            return 0;
        });
        answers.put("folio_head", a -> frames.head(Ids.pfn((int) a[0])));
        answers.put("folio_nr_pages", a -> frames.pages(Ids.pfn((int) a[0])));
        return answers;
    }

    private Map<String, WasmInstance.ImportHandler> hardwareImports() {
        Map<String, WasmInstance.ImportHandler> answers = new HashMap<>();
        answers.put("xchg", a -> {
            int index = indexForAtomic(a[0], a[2]);
            return exchange(index / STRIDE, index % STRIDE, a[1]);
        });
        answers.put("cmpxchg", a -> {
            int index = indexForAtomic(a[0], a[3]);
            return compareAndExchange(index / STRIDE, index % STRIDE, a[1], a[2]);
        });
        answers.put("flushed", a -> {
            flush((int) a[0], (int) a[1] - USER, (int) a[2], /* local= */ a[3] != 0, /* devices= */ a[4] != 0);
            return 0;
        });
        answers.put("has_bbml3", a -> cpu().bbmLevel() >= Cpu.BBM_WITHOUT_ABORTS ? 1 : 0);
        answers.put("manages_dirty", a -> cpu().managesDirty() ? 1 : 0);
        answers.put("feature", a -> {
            coverage.askedForFeature(stringAt(a[0]), stringAt(a[1]), /* present= */ a[2] != 0);
            return a[2];
        });
        return answers;
    }

    private String stringAt(long address) {
        return instance.memory().readCString((int) address);
    }

    /** A flush may cover more than the model's small address space. */
    private void flush(int mm, int va, int count, boolean local, boolean devices) {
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

    // ---- PTE accesses from C

    /** @throws Trap if the index is outside the page tables */
    @Override
    public long read(int index) {
        return word(checked(index) / STRIDE, index % STRIDE);
    }

    /** @throws Trap if the index is outside the page tables */
    @Override
    public void write(int index, long value) {
        write(checked(index) / STRIDE, index % STRIDE, value);
    }

    private int indexForAtomic(long address, long size) {
        if (address < TableMemory.TABLES || size != Long.BYTES) {
            throw new Unsupported("an atomic access to something other than a whole PTE");
        }
        return checked((int) (address - TableMemory.TABLES) / Long.BYTES);
    }

    private int checked(int index) {
        if (index % STRIDE >= vas() || at(index / STRIDE, index % STRIDE) >= words().length) {
            throw new Trap("accesses a PTE outside the page tables");
        }
        return index;
    }

    // ---- the accessors

    private void flushAsCaller(int mm, int va, int count) {
        coverage.substituted(Substitution.CALLERS_FLUSH);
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
        if (PteCodec.isMapped(words()[at(mm, va)])) {
            coverage.substituted(Substitution.CLEAR_BEFORE_SET);
            getAndClear(mm, va);
        }
        set.call(mm, va, pte, 1);
        flushAsCaller(mm, va, 1);
    }

    @Override
    public void setAll(int mm, @VpnNo int va, long pte, int count) {
        set.call(mm, va, pte, count);
    }

    @Override
    public long getAndClear(int mm, @VpnNo int va) {
        long pte = take.call(mm, va);
        flushAsCaller(mm, va, 1);
        return PteCodec.canonical(pte);
    }

    @Override
    public long getAndClearAll(int mm, @VpnNo int va, int count) {
        long pte = cpu().managesDirty() ? takeAll.call(mm, va, count) : readThenClear(mm, va, count);
        flushAsCaller(mm, va, count);
        return PteCodec.canonical(pte);
    }

    /** The model always wants the flags, so {@code clear_full_ptes} is tested on the CPUs that never change them. */
    private long readThenClear(int mm, @VpnNo int va, int count) {
        coverage.substituted(Substitution.FLAGS_BEFORE_CLEAR);
        long pte = get(mm, va);
        for (int i = va + 1; i < va + count; i++) {
            pte = PteCodec.withFlagsOf(pte, word(mm, i));
        }
        pte = PteCodec.withFlagsOf(pte, get(mm, Ids.vpn(va + count - 1)));
        clearAll.call(mm, va, count);
        return pte;
    }

    @Override
    public void wrprotectAll(int mm, @VpnNo int va, int count) {
        wrprotect.call(mm, va, count);
        flushAsCaller(mm, va, count);
    }

    @Override
    public void setAccessFlags(int mm, @VpnNo int va, long pte) {
        coverage.substituted(Substitution.ACCESS_FLAGS_RESULT);
        access.call(mm, va, pte, PteCodec.isDirty(pte) ? 1 : 0);
        flushAsCaller(mm, va, 1);
    }

    @Override
    public void clearYoungDirtyAll(int mm, @VpnNo int va, int count, int flags) {
        clean.call(mm, va, count, flags);
        flushAsCaller(mm, va, count);
    }

    @Override
    public void clearFlushYoungAll(int mm, @VpnNo int va, int count) {
        checkingYoung(mm, va, count, () -> age.call(mm, va, count) != 0);
    }

    @Override
    public long modifyProtStart(int mm, @VpnNo int va, int count) {
        long pte = startProtect.call(mm, va, count);
        flushAsCaller(mm, va, count);
        return PteCodec.canonical(pte);
    }

    @Override
    public void modifyProtCommit(int mm, @VpnNo int va, long oldPte, long newPte, int count) {
        // Linux derives the new PTE with pte_modify, which keeps PTE_CONT.
        commitProtect.call(mm, va, oldPte, PteCodec.isCont(oldPte) ? PteCodec.withCont(newPte) : newPte, count);
        flushAsCaller(mm, va, count);
    }
}
