package dev.pagetwin.spec;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Coverage and violations of a property: how often its precondition held, and where the property failed. */
public final class Checks {
    private long reached;
    private List<String> broken = List.of();

    public Checks() {}

    /** Records one check of the property; {@code where} holds the ids of the location. */
    public void expect(boolean holds, Object... where) {
        reached++;
        if (!holds) {
            if (broken.isEmpty()) {
                broken = new ArrayList<>();
            }
            broken.add(Stream.of(where).map(String::valueOf).collect(Collectors.joining(" ")));
        }
    }

    /** How often the precondition was met. */
    public long reached() {
        return reached;
    }

    /** The places where the property does not hold, in the order found; empty if it holds. */
    public List<String> broken() {
        return broken;
    }
}
