package dev.pagetwin.checker.common.text;

import java.util.List;
import java.util.Locale;

public final class Phrases {
    private Phrases() {}

    /** A count with its noun, such as {@code 1 line} or {@code 1,200 lines}. */
    public static String count(long count, String noun) {
        return String.format(Locale.ROOT, "%,d %s%s", count, noun, count == 1 ? "" : "s");
    }

    /** The first few names, such as {@code a, b and 3 more}. */
    public static String first(int limit, List<String> names) {
        return String.join(", ", names.subList(0, Math.min(limit, names.size())))
                + (names.size() > limit ? " and " + (names.size() - limit) + " more" : "");
    }
}
