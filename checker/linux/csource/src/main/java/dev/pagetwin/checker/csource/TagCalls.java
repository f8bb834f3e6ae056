package dev.pagetwin.checker.csource;

import dev.pagetwin.checker.common.stop.Unsupported;
import dev.pagetwin.checker.csource.wasm.Trap;
import dev.pagetwin.checker.csource.wasm.WasmInstance;
import dev.pagetwin.impl.Geometry;
import dev.pagetwin.impl.Ids;
import dev.pagetwin.impl.arch.ArchEnv;
import dev.pagetwin.impl.arch.PageFlag;
import dev.pagetwin.impl.mm.PteCodec;
import dev.pagetwin.spec.id.PfnNo;
import dev.pagetwin.spec.id.SlotNo;
import dev.pagetwin.spec.id.VpnNo;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.checkerframework.checker.nullness.qual.Nullable;
import run.endive.runtime.Memory;

/**
 * The bridge between the model and the user's C code for MTE tags, which runs in a WebAssembly sandbox.
 * {@link StoreInC} and {@link PagesInC} call the C functions through this class. The C code calls back into it for
 * allocations, locks, page flags and the tags of pages.
 *
 * <p>The file has three parts: the setup of the sandbox, the <em>imports</em> (Java methods that C calls), and the
 * <em>exports</em> (C functions that Java calls). A <em>hook</em> is an arch function that the kernel's mm code calls,
 * such as {@code arch_prepare_to_swap}. The <em>stubs</em> are pagetwin's replacements for the kernel's headers. Where
 * pagetwin does work in place of the C code, it records a {@link Substitution}, so that the report can say so.
 *
 * <p>A page of the model has only a few granules (the units that carry one tag), but the C code sees a page of full
 * size. {@link TagScaling} converts between the two.
 *
 * <p>The checker cannot look into the C code's data structures. It uses two scratch pages outside the model instead:
 * saving the page {@link #FILL_PFN} sets a slot's saved tags, and restoring to the page {@link #PEEK_PFN} reads them.
 */
final class TagCalls {
    /** The bytes that the tags of a 4K page take. Kernel code expects no smaller page. */
    static final int MIN_TAG_BYTES = 128;

    /** The position of the swap type in the stubs' {@code swp_entry_t}. */
    private static final int SWAP_TYPE_SHIFT = 26;

    /** The scratch page to which the checker restores a slot's saved tags, in order to read them. */
    private static final int PEEK_PFN = 0xfffff;

    /** The scratch page from which the checker saves tags, in order to set a slot's saved tags. */
    private static final int FILL_PFN = 0xffffe;

    /** A bit that is set in every swap PTE passed to C. It keeps the PTE from being 0, which means "no swap PTE". */
    private static final long SWAP_PTE_MARK = 1L << 63;

    /**
     * The snapshot of the initial state, in the encoding of {@link Heap#save} and {@link LocksInC#save}. The heap is as
     * at boot, and no lock has been taken inside another yet.
     */
    private static final long[] INITIAL_STATE = {0, 1};

    /** The page flags by their bit number in the stubs, which is their ordinal. */
    private static final List<PageFlag> FLAGS = List.of(PageFlag.values());
    /** Heap bytes for whatever the C allocates besides saved tags. */
    private static final int SPARE_HEAP = 0x8000;

    /** The size of {@code struct page}, in 64-bit words. */
    private static final int PAGE_WORDS = 8;

    /** The offset of {@code folio->swap} in {@code struct page}, in 64-bit words. */
    private static final int SWAP_WORD = 1;

    /** The swap hook that is running. */
    private enum Hook {
        NONE,
        SAVE,
        RESTORE
    }

    /** The model's pages, flags and PTEs. */
    private final ArchEnv env;

    private final SourceCoverage coverage;
    private final Heap heap;
    private final LocksInC locks;
    /** The C functions that have been looked up so far, by name. */
    private final Map<String, WasmInstance.Export> exports = new HashMap<>();

