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
 * Calls the user's MTE functions and implements the kernel functions that they call back.
 *
 * <p>C sees full-size pages, so each granule of the model stands for a run of granules. Two scratch pages lie outside
 * the model: saving from {@link #SOURCE} sets a slot's saved tags, and restoring to {@link #SCRATCH} reads them.
 */
final class TagCalls {
    /** The packed tags of a 4K page, which is the smallest that kernel code expects. */
    static final int MIN_TAG_BYTES = 128;

    /** The position of the swap type in the stubs' {@code swp_entry_t}. */
    private static final int SWAP_TYPE_SHIFT = 26;

    static final int SCRATCH = 0xfffff;
    static final int SOURCE = 0xffffe;

    /** The heap at boot, and no lock orders. */
    private static final long[] START = {0, 1};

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
    private final boolean copies;
    private final boolean syncs;

    /** Up to Linux 6.3, {@code mte_sync_tags} also restores tags when the PTE is set. */
    private final boolean syncRestores;

    /** Buffers for a page's tags in the model's layout and in the C layout. */
    private final byte[] packed;

    private final byte[] spread;

    /** The tags of the scratch pages {@link #SOURCE} and {@link #SCRATCH}. */
    private final byte[] source;

    private final byte[] ghost;
    private boolean ghostHas;

    /** Pages with PG_mte_lock taken but PG_mte_tagged not yet set. */
    private final BitSet locked = new BitSet();

    /** The snapshot of the C state after the last call that may have changed it. */
    private long[] state = START;

    /** Whether an allocation has been made to fail, and the running hook has not warned of it yet. */
    private boolean mayWarn;

    private Hook hook = Hook.NONE;
    private int head;
    private @SlotNo int slot = Ids.slot(0);
    private int pages = 1;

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
        this.copies = compiler.functions().containsKey("copy_highpage");
        String sync = compiler.functions().get("mte_sync_tags");
        this.syncs = sync != null;
        this.syncRestores = sync != null && Shim.hasOldPteArgument(sync);
        this.packed = new byte[env.geometry().tagBytes()];
        this.source = new byte[packed.length];
        this.ghost = new byte[packed.length];
        this.spread = new byte[tagBytes(env.geometry())];
        Map<String, WasmInstance.ImportHandler> answers = new HashMap<>();
        answers.put("alloc", a -> alloc((int) a[0], a[1] != 0));
        answers.put("free", a -> free((int) a[0]));
        answers.put("wrong", a -> trap((int) a[0]));
        answers.put("warn", a -> warn((int) a[0]));
        answers.put("node_fails", a -> nodeFails() ? 1 : 0);
        answers.put("lock", a -> lock((int) a[0], (int) a[1], (int) a[2]));
        answers.put("unlock", a -> locks().unlock((int) a[0], (int) a[1]));
        answers.put("done", a -> endHook());
        answers.put("__ubsan_handle_type_mismatch_v1_abort", a -> {
            throw new Trap("NULL pointer dereference");
        });
        answers.put("swap_entry", a -> swapEntryOf((int) a[0]));
        answers.put("folio_head", a -> isInFolio((int) a[0]) ? head : env.folioHead(Ids.pfn((int) a[0])));
        answers.put("folio_nr_pages", a -> isInFolio((int) a[0]) ? pages : env.folioPages(Ids.pfn((int) a[0])));
        answers.put("page_flag", a -> pageFlag((int) a[0], flag((int) a[1])) ? 1 : 0);
        answers.put("flag_after_restore", a -> {
            substituted(Substitution.FLAG_AFTER_RESTORE);
            return setTagged((int) a[0]);
        });
        answers.put("set_tagged", a -> setTagged((int) a[0]));
        answers.put("try_lock", a -> tryLock((int) a[0]));
        answers.put("own_lock", a -> {
            env.ownLockTaken();
            return 0;
        });
        answers.put("read_tags", a -> readTags((int) a[0], (int) a[1]));
        answers.put("write_tags", a -> writeTags((int) a[0], (int) a[1]));
        answers.put("zero_tags", a -> zeroTags((int) a[0]));
        answers.put("copy_tags", a -> {
            env.copyTags(Ids.pfn((int) a[0]), Ids.pfn((int) a[1]));
            return 0;
        });
        int wasmPages = (Heap.BASE + heapBytes(env.geometry())) / Memory.PAGE_SIZE + 1;
        this.sandbox = compiler.sandbox(
                defines(env.geometry()), wasmPages, answers, limits -> new TableMemory(limits, memMap()));
        this.locks = new LocksInC(sandbox.memory()::readCString);
        this.heap = new Heap(
                sandbox.memory(),
                sandbox.address("__global_base"),
                sandbox.variablesEnd(),
                heapBytes(env.geometry()),
                Heap.Links.ANYWHERE);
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
            if (hook == Hook.NONE || index != head * PAGE_WORDS + SWAP_WORD) {
                throw new Unsupported("reads struct page, where only folio->swap of the folio passed in is modelled");
            }
            return swapEntryOf(head);
        }

        /** @throws Unsupported always: writes to {@code struct page} are not modelled */
        @Override
        public void write(int index, long value) {
            throw new Unsupported("writes to struct page");
        }
    }

    /** The checker's own calls on the scratch pages do not count. */
    private void substituted(Substitution substitution) {
        if (hook == Hook.NONE || head != SCRATCH && head != SOURCE) {
            coverage.substituted(substitution);
        }
    }

    /** Whether a page belongs to the folio of the running swap hook. */
    private boolean isInFolio(int pfn) {
        return hook != Hook.NONE && pfn >= head && pfn < head + pages;
    }

    private long swapEntryOf(int pfn) {
        if (hook == Hook.NONE) {
            throw new Unsupported("reads the swap entry of a page, which is only modelled in a save or a restore");
        }
        if (!isInFolio(pfn)) {
            throw new Trap("reads the swap entry of a page outside the folio that it was given");
        }
        if (hook == Hook.RESTORE && !modelHas(pfn, PageFlag.SWAPCACHE)) {
            substituted(Substitution.SWAP_ENTRY_WITHOUT_CACHE);
        }
        return swapEntry(Ids.slot(slot + pfn - head));
    }

    private boolean nodeFails() {
        if (hook != Hook.SAVE) {
            substituted(Substitution.RELIABLE_ALLOCATION);
            return false;
        }
        return allocationFails();
    }

    private long alloc(int bytes, boolean mayFail) {
        if (mayFail && hook != Hook.SAVE) {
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

    private boolean allocationFails() {
        boolean fails = head != SOURCE && !env.allocTagBuffer();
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
    private long warn(int text) {
        if (!mayWarn) {
            return trap(text);
        }
        mayWarn = false;
        substituted(Substitution.EXPECTED_WARNING);
        return 0;
    }

    private LocksInC locks() {
        return locks;
    }

    private long lock(int address, int how, int place) {
        // RCU has no address, and keeps no other task out.
        if (address != 0) {
            env.ownLockTaken();
        }
        return locks.lock(address, how, place, /* counts= */ !sandbox.isInspecting());
    }

    private long trap(int text) {
        throw new Trap(sandbox.memory().readCString(text));
    }

    /** Runs the end-of-call checks while C is still on the stack, so that a failure has a location. */
    private long endHook() {
        locks.requireNoneHeld();
        if (!locked.isEmpty()) {
            throw new Trap(
                    "takes PG_mte_lock without setting PG_mte_tagged: the next task to map the page waits forever");
        }
        if (head != SCRATCH && head != SOURCE) {
            state = locks.save(heap.save());
        }
        return 0;
    }

    private long swapEntry(@SlotNo int at) {
        return (long) env.geometry().swapDeviceOf(at) << SWAP_TYPE_SHIFT
                | env.geometry().offsetOnDevice(at);
    }

    private static PageFlag flag(int bit) {
        if (bit < 0 || bit >= FLAGS.size()) {
            throw new Unsupported("tests bit " + bit + " of page->flags, which is not modelled");
        }
        return FLAGS.get(bit);
    }

    private boolean pageFlag(int pfn, PageFlag flag) {
        boolean answer = has(pfn, flag);
        if (answer != modelHas(pfn, flag)) {
            substituted(Substitution.PAGE_FLAGS);
        }
        return answer;
    }

    /**
     * A flag as the kernel has it during the hook. The model skips states that last for less than a step, such as the
     * folio lock of a swap-in, and its bulk operations skip the swap cache.
     */
    private boolean has(int pfn, PageFlag flag) {
        if (!isInFolio(pfn)) {
            return env.has(Ids.pfn(pfn), flag);
        }
        return switch (flag) {
            case LOCKED, SWAPBACKED -> true;
            case MTE_TAGGED, MTE_LOCK -> pfn == SOURCE || modelHas(pfn, flag);
            default -> hook == Hook.SAVE ? hasAtSave(pfn, flag) : hasAtRestore(pfn, flag);
        };
    }

    /** Reclaim has unmapped the folio, and cleared its dirty flag for the write. */
    private boolean hasAtSave(int pfn, PageFlag flag) {
        return switch (flag) {
            case SWAPCACHE -> true;
            case DIRTY, MAPPED -> false;
            case ANON -> pfn == SOURCE || modelHas(pfn, flag);
            default -> modelHas(pfn, flag);
        };
    }

    /**
     * A folio that bypassed the swap cache is new. One that was read from swap is anonymous only once it was mapped.
     */
    private boolean hasAtRestore(int pfn, PageFlag flag) {
        if (pfn == SCRATCH) {
            return flag == PageFlag.SWAPCACHE;
        }
        return modelHas(pfn, PageFlag.SWAPCACHE)
                && modelHas(pfn, flag)
                && (flag != PageFlag.ANON || modelHas(pfn, PageFlag.MAPPED) || modelHas(pfn, PageFlag.MTE_TAGGED));
    }

    private boolean modelHas(int pfn, PageFlag flag) {
        return pfn != SOURCE && pfn != SCRATCH && env.has(Ids.pfn(pfn), flag);
    }

    private long tryLock(int pfn) {
        if (pfn == SCRATCH) {
            return 1;
        }
        boolean taken = env.tryTagLock(Ids.pfn(pfn));
        locked.set(pfn, taken);
        return taken ? 1 : 0;
    }

    private long setTagged(int pfn) {
        if (pfn != SCRATCH) {
            locked.clear(pfn);
            env.setTagged(Ids.pfn(pfn));
        }
        return 0;
    }

    // ---- copying tags between the model and C

    private long zeroTags(int pfn) {
        if (pfn == SCRATCH) {
            Arrays.fill(ghost, (byte) 0);
        } else {
            env.zeroTags(Ids.pfn(pfn));
        }
        return 0;
    }

    private long readTags(int pfn, int to) {
        if (pfn == SOURCE) {
            System.arraycopy(source, 0, packed, 0, packed.length);
        } else {
            env.readTags(Ids.pfn(pfn), packed);
        }
        spread();
        sandbox.memory().write(to, spread, 0, spread.length);
        return 0;
    }

    private long writeTags(int pfn, int from) {
        byte[] got = sandbox.memory().readBytes(from, spread.length);
        int granules = env.geometry().granules();
        Arrays.fill(packed, (byte) 0);
        for (int i = 0; i < granules; i++) {
            int first = (int) (((long) i * 2 * got.length + granules - 1) / granules);
            packed[i >> 1] |= (byte) (nibble(got, first) << 4 * (i & 1));
        }
        spread();
        if (!Arrays.equals(got, spread)) {
            throw new Trap("restores tags that no page had");
        }
        if (pfn == SCRATCH) {
            System.arraycopy(packed, 0, ghost, 0, packed.length);
            ghostHas = true;
        } else {
            env.writeTags(Ids.pfn(pfn), packed);
        }
        return 0;
    }

    private void spread() {
        int pageGranules = 2 * spread.length;
        int granules = env.geometry().granules();
        for (int i = 0; i < spread.length; i++) {
            int low = nibble(packed, (int) ((long) 2 * i * granules / pageGranules));
            int high = nibble(packed, (int) ((2L * i + 1) * granules / pageGranules));
            spread[i] = (byte) (low | high << 4);
        }
    }

    private static int nibble(byte[] bytes, int granule) {
        return bytes[granule >> 1] >> 4 * (granule & 1) & 15;
    }

    // ---- exports

    /** Calls an export that needs no current folio or swap slot. */
    long call(String export, long... arguments) {
        return call(Hook.NONE, export, arguments);
    }

    private long call(Hook running, String export, long... arguments) {
        hook = running;
        mayWarn = false;
        return exports.computeIfAbsent(export, sandbox::export).call(arguments);
    }

    /** Calls {@code copy_highpage}. Returns false if the user's files do not define it. */
    boolean copied(@PfnNo int to, @PfnNo int from) {
        if (!copies) {
            return false;
        }
        call("copy_highpage", to, from);
        return true;
    }

    /**
     * Calls {@code mte_sync_tags}, if defined. Where the specification initialises tags in two steps, the C code does
     * both in the first.
     */
    boolean synced(int mm, @VpnNo int va, long pte) {
        if (!syncs) {
            return false;
        }
        long old = env.pte(mm, va);
        boolean swapped = syncRestores && PteCodec.isSwap(old);
        if (PteCodec.exposesTags(pte) && env.tagsLocked(PteCodec.pfn(pte))) {
            coverage.substituted(Substitution.TAGS_IN_TWO_STEPS);
            env.setTagged(PteCodec.pfn(pte));
        } else if (PteCodec.exposesTags(pte) || swapped && PteCodec.isValid(pte)) {
            call(
                    "sync_tags",
                    pte,
                    swapped
                            ? 1L << 63 | (long) PteCodec.swapType(old) << SWAP_TYPE_SHIFT | PteCodec.swapOffset(old)
                            : 0);
        }
        return true;
    }

    /**
     * Calls the save hook for the page at {@code index} in a folio of {@code count} pages. Returns whether it
     * succeeded.
     */
    boolean prepare(int folio, @SlotNo int first, int count, int index) {
        head = folio;
        slot = first;
        pages = count;
        return call(Hook.SAVE, "prepare_to_swap", folio + index) == 0;
    }

    /** Calls the restore hook for the page at {@code index} in a folio of {@code count} pages. */
    void restore(@SlotNo int first, int folio, int count, int index) {
        head = folio;
        slot = first;
        pages = count;
        @SlotNo int at = Ids.slot(first + index);
        call(
                Hook.RESTORE,
                "swap_restore",
                env.geometry().swapDeviceOf(at),
                env.geometry().offsetOnDevice(at),
                folio + index);
    }

    /** Reads the slot's saved tags, or null, without changing the C state. */
    byte @Nullable [] peekSavedTags(@SlotNo int at) {
        ghostHas = false;
        heap.rollBack(() -> sandbox.inspect(() -> restore(at, SCRATCH, 1, 0)));
        head = 0;
        return ghostHas ? ghost.clone() : null;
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
        heap.load(locks.load(START));
        for (int at = 0; at < savedTags.size(); at++) {
            byte[] tags = savedTags.get(at);
            if (tags != null) {
                System.arraycopy(tags, 0, source, 0, source.length);
                prepare(SOURCE, Ids.slot(at), 1, 0);
            }
        }
        head = 0;
        state = locks.save(heap.save());
    }
}
