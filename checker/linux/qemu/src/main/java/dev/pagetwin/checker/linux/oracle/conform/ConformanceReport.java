package dev.pagetwin.checker.linux.oracle.conform;

import dev.pagetwin.checker.common.report.Colours;
import dev.pagetwin.checker.common.report.Table;
import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.common.text.Wrap;
import dev.pagetwin.checker.litmus.plan.PlanLimit;
import dev.pagetwin.checker.litmus.run.ModelLimit;
import dev.pagetwin.checker.model.script.page.AbstractPage;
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
 * The result of a {@link Conformance} search.
 *
 * @param limits the titles that each limit explains
 */
public record ConformanceReport(Conformance search, Map<ModelLimit, List<String>> limits) {
    /** The report for a release, with each limit that has titles there. */
    public static ConformanceReport of(Conformance search, LinuxRelease release) {
        Map<ModelLimit, List<String>> limits = new LinkedHashMap<>();
        ModelLimit.ALL.forEach(limit -> limits.put(limit, limit.titlesOn(release)));
        limits.values().removeIf(List::isEmpty);
        return new ConformanceReport(search, limits);
    }

    /** This report for a search of only some workloads, which need not show every limit. */
    public ConformanceReport withoutUnseenLimits() {
        Map<ModelLimit, List<String>> seen = new LinkedHashMap<>(limits);
        seen.replaceAll((limit, titles) ->
                titles.stream().filter(title -> !mismatches(title).isEmpty()).toList());
        seen.values().removeIf(List::isEmpty);
        return new ConformanceReport(search, seen);
    }

    private List<String> listed() {
        return limits.values().stream().flatMap(List::stream).toList();
    }

    /** The titles of the differences that no limit explains. */
    public List<String> unlisted() {
        return search.mismatches.keySet().stream()
                .filter(title -> !unexplained(title).isEmpty())
                .toList();
    }

    /** A limit explains a mismatch only if the model has met it, since {@code run} would otherwise give no warning. */
    private List<Mismatch> unexplained(String title) {
        List<Mismatch> left = new ArrayList<>(mismatches(title));
        limits.forEach((limit, titles) -> {
            PlanLimit name = limit.name();
            if (titles.contains(title)) {
                left.removeIf(mismatch -> name == null || mismatch.limitsMet().contains(name));
            }
        });
        return left;
    }

    /** The titles among the limits that Linux did not show. */
    public List<String> stale() {
        return listed().stream()
                .filter(title -> !search.mismatches.containsKey(title))
                .toList();
    }

    /** The number of calls that were compared. */
    public int calls() {
        return search.searched.values().stream()
                .mapToInt(Conformance.Searched::calls)
                .sum();
    }

    public int differingCalls() {
        return search.mismatches.values().stream().mapToInt(List::size).sum();
    }

    /** Every page state that either side has shown, one in a line. */
    public List<String> states() {
        Map<String, String> sides = new TreeMap<>();
        search.inModel.states().forEach(state -> sides.put(state.toString(), "model  "));
        for (AbstractPage state : search.inLinux.states()) {
            sides.put(state.toString(), search.inModel.states().contains(state) ? "both   " : "Linux  ");
        }
        List<String> lines = new ArrayList<>();
        sides.forEach((state, side) -> lines.add(side + state));
        lines.add("");
        return lines;
    }

    /** What was searched, how much each side has shown, and each difference. */
    public List<String> lines(Colours colours) {
        Table workloads = new Table("workload", ">followed", ">states", ">calls", ">depth", "exhausted");
        for (Conformance.Searched workload : search.searched.values()) {
            long endStates = search.endStates(workload.workload());
            String followed = Math.min(endStates, Conformance.MAX_FOLLOWED) + " of " + endStates;
            workloads.row(
                    workload.workload(),
                    followed,
                    workload.states(),
                    workload.calls(),
                    workload.depth(),
                    workload.exhausted() ? "yes" : "no");
        }
        Table sides = new Table("of one page", ">Linux", ">model", ">only Linux", ">only model");
        addCounts(sides, "states", search.inLinux.states(), search.inModel.states());
        addCounts(sides, "changes", search.inLinux.changes(), search.inModel.changes());

        List<List<String>> paragraphs = new ArrayList<>(List.of(workloads.lines(colours), sides.lines(colours)));
        paragraphs.add(Wrap.words(
                "followed: ",
                "the distinct end states of a litmus test that any has followed, at most " + Conformance.MAX_FOLLOWED
                        + ". A case that is cut short has none."));
        if (!search.lacking.isEmpty()) {
            paragraphs.add(Wrap.words("not modelled: ", String.join("; ", search.lacking)));
        }
        if (!search.cutShort.isEmpty()) {
            List<String> ends = new ArrayList<>();
            search.cutShort.forEach(
                    (workload, call) -> ends.add(workload + " at " + call.type().text()));
            paragraphs.add(Wrap.words("cut short: ", String.join("; ", ends)));
        }
        limits.forEach((limit, titles) -> paragraphs.add(describe(limit, titles)));
        unlisted().forEach(title -> paragraphs.add(describe(unexplained(title))));
        List<String> lines = new ArrayList<>();
        for (List<String> paragraph : paragraphs) {
            lines.addAll(paragraph);
            lines.add("");
        }
        return lines;
    }

    private static <T extends Record> void addCounts(Table table, String name, Set<T> linux, Set<T> model) {
        long inBoth = linux.stream().filter(model::contains).count();
        table.row(name, linux.size(), model.size(), linux.size() - inBoth, model.size() - inBoth);
    }

    private List<Mismatch> mismatches(String title) {
        return search.mismatches.getOrDefault(title, List.of());
    }

    private List<String> describe(ModelLimit limit, List<String> titles) {
        List<String> lines = new ArrayList<>(Wrap.words("limit: ", limit.difference() + " " + limit.reason()));
        for (String title : titles) {
            int calls = mismatches(title).size();
            lines.addAll(Wrap.words(
                    "  ", title + " (" + (calls == 0 ? "stale: not seen" : Phrases.count(calls, "call")) + ")"));
        }
        return lines;
    }

    private static List<String> describe(List<Mismatch> alike) {
        Mismatch shortest = Collections.min(
                alike,
                Comparator.comparingInt(mismatch -> mismatch.program().calls().size()));
        List<String> lines = new ArrayList<>();
        lines.add("difference: " + shortest.title() + " (" + Phrases.count(alike.size(), "call") + ")");
        if (!shortest.failure().isEmpty()) {
            // The calls may reproduce a security bug of a released kernel.
            return lines;
        }
        lines.addAll(Wrap.words("  calls      ", shortest.program().toString().replace("\n", "; ")));
        lines.addAll(Wrap.words(
                "  " + shortest.address() + " before  ", shortest.before().toString()));
        lines.addAll(Wrap.words("  Linux      ", shortest.linux().toString()));
        lines.addAll(Wrap.words("  model      ", Objects.toString(shortest.model(), "no result")));
        return lines;
    }
}
