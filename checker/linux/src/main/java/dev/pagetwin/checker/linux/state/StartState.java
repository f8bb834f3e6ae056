package dev.pagetwin.checker.linux.state;

import dev.pagetwin.checker.linux.observe.PageState;
import dev.pagetwin.checker.linux.state.Dimension.Condition;
import dev.pagetwin.checker.linux.state.Dimension.Item;
import dev.pagetwin.checker.linux.state.Dimension.Value;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** One value of each {@link Dimension}, in their order. {@link StartStates} knows which are valid. */
public record StartState(List<Value> values) {
    public static final StartState DEFAULT = new StartState(
            Dimension.ALL.stream().map(one -> one.values().get(0)).toList());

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

    /** The inverse of {@link #toString}. */
    public static StartState parse(String text) {
        return DEFAULT.with(valuesIn(text));
    }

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
        return values.get(Dimension.named(dimension).values().get(0).dimension());
    }

    /** The texts of the items that apply to this state. */
    Stream<String> applying(List<Item> items) {
        return items.stream()
                .filter(item -> item.guard().stream().allMatch(this::is))
                .map(Item::text);
    }

    /** The values that an observation of the folio's head, middle and tail page does not contradict. */
    public List<Value> confirmedBy(List<PageState> pages) {
        return values.stream()
                .filter(value -> applying(value.shows())
                        .flatMap(claims -> Stream.of(claims.split(" ")))
                        .allMatch(claim -> shows(pages, claim)))
                .toList();
    }

    /** Whether page states can show a value in this state, or in none at all. */
    public boolean tests(Value value) {
        return value.shows().isEmpty() || applying(value.shows()).findAny().isPresent();
    }

    private static boolean shows(List<PageState> pages, String claim) {
        int page = claim.contains("head:") ? 0 : claim.contains("tail:") ? 2 : 1;
        return page < pages.size()
                && pages.get(page).has(claim.replaceFirst("^!?(\\w+:)?", "")) != claim.startsWith("!");
    }

    /** The values that are not the default. */
    public List<Value> unusual() {
        return values.stream()
                .filter(value -> !DEFAULT.values.get(value.dimension()).equals(value))
                .toList();
    }

    /** Its {@link #unusual} values. */
    @Override
    public String toString() {
        return equals(DEFAULT)
                ? "default"
                : unusual().stream().map(Value::toString).collect(Collectors.joining(","));
    }
}
