package dev.pagetwin.checker.linux.common.host;

import dev.pagetwin.checker.common.host.Resource;
import java.util.ArrayList;
import java.util.List;

/** A section of a table in a resource: a heading at the left margin, and indented lines that start with a key. */
public record Section(String heading, List<String> body) {
    /** The lines of a table that lies beside a class, without comments and blank lines. */
    public static List<String> lines(Class<?> beside, String resource) {
        return Resource.text(beside, resource)
                .lines()
                .filter(line -> !line.isBlank() && !line.startsWith("#"))
                .toList();
    }

    public static List<Section> read(Class<?> beside, String resource) {
        List<Section> sections = new ArrayList<>();
        for (String line : lines(beside, resource)) {
            if (line.startsWith(" ")) {
                sections.getLast().body.add(line.strip());
            } else {
                sections.add(new Section(line, new ArrayList<>()));
            }
        }
        return sections;
    }

    public List<String> values(String key) {
        return body.stream()
                .filter(line -> line.startsWith(key + " "))
                .map(line -> line.substring(key.length()).strip())
                .toList();
    }
}
