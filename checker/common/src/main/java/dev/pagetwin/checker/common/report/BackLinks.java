package dev.pagetwin.checker.common.report;

import java.util.List;
import java.util.Map;

/** Adds links to the header of a report. Only whoever writes the report to a directory knows where they lead. */
public final class BackLinks {
    public record Target(String text, String address) {}

    private BackLinks() {}

    /**
     * @param owners the pages below the index that link to this one
     * @throws IllegalArgumentException if the page has no header
     */
    public static String addTo(String page, Target index, List<Target> owners) {
        int header = page.indexOf("<header");
        if (header < 0) {
            throw new IllegalArgumentException("the page has no header");
        }
        int content = page.indexOf('>', header) + 1;
        String links =
                Templates.page(BackLinks.class, "back", Map.of("index", index, "owners", owners), /* script= */ "");
        return page.substring(0, content) + links + page.substring(content);
    }
}
