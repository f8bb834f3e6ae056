package dev.pagetwin.checker.csource;

import dev.pagetwin.checker.common.stop.Unsupported;
import dev.pagetwin.checker.csource.wasm.Trap;
import dev.pagetwin.checker.csource.wasm.WasmInstance;
import dev.pagetwin.impl.Geometry;
import dev.pagetwin.impl.Ids;
import dev.pagetwin.impl.arch.adi.Adi;
import dev.pagetwin.impl.mm.PteCodec;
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

/** SPARC ADI with tags saved and restored by the kernel's own {@code adi_64.c}. */
final class AdiInC extends Adi {
    /** The bytes that one tag covers, scaled down with the page from the hardware's 64. */
    private static final int BLOCK = 8;

    /**
     * The fewest blocks in a page. As on the hardware, the tags of a page must fill a block at least: otherwise the
     * kernel rounds the size of a small tag buffer down to zero.
     */
    private static final int MIN_BLOCKS = 2 * BLOCK;

    /** The size in pages of the kernel's largest tag buffer. */
    private static final int BUFFER_PAGES = 8;

    /** Heap bytes for whatever else a patched file allocates. */
    private static final int SPARE_HEAP = 0x10000;

    /** A scratch PFN outside the model. Restoring to it reveals the tags saved for an address. */
    private static final int SCRATCH = 1 << 16;

    /** {@code ASI_MCD_REAL}: the tags, by physical address. */
    private static final int TAG_ASI = 0x90;

    /** The heap at boot, and no lock orders. */
    private static final long[] START = {0, 1};

    private final SourceCompiler compiler;
    private @MonotonicNonNull WasmInstance sandbox;
    private @MonotonicNonNull Heap heap;
    private final LocksInC locks;
    private long[] state = START;
    private boolean asking;
    private boolean saving;
    private boolean judgesLeaks = true;
    private byte[] packed = new byte[0];
    private byte[] ghost = new byte[0];

    /** The tag of each block of the pages that the running hook has written to, by PFN. */
    private final Map<Integer, byte[]> written = new HashMap<>();

