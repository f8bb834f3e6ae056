package dev.pagetwin.checker.csource;

import dev.pagetwin.checker.common.stop.Unsupported;
import dev.pagetwin.checker.csource.wasm.Trap;
import dev.pagetwin.checker.csource.wasm.WasmInstance;
import dev.pagetwin.impl.Geometry;
import dev.pagetwin.impl.Ids;
import dev.pagetwin.impl.arch.adi.Adi;
import dev.pagetwin.impl.mm.PteCodec;
import dev.pagetwin.impl.page.NibbleTags;
import dev.pagetwin.spec.id.PfnNo;
import dev.pagetwin.spec.id.SlotNo;
import dev.pagetwin.spec.id.VpnNo;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import org.checkerframework.checker.nullness.qual.MonotonicNonNull;
import run.endive.runtime.ByteArrayMemory;
import run.endive.runtime.Memory;

/**
 * Runs SPARC's own {@code adi_64.c} as the model's store for the memory tags of swapped-out pages. ADI (Application
 * Data Integrity) is SPARC's memory tagging.
 *
 * <p>The C file is compiled to WebAssembly and runs in a sandbox. Each arch hook of this class calls a C function. The
 * C code calls back for memory, for locks, and for the instructions that load and store tags: see
 * {@link #importHandlers}.
 *
 * <p>The kernel keeps the saved tags in tag buffers. Each mm has a page of descriptors, and each descriptor assigns one
 * buffer to a range of virtual addresses.
 *
 * <p>The C code sees one tag for each <em>block</em> of a page, and the model has one tag for each <em>granule</em>. If
 * a page has more blocks than granules, the granules repeat: block {@code b} has the tag of granule
 * {@code b % granules}.
 *
 * <p>The checker takes <em>snapshots</em> of the C state, so that it can go back to an earlier state. {@code env()}
 * gives access to the model's pages and PTEs, and {@code env().geometry()} to its sizes.
 */
final class AdiInC extends Adi {
    /** The bytes that one tag covers. Real hardware has 64-byte blocks. Ours are smaller, like the model's pages. */
    private static final int BLOCK_BYTES = 8;

    /**
     * The fewest blocks in a page. A byte holds two tags, so the tags of the smallest page take {@link #BLOCK_BYTES}
     * bytes. With fewer blocks, the kernel would round the size of a small tag buffer down to zero.
     */
    private static final int MIN_BLOCKS = 2 * BLOCK_BYTES;

    /** The size in pages of the kernel's largest tag buffer. */
    private static final int BUFFER_PAGES = 8;

    /** Heap bytes for whatever else a patched file allocates. */
    private static final int SPARE_HEAP = 0x10000;

    /** A scratch PFN outside the model. Restoring to it reveals the tags saved for an address. */
    private static final int SCRATCH_PFN = 1 << 16;

    /** {@code ASI_MCD_REAL}: the address space identifier (ASI) with which a load or store reaches the tags. */
    private static final int TAG_ASI = 0x90;

    /**
     * The snapshot of the initial state, in the encoding of {@link Heap#save} and {@link LocksInC#save}. The heap is as
     * at boot, and no lock has been taken inside another yet.
     */
    private static final long[] INITIAL_STATE = {0, 1};

    /** The size of a descriptor in the sandbox. */
    private static final int DESCRIPTOR_BYTES = 16;

    /**
     * The fields of a descriptor, as the C export "look" numbers them: how many pages have tags saved in its buffer,
     * and the first and last virtual page that it covers.
     */
    private static final int FIELD_USERS = 0;

    private static final int FIELD_FIRST_PAGE = 1;
    private static final int FIELD_LAST_PAGE = 2;

    private final SourceCompiler compiler;
    private @MonotonicNonNull WasmInstance sandbox;
    private @MonotonicNonNull Heap heap;
    private final LocksInC locks;
    /** The snapshot of the C state after the last hook. */
    private long[] state = INITIAL_STATE;
    /** Whether the running call only reads saved tags for the checker, and will be rolled back. */
    private boolean inspecting;
    /** Whether the save hook is running. Only its allocations can be made to fail. */
    private boolean saving;

    /** Whether leaked memory or tags fail a run. See {@link #ignoringLeaks}. */
    private boolean reportsLeaks = true;
    /** A buffer for the tags of one page of the model, two granules to a byte. */
    private byte[] packedTags = new byte[0];
    /** The tags that were last restored to the page {@link #SCRATCH_PFN}, two granules to a byte. */
    private byte[] scratchTags = new byte[0];

