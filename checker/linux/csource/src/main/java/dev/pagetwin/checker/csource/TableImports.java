package dev.pagetwin.checker.csource;

import dev.pagetwin.checker.common.stop.Unsupported;
import dev.pagetwin.checker.csource.coverage.SourceCoverage;
import dev.pagetwin.checker.csource.coverage.Substitution;
import dev.pagetwin.checker.csource.wasm.ForwardingMemory;
import dev.pagetwin.checker.csource.wasm.Trap;
import dev.pagetwin.checker.csource.wasm.WasmInstance;
import dev.pagetwin.impl.Geometry;
import dev.pagetwin.impl.Ids;
import dev.pagetwin.impl.arch.ArchHooks;
import dev.pagetwin.impl.mm.PteCodec;
import dev.pagetwin.impl.page.Frames;
import dev.pagetwin.spec.id.Cpu;
import dev.pagetwin.spec.id.Prot;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;

/**
 * Implements the imports of the page table code in {@link TablesInC}. A void function returns 0. The C code sees all
 * PTEs as one array with the index {@code mm * PTES_PER_MM + va}, whose plain accesses go to {@link #read} and
 * {@link #write}.
 */
final class TableImports implements ForwardingMemory.ForwardedWords {
    /** Must match pagetwin's C wrappers around the accessors. */
    private static final int PTES_PER_MM = 1 << 16;

    /** Must match the C wrappers too. */
    private static final int MAX_MMS = 64;

    /** The C code has 4 KB pages. */
    private static final int PAGE_SHIFT = 12;

    /** The address that the C code uses for the model's virtual page 0. */
    private static final int USER_BASE_ADDRESS = 0x40000000;

    private static final int FIRST_USER_PAGE = USER_BASE_ADDRESS >> PAGE_SHIFT;

    private final TablesInC tables;
    private final SourceCoverage coverage;

    TableImports(TablesInC tables, Geometry geometry, SourceCoverage coverage) {
        if (geometry.mms() > MAX_MMS || geometry.vas() > PTES_PER_MM) {
            throw new IllegalArgumentException(
                    "the C shim supports " + MAX_MMS + " address spaces of " + PTES_PER_MM + " pages");
        }
        this.tables = tables;
        this.coverage = coverage;
    }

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

    Map<String, WasmInstance.ImportHandler> handlers(Frames frames, ArchHooks arch) {
        Map<String, WasmInstance.ImportHandler> handlers = kernelImports(frames, arch);
        handlers.putAll(hardwareImports());
        return handlers;
    }

    private Map<String, WasmInstance.ImportHandler> kernelImports(Frames frames, ArchHooks arch) {
        Map<String, WasmInstance.ImportHandler> handlers = new HashMap<>();
        handlers.put("wrong", args -> {
            throw new Trap(tables.stringAt(args[0]));
        });
        // clang's -fsanitize=null calls this function when the C code dereferences NULL.
        handlers.put("__ubsan_handle_type_mismatch_v1_abort", _ -> {
            throw new Trap("NULL pointer dereference");
        });
        // The C code needs a feature that the model lacks.
        handlers.put("unmodelled", args -> {
            throw new Unsupported(tables.stringAt(args[0]));
        });
        handlers.put("sync_tags", args -> {
            syncTags(arch, /* firstPfn= */ (int) args[0], /* count= */ args[1]);
            return 0;
        });
        handlers.put("folio_head", args -> frames.head(Ids.pfn((int) args[0])));
        handlers.put("folio_nr_pages", args -> frames.pages(Ids.pfn((int) args[0])));
        return handlers;
    }

    /**
     * {@code mte_sync_tags}. The model initialises tags in {@code setPte}, so this calls that with a made-up PTE for
     * each page.
     */
    private void syncTags(ArchHooks arch, int firstPfn, long count) {
        coverage.recordSubstitution(Substitution.TAGS_BEFORE_SET);
        for (int i = 0; i < count; i++) {
            long pte = PteCodec.present(Ids.pfn(firstPfn + i), Prot.RW, /* tagged= */ true, /* dirty= */ false);
            arch.setPte(/* mm= */ 0, Ids.vpn(0), pte); // the mm and the address are dummies
        }
    }

    private Map<String, WasmInstance.ImportHandler> hardwareImports() {
        Map<String, WasmInstance.ImportHandler> handlers = new HashMap<>();
        handlers.put("xchg", args -> {
            int index = indexForAtomic(/* address= */ args[0], /* size= */ args[2]);
            return tables.exchangeRawPte(mmOf(index), vaOf(index), /* value= */ args[1]);
        });
        handlers.put("cmpxchg", args -> {
            int index = indexForAtomic(/* address= */ args[0], /* size= */ args[3]);
            return tables.compareAndExchangeRawPte(
                    mmOf(index), vaOf(index), /* expected= */ args[1], /* value= */ args[2]);
        });
        handlers.put("flushed", args -> {
            int mm = (int) args[0];
            int firstPage = (int) args[1] - FIRST_USER_PAGE;
            int count = (int) args[2];
            tables.flushFromC(mm, firstPage, count, /* local= */ args[3] != 0, /* devices= */ args[4] != 0);
            return 0;
        });
        // Whether the CPU has level 3 of break-before-make: a block may be folded or unfolded without a TLB flush.
        int level3 = Cpu.BBM_WITHOUT_ABORTS;
        handlers.put("has_bbml3", _ -> tables.cpu().bbmLevel() >= level3 ? 1 : 0);
        // Whether the CPU marks a PTE dirty by itself, without a fault.
        handlers.put("manages_dirty", _ -> tables.cpu().managesDirty() ? 1 : 0);
        // The arguments are the calling function, the CPU feature and the answer, which is returned unchanged.
        handlers.put("feature", args -> {
            coverage.recordFeatureTest(tables.stringAt(args[0]), tables.stringAt(args[1]), /* present= */ args[2] != 0);
            return args[2];
        });
        return handlers;
    }

    // ---- the array of PTEs

    /** @throws Trap if the index is outside the page tables */
    @Override
    public long read(int index) {
        requirePteAt(index);
        return tables.readRawPte(mmOf(index), vaOf(index));
    }

    /** @throws Trap if the index is outside the page tables */
    @Override
    public void write(int index, long value) {
        requirePteAt(index);
        tables.writeRawPte(mmOf(index), vaOf(index), value);
    }

    /** The index of the PTE that an atomic operation of {@code size} bytes accesses. */
    private int indexForAtomic(long address, long size) {
        if (address < ForwardingMemory.FORWARDED_BASE || size != Long.BYTES) {
            throw new Unsupported("an atomic access to something other than a whole PTE");
        }
        int index = (int) (address - ForwardingMemory.FORWARDED_BASE) / Long.BYTES;
        requirePteAt(index);
        return index;
    }

    private void requirePteAt(int index) {
        if (!tables.hasPte(mmOf(index), vaOf(index))) {
            throw new Trap("accesses a PTE outside the page tables");
        }
    }

    private static int mmOf(int index) {
        return index / PTES_PER_MM;
    }

    private static int vaOf(int index) {
        return index % PTES_PER_MM;
    }
}
