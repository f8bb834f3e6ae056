package dev.pagetwin.checker.model.explore;

import dev.pagetwin.checker.model.explore.encoding.Bits;
import dev.pagetwin.checker.model.explore.encoding.Canonicalizer;
import dev.pagetwin.checker.model.explore.engine.Fingerprint;
import dev.pagetwin.checker.model.explore.engine.Sink;
import dev.pagetwin.impl.Snapshot;
import dev.pagetwin.spec.Machine;
import java.util.Arrays;

/**
 * Encodes a successor state of an exhaustive search, and passes it to the search engine's {@link Sink}. The state is a
 * pair: the specification's state and a snapshot of the implementation. If the search has a depth limit, the encoding
 * also holds the depth.
 *
 * <p>{@link PairStepJudge} calls {@link #encode} first, and then one of the methods that emit. Their {@code action} is
 * the number of the operation that has led to the successor. The engine also needs the successor's <em>key</em>, the
 * hash by which it recognises states that it has visited.
 */
final class PairEmitter {
    private final SuccessorEncoder specEncoder;
    private final PairSymmetry symmetry;

    /** The states in which the implementation was already found to agree with the specification, with their keys. */
    private final CheckedStateCache checkedStates;

    // The successor that was encoded last: its encoding, and the hash of that encoding.
    private long[] words = new long[64];
    private int length;
    private Fingerprint fingerprint = new Fingerprint();

    PairEmitter(SuccessorEncoder specEncoder, PairSymmetry symmetry, CheckedStateCache checkedStates) {
        this.specEncoder = specEncoder;
        this.symmetry = symmetry;
        this.checkedStates = checkedStates;
    }

    /** Encodes a successor. The implementation must stay in this state until the successor is emitted. */
    void encode(Machine spec, Snapshot snapshot) {
        Bits specEncoding = specEncoder.encode(spec);
        int specWords = specEncoding.wordCount();
        length = specWords + snapshot.packedWords();
        if (words.length < length) {
            words = Arrays.copyOf(words, 2 * length);
        }
        System.arraycopy(specEncoding.array(), 0, words, 0, specWords);
        snapshot.pack(words, specWords);
        fingerprint = specEncoder.fingerprintOf(words, length);
    }

    /** Whether the encoded successor is in the cache of checked states. */
    boolean lookUpInCache() {
        return checkedStates.lookUp(fingerprint);
    }

    /**
     * Emits the encoded successor, and adds it to the cache of checked states.
     *
     * @param isCached the result of {@link #lookUpInCache}, which must have been called for this successor
     */
    void emitAndCache(int action, boolean isCached, Sink sink) {
        if (!isCached) {
            Fingerprint key = computeKey();
            checkedStates.add(fingerprint, key.hi(), key.lo());
        }
        // The cache now gives the key of the state that it has just found or added.
        sink.successor(action, checkedStates.lastKeyHi(), checkedStates.lastKeyLo(), words, 0, length);
    }

    void emitWithoutCaching(int action, Sink sink) {
        Fingerprint key = computeKey();
        sink.successor(action, key.hi(), key.lo(), words, 0, length);
    }

    /**
     * The key of the encoded successor. Without symmetry reduction, this is just the hash of its encoding. With
     * symmetry reduction, states that differ only in the numbering of processes, frames and swap slots get the same
     * key.
     */
    private Fingerprint computeKey() {
        Canonicalizer canonicalizer = specEncoder.canonicalizer();
        return canonicalizer == null ? fingerprint : specEncoder.keyOf(symmetry.canonicalEncoding(canonicalizer));
    }
}