    private final WasmInstance sandbox;
    /** Whether the user's files define {@code copy_highpage}. */
    private final boolean hasCopyHighpage;
    /** Whether the user's files define {@code mte_sync_tags}. */
    private final boolean hasSyncTags;

    /** Whether {@code mte_sync_tags} also restores tags from swap when the PTE is set, as it does up to Linux 6.3. */
    private final boolean syncRestores;

    /** A buffer for the tags of one page of the model. */
    private final byte[] modelTags;

    /** A buffer for the tags of one page as the C code sees it. */
    private final byte[] fullPageTags;

    /** The tags of the page {@link #FILL_PFN}. */
    private final byte[] fillTags;

    /** The tags of the page {@link #PEEK_PFN}. */
    private final byte[] peekedTags;
    /** Whether the C code has restored tags to {@link #PEEK_PFN} since {@link #peekSavedTags} began. */
    private boolean peekFoundTags;

    /** Pages with PG_mte_lock taken but PG_mte_tagged not yet set. */
    private final BitSet tagLockedPages = new BitSet();

    /**
     * A snapshot of the C code's heap and of the order in which it takes locks. The checker uses snapshots to go back
     * to an earlier state. This field is renewed at the end of each call that may have changed the state.
     */
    private long[] state = INITIAL_STATE;

    /** Whether an allocation has been made to fail, and the running hook has not warned of it yet. */
    private boolean expectsWarning;

    private Hook runningHook = Hook.NONE;
    /** The first PFN of the folio that was passed to the latest swap hook. */
    private int folioHead;

    /** The first swap slot of that folio. */
    private @SlotNo int folioSlot = Ids.slot(0);
    /** The number of pages of that folio. */
    private int folioPages = 1;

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

    /**
     * Compiler defines for the given bytes of tags per page. The {@code PT_} macros tell the stubs the address and
     * layout of the {@code struct page} array, and the bit number of each page flag.
     */
    static List<String> defines(int tagBytes) {
        List<String> defines = new ArrayList<>(List.of(
                "-DMTE_PAGE_TAG_STORAGE=" + tagBytes,
                "-DPT_MEM_MAP=" + TableMemory.TABLES + "ul",
                "-DPT_PAGE_WORDS=" + PAGE_WORDS,
                "-DPT_SWAP_WORD=" + SWAP_WORD));
        for (PageFlag flag : PageFlag.values()) {
            defines.add("-DPT_" + flag + "=" + flag.ordinal());
        }
        return List.copyOf(defines);
    }

    /** Compiler defines for 4 KB pages, or for the model's page size if larger. */
    static List<String> defines(Geometry geometry) {
        return defines(tagBytes(geometry));
    }

    /** Room for each slot's tags, and as much again for the C code's lookup structure, such as an XArray. */
    private static int heapBytes(Geometry geometry) {
        return SPARE_HEAP + 2 * geometry.slots() * tagBytes(geometry);
    }

    private static int tagBytes(Geometry geometry) {
        return Math.max(MIN_TAG_BYTES, geometry.tagBytes());
    }

    @SuppressWarnings("nullness:method.invocation") // no callback runs before construction completes
    TagCalls(SourceCompiler compiler, ArchEnv env) {
        this.env = env;
        this.coverage = compiler.coverage();
        this.hasCopyHighpage = compiler.functions().containsKey("copy_highpage");
        String sync = compiler.functions().get("mte_sync_tags");
        this.hasSyncTags = sync != null;
        this.syncRestores = sync != null && Shim.hasOldPteArgument(sync);
        this.modelTags = new byte[env.geometry().tagBytes()];
        this.fillTags = new byte[modelTags.length];
        this.peekedTags = new byte[modelTags.length];
        this.fullPageTags = new byte[tagBytes(env.geometry())];
        // The size of the sandbox's memory, in WebAssembly pages: everything below the heap, and the heap.
        int wasmPages = (Heap.BASE + heapBytes(env.geometry())) / Memory.PAGE_SIZE + 1;
        // TableMemory passes the C code's accesses to the struct page array on to MemMap.
        this.sandbox = compiler.sandbox(
                defines(env.geometry()), wasmPages, importHandlers(), limits -> new TableMemory(limits, memMap()));
        this.locks = new LocksInC(sandbox.memory()::readCString);
        // The heap needs the bounds of the C globals, since its snapshots include them.
        this.heap = new Heap(
                sandbox.memory(),
                sandbox.address("__global_base"),
                sandbox.variablesEnd(),
                heapBytes(env.geometry()),
                Heap.PointerTargets.ANYWHERE);
    }

