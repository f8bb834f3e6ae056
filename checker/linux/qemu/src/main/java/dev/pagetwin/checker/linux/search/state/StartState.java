package dev.pagetwin.checker.linux.search.state;

import dev.pagetwin.checker.linux.guest.observe.PageState;
import dev.pagetwin.checker.linux.search.state.Dimension.Guarded;
import dev.pagetwin.checker.linux.search.state.Dimension.Value;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * One mapped folio and its surroundings, written as its non-default values, such as {@code backing=shared,folio=pmd}.
 * The values of {@code half} name other dimensions: with {@code place=swap,half=place}, only half of the pages are
 * swapped out, and the state is <em>halved</em>.
 *
 * @param values one value for each dimension, in the order of the dimensions
 */
public record StartState(List<Value> values) {
    public static final StartState DEFAULT = new StartState(
            Dimension.ALL.stream().map(dimension -> dimension.values().get(0)).toList());

    /**
     * Parses the values in a text such as {@code backing=shared,folio=pmd}. The text {@code default} has no values.
     *
     * @throws IllegalArgumentException with what was found and what was expected
     */
    public static List<Value> valuesIn(String text) {
        return text.equals("default")
                ? List.of()
                : Stream.of(text.split(",", -1)).map(Dimension::value).toList();
    }

    /**
     * The inverse of {@link #toString}.
     *
     * @throws IllegalArgumentException if a dimension or value does not exist
     */
    public static StartState parse(String text) {
        return DEFAULT.with(valuesIn(text));
    }

    /** The result may be an invalid state. */
    public StartState with(List<Value> others) {
        List<Value> changed = new ArrayList<>(values);
        others.forEach(value -> changed.set(value.dimensionIndex(), value));
        return new StartState(changed);
    }

    /** Whether a condition holds, such as {@code place=swap,mapped} or {@code place!=swap}. */
    public boolean is(String condition) {
        return StateCondition.parse(condition).holdsIn(values);
    }

    public Value get(String dimension) {
        int index = Dimension.named(dimension).values().get(0).dimensionIndex();
        return values.get(index);
    }

    <T> List<T> itemsThatApply(List<Guarded<T>> items) {
        List<T> applying = new ArrayList<>();
        for (Guarded<T> guarded : items) {
            if (guarded.guard().stream().allMatch(this::is)) {
                applying.add(guarded.item());
            }
        }
        return applying;
    }

    /** The value that only one half of the pages has, or null if the halves are alike. */
    @Nullable
    Value halvedValue() {
        if (is("half=none")) {
            return null;
        }
        String halvedDimension = get("half").name();
        return get(halvedDimension);
    }

    boolean usesLowerHalf() {
        return is("side=lower");
    }

    /** {@code pages} are the folio's head, middle and tail page. */
    public List<Value> confirmedBy(List<PageState> pages) {
        return values.stream()
                .filter(value -> claims(value).stream().allMatch(claim -> claim.holds(this, pages)))
                .toList();
    }

    public boolean countsAsTestOf(Value value) {
        return value.shows().isEmpty() || !claims(value).isEmpty();
    }

    /** In a halved state only the claims of {@code half} apply, because the others assume that all pages are alike. */
    private List<PageClaim> claims(Value value) {
        boolean isHalved = halvedValue() != null;
        if (isHalved && !value.equals(get("half"))) {
            return List.of();
        }
        return itemsThatApply(value.shows());
    }

    public List<Value> nonDefaultValues() {
        return values.stream()
                .filter(value -> !DEFAULT.values.get(value.dimensionIndex()).equals(value))
                .toList();
    }

    @Override
    public String toString() {
        return equals(DEFAULT)
                ? "default"
                : nonDefaultValues().stream().map(Value::toString).collect(Collectors.joining(","));
    }
}
