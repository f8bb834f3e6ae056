package dev.pagetwin.checker.csource;

import dev.pagetwin.checker.common.stop.Unsupported;
import dev.pagetwin.checker.csource.coverage.Substitution;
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
 * The WebAssembly sandbox in which {@link TagCalls} runs the user's C code for MTE tags, such as the hook {@code
 * arch_prepare_to_swap}.
 *
 * <p>This class implements the kernel functions that the C code calls. WebAssembly calls them <em>imports</em>. It
 * handles memory, locks and warnings itself. {@link HookFolio} answers questions about the folio that is being saved or
 * restored, and {@link PageTagsForC} gives access to the tags of pages.
 *
 * <p>At the end of each call, this class takes a snapshot of the C state. A search uses snapshots to return to earlier
 * states.
 *
 * <p>Most calls are steps of the simulated kernel. But the checker also makes <em>its own calls</em>, on scratch pages
 * outside the model. It calls the restore hook to read a swap slot's saved tags, and the save hook to set them.
 *
 * <p>Where this class skips a check or does the C code's work, it records a {@link Substitution}. The report then says
 * what was not tested.
 */
final class TagSandbox {
    /** Heap bytes for whatever the C code allocates besides saved tags. */
    private static final int SPARE_HEAP_BYTES = 0x8000;

    /** The model's pages, flags and PTEs. */
    private final ArchEnv env;

    private final HookFolio hookFolio;
    private final PageTagsForC pageTags;
    private final WasmInstance instance;
    private final Heap heap;
    private final LocksInC locks;

    /** The C functions that have been looked up so far, by name. */
    private final Map<String, WasmInstance.Export> exports = new HashMap<>();

    /**
     * The C state after the latest call that may have changed it. That state is the heap, and the <em>lock orders</em>:
     * which lock has been taken while which other lock was held, as lockdep records it.
     */
    private long[] snapshot = LocksInC.SNAPSHOT_AT_BOOT;

    /** Whether an allocation was made to fail during the current call. The C code may then warn once. */
    private boolean expectsWarning;

    @SuppressWarnings("nullness:method.invocation") // no callback runs before construction completes
    TagSandbox(SourceCompiler compiler, ArchEnv env, HookFolio hookFolio, PageTagsForC pageTags) {
        this.env = env;
        this.hookFolio = hookFolio;
        this.pageTags = pageTags;
        int heapBytes = heapBytes(env.geometry());
        this.instance = compiler.newSandbox(
                defines(PageTagsForC.fullPageTagBytes(env.geometry())),
                Heap.wasmPagesFor(heapBytes),
                importHandlers(),
                limits -> new ForwardingMemory(limits, hookFolio));
        this.locks = new LocksInC(instance.memory()::readCString);
        this.heap = Heap.ofSandbox(instance, heapBytes, Heap.PointerTargets.ANYWHERE);
    }

