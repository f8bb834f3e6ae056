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

/** {@code pagetwin linux list states}. */
final class StateList {
    private StateList() {}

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

    private static Stream<String> needs(Value value) {
        return value.needs().stream()
                .map(need -> "needs " + String.join(" ", need.item())
                        + (need.guard().isEmpty() ? "" : " if " + String.join(" ", need.guard())));
    }

    /** Builds the covering start states. One that fails may show a security bug, so it is only counted. */
    static Catalog observed(Runner runner, Progress progress) {
        Capabilities kernel = FeatureProbe.features(runner);
        StartStates valid = new StartStates(kernel);
        List<StartState> starts = valid.covering(new Dice(1));
        int[] claimed = new int[Dimension.VALUES.size()];
        int[] observed = new int[claimed.length];
        int built = 0;
        for (int i = 0; i < starts.size(); i++) {
            progress.at("building start states", i, starts.size());
            StartState start = starts.get(i);
            List<PageState> pages = pages(runner, kernel, start);
            if (!pages.isEmpty()) {
                built++;
                start.values().stream().filter(start::tests).forEach(value -> claimed[value.id()]++);
                start.confirmedBy(pages).stream()
                        .filter(value -> start.tests(value) && !value.shows().isEmpty())
                        .forEach(value -> observed[value.id()]++);
            }
        }
        Table table = new Table("value", ">claimed", ">observed", "note");
        List<ObservedJson> json = new ArrayList<>();
        for (Value value : Dimension.VALUES) {
            int claims = claimed[value.id()];
            int seen = observed[value.id()];
            Feature missing = valid.unsupported().get(value);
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
    private static List<PageState> pages(Runner runner, Capabilities kernel, StartState start) {
        AddressSpace space = AddressSpace.of(kernel, new State(start));
        if (space == null) {
            return List.of();
        }
        Program program =
                space.program(space.observation(/* withCounters= */ false)).then(space.readBack());
        Outcome outcome = runner.pauseAfter(null, program);
        return outcome.paused()
                ? Behaviour.of(program, outcome.trace(), 1, Map.of()).pages()
                : List.of();
    }

    private record ValueJson(
            String value,
            String meaning,
            @SerializedName("default") boolean isDefault,
            List<String> constraints) {}

    private record ObservedJson(String value, int claimed, int observed, String note) {}
}
