package dev.pagetwin.checker.bench.fullsize;

import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The text with which each {@link MemoryManager} describes what is mapped at an address, such as
 * {@code ro dirty refs=2 maps=2 data=3 tags=none}. {@link FullSizeBenchmark} compares these texts to check that the
 * memory managers end in the same state.
 *
 * <p>The parameter {@code tags} has the memory tag of each 16-byte granule of a page, or is null if the page has none.
 */
final class MappingText {
    static final String NOTHING_MAPPED = "none";

    private MappingText() {}

    /** Describes a swap entry, the number of entries that use its slot, and what the slot holds. */
    static String swapEntry(boolean isExclusive, int users, int data, byte @Nullable [] tags) {
        return "swap" + wordIf(isExclusive, "exclusive") + " users=" + users + " data=" + data + tagsText(tags);
    }

    /** Describes a present PTE. The caller appends the text of the {@link #page} that the PTE maps. */
    static String presentPte(boolean isWritable, boolean isTagged, boolean isDirty) {
        return (isWritable ? "rw" : "ro") + wordIf(isTagged, "tagged") + wordIf(isDirty, "dirty");
    }

    static String page(int references, int mappings, int data, boolean isExclusive, byte @Nullable [] tags) {
        String counts = " refs=" + references + " maps=" + mappings;
        return counts + " data=" + data + wordIf(isExclusive, "exclusive") + tagsText(tags);
    }

    private static String wordIf(boolean condition, String word) {
        return condition ? " " + word : "";
    }

    /** Writes one hexadecimal digit for each tag. */
    private static String tagsText(byte @Nullable [] tags) {
        if (tags == null) {
            return " tags=none";
        }
        StringBuilder text = new StringBuilder(" tags=");
        for (byte tag : tags) {
            text.append(Character.forDigit(tag, /* radix= */ 16));
        }
        return text.toString();
    }
}