    /**
     * Implements the functions that the stubs import. {@code wrong} reports a failed assertion, and {@code done} is
     * called at the end of each hook. The handler of a void function returns 0.
     */
    private Map<String, WasmInstance.ImportHandler> importHandlers() {
        Map<String, WasmInstance.ImportHandler> handlers = new HashMap<>();
        handlers.put("alloc", args -> alloc((int) args[0], /* mayFail= */ args[1] != 0));
        handlers.put("free", args -> free((int) args[0]));
        handlers.put("wrong", args -> trap((int) args[0]));
        handlers.put("warn", args -> warn((int) args[0]));
        handlers.put("node_fails", args -> xarrayNodeAllocationFails() ? 1 : 0);
        handlers.put("lock", args -> lock((int) args[0], (int) args[1], (int) args[2]));
        handlers.put("unlock", args -> locks.unlock((int) args[0], (int) args[1]));
        handlers.put("done", args -> endHook());
        // clang's -fsanitize=null calls this function when the C code dereferences NULL.
        handlers.put("__ubsan_handle_type_mismatch_v1_abort", args -> {
            throw new Trap("NULL pointer dereference");
        });

        // Folios and page flags. The first argument is a PFN.
        handlers.put("swap_entry", args -> swapEntryOf((int) args[0]));
        handlers.put("folio_head", args -> folioHeadOf((int) args[0]));
        handlers.put("folio_nr_pages", args -> folioPagesOf((int) args[0]));
        handlers.put("page_flag", args -> pageFlag((int) args[0], flagOfBit((int) args[1])) ? 1 : 0);
        // Sets PG_mte_tagged on behalf of a restore function that leaves this to its caller.
        handlers.put("flag_after_restore", args -> {
            recordSubstitution(Substitution.FLAG_AFTER_RESTORE);
            return setTagged((int) args[0]);
        });
        handlers.put("set_tagged", args -> setTagged((int) args[0]));
        handlers.put("try_lock", args -> tryLock((int) args[0]));
        // Tells the model that the C code has taken a lock of its own.
        handlers.put("own_lock", args -> {
            env.ownLockTaken();
            return 0;
        });

        // The tags of pages.
        handlers.put("read_tags", args -> readTags((int) args[0], (int) args[1]));
        handlers.put("write_tags", args -> writeTags((int) args[0], (int) args[1]));
        handlers.put("zero_tags", args -> zeroTags((int) args[0]));
        handlers.put("copy_tags", args -> {
            env.copyTags(Ids.pfn((int) args[0]), Ids.pfn((int) args[1]));
            return 0;
        });
        return handlers;
    }

    /** Lets a run go on after the C code has leaked memory. */
    void ignoreLeaks() {
        heap.ignoreLeaks();
    }

    private MemMap memMap() {
        return new MemMap();
    }

    /**
     * The array of {@code struct page}, in 64-bit words. The C code may only read {@code folio->swap} of the hook's
     * folio.
     */
    private final class MemMap implements TableMemory.Entries {
        /** @throws Unsupported if the word is not {@code folio->swap} of the folio passed in */
        @Override
        public long read(int index) {
            if (runningHook == Hook.NONE || index != folioHead * PAGE_WORDS + SWAP_WORD) {
                throw new Unsupported("reads struct page, where only folio->swap of the folio passed in is modelled");
            }
            return swapEntryOf(folioHead);
        }

