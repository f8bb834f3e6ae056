package dev.pagetwin.checker.model.explore.engine;

/**
 * Writes and reads a message of successors: the count n, n keys, n origins, and n payloads if there are any. Payloads
 * that vary in length are each preceded by it. It is sorted by partition, so it can be read one at a time.
 */
final class SuccessorMessage {
    private static final int KEYS_OFFSET = 1;

    private final int keyWords;

    /** The length of a payload in longs: 0 if there are no payloads, or {@link Model#VARIABLE}. */
    private final int payloadWords;

    /** The {@link StatePosition} to which an origin's parent index is added. */
    private final long firstParentPosition;

    private final long[] words;
    private final int count;
    private final int originsOffset;

    private int nextIndex;

    private int nextPayloadOffset;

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

    /** Stops at the first successor of another partition. */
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
