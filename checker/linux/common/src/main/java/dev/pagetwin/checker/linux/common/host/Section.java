package dev.pagetwin.checker.linux.common.host;

import dev.pagetwin.checker.common.host.Resource;
import java.util.ArrayList;
import java.util.List;

/**
 * One section of a text resource that holds a table. A section is a heading at the left margin, followed by indented
 * lines that each start with a key.
 */
public record Section(String heading, List<String> body) {
    /** The lines of a table that lies beside a class, without comments and blank lines. */
    public static List<String> lines(Class<?> beside, String resource) {
        return Resource.text(beside, resource)
                .lines()
                .filter(line -> !line.isBlank() && !line.startsWith("#"))
                .toList();
    }

    /** The sections of a table that lies beside a class, in their order. */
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

    /** The text after the key, from each line that starts with it. */
    public List<String> values(String key) {
        return body.stream()
                .filter(line -> line.startsWith(key + " "))
                .map(line -> line.substring(key.length()).strip())
                .toList();
    }
}
