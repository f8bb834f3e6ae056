package dev.pagetwin.checker.model.report;

import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The steps that have changed one object, such as {@code A v0}, in order.
 *
 * @param symbols the ids in its name
 * @param initial its attributes in the first recorded state
 */
public record ObjectTimeline(
        TimelineKind kind, String name, List<String> symbols, List<Attribute> initial, List<Change> changes) {

    TimelineKind.Key key() {
        return new TimelineKind.Key(kind, name, symbols);
    }

    boolean sidesEverDiffer() {
        return changes.stream()
                .flatMap(change -> change.after().stream())
                .anyMatch(attribute -> attribute.spec() != null);
    }

    int lastChangedAt() {
        return changes.isEmpty() ? 0 : changes.getLast().step();
    }

    /** Only the changes in these steps that have a {@link Change#text}. */
    Optional<ObjectTimeline> restrictedToSteps(List<Integer> steps) {
        List<Change> kept = changes.stream()
                .filter(change ->
                        steps.contains(change.step()) && !change.text().isEmpty())
                .toList();
        return kept.isEmpty() ? Optional.empty() : Optional.of(new ObjectTimeline(kind, name, symbols, initial, kept));
    }

    /** Both lists have all attributes of the object, in the same order. */
    public record Change(int step, List<Attribute> before, List<Attribute> after) {
        /** Empty if the specification has only taken over the design's value. */
        String text() {
            return IntStream.range(0, after.size())
                    .filter(i -> !after.get(i).equals(before.get(i)))
                    .filter(i -> !after.get(i).equals(Attribute.of(before.get(i).impl())))
                    .mapToObj(i -> after.get(i).text())
                    .collect(Collectors.joining(", "));
        }
    }

    /** {@code spec} is null unless the specification's value differs. */
    public record Attribute(String impl, @Nullable String spec) {
        static Attribute of(String impl) {
            return new Attribute(impl, /* spec= */ null);
        }

        String text() {
            return spec == null ? impl : "[spec " + spec + " | impl " + impl + "]";
        }
    }
}
