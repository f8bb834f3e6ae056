package dev.pagetwin.checker.bench.fullsize;

/** Formats the tags of a page as one hexadecimal digit for each granule. */
final class TagDigits {
    private TagDigits() {}

    static String tags(byte[] tags) {
        StringBuilder out = new StringBuilder();
        for (byte tag : tags) {
            out.append(Character.forDigit(tag, 16));
        }
        return out.toString();
    }

    /** Formats tags that are stored two to a byte, with the even granule in the low four bits. */
    static String packed(byte[] packed) {
        byte[] tags = new byte[2 * packed.length];
        for (int i = 0; i < tags.length; i++) {
            tags[i] = (byte) (packed[i / 2] >> (i % 2 == 0 ? 0 : 4) & 15);
        }
        return tags(tags);
    }
}
