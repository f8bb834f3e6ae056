package dev.pagetwin.checker.linux.oracle.conform;

import dev.pagetwin.checker.common.report.Colours;
import dev.pagetwin.checker.common.report.Table;
import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.common.text.Wrap;
import dev.pagetwin.checker.litmus.plan.PlanLimit;
import dev.pagetwin.checker.litmus.run.ModelLimit;
import dev.pagetwin.checker.model.script.page.PageSummary;
import dev.pagetwin.spec.preset.LinuxRelease;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;

/**
 * The report of a {@link Conformance} search. Similar mismatches share a title, and a {@link ModelLimit} lists the
 * titles that it explains. A title needs attention if no limit explains it, or if Linux no longer shows it.
 */
public record ConformanceReport(ConformanceResults results, Map<ModelLimit, List<String>> titlesByLimit) {
    public static ConformanceReport of(Conformance search, LinuxRelease release) {
        Map<ModelLimit, List<String>> titlesByLimit = new LinkedHashMap<>();
        ModelLimit.ALL.forEach(limit -> titlesByLimit.put(limit, limit.titlesOn(release)));
        titlesByLimit.values().removeIf(List::isEmpty);
        return new ConformanceReport(search.results(), titlesByLimit);
    }

    /** No title is stale in this copy, because a workload that was left out might have shown it. */
    public ConformanceReport forPartialRun() {
        Map<ModelLimit, List<String>> seen = new LinkedHashMap<>(titlesByLimit);
        seen.replaceAll((_, titles) -> titles.stream().filter(this::wasSeen).toList());
        seen.values().removeIf(List::isEmpty);
        return new ConformanceReport(results, seen);
    }

    public List<String> unexplainedTitles() {
        return results.mismatches.keySet().stream()
                .filter(title -> !unexplainedMismatches(title).isEmpty())
                .toList();
    }

    private List<Mismatch> unexplainedMismatches(String title) {
        return mismatchesTitled(title).stream()
                .filter(mismatch -> !isExplained(title, mismatch))
                .toList();
    }

    private boolean isExplained(String title, Mismatch mismatch) {
        for (Map.Entry<ModelLimit, List<String>> entry : titlesByLimit.entrySet()) {
            if (entry.getValue().contains(title) && !wentUnnoticed(entry.getKey(), mismatch)) {
                return true;
            }
        }
        return false;
    }

    /**
     * If the model has not noticed a limit, a user would trust its wrong result. A limit without a name need not be
     * noticed, since tests that would run into it are skipped.
     */
    private static boolean wentUnnoticed(ModelLimit limit, Mismatch mismatch) {
        PlanLimit name = limit.name();
        return name != null && !mismatch.limitsMet().contains(name);
    }

    public List<String> staleTitles() {
        return titlesByLimit.values().stream()
                .flatMap(List::stream)
                .filter(title -> !results.mismatches.containsKey(title))
                .toList();
    }

    public int comparedCalls() {
        return results.sizeByWorkload.values().stream()
                .mapToInt(ConformanceResults.SearchSize::calls)
                .sum();
    }

    public int differingCalls() {
        return results.mismatches.values().stream().mapToInt(List::size).sum();
    }

    public List<String> stateLines() {
        Map<String, String> labelByState = new TreeMap<>();
        results.inModel.states().forEach(state -> labelByState.put(state.toString(), "model  "));
        for (PageSummary state : results.inLinux.states()) {
            labelByState.put(state.toString(), results.inModel.states().contains(state) ? "both   " : "Linux  ");
        }
        List<String> lines = new ArrayList<>();
        labelByState.forEach((state, label) -> lines.add(label + state));
        lines.add("");
        return lines;
    }

    public List<String> lines(Colours colours) {
        List<List<String>> paragraphs = new ConformanceExtent(results).paragraphs(colours);
        titlesByLimit.forEach((limit, titles) -> paragraphs.add(describeLimit(limit, titles)));
        unexplainedTitles().forEach(title -> paragraphs.add(describeUnexplained(unexplainedMismatches(title))));
        List<String> lines = new ArrayList<>();
        for (List<String> paragraph : paragraphs) {
            lines.addAll(paragraph);
            lines.add("");
        }
        return lines;
    }

    private boolean wasSeen(String title) {
        return !mismatchesTitled(title).isEmpty();
    }

    private List<Mismatch> mismatchesTitled(String title) {
        return results.mismatches.getOrDefault(title, List.of());
    }

    private List<String> describeLimit(ModelLimit limit, List<String> titles) {
        List<String> lines = new ArrayList<>(Wrap.words("limit: ", limit.difference() + " " + limit.reason()));
        for (String title : titles) {
            int calls = mismatchesTitled(title).size();
            String frequency = calls == 0 ? "stale: not seen" : Phrases.count(calls, "call");
            lines.addAll(Wrap.words("  ", title + " (" + frequency + ")"));
        }
        return lines;
    }

    private static List<String> describeUnexplained(List<Mismatch> alike) {
        Mismatch shortest = Collections.min(
                alike,
                Comparator.comparingInt(mismatch -> mismatch.program().calls().size()));
        List<String> lines = new ArrayList<>();
        lines.add("difference: " + shortest.title() + " (" + Phrases.count(alike.size(), "call") + ")");
        // If Linux has failed, only the title is printed: the calls may reproduce a security bug of a released kernel.
        if (shortest instanceof PageMismatch page) {
            lines.addAll(Wrap.words("  calls      ", page.program().toString().replace("\n", "; ")));
            lines.addAll(Wrap.words(
                    "  " + page.address() + " before  ", page.before().toString()));
            lines.addAll(Wrap.words("  Linux      ", page.linux().toString()));
            lines.addAll(Wrap.words("  model      ", Objects.toString(page.model(), "no result")));
        }
        return lines;
    }

    /**
     * The first part of a {@link ConformanceReport}: how much was compared, and what was left out. To follow a state is
     * to try every possible call in it, which the text calls {@code any}.
     */
    private static final class ConformanceExtent {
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
}
