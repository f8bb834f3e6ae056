package dev.pagetwin.spec;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Collectors;

/** Coverage and violations of a property: how often its precondition held, and where the property failed. */
public final class Checks {
    /** Where a property does not hold. The parts are mostly ids, such as a process and an address. */
    public record Place(List<Object> parts) {
        @Override
        public String toString() {
            return parts.stream().map(String::valueOf).collect(Collectors.joining(" "));
        }
    }

    private long reached;
    private List<Place> broken = List.of();

    public Checks() {}

    /** Records one check of the property; {@code where} holds the ids of the location. */
    public void expect(boolean holds, Object... where) {
        reached++;
        if (!holds) {
            if (broken.isEmpty()) {
                broken = new ArrayList<>();
            }
            broken.add(new Place(Arrays.asList(where)));
        }
    }

    public long reached() {
        return reached;
    }

    public List<Place> broken() {
        return broken;
    }
}
