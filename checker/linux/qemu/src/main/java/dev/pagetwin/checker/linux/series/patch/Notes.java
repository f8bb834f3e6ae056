package dev.pagetwin.checker.linux.series.patch;

import java.util.EnumMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Every way in which a series was not applied just as it was given, with one note for each kind. */
final class Notes {
    enum Kind {
        BASE("base-commit"),
        FUZZ("applied with fuzz:"),
        IGNORED("ignored outside any hunk:"),
        LEFT_OUT("left out:");

        private final String label;

        Kind(String label) {
            this.label = label;
        }
    }

    private final Map<Kind, Set<String>> items = new EnumMap<>(Kind.class);

    void add(Kind kind, String item) {
        items.computeIfAbsent(kind, _ -> new LinkedHashSet<>()).add(item);
    }

    List<String> lines() {
        return items.entrySet().stream()
                .map(note -> note.getKey().label + " " + String.join("; ", note.getValue()))
                .toList();
    }
}
