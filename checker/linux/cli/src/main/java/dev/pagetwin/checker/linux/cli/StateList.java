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
 * <p>pagetwin searches a real kernel for bugs by making system calls on a folio that it has prepared. The condition of
 * that folio is called a <em>start state</em>. A start state is written as a list of <em>values</em>. For example,
 * {@code backing=shared,folio=pmd} has two values, and means a PMD-sized folio of shared memory.
 *
 * <p>If the user names no kernel, {@link #constraints} explains each value. Otherwise {@link #observed} sets up start
 * states on that kernel, and shows which values really arise. For example, the kernel may refuse a request for a THP.
 */
final class StateList {
    /** The counts of one value, which make a row of the table. */
    private static final class Counts {
        /** The number of start states that asked for the value. */
        private int claimed;

        /** The number of start states in which the kernel's report on the pages confirmed the value. */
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

    /** A line for each constraint of a value: "needs REQUIREMENT", or "needs REQUIREMENT if CONDITION". */
    private static List<String> constraintLines(Value value) {
        List<String> lines = new ArrayList<>();
        for (var need : value.needs()) {
            String requirement = String.join(" ", need.item());
            String condition = need.guard().isEmpty() ? "" : " if " + String.join(" ", need.guard());
            lines.add("needs " + requirement + condition);
        }
        return lines;
    }

    /**
     * Builds enough start states on a kernel to cover all values, and lists the {@link Counts} of each value. The
     * output does not say which start states could not be built, because such a failure may reveal a security bug.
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

    /** Builds a start state, and returns what the kernel reports about its pages. Empty if it cannot be built. */
    private static List<PageState> buildAndReadPages(Runner runner, Capabilities kernel, StartState start) {
        AddressSpace space = AddressSpace.of(kernel, new State(start));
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
        Behaviour reported = Behaviour.of(program, outcome.trace(), /* testedCall= */ 1, /* startCounters= */ Map.of());
        return reported.pages();
    }

    /** Adds a start state to the counts of its values. A value is skipped if its checks do not apply in this state. */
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

    /** Whether the value should have an effect on what the kernel reports about the pages. */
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
