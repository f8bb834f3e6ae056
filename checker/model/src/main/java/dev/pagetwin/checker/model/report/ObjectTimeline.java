package dev.pagetwin.checker.model.report;

import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The history of one object, such as a PTE, page or swap slot, in a failure's report: the steps that have changed the
 * object, and how. The object's state is a list of attributes in words, such as "dirty" and "locked".
 *
 * @param kind the type of object
 * @param name its name, such as {@code A v0} for the PTE of process A at virtual page 0
 * @param symbols the pages, addresses and slots that occur in the name, such as {@code v0}
 * @param changes its changes in step order; at least one
 */
public record ObjectTimeline(TimelineKind kind, String name, List<String> symbols, List<Change> changes) {
    /** Whether this is the timeline of the object of this kind and name. */
    public boolean isOf(TimelineKind otherKind, String otherName) {
        return kind == otherKind && name.equals(otherName);
    }

    /** Whether the implementation ever differs from the specification. */
    boolean sidesEverDiffer() {
        return changes.stream()
                .flatMap(change -> change.after().stream())
                .anyMatch(attribute -> attribute.impl() != null);
    }

    /** The number of the last step that has changed the object. */
    int lastChangedAt() {
        return changes.getLast().step();
    }

    /** A timeline with only the changes in these steps. Empty if none of the steps has changed the object. */
    Optional<ObjectTimeline> restrictedToSteps(List<Integer> steps) {
        List<Change> kept =
                changes.stream().filter(change -> steps.contains(change.step())).toList();
        return kept.isEmpty() ? Optional.empty() : Optional.of(new ObjectTimeline(kind, name, symbols, kept));
    }

    /** A step that has changed the object. Both lists have all attributes of the object, in the same order. */
    public record Change(int step, List<Attribute> before, List<Attribute> after) {
        /** The attributes that changed, as one line. */
        String text() {
            return IntStream.range(0, after.size())
                    .filter(i -> !after.get(i).equals(before.get(i)))
                    .mapToObj(i -> after.get(i).text())
                    .collect(Collectors.joining(", "));
        }
    }

    /**
     * One attribute of an object.
     *
     * @param spec the specification's value
     * @param impl the implementation's value if different, else null
     */
    public record Attribute(String spec, @Nullable String impl) {
        /** The value, or both values if they differ. */
        String text() {
            return impl == null ? spec : "[spec " + spec + " | impl " + impl + "]";
        }
    }
}
