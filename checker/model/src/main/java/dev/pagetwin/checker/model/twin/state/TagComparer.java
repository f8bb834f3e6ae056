package dev.pagetwin.checker.model.twin.state;

import dev.pagetwin.impl.page.NibbleTags;
import dev.pagetwin.spec.state.Tags;
import java.util.Arrays;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Unpacking the tags of a real page costs more than a step, so this remembers each frame's last equal pair. */
final class TagComparer {
    private final byte[] unpacked;

    /** For each frame, the two values that were last found equal. */
    private final @Nullable Tags[] specified;

    private final byte[] @Nullable [] packedCopies;

    TagComparer(int frames, int granules) {
        this.unpacked = new byte[granules];
        this.specified = new Tags[frames];
        this.packedCopies = new byte[frames][];
    }

    boolean areEqual(int frame, Tags tags, byte[] packed) {
        if (specified[frame] == tags && Arrays.equals(packedCopies[frame], packed)) {
            return true;
        }
        NibbleTags.unpack(packed, unpacked);
        boolean equal = tags.are(unpacked);
        // A few bytes are cheaper to unpack again than to remember.
        if (equal && packed.length > Long.BYTES) {
            specified[frame] = tags;
            packedCopies[frame] = packed.clone();
        }
        return equal;
    }
}
