package dev.pagetwin.impl.manager;

import static dev.pagetwin.spec.memory.Memory.PAGE;

import dev.pagetwin.impl.Ids;
import dev.pagetwin.impl.Threshold;
import dev.pagetwin.impl.Thresholds;
import dev.pagetwin.spec.id.PfnNo;
import dev.pagetwin.spec.id.SlotNo;
import dev.pagetwin.spec.memory.Memory.Reason;
import dev.pagetwin.spec.memory.Memory.Refused;
import java.util.Arrays;

/**
 * The bytes of frames and slots. Each refers to a buffer, which a copy shares until a store changes it. So a page costs
 * nothing before it is written, and swap and migration move no bytes.
 */
final class PageBytes {
    /** The buffer of zeros. Its references are not counted, so it never seems to have just one. */
    private static final int ZEROS = 0;

    private final Thresholds thresholds;
    private final int chunkShift;
    private final int[] bufferOfFrame;
    private final int[] bufferOfSlot;
    private byte[][] chunks;

    /** For a free buffer, the next free one, negated. So a free allocates nothing, and works in a full heap. */
    private int[] references;

    private int firstFree = ZEROS;
    private int bufferCount = 1;
    private int buffersInUse;

    PageBytes(int frames, int slots, Thresholds thresholds) {
        this.thresholds = thresholds;
        chunkShift = thresholds.log2Of(Threshold.BYTE_CHUNK);
        chunks = new byte[][] {new byte[PAGE << chunkShift]};
        references = new int[1 << chunkShift];
        bufferOfFrame = new int[frames + 1];
        bufferOfSlot = new int[slots];
    }

    int buffersInUse() {
        return buffersInUse;
    }

    /** A frame beyond the real ones, which is only read. */
    @PfnNo
    int zeroPage() {
        return Ids.pfn(bufferOfFrame.length - 1);
    }

    byte load(@PfnNo int frame, int offset) {
        int buffer = bufferOfFrame[frame];
        return chunkOf(buffer)[startOf(buffer) + offset];
    }

    void store(@PfnNo int frame, int offset, byte value) {
        int buffer = bufferOfFrame[frame];
        if (references[buffer] != 1) {
            if (load(frame, offset) == value) {
                return;
            }
            buffer = unshare(frame, /* keepsBytes= */ true);
        }
        chunkOf(buffer)[startOf(buffer) + offset] = value;
    }

    void load(@PfnNo int frame, int offset, byte[] bytes, int from, int length) {
        int buffer = bufferOfFrame[frame];
        System.arraycopy(chunkOf(buffer), startOf(buffer) + offset, bytes, from, length);
    }

    void store(@PfnNo int frame, int offset, byte[] bytes, int from, int length) {
        int buffer = bufferOfFrame[frame];
        if (references[buffer] != 1) {
            buffer = unshare(frame, /* keepsBytes= */ length < PAGE);
        }
        System.arraycopy(bytes, from, chunkOf(buffer), startOf(buffer) + offset, length);
    }

    void copy(@PfnNo int to, @PfnNo int from) {
        assign(bufferOfFrame, to, bufferOfFrame[from]);
    }

    void write(@SlotNo int slot, @PfnNo int frame) {
        assign(bufferOfSlot, slot, bufferOfFrame[frame]);
    }

    void read(@SlotNo int slot, @PfnNo int frame) {
        assign(bufferOfFrame, frame, bufferOfSlot[slot]);
    }

    void zeroFrame(@PfnNo int frame) {
        assign(bufferOfFrame, frame, ZEROS);
    }

    void zeroSlot(@SlotNo int slot) {
        assign(bufferOfSlot, slot, ZEROS);
    }

    private void assign(int[] bufferOf, int index, int buffer) {
        if (buffer != ZEROS) {
            references[buffer]++;
        }
        dropReference(bufferOf[index]);
        bufferOf[index] = buffer;
    }

    private void dropReference(int buffer) {
        if (buffer != ZEROS && --references[buffer] == 0) {
            references[buffer] = -firstFree;
            firstFree = buffer;
            buffersInUse--;
        }
    }

    /** Gives the frame a buffer of its own, and returns that. */
    private int unshare(@PfnNo int frame, boolean keepsBytes) {
        int shared = bufferOfFrame[frame];
        int own = firstFree == ZEROS ? bufferCount : firstFree;
        boolean lacksChunk = own == references.length || chunkOf(own).length == 0;
        if (thresholds.reach(Threshold.BYTE_CHUNK, lacksChunk)) {
            addChunkOf(own);
        }
        bufferCount = Math.max(bufferCount, own + 1);
        firstFree = -references[own];
        buffersInUse++;
        references[own] = 1;
        bufferOfFrame[frame] = own;
        dropReference(shared);
        if (keepsBytes && shared == ZEROS) {
            Arrays.fill(chunkOf(own), startOf(own), startOf(own) + PAGE, (byte) 0);
        } else if (keepsBytes) {
            System.arraycopy(chunkOf(shared), startOf(shared), chunkOf(own), startOf(own), PAGE);
        }
        return own;
    }

    private void addChunkOf(int buffer) {
        requireHeap();
        try {
            if (buffer == references.length) {
                byte[][] grown = new byte[2 * chunks.length][0];
                System.arraycopy(chunks, 0, grown, 0, chunks.length);
                references = Arrays.copyOf(references, 2 * buffer);
                chunks = grown;
            }
            chunks[buffer >> chunkShift] = new byte[PAGE << chunkShift];
        } catch (OutOfMemoryError _) {
            throw heapIsFull();
        }
    }

    /** Ask before a step that may store tags. No step could go on after an {@link OutOfMemoryError}. */
    boolean hasHeap() {
        return HeapReserve.isHeld() || (dropIdleChunks() && HeapReserve.isHeld());
    }

    void requireHeap() {
        if (!hasHeap()) {
            throw heapIsFull();
        }
    }

    private static Refused heapIsFull() {
        return new Refused(Reason.NO_MEMORY, "Java's heap has no room for the bytes or tags of another page");
    }

    /** Returns whether there was any. The first chunk has the zeros. */
    private boolean dropIdleChunks() {
        boolean hasDropped = false;
        for (int chunk = 1; chunk < chunks.length; chunk++) {
            if (chunks[chunk].length > 0
                    && Arrays.stream(references, chunk << chunkShift, (chunk + 1) << chunkShift)
                            .allMatch(count -> count <= 0)) {
                chunks[chunk] = new byte[0];
                hasDropped = true;
            }
        }
        return hasDropped;
    }

    private byte[] chunkOf(int buffer) {
        return chunks[buffer >> chunkShift];
    }

    private int startOf(int buffer) {
        return (buffer & (1 << chunkShift) - 1) * PAGE;
    }
}
