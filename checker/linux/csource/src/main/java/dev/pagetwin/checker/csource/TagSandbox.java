package dev.pagetwin.checker.csource;

import dev.pagetwin.checker.common.stop.Unsupported;
import dev.pagetwin.checker.csource.coverage.Substitution;
import dev.pagetwin.checker.csource.wasm.ForwardingMemory;
import dev.pagetwin.checker.csource.wasm.Trap;
import dev.pagetwin.checker.csource.wasm.WasmInstance;
import dev.pagetwin.impl.Geometry;
import dev.pagetwin.impl.Ids;
import dev.pagetwin.impl.arch.ArchEnv;
import dev.pagetwin.impl.arch.PageFlag;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import run.endive.runtime.Memory;

/**
 * The sandbox of the user's C code for MTE tags. Implements the kernel functions that it imports, and takes a snapshot
 * of its globals, heap and lock orders after each hook.
 */
final class TagSandbox {
    /** Heap bytes for whatever the C code allocates besides saved tags. */
    private static final int SPARE_HEAP_BYTES = 0x8000;

    private static final long[] BOOT_SNAPSHOT = LocksInC.SNAPSHOT_AT_BOOT;

    private final ArchEnv env;

    private final HookFolio hookFolio;

    private final PageTagsForC pageTags;
    private final PageFlagsForC pageFlags;
    private final AllocationFailures allocationFailures;
    private final WasmInstance instance;
    private final Heap heap;
    private final LocksInC locks;

    private final Map<String, WasmInstance.Export> exports = new HashMap<>();

    private long[] snapshot = BOOT_SNAPSHOT;

    @SuppressWarnings("nullness:method.invocation") // no callback runs before construction completes
    TagSandbox(SourceCompiler compiler, ArchEnv env, HookFolio hookFolio, PageTagsForC pageTags) {
        this.env = env;
        this.hookFolio = hookFolio;
        this.pageTags = pageTags;
        this.pageFlags = new PageFlagsForC(env, hookFolio);
        this.allocationFailures = new AllocationFailures(env, hookFolio);
        int heapBytes = heapBytes(env.geometry());
        this.instance = compiler.newSandbox(
                defines(PageTagsForC.fullPageTagBytes(env.geometry())),
                Heap.wasmPagesFor(heapBytes),
                importHandlers(),
                limits -> new ForwardingMemory(limits, hookFolio.structPageArray()));
        this.locks = new LocksInC(instance.memory()::readCString);
        this.heap = Heap.ofSandbox(instance, heapBytes, Heap.PointerTargets.ANYWHERE);
    }

    /**
     * The {@code PT_} macros tell the stubs the address and layout of the {@code struct page} array, and each flag's
     * bit.
     */
    static List<String> defines(int tagBytes) {
        List<String> defines = new ArrayList<>(List.of(
                "-DMTE_PAGE_TAG_STORAGE=" + tagBytes,
                "-DPT_MEM_MAP=" + ForwardingMemory.FORWARDED_BASE + "ul",
                "-DPT_PAGE_WORDS=" + HookFolio.STRUCT_PAGE_WORDS,
                "-DPT_SWAP_WORD=" + HookFolio.SWAP_WORD));
        for (PageFlag flag : PageFlag.values()) {
            defines.add("-DPT_" + flag + "=" + flag.ordinal());
        }
        return List.copyOf(defines);
    }

    /** Room for each slot's tags, and as much again for the C code's lookup structure, such as an XArray. */
    private static int heapBytes(Geometry geometry) {
        return SPARE_HEAP_BYTES + 2 * geometry.slots() * PageTagsForC.fullPageTagBytes(geometry);
    }

    // ---- calls into C, and snapshots

    long call(String function, long... arguments) {
        allocationFailures.beginCall();
        return exports.computeIfAbsent(function, instance::export).call(arguments);
    }

    /** The calls do not count for coverage, and their writes are undone. */
    void runAndUndo(Runnable calls) {
        heap.runAndUndo(() -> instance.inspect(calls));
    }

    void ignoreLeaks() {
        heap.ignoreLeaks();
    }

    long[] latestSnapshot() {
        return snapshot;
    }

    void updateLatestSnapshot() {
        long[] globalsAndHeap = heap.save();
        snapshot = locks.appendLockOrders(globalsAndHeap);
    }

