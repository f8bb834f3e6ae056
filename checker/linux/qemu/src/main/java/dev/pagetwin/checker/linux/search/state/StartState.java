package dev.pagetwin.checker.linux.search.state;

import dev.pagetwin.checker.linux.guest.observe.PageState;
import dev.pagetwin.checker.linux.search.state.Dimension.Condition;
import dev.pagetwin.checker.linux.search.state.Dimension.Guarded;
import dev.pagetwin.checker.linux.search.state.Dimension.Value;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The state in which a test begins: one mapped folio and its surroundings. It has one value of each {@link Dimension},
 * in the order of the dimensions, and is written like {@code backing=shared,folio=pmd}, without the defaults. Not every
 * combination can be built; {@link ValidStartStates} knows which are valid.
 *
 * <p>A state is <em>halved</em> if the dimension {@code half} names another dimension. Only one half of the pages then
 * gets that dimension's value. A <em>claim</em> is what the kernel should report about a page once a value is built;
 * see {@link PageClaim}.
 */
public record StartState(List<Value> values) {
    public static final StartState DEFAULT = new StartState(
            Dimension.ALL.stream().map(dimension -> dimension.values().get(0)).toList());

    /**
     * The values in a text such as {@code backing=shared,folio=pmd}; none in {@code default}.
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

    /** Returns a copy with other values, which need not be valid. */
    public StartState with(List<Value> others) {
        List<Value> changed = new ArrayList<>(values);
        others.forEach(value -> changed.set(value.dimension(), value));
        return new StartState(changed);
    }

    /** Whether a condition holds, such as {@code place=swap,mapped} or {@code place!=swap}. */
    public boolean is(String condition) {
        return Condition.parse(condition).holdsIn(values);
    }

    public Value get(String dimension) {
        // Each value knows the index of its dimension.
        int index = Dimension.named(dimension).values().get(0).dimension();
        return values.get(index);
    }

    /** Returns the items that apply in this state. An item's guard lists the conditions under which it applies. */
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
        // The value of the dimension "half" is the name of another dimension.
        return is("half=none") ? null : get(get("half").name());
    }

    /** Whether the lower half of the pages gets the {@link #halvedValue}. */
    boolean usesLowerHalf() {
        return is("side=lower");
    }

    /**
     * Returns the values whose claims all hold for the observed {@code pages}: the folio's head, middle and tail page.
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
     * {@code half} apply. The claims of other dimensions assume that all pages are alike.
     */
    private List<PageClaim> claims(Value value) {
        return halvedValue() == null || value.equals(get("half")) ? itemsThatApply(value.shows()) : List.of();
    }

    /** The values that are not the default. */
    public List<Value> nonDefaultValues() {
        return values.stream()
                .filter(value -> !DEFAULT.values.get(value.dimension()).equals(value))
                .toList();
    }

    /** Lists the {@link #nonDefaultValues} values. */
    @Override
    public String toString() {
        return equals(DEFAULT)
                ? "default"
                : nonDefaultValues().stream().map(Value::toString).collect(Collectors.joining(","));
    }
}
