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
 * The report of a {@link Conformance} search: how much was compared, and where Linux and the model differ.
 *
 * <p>Mismatches are grouped by their {@linkplain Mismatch#title title}. A {@link ModelLimit} is a known difference
 * between the model and Linux, and lists the titles that it explains. Two things need attention: a mismatch that no
 * limit explains ({@link #unlisted}), and a listed title that Linux no longer shows ({@link #stale}).
 *
 * @param limits the titles that each limit explains
 */
public record ConformanceReport(Conformance search, Map<ModelLimit, List<String>> limits) {
    /** The report for a kernel of some release, with the limits that apply to that release. */
    public static ConformanceReport of(Conformance search, LinuxRelease release) {
        Map<ModelLimit, List<String>> limits = new LinkedHashMap<>();
        ModelLimit.ALL.forEach(limit -> limits.put(limit, limit.titlesOn(release)));
        limits.values().removeIf(List::isEmpty);
        return new ConformanceReport(search, limits);
    }

    /**
     * Returns this report without the listed titles that Linux has not shown. Use it after a search of only some
     * workloads, where an unseen title does not mean that its limit is stale.
     */
    public ConformanceReport withoutUnseenLimits() {
        Map<ModelLimit, List<String>> seen = new LinkedHashMap<>(limits);
        seen.replaceAll((limit, titles) ->
                titles.stream().filter(title -> !mismatches(title).isEmpty()).toList());
        seen.values().removeIf(List::isEmpty);
        return new ConformanceReport(search, seen);
    }

    /** The titles that any limit explains. */
    private List<String> listed() {
        return limits.values().stream().flatMap(List::stream).toList();
    }

    /** The titles of the differences that no limit explains. */
    public List<String> unlisted() {
        return search.mismatches.keySet().stream()
                .filter(title -> !unexplained(title).isEmpty())
                .toList();
    }

    /**
     * The mismatches with this title that no limit explains.
     *
     * <p>Some limits have a {@link PlanLimit}, which the model reports whenever a call runs into it. A limit of this
     * kind explains a mismatch only if the model has reported it during the calls of that mismatch. Otherwise
     * {@code pagetwin linux run} would give the user no warning of the difference.
     */
    private List<Mismatch> unexplained(String title) {
        List<Mismatch> left = new ArrayList<>(mismatches(title));
        limits.forEach((limit, titles) -> {
            // Null if the model never reports this limit. Then the limit explains every mismatch with its titles.
            PlanLimit reported = limit.name();
            if (titles.contains(title)) {
                left.removeIf(
                        mismatch -> reported == null || mismatch.limitsMet().contains(reported));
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

    /** The number of calls after which Linux and the model have differed. */
    public int differingCalls() {
        return search.mismatches.values().stream().mapToInt(List::size).sum();
    }

    /** A line for each page state that was seen, which says whether Linux, the model or both have shown it. */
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
        List<List<String>> paragraphs = new ArrayList<>();
        paragraphs.add(workloadTable().lines(colours));
        paragraphs.add(comparisonTable().lines(colours));
        // Here "any" is the litmus test's keyword for every possible call.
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

    /** The size of the search for each workload. */
    private Table workloadTable() {
        // A ">" aligns a column to the right.
        Table table = new Table("workload", ">followed", ">states", ">calls", ">depth", "exhausted");
        for (Conformance.Searched workload : search.searched.values()) {
            long endStates = search.endStates(workload.workload());
            String followed = Math.min(endStates, Conformance.MAX_FOLLOWED) + " of " + endStates;
            String exhausted = workload.exhausted() ? "yes" : "no";
            table.row(workload.workload(), followed, workload.states(), workload.calls(), workload.depth(), exhausted);
        }
        return table;
    }

    /** How many states and changes of a page each side has shown. */
    private Table comparisonTable() {
        Table table = new Table("of one page", ">Linux", ">model", ">only Linux", ">only model");
        addCounts(table, "states", search.inLinux.states(), search.inModel.states());
        addCounts(table, "changes", search.inLinux.changes(), search.inModel.changes());
        return table;
    }

    /** Adds a row with the size of each set, and the number of its elements that the other set lacks. */
    private static <T extends Record> void addCounts(Table table, String name, Set<T> linux, Set<T> model) {
        long inBoth = linux.stream().filter(model::contains).count();
        table.row(name, linux.size(), model.size(), linux.size() - inBoth, model.size() - inBoth);
    }

    private List<Mismatch> mismatches(String title) {
        return search.mismatches.getOrDefault(title, List.of());
    }

    /** The paragraph for a limit, with the number of calls for each of its titles. */
    private List<String> describe(ModelLimit limit, List<String> titles) {
        List<String> lines = new ArrayList<>(Wrap.words("limit: ", limit.difference() + " " + limit.reason()));
        for (String title : titles) {
            int calls = mismatches(title).size();
            lines.addAll(Wrap.words(
                    "  ", title + " (" + (calls == 0 ? "stale: not seen" : Phrases.count(calls, "call")) + ")"));
        }
        return lines;
    }

    /** The paragraph for unexplained mismatches with one title, which shows the mismatch with the shortest program. */
    private static List<String> describe(List<Mismatch> alike) {
        Mismatch shortest = Collections.min(
                alike,
                Comparator.comparingInt(mismatch -> mismatch.program().calls().size()));
        List<String> lines = new ArrayList<>();
        lines.add("difference: " + shortest.title() + " (" + Phrases.count(alike.size(), "call") + ")");
        if (!shortest.failure().isEmpty()) {
            // Linux has failed a check. The calls are not printed, since they may reproduce a security bug of a
            // released kernel.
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
