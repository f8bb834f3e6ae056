package dev.pagetwin.checker.model.report.diagram;

import java.util.Comparator;
import java.util.Locale;

/** A change of one object from one state of a diagram to another. */
public record Arrow(DiagramState from, DiagramState to) implements Comparable<Arrow> {
    private static final Comparator<Arrow> ORDER =
            Comparator.comparing(Arrow::from).thenComparing(Arrow::to);

    public Diagram diagram() {
        return from.diagram();
    }

    /** The name in files, such as {@code pte_present-pte_swap}. */
    public String id() {
        return from.id() + "-" + to.id();
    }

    /** The text for readers, such as "present → swap entry". */
    public String label() {
        return from.label() + " → " + to.label();
    }

    @Override
    public int compareTo(Arrow other) {
        return ORDER.compare(this, other);
    }

    static Arrow parse(String id) {
        String[] states = id.toUpperCase(Locale.ROOT).split("-");
        return new Arrow(DiagramState.valueOf(states[0]), DiagramState.valueOf(states[1]));
    }
}
