package dev.pagetwin.checker.model.explore.engine;

import dev.pagetwin.checker.model.explore.engine.keys.KeyHash;

/**
 * The format of a {@link ShuffleMessage} that carries successor states from one slice of the search to another, and a
 * cursor that reads one such message. A message with n successors is an array of longs:
 *
 * <ol>
 *   <li>the number n;
 *   <li>n keys, which identify the states;
 *   <li>n origins, each with a successor's parent, ordinal and action; see {@link SuccessorBatch#packOrigin};
 *   <li>n payloads, the encoded states, unless each state is its own key. A payload of variable length starts with the
 *       length of its rest.
 * </ol>
 *
 * <p>The successors are sorted by hash partition, so the receiver can read one partition after the other.
 */
final class SuccessorMessage {
    private static final int KEYS_OFFSET = 1;

    private final int keyWords;
    private final int payloadWords;

    /** The position of the first state of the chunk whose expansion produced this message. */
    private final long firstParent;

    private final long[] words;
    private final int count;
    private final int originsOffset;

    /** The index of the next successor to read. */
    private int nextIndex;

    /** The offset of that successor's payload. */
    private int payloadOffset;

    /** Starts to read a message. The lengths are those of the {@link Model}. */
    SuccessorMessage(ShuffleMessage message, int keyWords, int payloadWords) {
        this.keyWords = keyWords;
        this.payloadWords = payloadWords;
        this.firstParent = ShuffleMessage.sequenceNumber(message.address());
        this.words = message.words();
        this.count = (int) words[0];
        this.originsOffset = KEYS_OFFSET + count * keyWords;
        this.payloadOffset = originsOffset + count;
    }

    /** Encodes the successors of a batch whose indices are in [from, end). */
    static long[] encode(SuccessorBatch batch, int from, int end, int keyWords, int payloadWords) {
        int count = end - from;
        int originsOffset = KEYS_OFFSET + count * keyWords;
        int payloadsOffset = originsOffset + count;
        int messageLength = payloadsOffset;
        if (payloadWords != 0) {
            for (int i = from; i < end; i++) {
                messageLength += payloadLength(batch.payload(), batch.payloadOffsets()[i], payloadWords);
            }
        }

        long[] words = new long[messageLength];
        words[0] = count;
        System.arraycopy(batch.keys(), from * keyWords, words, KEYS_OFFSET, count * keyWords);
        System.arraycopy(batch.origins(), from, words, originsOffset, count);
        if (payloadWords != 0) {
            int offset = payloadsOffset;
            for (int i = from; i < end; i++) {
                int length = payloadLength(batch.payload(), batch.payloadOffsets()[i], payloadWords);
                System.arraycopy(batch.payload(), batch.payloadOffsets()[i], words, offset, length);
                offset += length;
            }
        }
        return words;
    }

    /** The length of the payload that starts at this offset, including its length word if it has one. */
    private static int payloadLength(long[] words, int offset, int payloadWords) {
        return payloadWords == Model.VARIABLE ? (int) words[offset] + 1 : payloadWords;
    }

    /** Reads on for as long as the successors belong to this partition, and adds them to its inbox. */
    void deliverTo(PartitionInbox inbox, int partition, int partitionBits) {
        while (nextIndex < count) {
            int keyOffset = KEYS_OFFSET + nextIndex * keyWords;
            long hash = KeyHash.ofKeyAt(words, keyOffset, keyWords);
            if (KeyHash.partitionOf(hash, partitionBits) != partition) {
                return;
            }
            long origin = words[originsOffset + nextIndex];
            inbox.add(
                    words, keyOffset, payloadOffset, hash, firstParent + SuccessorBatch.parentIndexOf(origin), origin);
            payloadOffset += payloadLength(words, payloadOffset, payloadWords);
            nextIndex++;
        }
    }
}
