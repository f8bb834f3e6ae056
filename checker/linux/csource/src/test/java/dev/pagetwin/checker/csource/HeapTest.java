package dev.pagetwin.checker.csource;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;
import run.endive.runtime.ByteArrayMemory;
import run.endive.runtime.Memory;
import run.endive.wasm.types.MemoryLimits;

class HeapTest {
    private static final int GLOBAL = 1024;
    private static final int BYTES = 256;

    private final Memory memory = new ByteArrayMemory(new MemoryLimits(4, 4));

    private Heap heap(Heap.PointerTargets links) {
        return new Heap(memory, GLOBAL, GLOBAL + Integer.BYTES, BYTES, links);
    }

    @Test
    void fullHeapReusesFreedMemoryAndZeroesIt() {
        Heap heap = heap(Heap.PointerTargets.ANYWHERE);
        int block = heap.alloc(BYTES);
        assertThat(heap.alloc(1)).isZero();
        heap.free(block);
        assertThat(memory.readInt(block)).as("poison").isNotZero();
        assertThat(heap.alloc(BYTES)).isEqualTo(block);
        assertThat(memory.readBytes(block, BYTES)).containsOnly(0);
    }

    @Test
    void rejectsInvalidAndDoubleFrees() {
        Heap heap = heap(Heap.PointerTargets.ANYWHERE);
        int block = heap.alloc(32);
        assertThatThrownBy(() -> heap.free(block + 4)).hasMessage("kfree of an invalid pointer");
        heap.free(block);
        assertThatThrownBy(() -> heap.free(block)).hasMessage("double kfree");
    }

    @Test
    void reportsUnreachableAllocation() {
        Heap heap = heap(Heap.PointerTargets.ANYWHERE);
        memory.writeI32(GLOBAL, heap.alloc(16));
        heap.alloc(24);
        assertThatThrownBy(heap::save).hasMessageContaining("24 bytes is leaked");
    }

    @Test
    void snapshotRelocatesInteriorPointers() {
        Heap heap = heap(Heap.PointerTargets.ANYWHERE);
        int child = heap.alloc(16);
        int parent = heap.alloc(16);
        memory.writeI32(GLOBAL, parent);
        memory.writeI32(parent, child + 4);
        memory.writeI32(child + 4, 42);

        long[] snapshot = heap.save();
        heap.load(snapshot);

        assertThat(memory.readInt(GLOBAL)).isEqualTo(Heap.BASE);
        assertThat(memory.readInt(memory.readInt(Heap.BASE))).isEqualTo(42);
        assertThat(heap.save()).isEqualTo(snapshot);
    }

    @Test
    void snapshotKeepsTagsThatLookLikeAnInteriorPointer() {
        Heap heap = heap(Heap.PointerTargets.TO_START);
        int buffer = heap.alloc(16);
        int descriptor = heap.alloc(16);
        int tags = buffer + 4;
        memory.writeI32(GLOBAL, descriptor);
        memory.writeI32(descriptor, buffer);
        memory.writeI32(buffer, tags);

        heap.load(heap.save());

        int movedBuffer = memory.readInt(memory.readInt(GLOBAL));
        assertThat(movedBuffer).isNotEqualTo(buffer);
        assertThat(memory.readInt(movedBuffer)).isEqualTo(tags);
    }

    @Test
    void aRollbackKeepsTagsThatLookLikeAPointer() {
        Heap heap = heap(Heap.PointerTargets.ANYWHERE);
        int gap = heap.alloc(16);
        int tags = heap.alloc(16);
        heap.free(gap);
        memory.writeI32(GLOBAL, tags);
        memory.writeI32(tags, tags + 3);
        long[] before = heap.save();
        heap.runAndUndo(() -> {
            heap.free(tags);
            memory.writeI32(GLOBAL, heap.alloc(64));
        });
        assertThat(memory.readInt(memory.readInt(GLOBAL))).isEqualTo(tags + 3);
        assertThat(heap.save()).isEqualTo(before);
    }
}