    @SuppressWarnings("nullness:method.invocation") // the texts of locks are read only in a hook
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
        return List.of("-DPAGE_SHIFT=" + shift(granules), "-DPT_ADI_BLOCK=" + BLOCK);
    }

    private static int shift(int granules) {
        return Integer.SIZE - Integer.numberOfLeadingZeros(BLOCK * Math.max(MIN_BLOCKS, granules) - 1);
    }

    /** Room in each mm for a page of descriptors, and for a tag buffer per virtual page. */
    private int heapBytes() {
        Geometry geometry = env().geometry();
        int pages = geometry.mms() * (1 + geometry.vas() * BUFFER_PAGES);
        return (pages << shift(geometry.granules())) + SPARE_HEAP;
    }

    // ---- the sandbox, created on first use

    private WasmInstance sandbox() {
        WasmInstance instance = sandbox;
        if (instance == null) {
            Geometry geometry = env().geometry();
            packed = new byte[geometry.tagBytes()];
            ghost = new byte[packed.length];
            int wasmPages = (Heap.BASE + heapBytes()) / Memory.PAGE_SIZE + 1;
            instance = compiler.sandbox(defines(geometry.granules()), wasmPages, answers(), ByteArrayMemory::new);
            sandbox = instance;
            instance.export("start").call();
            heap = new Heap(
                    instance.memory(),
                    instance.address("__global_base"),
                    instance.variablesEnd(),
                    heapBytes(),
                    Heap.Links.TO_START);
            if (!judgesLeaks) {
                heap.ignoreLeaks();
            }
        }
        return instance;
    }

    private Heap heap() {
        sandbox();
        if (heap == null) {
            throw new IllegalStateException("the sandbox has not started");
        }
        return heap;
    }

    private Map<String, WasmInstance.ImportHandler> answers() {
        Map<String, WasmInstance.ImportHandler> answers = new HashMap<>();
        answers.put("alloc", a -> {
            if (!saving && !asking) {
                compiler.coverage().substituted(Substitution.RELIABLE_ALLOCATION);
            }
            if (saving && !env().allocTagBuffer()) {
                return 0;
            }
            int address = heap().alloc((int) a[0]);
            if (address == 0) {
                throw new Unsupported("out of memory: the C code holds more than " + heapBytes() + " bytes");
            }
            return address;
        });
        answers.put("free", a -> {
            locks.freed((int) a[0], heap().free((int) a[0]));
            return 0;
        });
        answers.put("lock", a -> locks.lock((int) a[0], (int) a[1], (int) a[2], /* counts= */ !asking));
        answers.put("unlock", a -> locks.unlock((int) a[0], (int) a[1]));
        answers.put("done", a -> {
            locks.requireNoneHeld();
            written.forEach(this::writeBack);
            if (!asking) {
                state = locks.save(heap().save());
            }
            return 0;
        });
        answers.put("__ubsan_handle_type_mismatch_v1_abort", a -> {
            throw new Trap("NULL pointer dereference");
        });
        answers.put("pt_asm_membar", a -> 0);
        answers.put("pt_asm_ldxa", a -> {
            requireTagAsi(a[1]);
            return tag((int) a[0]);
        });
        answers.put("pt_asm_stxa", a -> {
            requireTagAsi(a[2]);
            setTag((int) a[1], (int) a[0]);
            return 0;
        });
        return answers;
    }

    private static void requireTagAsi(long asi) {
        if (asi != TAG_ASI) {
            throw new Unsupported("accesses another address space than ASI_MCD_REAL");
        }
    }

    /**
     * The ADI version tag at an address. A page may have more blocks than the model has granules, which then repeat.
     */
    private long tag(int address) {
        byte[] blocks = written.get(pfnOf(address));
        return blocks != null ? blocks[blockOf(address)] : tagInModel(pfnOf(address), blockOf(address));
    }

    private byte tagInModel(int pfn, int block) {
        if (pfn == SCRATCH) {
            return 0;
        }
        int granule = block % env().geometry().granules();
        env().readTags(Ids.pfn(pfn), packed);
        return (byte) (packed[granule >> 1] >> 4 * (granule & 1) & 15);
    }

    private int pfnOf(int address) {
        return address >>> shift(env().geometry().granules());
    }

    private int blockOf(int address) {
        return (address & (1 << shift(env().geometry().granules())) - 1) / BLOCK;
    }

    private void setTag(int address, int version) {
        written.computeIfAbsent(pfnOf(address), this::blocksOf)[blockOf(address)] = (byte) (version & 15);
    }

    private byte[] blocksOf(int pfn) {
        int granules = env().geometry().granules();
        byte[] blocks = new byte[(1 << shift(granules)) / BLOCK];
        if (pfn != SCRATCH) {
            env().readTags(Ids.pfn(pfn), packed);
            for (int block = 0; block < blocks.length; block++) {
                int granule = block % granules;
                blocks[block] = (byte) (packed[granule >> 1] >> 4 * (granule & 1) & 15);
            }
        }
        return blocks;
    }

    /** Hands a page's new tags to the model. All blocks that stand for one granule must agree. */
    private void writeBack(int pfn, byte[] blocks) {
        int granules = env().geometry().granules();
        byte[] page = pfn == SCRATCH ? ghost : packed;
        Arrays.fill(page, (byte) 0);
        for (int granule = 0; granule < granules; granule++) {
            page[granule >> 1] |= (byte) (blocks[granule] << 4 * (granule & 1));
        }
        if (pfn == SCRATCH) {
            return;
        }
        for (int block = granules; block < blocks.length; block++) {
            if (blocks[block] != blocks[block % granules]) {
                throw new Trap("restores tags that no page had");
            }
        }
        env().writeTags(Ids.pfn(pfn), packed);
    }

    private long call(String export, long... arguments) {
        written.clear();
        return sandbox().export(export).call(arguments);
    }

    // ---- arch hooks

    /**
     * @throws Trap if the C code crashes or hangs
     * @throws Unsupported if the C code exhausts the sandbox's heap
     */
    @Override
    protected boolean save(int mm, @VpnNo int va, @PfnNo int pfn) {
        saving = true;
        try {
            // try_to_unmap_one takes only a negative result for a failure.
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
        call("forget", mm);
    }

    /** @throws Trap if the C code crashes or hangs */
    @Override
    public void destroyContext(int mm) {
        call("forget", mm);
    }

    // ---- state inspection

    /**
     * Reads the saved tags by running a restore and rolling it back.
     *
     * @throws Trap if the C code crashes or hangs
     */
    @Override
    public boolean expectedTags(int mm, @VpnNo int va, @SlotNo int slot, byte[] out) {
        if (mm < 0 || !isCovered(mm, va)) {
            return false;
        }
        asking = true;
        Arrays.fill(ghost, (byte) 0);
        heap().rollBack(() -> sandbox().inspect(() -> call("restore", mm, va, SCRATCH)));
        asking = false;
        for (int i = 0; i < out.length; i++) {
            out[i] = (byte) (ghost[i >> 1] >> 4 * (i & 1) & 15);
        }
        return true;
    }

    private boolean isCovered(int mm, int va) {
        for (int i = 0; i < descriptors(); i++) {
            if (call("look", mm, i, 0) > 0 && call("look", mm, i, 1) <= va && va <= call("look", mm, i, 2)) {
                return true;
            }
        }
        return false;
    }

    /** The number of 16-byte tag storage descriptors that fit in a page. */
    @Override
    protected int descriptors() {
        return (1 << shift(env().geometry().granules())) / 16;
    }

    /** @throws Trap if the C code crashes or hangs */
    @Override
    public void leakedTags(Consumer<String> report) {
        if (!judgesLeaks) {
            return;
        }
        for (int mm = 0; mm < env().geometry().mms(); mm++) {
            for (int i = 0; i < descriptors(); i++) {
                long users = call("look", mm, i, 0);
                long end = users == 0
                        ? -1
                        : Math.min(call("look", mm, i, 2), env().geometry().vas() - 1);
                int nonPresent = 0;
                for (int va = users == 0 ? 0 : (int) call("look", mm, i, 1); va <= end; va++) {
                    long pte = env().pte(mm, Ids.vpn(va));
                    nonPresent += pte != PteCodec.NONE && !PteCodec.isMapped(pte) ? 1 : 0;
                }
                if (users > nonPresent) {
                    report.accept("descriptor " + i + " of mm " + mm + ": " + users + " users for " + nonPresent
                            + " swap or migration entries");
                }
            }
        }
    }

    /** Lets a run go on past a leak. Call before the first hook. */
    AdiInC ignoringLeaks() {
        judgesLeaks = false;
        return this;
    }

    // ---- snapshots

    @Override
    public long[] save() {
        sandbox();
        return state;
    }

    @Override
    public void load(long[] saved) {
        heap().load(locks.load(saved));
        state = saved;
    }
}