    void load(long[] saved) {
        restoreHeapAndLocks(saved);
        snapshot = saved;
    }

    /** {@link #latestSnapshot()} is stale until the next {@link #updateLatestSnapshot}. */
    void resetToBoot() {
        restoreHeapAndLocks(BOOT_SNAPSHOT);
    }

    private void restoreHeapAndLocks(long[] saved) {
        locks.loadLockOrders(saved);
        heap.load(LocksInC.withoutLockOrders(saved));
    }

    // ---- calls from C

    static Set<String> knownImports() {
        return Set.of(
                "alloc",
                "free",
                "wrong",
                "done",
                "swap_entry",
                "folio_nr_pages",
                "page_flag",
                "set_tagged",
                "try_lock",
                "own_lock",
                "flag_after_restore",
                "lock",
                "unlock",
                "warn",
                "node_fails",
                "read_tags",
                "write_tags",
                "zero_tags",
                "copy_tags",
                "folio_head",
                "__ubsan_handle_type_mismatch_v1_abort");
    }

    private Map<String, WasmInstance.ImportHandler> importHandlers() {
        Map<String, WasmInstance.ImportHandler> handlers = new HashMap<>();
        addMemoryHandlers(handlers);
        addLockHandlers(handlers);
        addPageHandlers(handlers);
        addCheckHandlers(handlers);
        return handlers;
    }

    private static WasmInstance.ImportHandler returningVoid(Consumer<long[]> function) {
        return args -> {
            function.accept(args);
            return 0;
        };
    }

    // ---- imports for memory

    private void addMemoryHandlers(Map<String, WasmInstance.ImportHandler> handlers) {
        handlers.put("alloc", args -> alloc(/* bytes= */ (int) args[0], /* mayFail= */ args[1] != 0));
        handlers.put("free", returningVoid(args -> free(/* address= */ (int) args[0])));
        handlers.put("node_fails", _ -> allocationFailures.shouldFailXarrayNode() ? 1 : 0);
    }

    private long alloc(int bytes, boolean mayFail) {
        if (mayFail && allocationFailures.shouldFailHeapAllocation()) {
            return Heap.NULL;
        }
        int address = heap.alloc(bytes);
        if (address == Heap.NULL) {
            throw new Unsupported("out of memory: the C code holds more than " + heapBytes(env.geometry()) + " bytes");
        }
        return address;
    }

    private void free(int address) {
        int bytes = heap.free(address);
        // An inspection will be undone, so the block and its locks will come back.
        if (!instance.isInspecting()) {
            locks.forgetLocksIn(address, bytes);
        }
    }

    // ---- imports for locks

    private void addLockHandlers(Map<String, WasmInstance.ImportHandler> handlers) {
        handlers.put("lock", args -> {
            int address = (int) args[0];
            return lock(address, /* modeBits= */ (int) args[1], /* callSite= */ (int) args[2]) ? 1 : 0;
        });
        handlers.put("unlock", returningVoid(args -> locks.unlock((int) args[0], (int) args[1])));
        // Despite its name, this import takes no lock. test_and_set_bit calls it, since that sees the latest flags.
        handlers.put("own_lock", returningVoid(_ -> showLatestPageFlags()));
    }

    /** To simulate a race, a hook may see a stale {@code PG_mte_tagged}. A lock or an atomic operation ends that. */
    private void showLatestPageFlags() {
        env.ownLockTaken();
    }

    private boolean lock(int address, int modeBits, int callSite) {
        // rcu_read_lock() does not count, since it excludes no other task.
        if (address != LocksInC.RCU_ADDRESS) {
            showLatestPageFlags();
        }
        return locks.lock(address, modeBits, callSite, instance.isInspecting());
    }

    // ---- imports for pages

