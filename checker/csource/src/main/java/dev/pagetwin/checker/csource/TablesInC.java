package dev.pagetwin.checker.csource;

import dev.pagetwin.checker.csource.wasm.Trap;
import dev.pagetwin.checker.csource.wasm.WasmInstance;
import dev.pagetwin.impl.Geometry;
import dev.pagetwin.impl.Ids;
import dev.pagetwin.impl.arch.ArchHooks;
import dev.pagetwin.impl.arch.contpte.ContpteTables;
import dev.pagetwin.impl.mm.PteCodec;
import dev.pagetwin.impl.page.Frames;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.id.VpnNo;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.IntConsumer;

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
    private static final IntConsumer NO_RACE = va -> {};

    private final WasmInstance.Export get;
    private final WasmInstance.Export set;
    private final WasmInstance.Export clear;
    private final WasmInstance.Export take;
    private final WasmInstance.Export wrprotect;
    private final WasmInstance.Export access;
    private final WasmInstance.Export clean;
    private final WasmInstance.Export age;
    private IntConsumer hardware = NO_RACE;

    /** The imports that the Java host implements. */
    static Set<String> knownImports() {
        return Set.of(
                "wrong",
                "race",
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

    @SuppressWarnings("nullness") // no callback runs before construction completes
    TablesInC(SourceCompiler compiler, Geometry geometry, Frames frames, ArchHooks arch) {
        super(geometry, frames, arch);
        if (geometry.mms() > MMS || geometry.vas() > STRIDE) {
            throw new IllegalArgumentException(
                    "the C shim supports " + MMS + " address spaces of " + STRIDE + " pages");
        }
        Map<String, WasmInstance.ImportHandler> answers = new HashMap<>();
        WasmInstance[] instance = new WasmInstance[1];
        answers.put("wrong", a -> {
            throw new Trap(instance[0].memory().readCString((int) a[0]));
        });
        answers.put("__ubsan_handle_type_mismatch_v1_abort", a -> {
            throw new Trap("NULL pointer dereference");
        });
        answers.put("race", a -> {
            hardware.accept(((int) a[0] - TableMemory.TABLES >> 3) % STRIDE);
            return 0;
        });
        answers.put("flushed", a -> {
            flushed((int) a[0], (int) a[1] - USER, (int) a[2]);
            return 0;
        });
        answers.put("sync_tags", a -> {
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
        instance[0] =
                compiler.sandbox(defines(geometry.cont()), PAGES, answers, limits -> new TableMemory(limits, this));
        get = instance[0].export("get");
        set = instance[0].export("set_ptes");
        clear = instance[0].export("clear_full_ptes");
        take = instance[0].export("get_and_clear_full_ptes");
        wrprotect = instance[0].export("wrprotect_ptes");
        access = instance[0].export("set_access_flags");
        clean = instance[0].export("clear_young_dirty_ptes");
        age = instance[0].export("clear_flush_young");
    }

    // ---- PTE accesses from C

    /** @throws Trap if the index is outside the page tables */
    @Override
    public long read(int index) {
        return word(checked(index) / STRIDE, index % STRIDE);
    }

    /**
     * Newer kernels leave PTE_CONT set in invalid PTEs; the model drops it.
     *
     * @throws Trap if the index is outside the page tables
     */
    @Override
    public void write(int index, long value) {
        long kept = PteCodec.isValid(value) ? value : PteCodec.withoutCont(value);
        write(checked(index) / STRIDE, index % STRIDE, kept);
    }

    private int checked(int index) {
        if (index % STRIDE >= vas() || at(index / STRIDE, index % STRIDE) >= words().length) {
            throw new Trap("accesses a PTE outside the page tables");
        }
        return index;
    }

    // ---- the accessors

    @Override
    public long get(int mm, @VpnNo int va) {
        return PteCodec.canonical(get.call(mm, va));
    }

    @Override
    public void set(int mm, @VpnNo int va, long pte) {
        long was = word(mm, va);
        if (PteCodec.isValid(was) && PteCodec.isValid(pte) && !PteCodec.isSamePage(was, pte)) {
            take.call(mm, va, 1);
            flushed(mm, va, 1);
        }
        set.call(mm, va, PteCodec.withoutCont(pte), 1);
        flushed(mm, va, 1);
    }

    @Override
    public void setAll(int mm, @VpnNo int va, long pte, int count) {
        set.call(mm, va, PteCodec.withoutCont(pte), count);
    }

    @Override
    public long getAndClear(int mm, @VpnNo int va) {
        return getAndClearAll(mm, va, 1);
    }

    @Override
    public long getAndClearAll(int mm, @VpnNo int va, int count) {
        long pte = PteCodec.canonical(PteCodec.withoutCont(take.call(mm, va, count)));
        flushed(mm, va, count);
        return pte;
    }

    @Override
    public void wrprotectAll(int mm, @VpnNo int va, int count) {
        wrprotect.call(mm, va, count);
        flushed(mm, va, count);
    }

    @Override
    public void setAccessFlags(int mm, @VpnNo int va, long pte) {
        access.call(mm, va, PteCodec.withoutCont(pte), PteCodec.isDirty(pte) ? 1 : 0);
        flushed(mm, va, 1);
    }

    @Override
    public void clearYoungDirtyAll(int mm, @VpnNo int va, int count, int flags) {
        clean.call(mm, va, count, flags);
        flushed(mm, va, count);
    }

    @Override
    public void clearFlushYoung(int mm, @VpnNo int va) {
        age.call(mm, va);
    }
}