        /** @throws Unsupported always: writes to {@code struct page} are not modelled */
        @Override
        public void write(int index, long value) {
            throw new Unsupported("writes to struct page");
        }
    }

    // ---- imports: allocations, locks and page flags

    /** Records a substitution for the report, unless the running call is the checker's own, on a scratch page. */
    private void recordSubstitution(Substitution substitution) {
        if (runningHook == Hook.NONE || !isScratchPage(folioHead)) {
            coverage.substituted(substitution);
        }
    }

    private static boolean isScratchPage(int pfn) {
        return pfn == PEEK_PFN || pfn == FILL_PFN;
    }

    /** Whether a page belongs to the folio of the running swap hook. */
    private boolean isInHookFolio(int pfn) {
        return runningHook != Hook.NONE && pfn >= folioHead && pfn < folioHead + folioPages;
    }

    private int folioHeadOf(int pfn) {
        return isInHookFolio(pfn) ? folioHead : env.folioHead(Ids.pfn(pfn));
    }

    private int folioPagesOf(int pfn) {
        return isInHookFolio(pfn) ? folioPages : env.folioPages(Ids.pfn(pfn));
    }

    /** Returns the swap entry of a page of the folio that is being saved or restored. */
    private long swapEntryOf(int pfn) {
        if (runningHook == Hook.NONE) {
            throw new Unsupported("reads the swap entry of a page, which is only modelled in a save or a restore");
        }
        if (!isInHookFolio(pfn)) {
            throw new Trap("reads the swap entry of a page outside the folio that it was given");
        }
        // A folio that bypassed the swap cache gets an answer too, and the report says that pagetwin supplied it.
        if (runningHook == Hook.RESTORE && !modelHas(pfn, PageFlag.SWAPCACHE)) {
            recordSubstitution(Substitution.SWAP_ENTRY_WITHOUT_CACHE);
        }
        return swapEntry(Ids.slot(folioSlot + pfn - folioHead));
    }

    /** Decides whether an XArray gets no memory for a new node. Failures are injected only during a save. */
    private boolean xarrayNodeAllocationFails() {
        if (runningHook != Hook.SAVE) {
            recordSubstitution(Substitution.RELIABLE_ALLOCATION);
            return false;
        }
        return allocationFails();
    }

    /** Allocates from the C heap. Returns the address, or 0 (NULL) for an injected failure. */
    private long alloc(int bytes, boolean mayFail) {
        // Tell the report that the failure of an allocation outside a save is not tested.
        if (mayFail && runningHook != Hook.SAVE) {
            recordSubstitution(Substitution.RELIABLE_ALLOCATION);
        }
        if (mayFail && allocationFails()) {
            return 0;
        }
        int address = heap.alloc(bytes);
        if (address == 0) {
            throw new Unsupported("out of memory: the C code holds more than " + heapBytes(env.geometry()) + " bytes");
        }
        return address;
    }

    /** Asks the model whether to inject an allocation failure. A save from {@link #FILL_PFN} never fails. */
    private boolean allocationFails() {
        boolean fails = folioHead != FILL_PFN && !env.allocTagBuffer();
        expectsWarning |= fails;
        return fails;
    }

    private long free(int address) {
        int bytes = heap.free(address);
        // Forget the locks in the freed block, unless the checker is only reading tags and will undo this call.
        if (!sandbox.isInspecting()) {
            locks.freed(address, bytes);
        }
        return 0;
    }

    /** Linux warns on purpose when it cannot store tags. Any other warning is a failure. */
    private long warn(int messageAddress) {
        if (!expectsWarning) {
            return trap(messageAddress);
        }
        expectsWarning = false;
        recordSubstitution(Substitution.EXPECTED_WARNING);
        return 0;
    }

