package dev.pagetwin.checker.model.twin.text;

import java.util.HexFormat;
import java.util.StringJoiner;
import java.util.function.IntFunction;

/** Shortens long rows of values, such as the tags of a page. */
public final class RunLengths {
    /** Tags of up to this many granules are printed in full. */
    private static final int GRANULES = 16;

    private static final int RUNS_SHOWN = 8;

    private RunLengths() {}

    /** Sets apart tags that are given as one hexadecimal digit per granule: {@code 7 0}, or {@code 7 0*255}. */
    public static String ofTags(String digits) {
        return digits.length() <= GRANULES
                ? String.join(" ", digits.split(""))
                : encode(digits.length(), digits::charAt);
    }

    /** Like {@link #ofTags(String)}, for one tag in each byte. A byte that is no tag is a question mark. */
    public static String ofTags(byte[] tags) {
        StringBuilder digits = new StringBuilder();
        for (byte tag : tags) {
            digits.append(tag == (tag & 0xf) ? Character.forDigit(tag, 16) : '?');
        }
        return ofTags(digits.toString());
    }

    /**
     * A row such as {@code 0*255 a}. Too many runs end with a hash of all values, so that unequal rows look different.
     */
    public static String encode(int length, IntFunction<Object> values) {
        StringJoiner text = new StringJoiner(" ");
        int from = 0;
        for (int run = 0; run < RUNS_SHOWN && from < length; run++) {
            Object value = values.apply(from);
            int to = from + 1;
            while (to < length && values.apply(to).equals(value)) {
                to++;
            }
            int repeats = to - from;
            text.add(repeats == 1 ? String.valueOf(value) : value + "*" + repeats);
            from = to;
        }
        if (from < length) {
            int hash = 0;
            for (int i = 0; i < length; i++) {
                hash = 31 * hash + values.apply(i).hashCode();
            }
            text.add("... #" + HexFormat.of().toHexDigits(hash));
        }
        return text.toString();
    }
}
