package dev.pagetwin.checker.linux.cli;

import com.google.gson.annotations.SerializedName;
import dev.pagetwin.checker.cli.Catalog;
import dev.pagetwin.checker.common.report.Colours;
import dev.pagetwin.checker.common.report.Table;
import dev.pagetwin.checker.common.result.Progress;
import dev.pagetwin.checker.linux.guest.calls.Capabilities;
import dev.pagetwin.checker.linux.guest.calls.Feature;
import dev.pagetwin.checker.linux.guest.observe.Behaviour;
import dev.pagetwin.checker.linux.guest.observe.PageState;
import dev.pagetwin.checker.linux.oracle.FeatureProbe;
import dev.pagetwin.checker.linux.oracle.Outcome;
import dev.pagetwin.checker.linux.oracle.Runner;
import dev.pagetwin.checker.linux.search.state.AddressSpace;
import dev.pagetwin.checker.linux.search.state.Dice;
import dev.pagetwin.checker.linux.search.state.Dimension;
import dev.pagetwin.checker.linux.search.state.Dimension.Value;
import dev.pagetwin.checker.linux.search.state.StartState;
import dev.pagetwin.checker.linux.search.state.State;
import dev.pagetwin.checker.linux.search.state.ValidStartStates;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * Makes the output of {@code pagetwin linux list states}.
 *
 * <p>A search on a kernel begins in <em>start states</em>. Each is a folio in some condition, described by one value
 * for each dimension, such as {@code backing=shared,folio=pmd}. Without a kernel, the list explains each value. With a
 * kernel, the list shows whether each requested condition really arises. For example, the kernel may refuse a request
 * for a THP.
 */
final class StateList {
    /** How many start states ask for a value, and in how many of them the pages really have it. */
    private static final class Counts {
        private int claimed;
        private int observed;
    }

    private StateList() {}

    /** Lists each value with its meaning, and the other values that it needs. */
    static Catalog constraints() {
        return Catalog.ofItems(
                Dimension.VALUES,
                StateList::linesOf,
                value -> new ValueJson(value.toString(), value.meaning(), isDefault(value), constraintLines(value)));
    }

    private static List<String> linesOf(Value value) {
        List<String> lines = new ArrayList<>();
        lines.add(value + (isDefault(value) ? " (default)" : ""));
        lines.add(value.meaning());
        lines.addAll(constraintLines(value));
        return lines;
    }

    private static boolean isDefault(Value value) {
        return StartState.DEFAULT.values().contains(value);
    }

    /** A line for each constraint of a value, with the condition under which it applies. */
    private static List<String> constraintLines(Value value) {
        return value.needs().stream()
                .map(need -> "needs " + String.join(" ", need.item())
                        + (need.guard().isEmpty() ? "" : " if " + String.join(" ", need.guard())))
                .toList();
    }

    /**
     * Builds enough start states on a kernel to cover all values, and lists the {@link Counts} of each value. A start
     * state that cannot be built is not named, because its failure may reveal a security bug.
     */
    static Catalog observed(Runner runner, Progress progress) {
        Capabilities kernel = FeatureProbe.features(runner);
        ValidStartStates validStarts = new ValidStartStates(kernel);
        List<StartState> starts = validStarts.covering(new Dice(/* seed= */ 1));
        List<Counts> countsByValueId =
                Stream.generate(Counts::new).limit(Dimension.VALUES.size()).toList();
        int built = 0;
        for (int i = 0; i < starts.size(); i++) {
            progress.at("building start states", i, starts.size());
            List<PageState> pages = buildAndReadPages(runner, kernel, starts.get(i));
            if (!pages.isEmpty()) {
                built++;
                countValues(starts.get(i), pages, countsByValueId);
            }
        }
        return tabulate(countsByValueId, validStarts, built + " of " + starts.size() + " start states were built");
    }

    /** Builds a start state and returns its pages, or none if it cannot be built. */
    private static List<PageState> buildAndReadPages(Runner runner, Capabilities kernel, StartState start) {
        AddressSpace space = AddressSpace.of(kernel, new State(start));
        if (space == null) {
            return List.of();
        }
        Program program =
                space.program(space.observation(/* withCounters= */ false)).followedBy(space.readBack());
        // The program pauses at its end. If it did not get that far, the state could not be built.
        Outcome outcome = runner.pauseAfter(null, program);
        return outcome.isPaused()
                ? Behaviour.of(program, outcome.trace(), /* first= */ 1, Map.of())
                        .pages()
                : List.of();
    }

    private static void countValues(StartState start, List<PageState> pages, List<Counts> countsByValueId) {
        for (Value value : start.values()) {
            if (start.countsAsTestOf(value)) {
                countsByValueId.get(value.id()).claimed++;
            }
        }
        for (Value value : start.confirmedBy(pages)) {
            if (start.countsAsTestOf(value) && isVisibleInPageStates(value)) {
                countsByValueId.get(value.id()).observed++;
            }
        }
    }

    private static boolean isVisibleInPageStates(Value value) {
        return !value.shows().isEmpty();
    }

    private static Catalog tabulate(List<Counts> countsByValueId, ValidStartStates validStarts, String lastLine) {
        // A heading that starts with ">" aligns its column to the right.
        Table table = new Table("value", ">claimed", ">observed", "note");
        List<ObservedJson> json = new ArrayList<>();
        for (Value value : Dimension.VALUES) {
            Counts counts = countsByValueId.get(value.id());
            Feature missing = validStarts.unsupported().get(value);
            boolean isClaimedButInvisible = counts.claimed > 0 && !isVisibleInPageStates(value);
            String note = "";
            if (missing != null) {
                note = "the kernel lacks " + missing;
            } else if (isClaimedButInvisible) {
                note = "page states cannot show it";
            } else if (counts.observed == 0) {
                note = "never arose";
            }
            table.row(value, counts.claimed, isClaimedButInvisible ? "-" : counts.observed, note);
            json.add(new ObservedJson(value.toString(), counts.claimed, counts.observed, note));
        }
        List<String> lines = new ArrayList<>(table.lines(Colours.PLAIN));
        lines.add(lastLine);
        return new Catalog(lines, json);
    }

    private record ValueJson(
            String value,
            String meaning,
            @SerializedName("default") boolean isDefault,
            List<String> constraints) {}

    private record ObservedJson(String value, int claimed, int observed, String note) {}
}