    /**
     * Takes a lock of the C code. Returns 0 if a trylock finds the lock held, and otherwise 1.
     *
     * @param how the way of locking, as the stubs encode it for {@link LocksInC#lock}
     * @param place the address of a C string that names the lock and the source line
     */
    private long lock(int address, int how, int place) {
        // Address 0 is rcu_read_lock(), which excludes no other task, and so does not count as a lock.
        if (address != 0) {
            env.ownLockTaken();
        }
        // The rules for locking are not applied while the checker is only reading tags.
        return locks.lock(address, how, place, /* counts= */ !sandbox.isInspecting());
    }

    /** Fails the run with a message from the C code's memory. Never returns. */
    private long trap(int messageAddress) {
        throw new Trap(sandbox.memory().readCString(messageAddress));
    }

    /** Runs the end-of-call checks while C is still on the stack, so that a failure has a location. */
    private long endHook() {
        locks.requireNoneHeld();
        if (!tagLockedPages.isEmpty()) {
            throw new Trap(
                    "takes PG_mte_lock without setting PG_mte_tagged: the next task to map the page waits forever");
        }
        // The checker's own calls on a scratch page need no snapshot.
        if (!isScratchPage(folioHead)) {
            state = locks.save(heap.save());
        }
        return 0;
    }

    /** Encodes a slot as the stubs' {@code swp_entry_t}. */
    private long swapEntry(@SlotNo int slotNumber) {
        return (long) env.geometry().swapDeviceOf(slotNumber) << SWAP_TYPE_SHIFT
                | env.geometry().offsetOnDevice(slotNumber);
    }

    private static PageFlag flagOfBit(int bit) {
        if (bit < 0 || bit >= FLAGS.size()) {
            throw new Unsupported("tests bit " + bit + " of page->flags, which is not modelled");
        }
        return FLAGS.get(bit);
    }

    /** Answers the C code's test of a page flag, and records if the answer differs from the model's flag. */
    private boolean pageFlag(int pfn, PageFlag flag) {
        boolean answer = kernelHas(pfn, flag);
        if (answer != modelHas(pfn, flag)) {
            recordSubstitution(Substitution.PAGE_FLAGS);
        }
        return answer;
    }

    /**
     * Returns a page flag as Linux would have it during the running hook. The model's flag can differ, for two reasons.
     * First, Linux sets some flags only briefly, within what is a single operation of the model: the folio lock during
     * a swap-in is an example. Second, the model's operations that swap many pages at once bypass the swap cache.
     */
    private boolean kernelHas(int pfn, PageFlag flag) {
        if (!isInHookFolio(pfn)) {
            return env.has(Ids.pfn(pfn), flag);
        }
        return switch (flag) {
            case LOCKED, SWAPBACKED -> true;
            // The page FILL_PFN poses as a tagged page, so that the C code saves its tags.
            case MTE_TAGGED, MTE_LOCK -> pfn == FILL_PFN || modelHas(pfn, flag);
            default -> runningHook == Hook.SAVE ? hasAtSave(pfn, flag) : hasAtRestore(pfn, flag);
        };
    }

    /** A flag during a save. By then, reclaim has unmapped the folio and cleared its dirty flag for the write. */
    private boolean hasAtSave(int pfn, PageFlag flag) {
        return switch (flag) {
            case SWAPCACHE -> true;
            case DIRTY, MAPPED -> false;
            case ANON -> pfn == FILL_PFN || modelHas(pfn, flag);
            default -> modelHas(pfn, flag);
        };
    }

    /**
     * A flag during a restore. A folio that bypassed the swap cache is new, and has no flags yet. A folio that was read
     * into the swap cache becomes anonymous only when it is first mapped.
     */
    private boolean hasAtRestore(int pfn, PageFlag flag) {
        if (pfn == PEEK_PFN) {
            // The scratch page poses as a page that was just read into the swap cache.
            return flag == PageFlag.SWAPCACHE;
        }
        // The folio has bypassed the swap cache, or the model does not have this flag set either.
        if (!modelHas(pfn, PageFlag.SWAPCACHE) || !modelHas(pfn, flag)) {
            return false;
        }
        if (flag == PageFlag.ANON) {
            // PG_mte_tagged is taken as a sign that the folio has been mapped before.
            return modelHas(pfn, PageFlag.MAPPED) || modelHas(pfn, PageFlag.MTE_TAGGED);
        }
        return true;
    }

