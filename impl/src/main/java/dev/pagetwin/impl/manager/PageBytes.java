package dev.pagetwin.impl.manager;

import static dev.pagetwin.spec.memory.Memory.PAGE;

import dev.pagetwin.impl.Threshold;
import dev.pagetwin.impl.Thresholds;
import dev.pagetwin.spec.id.PfnNo;
import dev.pagetwin.spec.id.SlotNo;
import java.util.Arrays;
import org.eclipse.collections.impl.stack.mutable.primitive.IntArrayStack;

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
    private final IntArrayStack freeBuffers = new IntArrayStack();
    private byte[][] chunks;
    private int[] references;
    private int bufferCount = 1;

    PageBytes(int frames, int slots, Thresholds thresholds) {
        this.thresholds = thresholds;
        chunkShift = thresholds.log2Of(Threshold.BYTE_CHUNK);
        chunks = new byte[][] {new byte[PAGE << chunkShift]};
        references = new int[1 << chunkShift];
        bufferOfFrame = new int[frames];
        bufferOfSlot = new int[slots];
    }

    int buffersInUse() {
        return bufferCount - 1 - freeBuffers.size();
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
            buffer = unshare(frame);
        }
        chunkOf(buffer)[startOf(buffer) + offset] = value;
    }

    void load(@PfnNo int frame, int offset, byte[] bytes, int from, int length) {
        int buffer = bufferOfFrame[frame];
        System.arraycopy(chunkOf(buffer), startOf(buffer) + offset, bytes, from, length);
    }

    void store(@PfnNo int frame, int offset, byte[] bytes, int from, int length) {
        int buffer = references[bufferOfFrame[frame]] == 1 ? bufferOfFrame[frame] : unshare(frame);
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
            freeBuffers.push(buffer);
        }
    }

    /** Gives the frame a buffer of its own, and returns that. */
    private int unshare(@PfnNo int frame) {
        int shared = bufferOfFrame[frame];
        int own = freeBuffers.isEmpty() ? newBuffer() : freeBuffers.pop();
        references[own] = 1;
        bufferOfFrame[frame] = own;
        dropReference(shared);
        if (shared == ZEROS) {
            Arrays.fill(chunkOf(own), startOf(own), startOf(own) + PAGE, (byte) 0);
        } else {
            System.arraycopy(chunkOf(shared), startOf(shared), chunkOf(own), startOf(own), PAGE);
        }
        return own;
    }

    private int newBuffer() {
        if (bufferCount == references.length) {
            references = Arrays.copyOf(references, 2 * bufferCount);
            byte[][] grown = new byte[2 * chunks.length][0];
            System.arraycopy(chunks, 0, grown, 0, chunks.length);
            chunks = grown;
        }
        if (thresholds.reach(Threshold.BYTE_CHUNK, startOf(bufferCount) == 0)) {
            chunks[bufferCount >> chunkShift] = new byte[PAGE << chunkShift];
        }
        return bufferCount++;
    }

    private byte[] chunkOf(int buffer) {
        return chunks[buffer >> chunkShift];
    }

    private int startOf(int buffer) {
        return (buffer & (1 << chunkShift) - 1) * PAGE;
    }
}
