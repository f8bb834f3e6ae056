package dev.pagetwin.checker.model.explore;

import dev.pagetwin.checker.model.explore.encoding.AnnotatedBits;
import dev.pagetwin.checker.model.explore.encoding.Bits;
import dev.pagetwin.checker.model.explore.encoding.Canonicalizer;
import dev.pagetwin.checker.model.explore.encoding.MachineEncoder;
import dev.pagetwin.checker.model.explore.engine.Fingerprint;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Machine;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Encodes and hashes a successor of the {@link LoadedState}. Each method returns a buffer that its next call
 * overwrites. The fingerprint hashes the encoding as it is, and the key hashes the canonical encoding.
 */
final class SuccessorEncoder {
    private final LoadedState loaded;
    private final AnnotatedBits bits = new AnnotatedBits();
    private final MachineEncoder encoder;
    private final @Nullable Canonicalizer canonicalizer;
    private final Fingerprint fingerprint = new Fingerprint();
    private final Fingerprint key = new Fingerprint();

    SuccessorEncoder(ExplorationSettings settings, LoadedState loaded) {
        Bounds bounds = settings.preset().bounds();
        this.loaded = loaded;
        this.encoder = new MachineEncoder(bounds, bits);
        this.canonicalizer = settings.symmetry() ? new Canonicalizer(bounds, bits) : null;
    }

    /** Encodes a successor, after one word for its depth if the search has a depth limit. */
    Bits encode(Machine successor) {
        bits.clear();
        if (loaded.depthWords() == 1) {
            bits.put(loaded.successorDepth(), Bits.BITS_PER_WORD);
        }
        encoder.encode(successor);
        return bits;
    }

    /** Hashes the first {@code length} words, without the depth. */
    Fingerprint fingerprintOf(long[] words, int length) {
        fingerprint.compute(words, loaded.depthWords(), length - loaded.depthWords());
        return fingerprint;
    }

    /** Null if symmetry reduction is off. */
    @Nullable
    Canonicalizer canonicalizer() {
        return canonicalizer;
    }

    Fingerprint keyOf(Bits canonicalEncoding) {
        key.compute(canonicalEncoding.array(), 0, canonicalEncoding.wordCount());
        return key;
    }
}