    /** Whether the page has the flag in the model. A scratch page is not in the model, and has no flags. */
    private boolean modelHas(int pfn, PageFlag flag) {
        return !isScratchPage(pfn) && env.has(Ids.pfn(pfn), flag);
    }

    /** Tries to take a page's {@code PG_mte_lock}. Returns 1 on success. */
    private long tryLock(int pfn) {
        if (pfn == PEEK_PFN) {
            return 1;
        }
        boolean taken = env.tryTagLock(Ids.pfn(pfn));
        tagLockedPages.set(pfn, taken);
        return taken ? 1 : 0;
    }

    /** Sets a page's {@code PG_mte_tagged}. */
    private long setTagged(int pfn) {
        if (pfn != PEEK_PFN) {
            tagLockedPages.clear(pfn);
            env.setTagged(Ids.pfn(pfn));
        }
        return 0;
    }

    // ---- imports: copying tags between the model and C

    private long zeroTags(int pfn) {
        if (pfn == PEEK_PFN) {
            Arrays.fill(peekedTags, (byte) 0);
        } else {
            env.zeroTags(Ids.pfn(pfn));
        }
        return 0;
    }

    /** Copies a page's tags to the C buffer at address {@code to}. */
    private long readTags(int pfn, int to) {
        if (pfn == FILL_PFN) {
            System.arraycopy(fillTags, 0, modelTags, 0, modelTags.length);
        } else {
            env.readTags(Ids.pfn(pfn), modelTags);
        }
        TagScaling.expand(modelTags, env.geometry().granules(), fullPageTags);
        sandbox.memory().write(to, fullPageTags, 0, fullPageTags.length);
        return 0;
    }

    /**
     * Sets a page's tags from the C buffer at address {@code from}. All granules in C that stand for one granule of the
     * model must have the same tag, or the C code has corrupted them.
     */
    private long writeTags(int pfn, int from) {
        // Shrink the tags to the model's size and expand them again. Only consistent tags survive that unchanged.
        byte[] restored = sandbox.memory().readBytes(from, fullPageTags.length);
        TagScaling.shrink(restored, modelTags, env.geometry().granules());
        TagScaling.expand(modelTags, env.geometry().granules(), fullPageTags);
        if (!Arrays.equals(restored, fullPageTags)) {
            throw new Trap("restores tags that no page had");
        }
        if (pfn == PEEK_PFN) {
            System.arraycopy(modelTags, 0, peekedTags, 0, modelTags.length);
            peekFoundTags = true;
        } else {
            env.writeTags(Ids.pfn(pfn), modelTags);
        }
        return 0;
    }

    // ---- exports

    /** Calls a C function that is not a swap hook, and so needs no current folio or swap slot. */
    long call(String export, long... arguments) {
        return call(Hook.NONE, export, arguments);
    }

    private long call(Hook running, String export, long... arguments) {
        runningHook = running;
        expectsWarning = false;
        return exports.computeIfAbsent(export, sandbox::export).call(arguments);
    }

    /** Calls {@code copy_highpage}. Returns false if the user's files do not define it. */
    boolean tryCopyHighpage(@PfnNo int to, @PfnNo int from) {
        if (!hasCopyHighpage) {
            return false;
        }
        call("copy_highpage", to, from);
        return true;
    }

