package dev.pagetwin.checker.csource;

import dev.pagetwin.checker.csource.wasm.Trap;
import dev.pagetwin.checker.csource.wasm.WasmInstance;
import run.endive.runtime.Memory;

/**
 * The dynamic memory of kernel C code that runs in a WebAssembly sandbox. {@link HeapChunks} implements {@code kzalloc}
 * and {@code kfree}. {@link HeapSnapshots} saves and restores the allocations and the global variables, so that a
 * search for bugs can return to an earlier state.
 *
 * <p>A snapshot is made much as a copying garbage collector works. It follows the pointers from the globals, gives the
 * allocations new addresses, and adjusts the pointers. The types of the C data are unknown, so a word is taken for a
 * pointer if its value is the address of allocated memory (see {@link PointerTargets}).
 */
final class Heap {
    /**
     * Which words in an allocation a snapshot takes for pointers. For global variables, {@link #ANYWHERE} always
     * applies.
     */
    enum PointerTargets {
        /** The address of any byte of an allocation. This is needed for a pointer to an embedded list head. */
        ANYWHERE,

        /**
         * Only the address of an allocation's first byte. This is for C code with large allocations, where plain data
         * such as tags or user addresses often looks like a pointer into the middle of an allocation.
         */
        TO_START
    }

    /** The heap's first address. It lies above the stack and globals, and is a value that plain data rarely has. */
    static final int BASE = 0x0002f5a0;

    /** C's null pointer. */
    static final int NULL = 0;

    private final Memory memory;
    private final int globalsStart;
    private final int globalsBytes;
    private final HeapChunks chunks;
    private final HeapSnapshots snapshots;
    private boolean reportsLeaks = true;

    /**
     * Creates the heap of a fresh sandbox.
     *
     * @param globalsStart the start address of the globals
     * @param globalsEnd their end address
     * @param bytes the heap size
     */
    Heap(Memory memory, int globalsStart, int globalsEnd, int bytes, PointerTargets pointerTargets) {
        this.memory = memory;
        this.globalsStart = globalsStart;
        this.globalsBytes = roundUpToWords(globalsEnd - globalsStart);
        this.chunks = new HeapChunks(memory, bytes);
        this.snapshots = new HeapSnapshots(memory, chunks, globalsStart, globalsBytes, pointerTargets);
    }

    /** Creates the heap of a fresh sandbox. Its snapshots include all the sandbox's global variables. */
    static Heap ofSandbox(WasmInstance sandbox, int bytes, PointerTargets pointerTargets) {
        return new Heap(
                sandbox.memory(), sandbox.addressOf("__global_base"), sandbox.variablesEnd(), bytes, pointerTargets);
    }

    /** The WebAssembly pages that a sandbox needs for a heap of this size, and for everything below the heap. */
    static int wasmPagesFor(int heapBytes) {
        return (BASE + heapBytes) / Memory.PAGE_SIZE + 1;
    }

    /** Rounds a size in bytes up to a multiple of 4, the size of a pointer in the sandbox. */
    private static int roundUpToWords(int bytes) {
        return (bytes + Integer.BYTES - 1) & -Integer.BYTES;
    }

    /** {@code kzalloc}. Returns {@link #NULL} if the heap is full. */
    int alloc(int bytes) {
        return chunks.alloc(bytes);
    }

    /** {@code kfree}. Returns the number of bytes that were freed. */
    int free(int address) {
        return chunks.free(address);
    }

    /**
     * Runs calls into C, and then undoes all their writes by copying the raw bytes back. A snapshot would not do here:
     * if plain data such as tags looked like a pointer, the snapshot would adjust it, and so change the data.
     */
    void runAndUndo(Runnable calls) {
        byte[] globals = memory.readBytes(globalsStart, globalsBytes);
        chunks.runAndUndo(calls);
        memory.write(globalsStart, globals, 0, globals.length);
    }

    /** Takes a snapshot. Throws {@link Trap} if an allocation has leaked, that is, if no pointer leads to it. */
    long[] save() {
        return snapshots.save(reportsLeaks);
    }

    /** Makes {@link #save} free a leaked allocation instead of throwing. */
    void ignoreLeaks() {
        reportsLeaks = false;
    }

    /** Restores a snapshot from {@link #save}. */
    void load(long[] saved) {
        snapshots.load(saved);
    }
}