    /**
     * The tag of each block of the pages that the running hook has written to, by PFN. The C code writes one block at a
     * time, so the model gets these tags only when the hook ends.
     */
    private final Map<Integer, byte[]> pendingBlockTags = new HashMap<>();

    @SuppressWarnings("nullness:method.invocation") // the lambda only runs in a hook, after construction
    AdiInC(SourceCompiler compiler) {
        this.compiler = compiler;
        this.locks = new LocksInC(text -> sandbox().memory().readCString(text));
    }

    /** The imports that the Java host implements. */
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

    /** Compiler defines for the given number of granules per page. */
    static List<String> defines(int granules) {
        return List.of("-DPAGE_SHIFT=" + pageShift(granules), "-DPT_ADI_BLOCK=" + BLOCK_BYTES);
    }

    /**
     * Returns {@code PAGE_SHIFT} for the smallest page that has a block for each granule, and at least
     * {@link #MIN_BLOCKS}.
     */
    private static int pageShift(int granules) {
        int leastBytes = BLOCK_BYTES * Math.max(MIN_BLOCKS, granules);
        return Integer.SIZE - Integer.numberOfLeadingZeros(leastBytes - 1); // log2, rounded up
    }

    /** Room in each mm for a page of descriptors, and for a tag buffer per virtual page. */
    private int heapBytes() {
        Geometry geometry = env().geometry();
        int pages = geometry.mms() * (1 + geometry.vas() * BUFFER_PAGES);
        return (pages << pageShift(geometry.granules())) + SPARE_HEAP;
    }

    // ---- the sandbox, created on first use

    private WasmInstance sandbox() {
        WasmInstance instance = sandbox;
        if (instance == null) {
            Geometry geometry = env().geometry();
            packedTags = new byte[geometry.tagBytes()];
            scratchTags = new byte[packedTags.length];
            // The size of the sandbox's memory, in WebAssembly pages: everything below the heap, and the heap.
            int wasmPages = (Heap.BASE + heapBytes()) / Memory.PAGE_SIZE + 1;
            instance =
                    compiler.sandbox(defines(geometry.granules()), wasmPages, importHandlers(), ByteArrayMemory::new);
            sandbox = instance;
            instance.export("start").call();
            // The heap needs the bounds of the C globals, since its snapshots include them. Saved tags can look like
            // pointers into a buffer, so only a pointer to the start of an allocation is taken for a pointer.
            heap = new Heap(
                    instance.memory(),
                    instance.address("__global_base"),
                    instance.variablesEnd(),
                    heapBytes(),
                    Heap.PointerTargets.TO_START);
            if (!reportsLeaks) {
                heap.ignoreLeaks();
            }
        }
        return instance;
    }

    private Heap heap() {
        sandbox(); // creates the sandbox and its heap, if this is their first use
        if (heap == null) {
            throw new IllegalStateException("the sandbox has not started");
        }
        return heap;
    }

    /**
     * Implements the functions that the C code imports. The functions named {@code pt_asm_*} replace inline assembly
     * (see {@link AsmCalls}), and {@code done} is called at the end of each hook. The handler of a void function
     * returns 0.
     */
    private Map<String, WasmInstance.ImportHandler> importHandlers() {
        Map<String, WasmInstance.ImportHandler> handlers = new HashMap<>();
        handlers.put("alloc", args -> alloc((int) args[0]));
        handlers.put("free", args -> {
            int address = (int) args[0];
            int freedBytes = heap().free(address);
            locks.freed(address, freedBytes);
            return 0;
        });
        // The arguments are the lock's address, the way of locking, and a C string that names the source line. The
        // rules for locking are not applied while the checker only reads saved tags.
        handlers.put(
                "lock", args -> locks.lock((int) args[0], (int) args[1], (int) args[2], /* counts= */ !inspecting));
        handlers.put("unlock", args -> locks.unlock((int) args[0], (int) args[1]));
        handlers.put("done", args -> endHook());
        // clang's -fsanitize=null calls this function when the C code dereferences NULL.
        handlers.put("__ubsan_handle_type_mismatch_v1_abort", args -> {
            throw new Trap("NULL pointer dereference");
        });

        // SPARC's barrier, its load ldxa(address, asi), and its store stxa(value, address, asi).
        handlers.put("pt_asm_membar", args -> 0);
        handlers.put("pt_asm_ldxa", args -> {
            requireTagAsi(args[1]);
            return loadTag((int) args[0]);
        });
        handlers.put("pt_asm_stxa", args -> {
            requireTagAsi(args[2]);
            storeTag(/* address= */ (int) args[1], /* tag= */ (int) args[0]);
            return 0;
        });
        return handlers;
    }

