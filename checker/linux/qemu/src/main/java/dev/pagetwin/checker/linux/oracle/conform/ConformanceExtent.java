package dev.pagetwin.checker.linux.oracle.conform;

import dev.pagetwin.checker.common.report.Colours;
import dev.pagetwin.checker.common.report.Table;
import dev.pagetwin.checker.common.text.Wrap;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/**
 * The first part of a {@link ConformanceReport}: how much was compared, and what was left out. To follow a state is to
 * try every possible call in it, which the text calls {@code any}.
 */
final class ConformanceExtent {
    private final ConformanceResults results;

    ConformanceExtent(ConformanceResults results) {
        this.results = results;
    }

    /** The caller may add to the list. */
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

    private Table workloadTable() {
        Table table = new Table("workload", ">followed", ">states", ">calls", ">depth", "exhausted");
        for (ConformanceResults.SearchSize size : results.sizeByWorkload.values()) {
            long endStates = results.countEndStates(size.workload());
            String followed = Math.min(endStates, Conformance.MAX_END_STATES_SEARCHED) + " of " + endStates;
            String exhausted = size.isExhausted() ? "yes" : "no";
            table.row(size.workload(), followed, size.states(), size.calls(), size.depth(), exhausted);
        }
        return table;
    }

    private Table comparisonTable() {
        Table table = new Table("of one page", ">Linux", ">model", ">only Linux", ">only model");
        addCounts(table, "states", results.inLinux.states(), results.inModel.states());
        addCounts(table, "changes", results.inLinux.changes(), results.inModel.changes());
        return table;
    }

    private static <T extends Record> void addCounts(Table table, String name, Set<T> linux, Set<T> model) {
        long inBoth = linux.stream().filter(model::contains).count();
        table.row(name, linux.size(), model.size(), linux.size() - inBoth, model.size() - inBoth);
    }
}
