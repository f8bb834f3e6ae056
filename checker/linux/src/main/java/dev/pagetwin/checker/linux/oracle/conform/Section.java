package dev.pagetwin.checker.linux.oracle.conform;

import dev.pagetwin.checker.common.host.Resource;
import java.util.ArrayList;
import java.util.List;

/** A part of one of this package's tables: a heading at the margin, and indented lines that each start with a key. */
record Section(String heading, List<String> body) {
    /** The lines of a table, without comments and blank lines. */
    static List<String> lines(String resource) {
        return Resource.text(Section.class, resource)
                .lines()
                .filter(line -> !line.isBlank() && !line.startsWith("#"))
                .toList();
    }

    static List<Section> read(String resource) {
        List<Section> sections = new ArrayList<>();
        for (String line : lines(resource)) {
            if (line.startsWith(" ")) {
                sections.get(sections.size() - 1).body.add(line.strip());
            } else {
                sections.add(new Section(line, new ArrayList<>()));
            }
        }
        return sections;
    }

    /** The text after the key, from each line that starts with it. */
    List<String> values(String key) {
        return body.stream()
                .filter(line -> line.startsWith(key + " "))
                .map(line -> line.substring(key.length()).strip())
                .toList();
    }
}
