package dev.pagetwin.checker.csource;

import dev.pagetwin.checker.csource.wasm.Trap;
import dev.pagetwin.checker.csource.wasm.WasmInstance;
import run.endive.runtime.Memory;

/**
 * The dynamic memory of sandboxed C code. The types of its data are unknown, so a snapshot takes a word for a pointer
 * if its value is the address of allocated memory.
 */
final class Heap {
    /** Which words in an allocation count as pointers. For globals, {@link #ANYWHERE} always applies. */
    enum PointerTargets {
        /** Any byte of an allocation, as a pointer to an embedded list head needs. */
        ANYWHERE,

        /**
         * Only the first byte: with large allocations, plain data such as tags often looks like an interior pointer.
         */
        TO_START
    }

    /** Above the stack and globals, and a value that plain data rarely has. */
    static final int BASE = 0x0002f5a0;

    static final int NULL = 0;

    private final Memory memory;
    private final int globalsStart;
    private final int globalsBytes;
    private final HeapChunks chunks;
    private final HeapSnapshots snapshots;
    private boolean reportsLeaks = true;

    Heap(Memory memory, int globalsStart, int globalsEnd, int bytes, PointerTargets pointerTargets) {
        this.memory = memory;
        this.globalsStart = globalsStart;
        this.globalsBytes = roundUpToWords(globalsEnd - globalsStart);
        this.chunks = new HeapChunks(memory, bytes);
        this.snapshots = new HeapSnapshots(memory, chunks, globalsStart, globalsBytes, pointerTargets);
    }

    static Heap ofSandbox(WasmInstance sandbox, int bytes, PointerTargets pointerTargets) {
        return new Heap(
                sandbox.memory(), sandbox.addressOf("__global_base"), sandbox.variablesEnd(), bytes, pointerTargets);
    }

    static int wasmPagesFor(int heapBytes) {
        return (BASE + heapBytes) / Memory.PAGE_SIZE + 1;
    }

    /** A word is 4 bytes, the size of a pointer in the sandbox. */
    private static int roundUpToWords(int bytes) {
        return (bytes + Integer.BYTES - 1) & -Integer.BYTES;
    }

    /** {@code kzalloc}. Returns {@link #NULL} if the heap is full. */
    int alloc(int bytes) {
        return chunks.alloc(bytes);
    }

    /** {@code kfree}. Returns the number of bytes freed. */
    int free(int address) {
        return chunks.free(address);
    }

    /** Copies the raw bytes back, since a snapshot would change plain data that looks like a pointer. */
    void runAndUndo(Runnable calls) {
        byte[] globals = memory.readBytes(globalsStart, globalsBytes);
        chunks.runAndUndo(calls);
        memory.write(globalsStart, globals, 0, globals.length);
    }

    /** Throws {@link Trap} if no pointer leads to an allocation. */
    long[] save() {
        return snapshots.save(reportsLeaks);
    }

    void ignoreLeaks() {
        reportsLeaks = false;
    }

    void load(long[] saved) {
        snapshots.load(saved);
    }
}
