package dev.pagetwin.checker.cli.site;

import java.util.ArrayList;
import java.util.List;

record SpecTable(List<String> headings, List<List<String>> rows) {
    SpecTable(String... headings) {
        this(List.of(headings), new ArrayList<>());
    }

    void add(String... cells) {
        rows.add(List.of(cells));
    }
}