    /**
     * Calls {@code mte_sync_tags} for a PTE that is being set. Returns false if the user's files do not define it.
     *
     * <p>The specification may initialise tags in two steps: first it takes PG_mte_lock and writes the tags, and later
     * it sets PG_mte_tagged. The C function does both at once, so it is called only for the first step. For the second
     * step, this method just sets the flag.
     */
    boolean trySyncTags(int mm, @VpnNo int va, long pte) {
        if (!hasSyncTags) {
            return false;
        }
        long oldPte = env.pte(mm, va);
        boolean restoresFromSwap = syncRestores && PteCodec.isSwap(oldPte);
        if (PteCodec.exposesTags(pte) && env.tagsLocked(PteCodec.pfn(pte))) {
            // The second step: an earlier call has taken PG_mte_lock and written the tags.
            coverage.substituted(Substitution.TAGS_IN_TWO_STEPS);
            env.setTagged(PteCodec.pfn(pte));
        } else if (PteCodec.exposesTags(pte) || (restoresFromSwap && PteCodec.isValid(pte))) {
            // The PTE lets user space read tags, or an old kernel has to restore them from swap. The second argument is
            // the old swap PTE, or 0 if there is nothing to restore.
            call("sync_tags", pte, restoresFromSwap ? swapPteForC(oldPte) : 0);
        }
        return true;
    }

    /** Encodes a swap PTE for the export {@code sync_tags}. */
    private static long swapPteForC(long pte) {
        return SWAP_PTE_MARK | ((long) PteCodec.swapType(pte) << SWAP_TYPE_SHIFT) | PteCodec.swapOffset(pte);
    }

    /**
     * Calls the save hook for the page at {@code index} in a folio of {@code count} pages. Returns whether it
     * succeeded.
     *
     * @param folio the folio's first PFN
     * @param first the folio's first swap slot
     */
    boolean prepare(int folio, @SlotNo int first, int count, int index) {
        folioHead = folio;
        folioSlot = first;
        folioPages = count;
        return call(Hook.SAVE, "prepare_to_swap", folio + index) == 0;
    }

    /**
     * Calls the restore hook for the page at {@code index} in a folio of {@code count} pages.
     *
     * @param first the folio's first swap slot
     * @param folio the folio's first PFN
     */
    void restore(@SlotNo int first, int folio, int count, int index) {
        folioHead = folio;
        folioSlot = first;
        folioPages = count;
        @SlotNo int slotNumber = Ids.slot(first + index);
        call(
                Hook.RESTORE,
                "swap_restore",
                env.geometry().swapDeviceOf(slotNumber),
                env.geometry().offsetOnDevice(slotNumber),
                folio + index);
    }

    /** Returns the slot's saved tags, or null if the C code has none for it. The C state does not change. */
    byte @Nullable [] peekSavedTags(@SlotNo int slotNumber) {
        peekFoundTags = false;
        // Restore the slot to the scratch page. inspect() keeps this call out of the coverage, and rollBack() undoes
        // its changes to the heap.
        heap.rollBack(() -> sandbox.inspect(() -> restore(slotNumber, PEEK_PFN, /* count= */ 1, /* index= */ 0)));
        folioHead = 0; // forget the scratch page, so that later calls take snapshots again
        return peekFoundTags ? peekedTags.clone() : null;
    }

    /** The current snapshot of the C state. */
    long[] state() {
        return state;
    }

    /** Restores a snapshot from {@link #state}. */
    void load(long[] saved) {
        // locks.load() takes its part of the snapshot, and returns the heap's part.
        heap.load(locks.load(saved));
        state = saved;
    }

    /** Resets the C state and saves these tags, indexed by slot. Null elements are skipped. */
    void load(List<byte @Nullable []> savedTags) {
        heap.load(locks.load(INITIAL_STATE));
        for (int slotNumber = 0; slotNumber < savedTags.size(); slotNumber++) {
            byte[] tags = savedTags.get(slotNumber);
            if (tags != null) {
                System.arraycopy(tags, 0, fillTags, 0, fillTags.length);
                prepare(FILL_PFN, Ids.slot(slotNumber), /* count= */ 1, /* index= */ 0);
            }
        }
        folioHead = 0; // forget the scratch page, so that later calls take snapshots again
        state = locks.save(heap.save());
    }
}