    private void addPageHandlers(Map<String, WasmInstance.ImportHandler> handlers) {
        handlers.put("swap_entry", args -> hookFolio.swapEntryOf(pfn(args)));
        handlers.put("folio_head", args -> hookFolio.folioHeadOf(pfn(args)));
        handlers.put("folio_nr_pages", args -> hookFolio.folioPagesOf(pfn(args)));
        handlers.put("page_flag", args -> {
            int flag = (int) args[1];
            return pageFlags.testPageFlag(pfn(args), flag) ? 1 : 0;
        });
        handlers.put("try_lock", args -> pageTags.tryLock(pfn(args)) ? 1 : 0);
        handlers.put("set_tagged", returningVoid(args -> pageTags.setTagged(pfn(args))));
        handlers.put("flag_after_restore", returningVoid(args -> setTaggedAfterRestore(pfn(args))));
        handlers.put("read_tags", returningVoid(args -> pageTags.readTags(memory(), pfn(args), tagBuffer(args))));
        handlers.put("write_tags", returningVoid(args -> pageTags.writeTags(memory(), pfn(args), tagBuffer(args))));
        handlers.put("zero_tags", returningVoid(args -> pageTags.zeroTags(pfn(args))));
        handlers.put("copy_tags", returningVoid(args -> env.copyTags(Ids.pfn(pfn(args)), Ids.pfn((int) args[1]))));
    }

    private static int pfn(long[] args) {
        return (int) args[0];
    }

    /** The second argument of {@code read_tags} and {@code write_tags}: the address of a buffer in the C memory. */
    private static int tagBuffer(long[] args) {
        return (int) args[1];
    }

    /** Up to Linux 6.2, {@code mte_restore_tags} leaves setting {@code PG_mte_tagged} to its caller. */
    private void setTaggedAfterRestore(int pfn) {
        hookFolio.recordSubstitution(Substitution.FLAG_AFTER_RESTORE);
        pageTags.setTagged(pfn);
    }

    // ---- imports that can fail the test

    private void addCheckHandlers(Map<String, WasmInstance.ImportHandler> handlers) {
        handlers.put("warn", returningVoid(args -> warn((int) args[0])));
        // pagetwin's C wrapper around a hook calls this when the hook has returned.
        handlers.put("done", returningVoid(_ -> endHook()));
        handlers.put("wrong", args -> {
            throw trapWithMessageAt((int) args[0]);
        });
        // clang's -fsanitize=null calls this function when the C code dereferences NULL.
        handlers.put("__ubsan_handle_type_mismatch_v1_abort", _ -> {
            throw new Trap("NULL pointer dereference");
        });
    }

    /** A kernel warning fails the test, unless it follows an injected allocation failure. */
    private void warn(int messageAddress) {
        if (!allocationFailures.tryExcuseWarning()) {
            throw trapWithMessageAt(messageAddress);
        }
    }

    /** The C wrapper has not returned yet, so a failure gets a C location. */
    private void endHook() {
        locks.requireNoneHeld();
        pageTags.requireLockedPagesAreTagged();
        if (!hookFolio.isUsingScratchPage()) {
            updateLatestSnapshot();
        }
    }

    private Trap trapWithMessageAt(int messageAddress) {
        return new Trap(memory().readCString(messageAddress));
    }

    private Memory memory() {
        return instance.memory();
    }

    /** The model injects failures only during a save. For other allocations, the report notes that none was tested. */
    private static final class AllocationFailures {
        private final ArchEnv env;
        private final HookFolio hookFolio;

        /** Whether an allocation has failed in the current call, and the C code has not warned about it yet. */
        private boolean expectsWarning;

        AllocationFailures(ArchEnv env, HookFolio hookFolio) {
            this.env = env;
            this.hookFolio = hookFolio;
        }

        void beginCall() {
            expectsWarning = false;
        }

        /** Asks the model even outside a save, so that it can reject an allocation in a hook that must not allocate. */
        boolean shouldFailHeapAllocation() {
            if (!hookFolio.isBeingSaved()) {
                hookFolio.recordSubstitution(Substitution.RELIABLE_ALLOCATION);
            }
            return modelInjectsFailure();
        }

        /** Outside a save, an XArray may allocate a node, and succeeds. */
        boolean shouldFailXarrayNode() {
            if (!hookFolio.isBeingSaved()) {
                hookFolio.recordSubstitution(Substitution.RELIABLE_ALLOCATION);
                return false;
            }
            return modelInjectsFailure();
        }

        private boolean modelInjectsFailure() {
            if (hookFolio.isFillingSlot()) {
                return false; // pagetwin is setting a slot's tags from a scratch page, which must succeed
            }
            boolean succeeds = env.allocTagBuffer(); // allocates nothing, and only asks the model
            if (!succeeds) {
                expectsWarning = true;
            }
            return !succeeds;
        }

