package dev.pagetwin.checker.linux.oracle.conform;

import dev.pagetwin.checker.common.report.Colours;
import dev.pagetwin.checker.common.report.Table;
import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.common.text.Wrap;
import dev.pagetwin.spec.page.AbstractPage;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;

/** The result of a {@link Conformance} search. */
public record ConformanceReport(Conformance search, List<ModelLimit> limits) {
    /** This report for a search of only some spaces, which need not show every limit. */
    public ConformanceReport withoutUnseenLimits() {
        List<ModelLimit> seen = new ArrayList<>();
        for (ModelLimit limit : limits) {
            List<String> titles = limit.titles().stream()
                    .filter(title -> !mismatches(title).isEmpty())
                    .toList();
            if (!titles.isEmpty()) {
                seen.add(new ModelLimit(limit.reason(), titles));
            }
        }
        return new ConformanceReport(search, seen);
    }

    private List<String> listed() {
        return limits.stream().flatMap(limit -> limit.titles().stream()).toList();
    }

    /** The titles of the differences that no limit explains. */
    public List<String> unlisted() {
        List<String> titles = new ArrayList<>(search.mismatches.keySet());
        titles.removeAll(listed());
        return titles;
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
        Table spaces = new Table("space", ">followed", ">states", ">calls", ">depth", "exhausted");
        for (Conformance.Searched space : search.searched.values()) {
            long endStates = search.endStates(space.space());
            String followed = Math.min(endStates, Conformance.MAX_FOLLOWED) + " of " + endStates;
            spaces.row(
                    space.space(),
                    followed,
                    space.states(),
                    space.calls(),
                    space.depth(),
                    space.exhausted() ? "yes" : "no");
        }
        Table sides = new Table("of one page", ">Linux", ">model", ">only Linux", ">only model");
        addCounts(sides, "states", search.inLinux.states(), search.inModel.states());
        addCounts(sides, "changes", search.inLinux.changes(), search.inModel.changes());

        List<List<String>> paragraphs = new ArrayList<>(List.of(spaces.lines(colours), sides.lines(colours)));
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
                    (space, call) -> ends.add(space + " at " + call.type().text()));
            paragraphs.add(Wrap.words("cut short: ", String.join("; ", ends)));
        }
        limits.forEach(limit -> paragraphs.add(describe(limit)));
        unlisted().forEach(title -> paragraphs.add(describe(mismatches(title))));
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

    private List<String> describe(ModelLimit limit) {
        List<String> lines = new ArrayList<>(Wrap.words("limit: ", limit.reason()));
        for (String title : limit.titles()) {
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
