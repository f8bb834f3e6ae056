package dev.pagetwin.checker.model.report;

import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.checkerframework.checker.nullness.qual.Nullable;

/** The steps that have changed one object, such as {@code A v0}, in order. {@code symbols} are the ids in its name. */
public record ObjectTimeline(TimelineKind kind, String name, List<String> symbols, List<Change> changes) {
    /** Whether this is the timeline of the object of this kind and name. */
    public boolean isOf(TimelineKind otherKind, String otherName) {
        return kind == otherKind && name.equals(otherName);
    }

    boolean sidesEverDiffer() {
        return changes.stream()
                .flatMap(change -> change.after().stream())
                .anyMatch(attribute -> attribute.impl() != null);
    }

    int lastChangedAt() {
        return changes.getLast().step();
    }

    Optional<ObjectTimeline> restrictedToSteps(List<Integer> steps) {
        List<Change> kept =
                changes.stream().filter(change -> steps.contains(change.step())).toList();
        return kept.isEmpty() ? Optional.empty() : Optional.of(new ObjectTimeline(kind, name, symbols, kept));
    }

    /** Both lists have all attributes of the object, in the same order. */
    public record Change(int step, List<Attribute> before, List<Attribute> after) {
        String text() {
            return IntStream.range(0, after.size())
                    .filter(i -> !after.get(i).equals(before.get(i)))
                    .mapToObj(i -> after.get(i).text())
                    .collect(Collectors.joining(", "));
        }
    }

    /** {@code impl} is null unless the implementation's value differs. */
    public record Attribute(String spec, @Nullable String impl) {
        String text() {
            return impl == null ? spec : "[spec " + spec + " | impl " + impl + "]";
        }
    }
}
