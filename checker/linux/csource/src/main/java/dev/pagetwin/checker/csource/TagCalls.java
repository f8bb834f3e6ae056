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
 * <p>A page of the model has only a few granules (the units that carry one tag), but the C code sees a page of full
 * size. So each granule of the model stands for a run of granules in C. On both sides a byte holds two tags.
 *
 * <p>The checker cannot look into the C code's data structures. It uses two scratch pages outside the model instead:
 * saving the page {@link #SOURCE} sets a slot's saved tags, and restoring to the page {@link #SCRATCH} reads them.
 */
final class TagCalls {
    /** The packed tags of a 4K page, which is the smallest that kernel code expects. */
    static final int MIN_TAG_BYTES = 128;

    /** The position of the swap type in the stubs' {@code swp_entry_t}. */
    private static final int SWAP_TYPE_SHIFT = 26;

    /** The PFNs of the two scratch pages. */
    static final int SCRATCH = 0xfffff;
    static final int SOURCE = 0xffffe;

    /** The snapshot of the initial state: the heap as at boot, and no known lock orders. */
    private static final long[] INITIAL_STATE = {0, 1};

    private static final List<PageFlag> FLAGS = List.of(PageFlag.values());
    /** Heap bytes for whatever the C allocates besides saved tags. */
    private static final int SPARE_HEAP = 0x8000;

    /** The size of {@code struct page} and the offset of {@code folio->swap}, in 64-bit words. */
    private static final int PAGE_WORDS = 8;

    private static final int SWAP_WORD = 1;

    /** The swap hook that is running. */
    private enum Hook {
        NONE,
        SAVE,
        RESTORE
    }

    private final ArchEnv env;
    private final SourceCoverage coverage;
    private final Heap heap;
    private final LocksInC locks;
    private final Map<String, WasmInstance.Export> exports = new HashMap<>();
    private final WasmInstance sandbox;
    private final boolean hasCopyHighpage;
    private final boolean hasSyncTags;

    /** Up to Linux 6.3, {@code mte_sync_tags} also restores tags when the PTE is set. */
    private final boolean syncRestores;

    /** Buffers for a page's tags in the model's layout and in the C layout. */
    private final byte[] modelTags;

    private final byte[] fullPageTags;

    /** The tags of the scratch pages {@link #SOURCE} and {@link #SCRATCH}. */
    private final byte[] sourceTags;

    private final byte[] scratchTags;
    private boolean scratchWasRestored;

    /** Pages with PG_mte_lock taken but PG_mte_tagged not yet set. */
    private final BitSet tagLockedPages = new BitSet();

    /** The snapshot of the C state after the last call that may have changed it. */
    private long[] state = INITIAL_STATE;

    /** Whether an allocation has been made to fail, and the running hook has not warned of it yet. */
    private boolean mayWarn;

    private Hook runningHook = Hook.NONE;
    /** The folio of the running swap hook: its first PFN, its first swap slot and its number of pages. */
    private int folioHead;
    private @SlotNo int slot = Ids.slot(0);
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

    /** Compiler defines for the given bytes of tags per page. */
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

    /** Room for each slot's tags, and as much again for an index. */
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
        this.sourceTags = new byte[modelTags.length];
        this.scratchTags = new byte[modelTags.length];
        this.fullPageTags = new byte[tagBytes(env.geometry())];
        int wasmPages = (Heap.BASE + heapBytes(env.geometry())) / Memory.PAGE_SIZE + 1;
        this.sandbox = compiler.sandbox(
                defines(env.geometry()), wasmPages, importHandlers(), limits -> new TableMemory(limits, memMap()));
        this.locks = new LocksInC(sandbox.memory()::readCString);
        this.heap = new Heap(
                sandbox.memory(),
                sandbox.address("__global_base"),
                sandbox.variablesEnd(),
                heapBytes(env.geometry()),
                Heap.Links.ANYWHERE);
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
        handlers.put("__ubsan_handle_type_mismatch_v1_abort", args -> {
            throw new Trap("NULL pointer dereference");
        });

        // Folios and page flags. The first argument is a PFN.
        handlers.put("swap_entry", args -> swapEntryOf((int) args[0]));
        handlers.put("folio_head", args -> isInFolio((int) args[0]) ? folioHead : env.folioHead(Ids.pfn((int) args[0])));
        handlers.put("folio_nr_pages", args -> isInFolio((int) args[0]) ? folioPages : env.folioPages(Ids.pfn((int) args[0])));
        handlers.put("page_flag", args -> pageFlag((int) args[0], flagOfBit((int) args[1])) ? 1 : 0);
        handlers.put("flag_after_restore", args -> {
            substituted(Substitution.FLAG_AFTER_RESTORE);
            return setTagged((int) args[0]);
        });
        handlers.put("set_tagged", args -> setTagged((int) args[0]));
        handlers.put("try_lock", args -> tryLock((int) args[0]));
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

    void ignoreLeaks() {
        heap.ignoreLeaks();
    }

    private MemMap memMap() {
        return new MemMap();
    }

    /** The array of {@code struct page}, in 64-bit words. Only {@code folio->swap} of the hook's folio is backed. */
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

    /** Records a substitution for the report, unless the running call is the checker's own, on a scratch page. */
    private void substituted(Substitution substitution) {
        if (runningHook == Hook.NONE || folioHead != SCRATCH && folioHead != SOURCE) {
            coverage.substituted(substitution);
        }
    }

    /** Whether a page belongs to the folio of the running swap hook. */
    private boolean isInFolio(int pfn) {
        return runningHook != Hook.NONE && pfn >= folioHead && pfn < folioHead + folioPages;
    }

    private long swapEntryOf(int pfn) {
        if (runningHook == Hook.NONE) {
            throw new Unsupported("reads the swap entry of a page, which is only modelled in a save or a restore");
        }
        if (!isInFolio(pfn)) {
            throw new Trap("reads the swap entry of a page outside the folio that it was given");
        }
        if (runningHook == Hook.RESTORE && !modelHas(pfn, PageFlag.SWAPCACHE)) {
            substituted(Substitution.SWAP_ENTRY_WITHOUT_CACHE);
        }
        return swapEntry(Ids.slot(slot + pfn - folioHead));
    }

    private boolean xarrayNodeAllocationFails() {
        if (runningHook != Hook.SAVE) {
            substituted(Substitution.RELIABLE_ALLOCATION);
            return false;
        }
        return allocationFails();
    }

    private long alloc(int bytes, boolean mayFail) {
        if (mayFail && runningHook != Hook.SAVE) {
            substituted(Substitution.RELIABLE_ALLOCATION);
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

    /** Asks the model whether to inject an allocation failure. A save from {@link #SOURCE} never fails. */
    private boolean allocationFails() {
        boolean fails = folioHead != SOURCE && !env.allocTagBuffer();
        mayWarn |= fails;
        return fails;
    }

    private long free(int address) {
        int bytes = heap.free(address);
        if (!sandbox.isInspecting()) {
            locks.freed(address, bytes);
        }
        return 0;
    }

    /** Linux warns on purpose when it cannot store tags. Any other warning is a failure. */
    private long warn(int messageAddress) {
        if (!mayWarn) {
            return trap(messageAddress);
        }
        mayWarn = false;
        substituted(Substitution.EXPECTED_WARNING);
        return 0;
    }

    private long lock(int address, int how, int place) {
        // RCU has no address, and keeps no other task out.
        if (address != 0) {
            env.ownLockTaken();
        }
        return locks.lock(address, how, place, /* counts= */ !sandbox.isInspecting());
    }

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
        if (folioHead != SCRATCH && folioHead != SOURCE) {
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
            substituted(Substitution.PAGE_FLAGS);
        }
        return answer;
    }

    /**
     * Returns a flag as Linux would have it during the running hook. That can differ from the model, which skips states
     * that last for less than a step, such as the folio lock of a swap-in, and whose bulk operations skip the swap
     * cache.
     */
    private boolean kernelHas(int pfn, PageFlag flag) {
        if (!isInFolio(pfn)) {
            return env.has(Ids.pfn(pfn), flag);
        }
        return switch (flag) {
            case LOCKED, SWAPBACKED -> true;
            case MTE_TAGGED, MTE_LOCK -> pfn == SOURCE || modelHas(pfn, flag);
            default -> runningHook == Hook.SAVE ? hasAtSave(pfn, flag) : hasAtRestore(pfn, flag);
        };
    }

    /** A flag during a save. By then, reclaim has unmapped the folio and cleared its dirty flag for the write. */
    private boolean hasAtSave(int pfn, PageFlag flag) {
        return switch (flag) {
            case SWAPCACHE -> true;
            case DIRTY, MAPPED -> false;
            case ANON -> pfn == SOURCE || modelHas(pfn, flag);
            default -> modelHas(pfn, flag);
        };
    }

    /**
     * A flag during a restore. A folio that bypassed the swap cache is new, and has no flags yet. A folio that was read
     * into the swap cache becomes anonymous only when it is first mapped.
     */
    private boolean hasAtRestore(int pfn, PageFlag flag) {
        if (pfn == SCRATCH) {
            return flag == PageFlag.SWAPCACHE;
        }
        if (!modelHas(pfn, PageFlag.SWAPCACHE) || !modelHas(pfn, flag)) {
            return false;
        }
        if (flag == PageFlag.ANON) {
            return modelHas(pfn, PageFlag.MAPPED) || modelHas(pfn, PageFlag.MTE_TAGGED);
        }
        return true;
    }

    private boolean modelHas(int pfn, PageFlag flag) {
        return pfn != SOURCE && pfn != SCRATCH && env.has(Ids.pfn(pfn), flag);
    }

    /** Tries to take a page's {@code PG_mte_lock}. Returns 1 on success. */
    private long tryLock(int pfn) {
        if (pfn == SCRATCH) {
            return 1;
        }
        boolean taken = env.tryTagLock(Ids.pfn(pfn));
        tagLockedPages.set(pfn, taken);
        return taken ? 1 : 0;
    }

    private long setTagged(int pfn) {
        if (pfn != SCRATCH) {
            tagLockedPages.clear(pfn);
            env.setTagged(Ids.pfn(pfn));
        }
        return 0;
    }

    // ---- copying tags between the model and C

    private long zeroTags(int pfn) {
        if (pfn == SCRATCH) {
            Arrays.fill(scratchTags, (byte) 0);
        } else {
            env.zeroTags(Ids.pfn(pfn));
        }
        return 0;
    }

    /** Copies a page's tags to the C buffer at address {@code to}. */
    private long readTags(int pfn, int to) {
        if (pfn == SOURCE) {
            System.arraycopy(sourceTags, 0, modelTags, 0, modelTags.length);
        } else {
            env.readTags(Ids.pfn(pfn), modelTags);
        }
        expandToFullPage();
        sandbox.memory().write(to, fullPageTags, 0, fullPageTags.length);
        return 0;
    }

    /**
     * Sets a page's tags from the C buffer at address {@code from}. All granules in C that stand for one granule of the
     * model must have the same tag, or the C code has corrupted them.
     */
    private long writeTags(int pfn, int from) {
        byte[] restored = sandbox.memory().readBytes(from, fullPageTags.length);
        int granules = env.geometry().granules();
        Arrays.fill(modelTags, (byte) 0);
        long pageGranules = 2L * restored.length;
        for (int granule = 0; granule < granules; granule++) {
            int firstOfRun = (int) ((granule * pageGranules + granules - 1) / granules);
            modelTags[granule / 2] |= (byte) (tagOf(restored, firstOfRun) << (4 * (granule % 2)));
        }
        expandToFullPage();
        if (!Arrays.equals(restored, fullPageTags)) {
            throw new Trap("restores tags that no page had");
        }
        if (pfn == SCRATCH) {
            System.arraycopy(modelTags, 0, scratchTags, 0, modelTags.length);
            scratchWasRestored = true;
        } else {
            env.writeTags(Ids.pfn(pfn), modelTags);
        }
        return 0;
    }

    /** Fills {@link #fullPageTags} by repeating each tag of {@link #modelTags}. */
    private void expandToFullPage() {
        int pageGranules = 2 * fullPageTags.length;
        int granules = env.geometry().granules();
        for (int i = 0; i < fullPageTags.length; i++) {
            int low = tagOf(modelTags, (int) ((long) 2 * i * granules / pageGranules));
            int high = tagOf(modelTags, (int) ((2L * i + 1) * granules / pageGranules));
            fullPageTags[i] = (byte) (low | high << 4);
        }
    }

    private static int tagOf(byte[] bytes, int granule) {
        return (bytes[granule >> 1] >> (4 * (granule & 1))) & 0xf;
    }

    // ---- exports

    /** Calls an export that needs no current folio or swap slot. */
    long call(String export, long... arguments) {
        return call(Hook.NONE, export, arguments);
    }

    private long call(Hook running, String export, long... arguments) {
        runningHook = running;
        mayWarn = false;
        return exports.computeIfAbsent(export, sandbox::export).call(arguments);
    }

    /** Calls {@code copy_highpage}. Returns false if the user's files do not define it. */
    boolean copied(@PfnNo int to, @PfnNo int from) {
        if (!hasCopyHighpage) {
            return false;
        }
        call("copy_highpage", to, from);
        return true;
    }

    /**
     * Calls {@code mte_sync_tags} for a PTE that is being set. Returns false if the user's files do not define it.
     *
     * <p>Where the specification initialises tags in two steps, the C code does both in the first, so the second step
     * only sets the flag.
     */
    boolean synced(int mm, @VpnNo int va, long pte) {
        if (!hasSyncTags) {
            return false;
        }
        long old = env.pte(mm, va);
        boolean swapped = syncRestores && PteCodec.isSwap(old);
        if (PteCodec.exposesTags(pte) && env.tagsLocked(PteCodec.pfn(pte))) {
            coverage.substituted(Substitution.TAGS_IN_TWO_STEPS);
            env.setTagged(PteCodec.pfn(pte));
        } else if (PteCodec.exposesTags(pte) || (swapped && PteCodec.isValid(pte))) {
            call("sync_tags", pte, swapped ? swapPteForC(old) : 0);
        }
        return true;
    }

    /** Encodes a swap PTE for the export wrapper: its swap entry, with the top bit set so that it is never 0. */
    private static long swapPteForC(long pte) {
        return (1L << 63) | ((long) PteCodec.swapType(pte) << SWAP_TYPE_SHIFT) | PteCodec.swapOffset(pte);
    }

    /**
     * Calls the save hook for the page at {@code index} in a folio of {@code count} pages. Returns whether it
     * succeeded.
     */
    boolean prepare(int folio, @SlotNo int first, int count, int index) {
        folioHead = folio;
        slot = first;
        folioPages = count;
        return call(Hook.SAVE, "prepare_to_swap", folio + index) == 0;
    }

    /** Calls the restore hook for the page at {@code index} in a folio of {@code count} pages. */
    void restore(@SlotNo int first, int folio, int count, int index) {
        folioHead = folio;
        slot = first;
        folioPages = count;
        @SlotNo int slotNumber = Ids.slot(first + index);
        call(
                Hook.RESTORE,
                "swap_restore",
                env.geometry().swapDeviceOf(slotNumber),
                env.geometry().offsetOnDevice(slotNumber),
                folio + index);
    }

    /** Reads the slot's saved tags, or null, without changing the C state. */
    byte @Nullable [] peekSavedTags(@SlotNo int slotNumber) {
        scratchWasRestored = false;
        heap.rollBack(() -> sandbox.inspect(() -> restore(slotNumber, SCRATCH, 1, 0)));
        folioHead = 0;
        return scratchWasRestored ? scratchTags.clone() : null;
    }

    /** The current snapshot of the C state. */
    long[] state() {
        return state;
    }

    /** Restores a snapshot from {@link #state}. */
    void load(long[] saved) {
        heap.load(locks.load(saved));
        state = saved;
    }

    /** Resets the C state and saves these tags, indexed by slot. Null elements are skipped. */
    void load(List<byte @Nullable []> savedTags) {
        heap.load(locks.load(INITIAL_STATE));
        for (int slotNumber = 0; slotNumber < savedTags.size(); slotNumber++) {
            byte[] tags = savedTags.get(slotNumber);
            if (tags != null) {
                System.arraycopy(tags, 0, sourceTags, 0, sourceTags.length);
                prepare(SOURCE, Ids.slot(slotNumber), 1, 0);
            }
        }
        folioHead = 0;
        state = locks.save(heap.save());
    }
}
