package dev.pagetwin.checker.csource;

import dev.pagetwin.checker.common.stop.Unsupported;
import dev.pagetwin.checker.csource.coverage.SourceCoverage;
import dev.pagetwin.checker.csource.coverage.Substitution;
import dev.pagetwin.checker.csource.wasm.AsmCalls;
import dev.pagetwin.checker.csource.wasm.Trap;
import dev.pagetwin.checker.csource.wasm.WasmInstance;
import dev.pagetwin.impl.Geometry;
import dev.pagetwin.impl.arch.ArchEnv;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import run.endive.runtime.ByteArrayMemory;

/**
 * The sandbox of {@code adi_64.c}: gives it allocation, locks and tag instructions, and takes a snapshot after each
 * hook.
 */
final class AdiSandbox {
    /** The size in pages of the kernel's largest tag buffer. */
    private static final int BUFFER_PAGES = 8;

    /** Heap bytes for whatever else a patched file allocates. */
    private static final int SPARE_HEAP_BYTES = 0x10000;

    /** {@code ASI_MCD_REAL}: the address space identifier (ASI) with which a load or store reaches the tags. */
    private static final int TAG_ASI = 0x90;

    private final ArchEnv env;

    private final SourceCoverage coverage;
    private final AdiBlockTags blockTags;
    private final WasmInstance instance;
    private final LocksInC locks;
    private final Heap heap;

    /** The C state after the latest hook: the globals, the heap, and the orders in which locks have been taken. */
    private long[] snapshot = LocksInC.SNAPSHOT_AT_BOOT;

    private boolean isInspecting;

    private boolean allocationsMayFail;

    @SuppressWarnings("nullness:method.invocation") // no callback runs before construction completes
    AdiSandbox(SourceCompiler compiler, ArchEnv env, boolean reportsLeaks) {
        this.env = env;
        this.coverage = compiler.coverage();
        this.blockTags = new AdiBlockTags(env);
        int heapBytes = heapBytes(env.geometry());
        this.instance = compiler.newSandbox(
                defines(env.geometry().granules()),
                Heap.wasmPagesFor(heapBytes),
                importHandlers(),
                ByteArrayMemory::new);
        this.locks = new LocksInC(instance.memory()::readCString);
        instance.export("start").call(); // enables ADI in the C code
        // Saved tags can look like a pointer into a buffer, so only an allocation's start counts as a pointer.
        this.heap = Heap.ofSandbox(instance, heapBytes, Heap.PointerTargets.TO_START);
        if (!reportsLeaks) {
            heap.ignoreLeaks();
        }
    }

    static List<String> defines(int granules) {
        return List.of(
                "-DPAGE_SHIFT=" + AdiBlockTags.pageShift(granules), "-DPT_ADI_BLOCK=" + AdiBlockTags.BLOCK_BYTES);
    }

    /** Each mm needs a page of descriptors, and at worst a tag buffer for each virtual page. */
    private static int heapBytes(Geometry geometry) {
        int virtualPagesPerMm = geometry.vas();
        int pages = geometry.mms() * (1 + virtualPagesPerMm * BUFFER_PAGES);
        return (pages << AdiBlockTags.pageShift(geometry.granules())) + SPARE_HEAP_BYTES;
    }

    // ---- calls into C, and snapshots

    long call(String function, long... arguments) {
        blockTags.discardPendingStores();
        return instance.export(function).call(arguments);
    }

    long callAllowingAllocationFailures(String function, long... arguments) {
        allocationsMayFail = true;
        try {
            return call(function, arguments);
        } finally {
            allocationsMayFail = false;
        }
    }

    /**
     * Writes one tag per byte, by a restore to a scratch page. That call is undone, and does not count for coverage.
     */
    void peekSavedTags(int mm, int va, byte[] out) {
        isInspecting = true;
        blockTags.clearScratchPage();
        Runnable restoreToScratchPage = () -> call("restore", mm, va, AdiBlockTags.SCRATCH_PFN);
        heap.runAndUndo(() -> instance.inspect(restoreToScratchPage));
        isInspecting = false;
        blockTags.readScratchPage(out);
    }

    long[] snapshot() {
        return snapshot;
    }

    void load(long[] saved) {
        locks.loadLockOrders(saved);
        heap.load(LocksInC.withoutLockOrders(saved));
        snapshot = saved;
    }

    // ---- calls from C

    static Set<String> knownImports() {
        return Set.of(
                "alloc",
                "free",
                "done",
                "lock",
                "unlock",
                "pt_asm_ldxa",
                "pt_asm_stxa",
                "pt_asm_membar",
                "__ubsan_handle_type_mismatch_v1_abort");
    }

    /**
     * {@code pt_asm_*} replace inline assembly ({@link AsmCalls}), and {@code done} ends each hook. A void function
     * returns 0.
     */
    private Map<String, WasmInstance.ImportHandler> importHandlers() {
        Map<String, WasmInstance.ImportHandler> handlers = new HashMap<>();
        handlers.put("alloc", args -> alloc((int) args[0]));
        handlers.put("free", args -> {
            int address = (int) args[0];
            int freedBytes = heap.free(address);
            // An inspection will be undone, so the block and its locks will come back.
            if (!isInspecting) {
                locks.forgetLocksIn(address, freedBytes);
            }
            return 0;
        });
        // lock(address, modeBits, callSite) returns 0 if a trylock fails. callSite is for error messages.
        handlers.put("lock", args -> {
            boolean acquired = locks.lock((int) args[0], (int) args[1], (int) args[2], isInspecting);
            return acquired ? 1 : 0;
        });
        handlers.put("unlock", args -> {
            locks.unlock(/* address= */ (int) args[0], /* callSite= */ (int) args[1]);
            return 0;
        });
        handlers.put("done", _ -> endHook());
        // clang's -fsanitize=null calls this function when the C code dereferences NULL.
        handlers.put("__ubsan_handle_type_mismatch_v1_abort", _ -> {
            throw new Trap("NULL pointer dereference");
        });

        // SPARC's barrier, its load ldxa(address, asi), and its store stxa(value, address, asi).
        handlers.put("pt_asm_membar", _ -> 0);
        handlers.put("pt_asm_ldxa", args -> {
            requireTagAsi(args[1]);
            return blockTags.loadTag((int) args[0]);
        });
        handlers.put("pt_asm_stxa", args -> {
            requireTagAsi(args[2]);
            blockTags.storeTag(/* address= */ (int) args[1], /* tag= */ (int) args[0]);
            return 0;
        });
        return handlers;
    }

    private long alloc(int bytes) {
        if (!allocationsMayFail && !isInspecting) {
            // Tell the coverage report that the failure of this allocation is never tested.
            coverage.recordSubstitution(Substitution.RELIABLE_ALLOCATION);
        }
        // allocTagBuffer() only asks the model whether this allocation is to succeed.
        boolean injectsFailure = allocationsMayFail && !env.allocTagBuffer();
        if (injectsFailure) {
            return Heap.NULL;
        }
        int address = heap.alloc(bytes);
        if (address == Heap.NULL) {
            throw new Unsupported("out of memory: the C code holds more than " + heapBytes(env.geometry()) + " bytes");
        }
        return address;
    }

    private long endHook() {
        locks.requireNoneHeld();
        blockTags.commitPendingStores();
        if (!isInspecting) {
            snapshot = locks.appendLockOrders(heap.save());
        }
        return 0;
    }

    private static void requireTagAsi(long asi) {
        if (asi != TAG_ASI) {
            throw new Unsupported("accesses another address space than ASI_MCD_REAL");
        }
    }
}
