package dev.pagetwin.checker.linux.oracle.conform;

import dev.pagetwin.checker.common.report.Colours;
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
import java.util.TreeMap;

/**
 * The report of a {@link Conformance} search: how much was compared, and where Linux and the model differ.
 *
 * <p>A <i>mismatch</i> is a call after which Linux and the model differ. Similar mismatches share a
 * {@linkplain Mismatch#title title}. For example, {@code load on swap-entry no-folio: +writable -read-only} says that a
 * load from a swapped-out page has left the PTE writable on Linux, but read-only in the model.
 *
 * <p>A <i>limit</i> ({@link ModelLimit}) is a known shortcoming of the model, and lists the titles that it explains.
 * Two kinds of title need attention: {@link #unexplainedTitles}, which no limit explains, and {@link #staleTitles},
 * which a limit lists although Linux no longer shows them.
 *
 * @param titlesByLimit the titles that each limit explains
 */
public record ConformanceReport(ConformanceResults results, Map<ModelLimit, List<String>> titlesByLimit) {
    /** The report for a kernel of some release, with the limits that apply to that release. */
    public static ConformanceReport of(Conformance search, LinuxRelease release) {
        Map<ModelLimit, List<String>> titlesByLimit = new LinkedHashMap<>();
        ModelLimit.ALL.forEach(limit -> titlesByLimit.put(limit, limit.titlesOn(release)));
        titlesByLimit.values().removeIf(List::isEmpty);
        return new ConformanceReport(search.results(), titlesByLimit);
    }

    /**
     * Returns a copy in which each limit lists only the titles that were seen, so that no title is stale. Use it if
     * only some workloads (sets of calls to compare) have run: a workload that was left out might have shown the title.
     */
    public ConformanceReport forPartialRun() {
        Map<ModelLimit, List<String>> seen = new LinkedHashMap<>(titlesByLimit);
        seen.replaceAll((_, titles) -> titles.stream().filter(this::wasSeen).toList());
        seen.values().removeIf(List::isEmpty);
        return new ConformanceReport(results, seen);
    }

    /** The titles of the mismatches that no limit explains. */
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

    /** A mismatch is explained if a limit lists its title, and the model has noticed that limit where it could. */
    private boolean isExplained(String title, Mismatch mismatch) {
        for (Map.Entry<ModelLimit, List<String>> entry : titlesByLimit.entrySet()) {
            if (entry.getValue().contains(title) && !wentUnnoticed(entry.getKey(), mismatch)) {
                return true;
            }
        }
        return false;
    }

    /**
     * Whether the model should have noticed a limit during the calls of a mismatch, and did not. A user would then
     * trust the model's wrong result. The model notices a limit by recording its name. It need not notice a limit
     * without a name, since tests that would run into such a limit are skipped.
     */
    private static boolean wentUnnoticed(ModelLimit limit, Mismatch mismatch) {
        PlanLimit name = limit.name();
        return name != null && !mismatch.limitsMet().contains(name);
    }

    /** The titles that a limit lists, and that Linux did not show. */
    public List<String> staleTitles() {
        return titlesByLimit.values().stream()
                .flatMap(List::stream)
                .filter(title -> !results.mismatches.containsKey(title))
                .toList();
    }

    /** The number of calls that were compared. */
    public int comparedCalls() {
        return results.sizeByWorkload.values().stream()
                .mapToInt(ConformanceResults.SearchSize::calls)
                .sum();
    }

    /** The number of calls after which Linux and the model have differed. */
    public int differingCalls() {
        return results.mismatches.values().stream().mapToInt(List::size).sum();
    }

    /** A line for each page state that was seen, which says whether Linux, the model or both have shown it. */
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

    /** The text of the report: how much was compared, the limits, and the unexplained mismatches. */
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

    /** The paragraph for a limit, with the number of calls for each of its titles. */
    private List<String> describeLimit(ModelLimit limit, List<String> titles) {
        List<String> lines = new ArrayList<>(Wrap.words("limit: ", limit.difference() + " " + limit.reason()));
        for (String title : titles) {
            int calls = mismatchesTitled(title).size();
            String frequency = calls == 0 ? "stale: not seen" : Phrases.count(calls, "call");
            lines.addAll(Wrap.words("  ", title + " (" + frequency + ")"));
        }
        return lines;
    }

    /** The paragraph for unexplained mismatches with one title, which shows the mismatch with the shortest program. */
    private static List<String> describeUnexplained(List<Mismatch> alike) {
        Mismatch shortest = Collections.min(
                alike,
                Comparator.comparingInt(mismatch -> mismatch.program().calls().size()));
        List<String> lines = new ArrayList<>();
        lines.add("difference: " + shortest.title() + " (" + Phrases.count(alike.size(), "call") + ")");
        // If Linux has failed, as by a crash or lost data, only the title is printed. The calls may reproduce a
        // security bug of a released kernel.
        if (shortest instanceof PageMismatch page) {
            lines.addAll(Wrap.words("  calls      ", page.program().toString().replace("\n", "; ")));
            lines.addAll(Wrap.words(
                    "  " + page.address() + " before  ", page.before().toString()));
            lines.addAll(Wrap.words("  Linux      ", page.linux().toString()));
            lines.addAll(Wrap.words("  model      ", Objects.toString(page.model(), "no result")));
        }
        return lines;
    }
}
