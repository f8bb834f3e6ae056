package dev.pagetwin.checker.model.explore.engine;

import dev.pagetwin.checker.model.explore.engine.keys.KeyHash;

/**
 * Writes and reads the messages in which the workers of a parallel breadth-first search send each other newly found
 * states, the <em>successors</em>. The sender calls the static {@link #encode}. The receiver creates an instance, which
 * remembers how far it has read. A message with n successors is an array of longs:
 *
 * <ol>
 *   <li>The number n.
 *   <li>n keys, which identify the states.
 *   <li>n origins. An origin packs the index of the successor's parent, and the step from there, into one long.
 *   <li>n payloads, which are the encoded states. They are left out if a state fits into its key. If payloads vary in
 *       length, each is preceded by its length.
 * </ol>
 *
 * <p>The search divides all states into <em>partitions</em> by the hash of their keys. A message is sorted by
 * partition, so the receiver can read one partition after the other.
 */
final class SuccessorMessage {
    private static final int KEYS_OFFSET = 1;

    /** The length of a key in longs. */
    private final int keyWords;

    /** The length of a payload in longs: 0 if there are no payloads, or {@link Model#VARIABLE}. */
    private final int payloadWords;

    /**
     * A message comes from expanding a run of consecutive states, the parents. This is the {@link StatePosition} of the
     * first. If it is 200, and a successor's origin has the parent index 3, then that parent has position 203.
     */
    private final long firstParentPosition;

    private final long[] words;
    private final int count;
    private final int originsOffset;

    /** The index of the next successor to read. */
    private int nextIndex;

    /** The offset of that successor's payload. */
    private int nextPayloadOffset;

    /** Starts to read a message. */
    SuccessorMessage(ShuffleMessage message, Model model) {
        this.keyWords = model.keys().words();
        this.payloadWords = model.payloadWords();
        // The sender uses the first parent's position as the message's sequence number.
        this.firstParentPosition = ShuffleMessage.sequenceNumber(message.address());
        this.words = message.words();
        this.count = (int) words[0];
        this.originsOffset = KEYS_OFFSET + count * keyWords;
        this.nextPayloadOffset = originsOffset + count;
    }

    /** Encodes the successors of a batch whose indices are in [from, end). */
    static long[] encode(SuccessorBatch batch, int from, int end, Model model) {
        int keyWords = model.keys().words();
        int payloadWords = model.payloadWords();
        int count = end - from;
        int originsOffset = KEYS_OFFSET + count * keyWords;
        int payloadsOffset = originsOffset + count;
        int messageLength = payloadsOffset;
        if (payloadWords != 0) {
            for (int i = from; i < end; i++) {
                messageLength += payloadLength(batch.payloads(), batch.payloadOffsets()[i], payloadWords);
            }
        }

        long[] words = new long[messageLength];
        words[0] = count;
        System.arraycopy(batch.keys(), from * keyWords, words, KEYS_OFFSET, count * keyWords);
        System.arraycopy(batch.origins(), from, words, originsOffset, count);
        if (payloadWords != 0) {
            int offset = payloadsOffset;
            for (int i = from; i < end; i++) {
                int length = payloadLength(batch.payloads(), batch.payloadOffsets()[i], payloadWords);
                System.arraycopy(batch.payloads(), batch.payloadOffsets()[i], words, offset, length);
                offset += length;
            }
        }
        return words;
    }

    /** The length of the payload that starts at this offset, including its length word if it has one. */
    private static int payloadLength(long[] words, int offset, int payloadWords) {
        return payloadWords == Model.VARIABLE ? (int) words[offset] + 1 : payloadWords;
    }

    /**
     * Adds the next successors to the partition's inbox. Stops at the first successor of another partition.
     *
     * @param partitionBits log2 of the number of partitions
     */
    void deliverStatesOfPartition(PartitionInbox inbox, int partition, int partitionBits) {
        while (nextIndex < count) {
            int keyOffset = KEYS_OFFSET + nextIndex * keyWords;
            long hash = KeyHash.ofKeyAt(words, keyOffset, keyWords);
            if (KeyHash.partitionOf(hash, partitionBits) != partition) {
                return;
            }
            long origin = words[originsOffset + nextIndex];
            long parentPosition = firstParentPosition + SuccessorOrigin.parentIndexOf(origin);
            inbox.add(words, keyOffset, nextPayloadOffset, hash, parentPosition, origin);
            nextPayloadOffset += payloadLength(words, nextPayloadOffset, payloadWords);
            nextIndex++;
        }
    }
}
