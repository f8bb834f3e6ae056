package dev.pagetwin.impl.arch.tagstorage;

import dev.pagetwin.impl.Snapshot;
import java.util.Arrays;
import org.eclipse.collections.impl.map.mutable.primitive.IntObjectHashMap;

/**
 * The parked tags of {@link TagStorage} in a snapshot. Each frame has one entry: a byte that is 1 if the frame has
 * parked tags, and then {@code tagBytes} bytes for those tags.
 */
final class ParkedTagsSnapshot {
    private ParkedTagsSnapshot() {}

    static void save(IntObjectHashMap<byte[]> tagsByPfn, int frameCount, int tagBytes, Snapshot.Writer out) {
        int entryBytes = 1 + tagBytes;
        byte[] entries = new byte[frameCount * entryBytes];
        tagsByPfn.forEachKeyValue((pfn, packed) -> {
            int at = pfn * entryBytes;
            entries[at] = 1;
            System.arraycopy(packed, 0, entries, at + 1, tagBytes);
        });
        out.put(entries);
    }

    static void load(IntObjectHashMap<byte[]> tagsByPfn, int frameCount, int tagBytes, Snapshot.Reader in) {
        int entryBytes = 1 + tagBytes;
        byte[] entries = new byte[frameCount * entryBytes];
        in.get(entries);
        tagsByPfn.clear();
        for (int pfn = 0; pfn < frameCount; pfn++) {
            int at = pfn * entryBytes;
            if (entries[at] != 0) {
                tagsByPfn.put(pfn, Arrays.copyOfRange(entries, at + 1, at + 1 + tagBytes));
            }
        }
    }
}
