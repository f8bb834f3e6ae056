package dev.pagetwin.checker.model.twin;

import org.apiguardian.api.API;

/**
 * One field in which specification and implementation differ.
 *
 * @param path the field, outermost component first, such as {@code page p0 / tags}
 * @param spec the specification's value
 * @param impl the implementation's value
 */
@API(status = API.Status.EXPERIMENTAL, since = "2.1")
public record Difference(String path, String spec, String impl) {
    private static final String EARLIER_LOCK_ORDER = "earlier lock order ";
    /** Reduces two long tag strings to the first differing granule and a count. Other values are unchanged. */
    public Difference brief() {
        return LongTags.brief(this);
    }

    /** Whether the values are long tag strings that agree in some granules, and so may look equal. */
    public boolean hidesAmongEqualTags() {
        return LongTags.partlyEqual(this);
    }

    /** The difference as a sentence: {@code page p0 should read tag 1, reads 0}. */
    public String words() {
        return brief().sentence();
    }

    private String sentence() {
        int gap = path.lastIndexOf(" / ");
        String owner = gap < 0 ? "" : path.substring(0, gap).replace(" / ", ", ");
        String field = gap < 0 ? path : path.substring(gap + 3);
        return switch (field) {
            case "tags" -> owner + " should read tag " + spec + ", reads " + impl;
            case "data" -> owner + " should read value " + spec + ", reads " + impl;
            case "result" ->
                spec.matches("[0-9a-f]")
                        ? "the program should read " + spec + ", reads " + impl
                        : "the call should return " + spec + ", returns " + impl;
            case "exception" -> "it should not throw, throws " + impl;
            default -> (owner.isEmpty() ? "" : owner + ", ") + field + " should be " + spec + ", is " + impl;
        };
    }

    /** One of the orders with which a lock order conflicts. */
    static Difference earlierLockOrder(int number, String order) {
        return new Difference(EARLIER_LOCK_ORDER + number, "none", order);
    }

    /** Whether this only explains another difference, so that it has no expected value. */
    public boolean isContext() {
        return path.startsWith(EARLIER_LOCK_ORDER);
    }
}