    /** Allocates from the C heap. Returns the address, or 0 (NULL) for an injected failure. */
    private long alloc(int bytes) {
        if (!saving && !inspecting) {
            // Tell the coverage report that the failure of this allocation is never tested.
            compiler.coverage().substituted(Substitution.RELIABLE_ALLOCATION);
        }
        // allocTagBuffer() asks the model whether this allocation succeeds.
        boolean injectsFailure = saving && !env().allocTagBuffer();
        if (injectsFailure) {
            return 0;
        }
        int address = heap().alloc(bytes);
        if (address == 0) {
            throw new Unsupported("out of memory: the C code holds more than " + heapBytes() + " bytes");
        }
        return address;
    }

    /** Checks that no lock is held, hands the written tags to the model, and takes a snapshot of the C state. */
    private long endHook() {
        locks.requireNoneHeld();
        pendingBlockTags.forEach(this::writeBack);
        if (!inspecting) {
            state = locks.save(heap().save());
        }
        return 0;
    }

    private static void requireTagAsi(long asi) {
        if (asi != TAG_ASI) {
            throw new Unsupported("accesses another address space than ASI_MCD_REAL");
        }
    }

    /** Returns the tag at a physical address, including what the running hook has written so far. */
    private long loadTag(int address) {
        byte[] blocks = pendingBlockTags.get(pfnOf(address));
        return blocks != null ? blocks[blockOf(address)] : tagInModel(pfnOf(address), blockOf(address));
    }

    /** The tag that the model has for a block of a page. The scratch page starts with all tags 0. */
    private byte tagInModel(int pfn, int block) {
        if (pfn == SCRATCH_PFN) {
            return 0;
        }
        int granule = block % env().geometry().granules();
        env().readTags(Ids.pfn(pfn), packedTags);
        return (byte) NibbleTags.get(packedTags, /* base= */ 0, granule);
    }

    private int pfnOf(int address) {
        return address >>> pageShift(env().geometry().granules());
    }

    private int blockOf(int address) {
        int pageMask = (1 << pageShift(env().geometry().granules())) - 1;
        return (address & pageMask) / BLOCK_BYTES;
    }

    /** Records the tag, which has four bits, that the C code stores at a physical address. */
    private void storeTag(int address, int tag) {
        byte[] blocks = pendingBlockTags.computeIfAbsent(pfnOf(address), this::blockTagsInModel);
        blocks[blockOf(address)] = (byte) (tag & 0xf);
    }

    /** Returns the tag of each block of a page, as the model has them now. */
    private byte[] blockTagsInModel(int pfn) {
        int granules = env().geometry().granules();
        byte[] blocks = new byte[(1 << pageShift(granules)) / BLOCK_BYTES];
        if (pfn != SCRATCH_PFN) {
            env().readTags(Ids.pfn(pfn), packedTags);
            for (int block = 0; block < blocks.length; block++) {
                int granule = block % granules;
                blocks[block] = (byte) NibbleTags.get(packedTags, /* base= */ 0, granule);
            }
        }
        return blocks;
    }

    /**
     * Hands a page's new tags to the model. All blocks that stand for one granule must agree. The tags of the scratch
     * page go to {@link #scratchTags} instead, and are not checked.
     */
    private void writeBack(int pfn, byte[] blocks) {
        int granules = env().geometry().granules();
        byte[] packed = pfn == SCRATCH_PFN ? scratchTags : packedTags;
        Arrays.fill(packed, (byte) 0);
        for (int granule = 0; granule < granules; granule++) {
            NibbleTags.set(packed, /* base= */ 0, granule, blocks[granule]);
        }
        if (pfn == SCRATCH_PFN) {
            return;
        }
        for (int block = granules; block < blocks.length; block++) {
            if (blocks[block] != blocks[block % granules]) {
                throw new Trap("restores tags that no page had");
            }
        }
        env().writeTags(Ids.pfn(pfn), packedTags);
    }

    private long call(String export, long... arguments) {
        pendingBlockTags.clear();
        return sandbox().export(export).call(arguments);
    }

    // ---- arch hooks

    /** Saves the tags of a page that is being unmapped. Returns whether that succeeded.
     *
     * @throws Trap if the C code crashes or hangs
     * @throws Unsupported if the C code exhausts the sandbox's heap
     */
    @Override
    protected boolean save(int mm, @VpnNo int va, @PfnNo int pfn) {
        saving = true;
        try {
            // As in try_to_unmap_one, only a negative result means failure.
            return (int) call("save", mm, va, pfn) >= 0;
        } finally {
            saving = false;
        }
    }