        /** Linux warns on purpose when it cannot store tags, so one warning is accepted after a failure. */
        boolean tryExcuseWarning() {
            if (!expectsWarning) {
                return false;
            }
            expectsWarning = false;
            hookFolio.recordSubstitution(Substitution.EXPECTED_WARNING);
            return true;
        }
    }

    /**
     * Answers the C code's tests of page flags. For the folio being saved or restored, it answers as Linux would, and
     * notes a {@link Substitution} if the model disagrees. The model omits flags that Linux sets only briefly, such as
     * the folio lock in a swap-in, and its bulk operations bypass the swap cache.
     */
    private static final class PageFlagsForC {
        /** The stub headers number the flags in the order of the enum. */
        private static final List<PageFlag> FLAGS_BY_BIT = List.of(PageFlag.values());

        private final ArchEnv env;

        private final HookFolio hookFolio;

        PageFlagsForC(ArchEnv env, HookFolio hookFolio) {
            this.env = env;
            this.hookFolio = hookFolio;
        }

        boolean testPageFlag(int pfn, int bit) {
            PageFlag flag = flagOfBit(bit);
            boolean answer = hasFlagInLinux(pfn, flag);
            if (answer != hasFlagInModel(pfn, flag)) {
                hookFolio.recordSubstitution(Substitution.PAGE_FLAGS);
            }
            return answer;
        }

        private static PageFlag flagOfBit(int bit) {
            if (bit < 0 || bit >= FLAGS_BY_BIT.size()) {
                throw new Unsupported("tests bit " + bit + " of page->flags, which is not modelled");
            }
            return FLAGS_BY_BIT.get(bit);
        }

        private boolean hasFlagInLinux(int pfn, PageFlag flag) {
            if (!hookFolio.contains(pfn)) {
                return env.has(Ids.pfn(pfn), flag);
            }
            return switch (flag) {
                case LOCKED, SWAPBACKED -> true;
                // The page FILL_PFN poses as a tagged page, so that the C code saves its tags.
                case MTE_TAGGED, MTE_LOCK -> pfn == HookFolio.FILL_PFN || hasFlagInModel(pfn, flag);
                default -> hookFolio.isBeingSaved() ? hasFlagDuringSave(pfn, flag) : hasFlagDuringRestore(pfn, flag);
            };
        }

        /** Before a save, reclaim has unmapped the folio and cleared its dirty flag for the write. */
        private boolean hasFlagDuringSave(int pfn, PageFlag flag) {
            return switch (flag) {
                case SWAPCACHE -> true;
                case DIRTY, MAPPED -> false;
                // The page FILL_PFN has no flags in the model, and poses as an ordinary anonymous page on its way to
                // swap.
                case ANON -> pfn == HookFolio.FILL_PFN || hasFlagInModel(pfn, flag);
                default -> hasFlagInModel(pfn, flag);
            };
        }

        private boolean hasFlagDuringRestore(int pfn, PageFlag flag) {
            if (pfn == HookFolio.PEEK_PFN) {
                // The scratch page poses as a page that was just read into the swap cache.
                return flag == PageFlag.SWAPCACHE;
            }
            boolean bypassedSwapCache = !hasFlagInModel(pfn, PageFlag.SWAPCACHE);
            if (bypassedSwapCache) {
                // In Linux such a folio is newly allocated, and has none of the remaining flags yet.
                return false;
            }
            if (flag == PageFlag.ANON) {
                // In Linux a folio that was read into the swap cache becomes anonymous only when it is first mapped.
                return hasFlagInModel(pfn, PageFlag.ANON) && hasEverBeenMapped(pfn);
            }
            return hasFlagInModel(pfn, flag);
        }

        /** We assume that a page with PG_mte_tagged was mapped before. */
        private boolean hasEverBeenMapped(int pfn) {
            return hasFlagInModel(pfn, PageFlag.MAPPED) || hasFlagInModel(pfn, PageFlag.MTE_TAGGED);
        }

        /** A scratch page is not in the model, and has no flags. */
        private boolean hasFlagInModel(int pfn, PageFlag flag) {
            return !HookFolio.isScratchPfn(pfn) && env.has(Ids.pfn(pfn), flag);
        }
    }
}
