package dev.pagetwin.checker.model.explore;

import dev.pagetwin.checker.model.explore.encoding.Bits;
import dev.pagetwin.checker.model.explore.encoding.Canonicalizer;
import dev.pagetwin.checker.model.explore.engine.Fingerprint;
import dev.pagetwin.checker.model.explore.engine.Sink;
import dev.pagetwin.impl.Snapshot;
import dev.pagetwin.spec.Machine;
import java.util.Arrays;

/** Passes a successor, a pair of states, to the engine. Call {@link #encode} first, and then a method that emits. */
final class PairEmitter {
    private final SuccessorEncoder specEncoder;
    private final PairSymmetry symmetry;

    private final CheckedStateCache checkedStates;

    private long[] words = new long[64];
    private int length;
    private Fingerprint fingerprint = new Fingerprint();

    PairEmitter(SuccessorEncoder specEncoder, PairSymmetry symmetry, CheckedStateCache checkedStates) {
        this.specEncoder = specEncoder;
        this.symmetry = symmetry;
        this.checkedStates = checkedStates;
    }

    /** The implementation must stay in this state until the successor is emitted. */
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

    boolean lookUpInCache() {
        return checkedStates.lookUp(fingerprint);
    }

    /** {@code isCached} is the result of {@link #lookUpInCache}, which must have been called for this successor. */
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

    private Fingerprint computeKey() {
        Canonicalizer canonicalizer = specEncoder.canonicalizer();
        return canonicalizer == null ? fingerprint : specEncoder.keyOf(symmetry.canonicalEncoding(canonicalizer));
    }
}
