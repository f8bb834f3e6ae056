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
import dev.pagetwin.checker.linux.search.state.StartStates;
import dev.pagetwin.checker.linux.search.state.State;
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
    private StateList() {}

    /** Lists each value with its meaning, and the other values that it needs. */
    static Catalog constraints() {
        return Catalog.of(
                Dimension.VALUES,
                value -> Stream.concat(
                                Stream.of(value + (isDefault(value) ? " (default)" : ""), value.meaning()),
                                needs(value))
                        .toList(),
                value -> new ValueJson(
                        value.toString(),
                        value.meaning(),
                        isDefault(value),
                        needs(value).toList()));
    }

    private static boolean isDefault(Value value) {
        return StartState.DEFAULT.values().contains(value);
    }

    /** A line for each constraint of a value, with the condition under which it applies. */
    private static Stream<String> needs(Value value) {
        return value.needs().stream()
                .map(need -> "needs " + String.join(" ", need.item())
                        + (need.guard().isEmpty() ? "" : " if " + String.join(" ", need.guard())));
    }

    /**
     * Builds enough start states on a kernel to cover all values. For each value, two numbers are printed. "Claimed"
     * counts the start states that ask for the value. "Observed" counts the start states whose pages really have it. A
     * start state that cannot be built is not named, because its failure may reveal a security bug.
     */
    static Catalog observed(Runner runner, Progress progress) {
        Capabilities kernel = FeatureProbe.features(runner);
        StartStates validStarts = new StartStates(kernel);
        List<StartState> starts = validStarts.covering(new Dice(/* seed= */ 1));
        // Both arrays are indexed by the id of a value.
        int[] claimed = new int[Dimension.VALUES.size()];
        int[] observed = new int[claimed.length];
        int built = 0;
        for (int i = 0; i < starts.size(); i++) {
            progress.at("building start states", i, starts.size());
            StartState start = starts.get(i);
            List<PageState> pages = buildAndReadPages(runner, kernel, start);
            if (!pages.isEmpty()) {
                built++;
                // value.shows() is what the pages look like if they have the value. It is empty if that cannot be seen.
                start.values().stream().filter(start::tests).forEach(value -> claimed[value.id()]++);
                start.confirmedBy(pages).stream()
                        .filter(value -> start.tests(value) && !value.shows().isEmpty())
                        .forEach(value -> observed[value.id()]++);
            }
        }
        // A heading that starts with ">" aligns its column to the right.
        Table table = new Table("value", ">claimed", ">observed", "note");
        List<ObservedJson> json = new ArrayList<>();
        for (Value value : Dimension.VALUES) {
            int claims = claimed[value.id()];
            int seen = observed[value.id()];
            Feature missing = validStarts.unsupported().get(value);
            boolean invisible = claims > 0 && value.shows().isEmpty();
            String note = "";
            if (missing != null) {
                note = "the kernel lacks " + missing;
            } else if (invisible) {
                note = "page states cannot show it";
            } else if (seen == 0) {
                note = "never arose";
            }
            table.row(value, claims, invisible ? "-" : seen, note);
            json.add(new ObservedJson(value.toString(), claims, seen, note));
        }
        List<String> lines = new ArrayList<>(table.lines(Colours.PLAIN));
        lines.add(built + " of " + starts.size() + " start states were built");
        return new Catalog(lines, json);
    }

    /** Builds a start state and returns its pages, or none if it cannot be built. */
    private static List<PageState> buildAndReadPages(Runner runner, Capabilities kernel, StartState start) {
        AddressSpace space = AddressSpace.of(kernel, new State(start));
        if (space == null) {
            return List.of();
        }
        Program program =
                space.program(space.observation(/* withCounters= */ false)).then(space.readBack());
        // The program pauses at its end. If it did not get that far, the state could not be built.
        Outcome outcome = runner.pauseAfter(null, program);
        return outcome.paused()
                ? Behaviour.of(program, outcome.trace(), /* first= */ 1, Map.of())
                        .pages()
                : List.of();
    }

    private record ValueJson(
            String value,
            String meaning,
            @SerializedName("default") boolean isDefault,
            List<String> constraints) {}

    private record ObservedJson(String value, int claimed, int observed, String note) {}
}