    /** @throws Trap if the C code crashes or hangs */
    @Override
    protected void restore(int mm, @VpnNo int va, @PfnNo int pfn) {
        call("restore", mm, va, pfn);
    }

    /** @throws Trap if the C code crashes or hangs */
    @Override
    public void initNewContext(int mm) {
        // The export "forget" drops the descriptors of an mm, so that a new process starts without saved tags.
        call("forget", mm);
    }

    /** @throws Trap if the C code crashes or hangs */
    @Override
    public void destroyContext(int mm) {
        call("forget", mm);
    }

    // ---- state inspection

    /**
     * Writes the tags that are saved for a virtual page to {@code out}, one byte per granule. Returns false if none are
     * saved. The tags are read by restoring them to the scratch page, and then undoing that call.
     *
     * @throws Trap if the C code crashes or hangs
     */
    @Override
    public boolean expectedTags(int mm, @VpnNo int va, @SlotNo int slot, byte[] out) {
        // ADI saves tags by process and address. mm is -1 if no process has a swap entry for the slot.
        if (mm < 0 || !isCovered(mm, va)) {
            return false;
        }
        inspecting = true;
        Arrays.fill(scratchTags, (byte) 0);
        // inspect() keeps this call out of the coverage, and rollBack() undoes its changes to the heap.
        heap().rollBack(() -> sandbox().inspect(() -> call("restore", mm, va, SCRATCH_PFN)));
        inspecting = false;
        for (int i = 0; i < out.length; i++) {
            out[i] = (byte) NibbleTags.get(scratchTags, /* base= */ 0, i);
        }
        return true;
    }

    /** Whether a descriptor that is in use covers this virtual page. */
    private boolean isCovered(int mm, int va) {
        for (int i = 0; i < descriptors(); i++) {
            if (readDescriptor(mm, i, FIELD_USERS) > 0
                    && readDescriptor(mm, i, FIELD_FIRST_PAGE) <= va
                    && va <= readDescriptor(mm, i, FIELD_LAST_PAGE)) {
                return true;
            }
        }
        return false;
    }

    /** Reads one field, such as {@link #FIELD_USERS}, of one of an mm's descriptors. */
    private long readDescriptor(int mm, int descriptor, int field) {
        return call("look", mm, descriptor, field);
    }

    /** The number of tag storage descriptors that fit in a page. */
    @Override
    protected int descriptors() {
        return (1 << pageShift(env().geometry().granules())) / DESCRIPTOR_BYTES;
    }

    /**
     * Reports the descriptors whose user count is too high. Each user should be one swap or migration entry in the
     * descriptor's address range.
     *
     * @throws Trap if the C code crashes or hangs
     */
    @Override
    public void leakedTags(Consumer<String> report) {
        if (!reportsLeaks) {
            return;
        }
        for (int mm = 0; mm < env().geometry().mms(); mm++) {
            for (int i = 0; i < descriptors(); i++) {
                long users = readDescriptor(mm, i, FIELD_USERS);
                int nonPresent = users == 0 ? 0 : countSwapAndMigrationEntries(mm, i);
                if (users > nonPresent) {
                    report.accept("descriptor " + i + " of mm " + mm + ": " + users + " users for " + nonPresent
                            + " swap or migration entries");
                }
            }
        }
    }

    private int countSwapAndMigrationEntries(int mm, int descriptor) {
        long lastPage = Math.min(
                readDescriptor(mm, descriptor, FIELD_LAST_PAGE),
                env().geometry().vas() - 1);
        int count = 0;
        for (int va = (int) readDescriptor(mm, descriptor, FIELD_FIRST_PAGE); va <= lastPage; va++) {
            long pte = env().pte(mm, Ids.vpn(va));
            if (pte != PteCodec.NONE && !PteCodec.isMapped(pte)) {
                count++;
            }
        }
        return count;
    }

    /** Lets a run go on past a leak. Call before the first hook. */
    AdiInC ignoringLeaks() {
        reportsLeaks = false;
        return this;
    }

    // ---- snapshots

    @Override
    public long[] save() {
        sandbox(); // creates the sandbox and its heap, if this is their first use
        return state;
    }

    @Override
    public void load(long[] saved) {
        // locks.load() takes its part of the snapshot, and returns the heap's part.
        heap().load(locks.load(saved));
        state = saved;
    }
}
