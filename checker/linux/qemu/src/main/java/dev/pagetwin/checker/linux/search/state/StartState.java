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
 * The state in which a kernel test begins: one mapped folio and its surroundings. A {@link Dimension} is one property
 * of that state, such as {@code backing}, and a {@link Value} is one choice for it, such as {@code backing=shared}. A
 * state is written as the list of its non-default values, such as {@code backing=shared,folio=pmd}. Not every
 * combination can be built; {@link ValidStartStates} knows which are valid.
 *
 * <p>The dimension {@code half} is special: its non-default values name other dimensions. With
 * {@code place=swap,half=place}, only half of the pages are swapped out. Such a state is <em>halved</em>.
 *
 * <p>A value may have <em>claims</em>, which say what the kernel should report about the pages. For example,
 * {@code folio=pmd} claims that the pages are part of a THP. The claims confirm that a test has really built the value.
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

    /** Returns a copy in which each given value replaces that of its dimension. The result may be an invalid state. */
    public StartState with(List<Value> others) {
        List<Value> changed = new ArrayList<>(values);
        others.forEach(value -> changed.set(value.dimensionIndex(), value));
        return new StartState(changed);
    }

    /** Whether a condition holds, such as {@code place=swap,mapped} or {@code place!=swap}. */
    public boolean is(String condition) {
        return StateCondition.parse(condition).holdsIn(values);
    }

    /** Returns this state's value of the dimension with the given name. */
    public Value get(String dimension) {
        // A dimension does not know its own index, but each of its values does.
        int index = Dimension.named(dimension).values().get(0).dimensionIndex();
        return values.get(index);
    }

    /**
     * Returns the items that apply in this state. Each item comes with a guard: the conditions under which it applies.
     */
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

    /** Whether the lower half of the pages gets the {@link #halvedValue}. */
    boolean usesLowerHalf() {
        return is("side=lower");
    }

    /**
     * Returns the values whose claims all hold, given what the kernel has reported about the folio's head, middle and
     * tail page.
     */
    public List<Value> confirmedBy(List<PageState> pages) {
        return values.stream()
                .filter(value -> claims(value).stream().allMatch(claim -> claim.holds(this, pages)))
                .toList();
    }

    /** Whether this state counts as a test of a value: one of its claims applies here, or it has no claims. */
    public boolean countsAsTestOf(Value value) {
        return value.shows().isEmpty() || !claims(value).isEmpty();
    }

    /**
     * Returns the claims of a value that apply in this state. In a halved state, only the claims of the dimension
     * {@code half} apply, because the claims of other dimensions assume that all pages are alike.
     */
    private List<PageClaim> claims(Value value) {
        boolean isHalved = halvedValue() != null;
        if (isHalved && !value.equals(get("half"))) {
            return List.of();
        }
        return itemsThatApply(value.shows());
    }

    /** The values that are not the default. */
    public List<Value> nonDefaultValues() {
        return values.stream()
                .filter(value -> !DEFAULT.values.get(value.dimensionIndex()).equals(value))
                .toList();
    }

    /** Lists the {@link #nonDefaultValues}, or returns {@code default} if there are none. */
    @Override
    public String toString() {
        return equals(DEFAULT)
                ? "default"
                : nonDefaultValues().stream().map(Value::toString).collect(Collectors.joining(","));
    }
}
