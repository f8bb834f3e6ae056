package dev.pagetwin.checker.csource;

import dev.pagetwin.checker.csource.wasm.Trap;
import dev.pagetwin.checker.model.guard.LostMemory;
import java.util.Arrays;
import run.endive.runtime.Memory;

/**
 * Snapshots the globals and the {@link Heap} like a copying garbage collector, so that states which differ only in the
 * addresses of their allocations have equal snapshots. An allocation that is not reached is a leak.
 *
 * <p>A snapshot is an array of longs, with this layout:
 *
 * <pre>
 * the number of changed global words
 * for each changed global word: its offset in the high half, and its value in the low half
 * for each allocation: its size in bytes, followed by its contents, 8 bytes to a long
 * </pre>
 */
final class HeapSnapshots {
    private static final int NOT_REACHED = 0;

    private static final long LOW_HALF = 0xffffffffL;

    private final Memory memory;
    private final HeapChunks chunks;
    private final int globalsStart;
    private final byte[] globalsAtBoot;
    private final Heap.PointerTargets pointerTargets;

    // The following fields are the working state of save().

    /** At its first chunk, the allocation's address in the snapshot, or {@link #NOT_REACHED}. */
    private final int[] newAddressAt;

    private int[] queue = new int[16];

    private int queueLength;

    private int nextNewAddress;

    private long[] snapshot = new long[16];

    private int length;

    HeapSnapshots(
            Memory memory, HeapChunks chunks, int globalsStart, int globalsBytes, Heap.PointerTargets pointerTargets) {
        this.memory = memory;
        this.chunks = chunks;
        this.globalsStart = globalsStart;
        this.globalsAtBoot = memory.readBytes(globalsStart, globalsBytes);
        this.pointerTargets = pointerTargets;
        this.newAddressAt = new int[chunks.chunkCount()];
    }

    /**
     * Unless {@code reportsLeaks}, frees the unreachable allocations.
     *
     * @throws Trap if a leak is reported
     */
    long[] save(boolean reportsLeaks) {
        Arrays.fill(newAddressAt, 0, chunks.highWaterMark(), NOT_REACHED);
        queueLength = 0;
        nextNewAddress = Heap.BASE;
        length = 0;
        appendChangedGlobals();
        for (int i = 0; i < queueLength; i++) {
            appendAllocation(queue[i]);
        }
        handleLeaks(reportsLeaks);
        return Arrays.copyOf(snapshot, length);
    }

    private void appendChangedGlobals() {
        append(0); // a placeholder for the number of changed words
        for (int offset = 0; offset < globalsAtBoot.length; offset += Integer.BYTES) {
            int value = memory.readInt(globalsStart + offset);
            if (value != bootWord(offset)) {
                // Saved tags, which can look like pointers, are kept in allocations. So a global may point anywhere.
                int relocated = relocateAndQueue(value, Heap.PointerTargets.ANYWHERE);
                append(pack(/* high= */ offset, /* low= */ relocated));
            }
        }
        snapshot[0] = length - 1;
    }

    /** The little-endian word that the globals had at this offset at boot. */
    private int bootWord(int offset) {
        return (globalsAtBoot[offset] & 0xff)
                | (globalsAtBoot[offset + 1] & 0xff) << 8
                | (globalsAtBoot[offset + 2] & 0xff) << 16
                | globalsAtBoot[offset + 3] << 24;
    }

    private void appendAllocation(int firstChunk) {
        int bytes = chunks.bytesOf(firstChunk);
        append(bytes);
        // The word at the lower address is the low half of a long.
        for (int offset = 0; offset < bytes; offset += Long.BYTES) {
            int highOffset = offset + Integer.BYTES;
            int high = highOffset < bytes ? snapshotWord(firstChunk, highOffset, bytes) : 0;
            int low = snapshotWord(firstChunk, offset, bytes);
            append(pack(high, low));
        }
    }

    /** Relocates a whole word. In a partial one, the bytes beyond the allocation's end become zero. */
    private int snapshotWord(int firstChunk, int offset, int allocationBytes) {
        int value = memory.readInt(HeapChunks.addressOf(firstChunk) + offset);
        int excessBytes = offset + Integer.BYTES - allocationBytes;
        if (excessBytes <= 0) {
            return relocateAndQueue(value, pointerTargets);
        }
        // Memory is little-endian, so the allocation's own bytes are the low ones.
        int ownBytes = allocationBytes - offset;
        int ownBytesMask = (1 << (Byte.SIZE * ownBytes)) - 1;
        return value & ownBytesMask;
    }

    /** Returns a pointer's value after {@link #load}, and any other word unchanged. */
    private int relocateAndQueue(int word, Heap.PointerTargets allowed) {
        int chunk = chunks.allocationAround(word);
        if (chunk == HeapChunks.NO_CHUNK) {
            return word;
        }
        int offset = word - HeapChunks.addressOf(chunk);
        boolean pointsPastEnd = offset >= chunks.bytesOf(chunk);
        boolean isForbiddenInteriorPointer = offset > 0 && allowed == Heap.PointerTargets.TO_START;
        if (pointsPastEnd || isForbiddenInteriorPointer) {
            return word;
        }
        boolean isFirstVisit = newAddressAt[chunk] == NOT_REACHED;
        if (isFirstVisit) {
            if (queueLength == queue.length) {
                queue = Arrays.copyOf(queue, 2 * queueLength);
            }
            queue[queueLength++] = chunk;
            newAddressAt[chunk] = nextNewAddress;
            nextNewAddress += HeapChunks.chunksFor(chunks.bytesOf(chunk)) * HeapChunks.CHUNK_BYTES;
        }
        return newAddressAt[chunk] + offset;
    }

    private void handleLeaks(boolean reportsLeaks) {
        while (queueLength != chunks.liveAllocations()) {
            int leakedChunk = 0;
            while (!chunks.startsAllocation(leakedChunk) || newAddressAt[leakedChunk] != NOT_REACHED) {
                leakedChunk++;
            }
            if (reportsLeaks) {
                throw new Trap(
                        "a block of " + chunks.bytesOf(leakedChunk) + " bytes is leaked: unreachable and never freed",
                        new LostMemory());
            }
            chunks.free(HeapChunks.addressOf(leakedChunk));
        }
    }

    private void append(long element) {
        if (length == snapshot.length) {
            snapshot = Arrays.copyOf(snapshot, 2 * length);
        }
        snapshot[length++] = element;
    }

    private static long pack(int high, int low) {
        return ((long) high << Integer.SIZE) | (low & LOW_HALF);
    }

    /** The snapshot {@code {0}} is the state at boot. */
    void load(long[] saved) {
        memory.write(globalsStart, globalsAtBoot, 0, globalsAtBoot.length);
        int changedGlobals = (int) saved[0];
        for (int i = 1; i <= changedGlobals; i++) {
            int offset = (int) (saved[i] >>> Integer.SIZE);
            memory.writeI32(globalsStart + offset, (int) saved[i]);
        }
        chunks.forgetAll();
        // One after the other, the allocations get the addresses that save() has assigned.
        int position = 1 + changedGlobals;
        while (position < saved.length) {
            int bytes = (int) saved[position++];
            int address = chunks.append(bytes);
            for (int offset = 0; offset < bytes; offset += Long.BYTES) {
                memory.writeLong(address + offset, saved[position++]);
            }
        }
    }
}
