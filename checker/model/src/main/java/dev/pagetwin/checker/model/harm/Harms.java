package dev.pagetwin.checker.model.harm;

import dev.pagetwin.spec.Checks.Place;
import dev.pagetwin.spec.invariant.Liveness;
import dev.pagetwin.spec.monitor.Rationale;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;

/** The sentences of a report for harms: from a rule's template, or of their own where no rule describes them. */
final class Harms {
    /** The property name for a harm that violates no particular rule, but differs from the specification. */
    private static final String AGREEMENT = "Agreement";

    /** Matches the empty string before and after each placeholder. */
    private static final Pattern AROUND_PLACEHOLDER = Pattern.compile("(?=\\{[01]})|(?<=\\{[01]})");

    private Harms() {}

    static Harm livelock(String step) {
        return describeHarm(step, " retries forever");
    }

    static Harm stalled(String property) {
        boolean hangs = property.equals(Liveness.CALLS_FINISH.property());
        return Harm.Event.of(property, hangs ? "a task hangs" : "memory leaks at teardown");
    }

    static Harm wrongResult(String call, String expected, String answer) {
        return describeHarm(call, " should return ", expected, ", but returns ", answer);
    }

    static Harm stolenPage(String step) {
        return describeHarm(step, " takes away a page that is still referenced");
    }

    static Harm ignoredPte(String step) {
        return describeHarm(step, " ignores the protection of a page");
    }

    static Harm.Event describeHarm(Object... phrase) {
        return Harm.Event.of(AGREEMENT, phrase);
    }

    static Harm.Event fill(String property, Rationale rationale, Place place) {
        return fill(property, rationale.harmTemplate(), place).withConsequence(rationale.consequence());
    }

    /**
     * Fills in the sentence for a violation. In a template, <code>{0}</code> stands for the first id of the place and
     * <code>{1}</code> for the rest. In a template without <code>{1}</code>, <code>{0}</code> stands for all ids.
     */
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
