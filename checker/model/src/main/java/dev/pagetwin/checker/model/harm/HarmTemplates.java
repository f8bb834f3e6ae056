package dev.pagetwin.checker.model.harm;

import dev.pagetwin.spec.Checks.Place;
import dev.pagetwin.spec.monitor.Rationale;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;

/**
 * Fills in the sentence for a violation at a {@link Place}.
 *
 * <p>In a template, <code>{0}</code> stands for the first id and <code>{1}</code> for the rest. In a template without
 * <code>{1}</code>, <code>{0}</code> stands for all ids.
 */
final class HarmTemplates {
    /** Matches the empty string before and after each placeholder. */
    private static final Pattern AROUND_PLACEHOLDER = Pattern.compile("(?=\\{[01]})|(?<=\\{[01]})");

    private HarmTemplates() {}

    static Harm.Event fill(String property, Rationale rationale, Place place) {
        return fill(property, rationale.harmTemplate(), place).withConsequence(rationale.consequence());
    }

    static Harm.Event fill(String property, String template, Place place) {
        List<Object> parts = place.parts();
        boolean splitsPlace = template.contains("{1}") && parts.size() > 1;
        List<Object> phrase = new ArrayList<>();
        for (String piece : AROUND_PLACEHOLDER.split(template)) {
            switch (piece) {
                case "{0}" -> addSpaced(phrase, splitsPlace ? parts.subList(0, 1) : parts);
                case "{1}" -> addSpaced(phrase, splitsPlace ? parts.subList(1, parts.size()) : parts);
                default -> phrase.add(piece);
            }
        }
        return Harm.Event.of(property, phrase.toArray());
    }

    private static void addSpaced(List<Object> phrase, List<Object> parts) {
        for (int i = 0; i < parts.size(); i++) {
            if (i > 0) {
                phrase.add(" ");
            }
            phrase.add(parts.get(i));
        }
    }
}