    /**
     * Compiler defines for the given bytes of tags per page. The {@code PT_} macros tell pagetwin's stub headers the
     * address and layout of the {@code struct page} array, and the bit number of each page flag.
     */
    static List<String> defines(int tagBytes) {
        List<String> defines = new ArrayList<>(List.of(
                "-DMTE_PAGE_TAG_STORAGE=" + tagBytes,
                "-DPT_MEM_MAP=" + ForwardingMemory.FORWARDED_BASE + "ul",
                "-DPT_PAGE_WORDS=" + HookFolio.PAGE_WORDS,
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
        expectsWarning = false;
        return exports.computeIfAbsent(function, instance::export).call(arguments);
    }

    /** Runs the checker's own calls. They do not count for coverage, and their changes to the heap are undone. */
    void runAndUndo(Runnable calls) {
        heap.rollBack(() -> instance.inspect(calls));
    }

    /** Lets a run go on after the C code has leaked memory. */
    void ignoreLeaks() {
        heap.ignoreLeaks();
    }

    long[] snapshot() {
        return snapshot;
    }

    void takeSnapshot() {
        snapshot = locks.appendLockOrders(heap.save());
    }

    void load(long[] saved) {
        restoreHeapAndLocks(saved);
        snapshot = saved;
    }

    /** Resets the heap and the lock orders. {@link #snapshot()} is stale until the next {@link #takeSnapshot}. */
    void resetToBoot() {
        restoreHeapAndLocks(LocksInC.SNAPSHOT_AT_BOOT);
    }

    private void restoreHeapAndLocks(long[] saved) {
        locks.loadLockOrders(saved);
        heap.load(LocksInC.heapPartOf(saved));
    }

    // ---- calls from C

    /** The imports that the Java host implements. */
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
        handlers.put("alloc", args -> alloc((int) args[0], /* mayFail= */ args[1] != 0));
        handlers.put("free", returningVoid(args -> free((int) args[0])));
        handlers.put("node_fails", args -> xarrayNodeAllocationFails() ? 1 : 0);
        handlers.put("lock", args -> lock((int) args[0], (int) args[1], (int) args[2]) ? 1 : 0);
        handlers.put("unlock", returningVoid(args -> locks.unlock((int) args[0], (int) args[1])));
        // test_and_set_bit calls this. An atomic operation never sees stale flags, so the model treats it like a lock.
        handlers.put("own_lock", returningVoid(args -> env.ownLockTaken()));
        handlers.put("warn", returningVoid(args -> warn((int) args[0])));
        // pagetwin's C wrapper around a hook calls this when the hook has returned.
        handlers.put("done", returningVoid(args -> endHook()));
        // A failed assertion.
        handlers.put("wrong", args -> {
            throw trapWithMessageAt((int) args[0]);
        });
        // clang's -fsanitize=null calls this function when the C code dereferences NULL.
        handlers.put("__ubsan_handle_type_mismatch_v1_abort", args -> {
            throw new Trap("NULL pointer dereference");
        });

        // The first argument of all the following functions is a PFN.
        handlers.put("swap_entry", args -> hookFolio.swapEntryOf((int) args[0]));
        handlers.put("folio_head", args -> hookFolio.folioHeadOf((int) args[0]));
        handlers.put("folio_nr_pages", args -> hookFolio.folioPagesOf((int) args[0]));
        handlers.put("page_flag", args -> hookFolio.testPageFlag((int) args[0], (int) args[1]) ? 1 : 0);
        handlers.put("try_lock", args -> pageTags.tryLock((int) args[0]) ? 1 : 0);
        handlers.put("set_tagged", returningVoid(args -> pageTags.setTagged((int) args[0])));
        handlers.put("flag_after_restore", returningVoid(args -> setTaggedAfterRestore((int) args[0])));
        handlers.put("read_tags", returningVoid(args -> pageTags.readTags(memory(), (int) args[0], (int) args[1])));
        handlers.put("write_tags", returningVoid(args -> pageTags.writeTags(memory(), (int) args[0], (int) args[1])));
        handlers.put("zero_tags", returningVoid(args -> pageTags.zeroTags((int) args[0])));
        handlers.put("copy_tags", returningVoid(args -> env.copyTags(Ids.pfn((int) args[0]), Ids.pfn((int) args[1]))));
        return handlers;
    }

    /** Makes the handler of a C function without a result. The sandbox ignores the value that it returns. */
    private static WasmInstance.ImportHandler returningVoid(Consumer<long[]> function) {
        return args -> {
            function.accept(args);
            return 0;
        };
    }

    /** Allocates from the C heap. Returns the address, or NULL for an injected failure. */
    private long alloc(int bytes, boolean mayFail) {
        // Failures are injected only while tags are being saved. Tell the report about any other allocation that could
        // fail.
        if (mayFail && !hookFolio.isBeingSaved()) {
            hookFolio.recordSubstitution(Substitution.RELIABLE_ALLOCATION);
        }
        if (mayFail && injectAllocationFailure()) {
            return Heap.NULL;
        }
        int address = heap.alloc(bytes);
        if (address == Heap.NULL) {
            throw new Unsupported("out of memory: the C code holds more than " + heapBytes(env.geometry()) + " bytes");
        }
        return address;
    }

    /** Decides whether an XArray gets no memory for a new node. Failures are injected only during a save. */
    private boolean xarrayNodeAllocationFails() {
        if (!hookFolio.isBeingSaved()) {
            hookFolio.recordSubstitution(Substitution.RELIABLE_ALLOCATION);
            return false;
        }
        return injectAllocationFailure();
    }

    /** Asks the model whether to inject an allocation failure. A save that is the checker's own call never fails. */
    private boolean injectAllocationFailure() {
        if (hookFolio.isFillPage()) { // the scratch page that the checker saves
            return false;
        }
        boolean fails = !env.allocTagBuffer();
        expectsWarning |= fails;
        return fails;
    }

    private void free(int address) {
        int bytes = heap.free(address);
        // Forget the locks in the freed block, unless the checker is only reading tags and will undo this call.
        if (!instance.isInspecting()) {
            locks.forgetLocksIn(address, bytes);
        }
    }

    /** Takes a lock, and checks for deadlock. Returns false if a trylock fails. */
    private boolean lock(int address, int modeBits, int callSite) {
        // Tell the model that the C code holds a lock. rcu_read_lock() does not count, since it excludes no other task.
        if (address != LocksInC.RCU_ADDRESS) {
            env.ownLockTaken();
        }
        return locks.lock(address, modeBits, callSite, instance.isInspecting());
    }

    /** Linux warns on purpose when it cannot store tags. Any other warning is a failure. */
    private void warn(int messageAddress) {
        if (!expectsWarning) {
            throw trapWithMessageAt(messageAddress);
        }
        expectsWarning = false;
        hookFolio.recordSubstitution(Substitution.EXPECTED_WARNING);
    }

    /** Runs the checks at the end of a call. The C frames are still on the stack, so a failure gets a C location. */
    private void endHook() {
        locks.requireNoneHeld();
        pageTags.requireLockedPagesAreTagged();
        // The checker's own calls on a scratch page need no snapshot.
        if (!hookFolio.isScratchPage()) {
            takeSnapshot();
        }
    }

    /** Sets {@code PG_mte_tagged} on behalf of a restore function that leaves this to its caller. */
    private void setTaggedAfterRestore(int pfn) {
        hookFolio.recordSubstitution(Substitution.FLAG_AFTER_RESTORE);
        pageTags.setTagged(pfn);
    }

    private Trap trapWithMessageAt(int messageAddress) {
        return new Trap(memory().readCString(messageAddress));
    }

    private Memory memory() {
        return instance.memory();
    }
}
