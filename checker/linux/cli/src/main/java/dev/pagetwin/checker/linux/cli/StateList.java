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
import dev.pagetwin.checker.linux.search.state.Dimension.Guarded;
import dev.pagetwin.checker.linux.search.state.Dimension.Value;
import dev.pagetwin.checker.linux.search.state.StartState;
import dev.pagetwin.checker.linux.search.state.State;
import dev.pagetwin.checker.linux.search.state.ValidStartStates;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Builds {@code linux list states}. With a kernel, it shows which values really arise: a THP may be refused. */
final class StateList {
    private static final class Counts {
        /** How many start states asked for the value. The output calls this "claimed". */
        private int requested;

        private int observed;
    }

    /** Fixed, so that every run chooses the same start states. */
    private static final int SEED = 1;

    private static final int FIRST_CALL = 1;

    private StateList() {}

    static Catalog describeValues() {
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

    private static List<String> constraintLines(Value value) {
        List<String> lines = new ArrayList<>();
        for (Guarded<List<String>> need : value.needs()) {
            List<String> requirements = need.item();
            List<String> conditions = need.guard();
            String ifClause = conditions.isEmpty() ? "" : " if " + String.join(" ", conditions);
            lines.add("needs " + String.join(" ", requirements) + ifClause);
        }
        return lines;
    }

    /** The output does not say which start states could not be built, because that may reveal a security bug. */
    static Catalog countValuesOnKernel(Runner runner, Progress progress) {
        Capabilities capabilities = FeatureProbe.features(runner);
        ValidStartStates validStarts = new ValidStartStates(capabilities);
        Dice random = new Dice(SEED);
        List<StartState> starts = validStarts.covering(random);
        Map<Integer, Counts> countsByValueId = new HashMap<>();
        int built = 0;
        for (int i = 0; i < starts.size(); i++) {
            progress.at("building start states", i, starts.size());
            List<PageState> pages = buildAndReadPages(runner, capabilities, starts.get(i));
            if (!pages.isEmpty()) {
                built++;
                countValues(starts.get(i), pages, countsByValueId);
            }
        }
        return tabulate(countsByValueId, validStarts, built + " of " + starts.size() + " start states were built");
    }

    /** Empty if the state cannot be built. */
    private static List<PageState> buildAndReadPages(Runner runner, Capabilities capabilities, StartState start) {
        AddressSpace space = AddressSpace.of(capabilities, new State(start));
        if (space == null) {
            return List.of();
        }
        Program buildAndReport = space.programFollowedBy(space.observationCalls(/* withVmasAndCounters= */ false));
        Program program = buildAndReport.followedBy(space.readBackCalls());
        // The program pauses at its end, unless the state could not be built.
        Outcome outcome = runner.pauseAfter(program);
        if (!outcome.isPaused()) {
            return List.of();
        }
        Behaviour reported = Behaviour.of(program, outcome.trace(), FIRST_CALL, /* startCounters= */ Map.of());
        return reported.pages();
    }

    /** Skips a value whose effect this state hides, such as one about all pages in a folio whose halves differ. */
    private static void countValues(StartState start, List<PageState> pages, Map<Integer, Counts> countsByValueId) {
        for (Value value : start.values()) {
            if (start.countsAsTestOf(value)) {
                countsOf(value, countsByValueId).requested++;
            }
        }
        for (Value value : start.confirmedBy(pages)) {
            if (start.countsAsTestOf(value) && isVisibleInPageStates(value)) {
                countsOf(value, countsByValueId).observed++;
            }
        }
    }

    private static Counts countsOf(Value value, Map<Integer, Counts> countsByValueId) {
        return countsByValueId.computeIfAbsent(value.id(), _ -> new Counts());
    }

    /**
     * Whether the value has a "shows" line in dimensions.txt, which says what the kernel must report about the pages.
     */
    private static boolean isVisibleInPageStates(Value value) {
        return !value.shows().isEmpty();
    }

    private static Catalog tabulate(
            Map<Integer, Counts> countsByValueId, ValidStartStates validStarts, String lastLine) {
        Table table = new Table("value", ">claimed", ">observed", "note");
        List<ObservedJson> json = new ArrayList<>();
        for (Value value : Dimension.VALUES) {
            Counts counts = countsOf(value, countsByValueId);
            Feature missing = validStarts.unsupported().get(value);
            boolean isRequestedButInvisible = counts.requested > 0 && !isVisibleInPageStates(value);
            String note = "";
            if (missing != null) {
                note = "the kernel lacks " + missing;
            } else if (isRequestedButInvisible) {
                note = "page states cannot show it";
            } else if (counts.observed == 0) {
                note = "never arose";
            }
            table.row(value, counts.requested, isRequestedButInvisible ? "-" : counts.observed, note);
            json.add(new ObservedJson(value.toString(), counts.requested, counts.observed, note));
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
