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

/**
 * Makes the output of {@code pagetwin linux list states}.
 *
 * <p>pagetwin searches a real kernel for bugs by making system calls on a folio that it has prepared. The condition of
 * that folio is called a <em>start state</em>. A start state is written as a list of <em>values</em>. For example,
 * {@code backing=shared,folio=pmd} has two values, and means a PMD-sized folio of shared memory.
 *
 * <p>If the user names no kernel, {@link #describeValues} explains each value. Otherwise {@link #countValuesOnKernel}
 * sets up start states on that kernel, and shows which values really arise. For example, the kernel may refuse a
 * request for a THP.
 */
final class StateList {
    /** The counts of one value, which make a row of the table. */
    private static final class Counts {
        /** The number of start states that asked for the value. The output calls this "claimed". */
        private int requested;

        /** The number of start states in which the kernel's report on the pages confirmed the value. */
        private int observed;
    }

    /** Start states are chosen at random. A fixed seed gives the same choice in every run. */
    private static final int SEED = 1;

    private static final int FIRST_CALL = 1;

    private StateList() {}

    /** Lists each value with its meaning, and the other values that it needs. */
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

    /** A line for each constraint of a value: "needs REQUIREMENT", or "needs REQUIREMENT if CONDITION". */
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

    /**
     * Builds enough start states on a kernel to cover all values, and lists the {@link Counts} of each value. The
     * output does not say which start states could not be built, because such a failure may reveal a security bug.
     */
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

    /** Builds a start state, and returns what the kernel reports about its pages. Empty if it cannot be built. */
    private static List<PageState> buildAndReadPages(Runner runner, Capabilities capabilities, StartState start) {
        AddressSpace space = AddressSpace.of(capabilities, new State(start));
        if (space == null) {
            return List.of();
        }
        // The test program builds the start state, reports the states of the pages, and reads their contents back.
        Program buildAndReport = space.programFollowedBy(space.observationCalls(/* withVmasAndCounters= */ false));
        Program program = buildAndReport.followedBy(space.readBackCalls());
        // The program pauses at its end. If it did not get that far, the state could not be built.
        Outcome outcome = runner.pauseAfter(program);
        if (!outcome.isPaused()) {
            return List.of();
        }
        // Read what the whole program has reported. Only the pages matter here, and not the kernel's counters.
        Behaviour reported = Behaviour.of(program, outcome.trace(), FIRST_CALL, /* startCounters= */ Map.of());
        return reported.pages();
    }

    /**
     * Adds a start state to the counts of its values. A value is left out if this state hides its effect. For example,
     * a value that describes all pages of the folio cannot be confirmed in a state whose two halves differ.
     */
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
        // A heading that starts with ">" aligns its column to the right.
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
