package dev.pagetwin.checker.linux.oracle.conform;

import dev.pagetwin.checker.common.report.Colours;
import dev.pagetwin.checker.common.report.Table;
import dev.pagetwin.checker.common.text.Wrap;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/**
 * Writes the first part of a {@link ConformanceReport}: how much of Linux was compared with the model, and what had to
 * be left out.
 *
 * <p>Each row of the first table is a workload, which begins with a fixed list of calls, its <i>start</i>. A litmus
 * test (a short test program with several cases) also gets one row, but can have many starts. These starts can end
 * in many different states, and the search <i>follows</i> only the first few of them. To follow a state is to try every
 * possible call in it. The printed text calls that {@code any}, after the keyword of litmus tests.
 */
final class ConformanceExtent {
    private final ConformanceResults results;

    ConformanceExtent(ConformanceResults results) {
        this.results = results;
    }

    /** Returns the paragraphs, each as its lines, in a list to which the caller may add. */
    List<List<String>> paragraphs(Colours colours) {
        List<List<String>> paragraphs = new ArrayList<>();
        paragraphs.add(workloadTable().lines(colours));
        paragraphs.add(comparisonTable().lines(colours));
        paragraphs.add(Wrap.words(
                "followed: ",
                "the distinct end states of a litmus test that any has followed, at most "
                        + Conformance.MAX_END_STATES_SEARCHED + ". A case that is cut short has none."));
        if (!results.missingFeatures.isEmpty()) {
            paragraphs.add(Wrap.words("not modelled: ", String.join("; ", results.missingFeatures)));
        }
        if (!results.callThatEndedStart.isEmpty()) {
            // The workloads whose start could not be compared to its end.
            List<String> stops = new ArrayList<>();
            results.callThatEndedStart.forEach((workload, call) ->
                    stops.add(workload + " at " + call.type().text()));
            paragraphs.add(Wrap.words("cut short: ", String.join("; ", stops)));
        }
        return paragraphs;
    }

    /**
     * The size of the search for each workload. A search is <i>exhausted</i> if its last calls have led to no new
     * state.
     */
    private Table workloadTable() {
        // A ">" aligns a column to the right.
        Table table = new Table("workload", ">followed", ">states", ">calls", ">depth", "exhausted");
        for (ConformanceResults.SearchSize size : results.sizeByWorkload.values()) {
            long endStates = results.countEndStates(size.workload());
            String followed = Math.min(endStates, Conformance.MAX_END_STATES_SEARCHED) + " of " + endStates;
            String exhausted = size.isExhausted() ? "yes" : "no";
            table.row(size.workload(), followed, size.states(), size.calls(), size.depth(), exhausted);
        }
        return table;
    }

    /** How many distinct states of a single page, and changes between them, were seen on Linux and in the model. */
    private Table comparisonTable() {
        Table table = new Table("of one page", ">Linux", ">model", ">only Linux", ">only model");
        addCounts(table, "states", results.inLinux.states(), results.inModel.states());
        addCounts(table, "changes", results.inLinux.changes(), results.inModel.changes());
        return table;
    }

    /** Adds a row with the size of each set, and the number of its elements that the other set lacks. */
    private static <T extends Record> void addCounts(Table table, String name, Set<T> linux, Set<T> model) {
        long inBoth = linux.stream().filter(model::contains).count();
        table.row(name, linux.size(), model.size(), linux.size() - inBoth, model.size() - inBoth);
    }
}
