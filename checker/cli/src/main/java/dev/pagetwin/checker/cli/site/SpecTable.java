package dev.pagetwin.checker.cli.site;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/** A table that both the README and the site show. */
record SpecTable(List<String> headings, List<List<String>> rows) {
    SpecTable(String... headings) {
        this(List.of(headings), new ArrayList<>());
    }

    void add(String... cells) {
        rows.add(List.of(cells));
    }

    String markdown() {
        StringBuilder text =
                new StringBuilder(line(headings)).append(line(Collections.nCopies(headings.size(), "---")));
        rows.forEach(row -> text.append(line(row)));
        return text.toString();
    }

    private static String line(List<String> cells) {
        return "| " + String.join(" | ", cells) + " |\n";
    }
}
