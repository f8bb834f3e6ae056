package dev.pagetwin.spec.tagstorage;

import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The syntax of tag storage regions. {@code 0+8:8+2/1} means that the tags of 8 pages from PFN 0 are stored in 2 pages
 * from PFN 8, in blocks of 1 page. Regions are separated by commas.
 */
public final class RegionText {
    public static final String EXPECTED =
            "regions such as 0+8:8+2/1: first page + pages, first page + pages of tag storage / pages of a block";

    /** One region. The five groups are the first five components of {@link Region}, in order. */
    private static final Pattern REGION = Pattern.compile("(\\d{1,4})\\+(\\d{1,4}):(\\d{1,4})\\+(\\d{1,4})/(\\d{1,4})");

    private RegionText() {}

    public static String print(List<Region> regions) {
        return regions.stream()
                .map(r -> r.memStart() + "+" + r.memPages() + ":" + r.tagStart() + "+" + r.tagPages() + "/"
                        + r.blockPages())
                .collect(Collectors.joining(","));
    }

    /**
     * Parses regions; null on a syntax error.
     *
     * @throws IllegalArgumentException if the layout is invalid
     */
    public static @Nullable List<Region> parse(String text, int ratio, int pages) {
        List<Region> regions = new ArrayList<>();
        for (String part : text.split(",", -1)) {
            Matcher found = REGION.matcher(part);
            if (!found.matches()) {
                return null;
            }
            regions.add(new Region(
                    number(found, 1), number(found, 2), number(found, 3), number(found, 4), number(found, 5), ratio));
        }
        Region.requireApart(regions, pages);
        // Only the canonical form is accepted, without leading zeros.
        return print(regions).equals(text) ? regions : null;
    }

    private static int number(Matcher found, int group) {
        String digits = found.group(group);
        return digits == null ? 0 : Integer.parseInt(digits);
    }
}
