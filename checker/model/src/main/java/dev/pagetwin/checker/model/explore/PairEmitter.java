package dev.pagetwin.checker.model.explore;

import dev.pagetwin.checker.model.explore.encoding.Bits;
import dev.pagetwin.checker.model.explore.encoding.Canonicalizer;
import dev.pagetwin.checker.model.explore.engine.Fingerprint;
import dev.pagetwin.checker.model.explore.engine.Sink;
import dev.pagetwin.impl.Snapshot;
import dev.pagetwin.spec.Machine;
import java.util.Arrays;

/**
 * Encodes a successor that has both a specification and an implementation, and passes it to the engine.
 * {@link PairStepJudge} calls {@link #encode} first, and then one of the methods that emit. An encoded state holds its
 * depth (if that is limited), the specification's state and a snapshot of the implementation.
 */
final class PairEmitter {
    private final SuccessorEncoder specEncoder;
    private final PairSymmetry symmetry;

    /** The states in which the quick checks have found that both halves agree. */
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

    /** Encodes a successor. The kernel must stay in this state until the successor is emitted. */
    void encode(Machine spec, Snapshot snapshot) {
        Bits specEncoding = specEncoder.encode(spec);
        int specWords = specEncoding.words();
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
        sink.successor(action, checkedStates.keyHi(), checkedStates.keyLo(), words, 0, length);
    }

    void emitWithoutCaching(int action, Sink sink) {
        Fingerprint key = computeKey();
        sink.successor(action, key.hi(), key.lo(), words, 0, length);
    }

    /**
     * The hash by which the engine recognises the successor. With symmetry reduction, states that differ only in their
     * numbering get the same key.
     */
    private Fingerprint computeKey() {
        Canonicalizer canonicalizer = specEncoder.canonicalizer();
        return canonicalizer == null ? fingerprint : specEncoder.keyOf(symmetry.canonicalEncoding(canonicalizer));
    }
}
