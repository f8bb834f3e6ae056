package dev.pagetwin.checker.linux.run;

import com.google.gson.JsonArray;
import com.google.gson.JsonObject;
import dev.pagetwin.checker.kernel.explore.Change;
import dev.pagetwin.checker.kernel.explore.CostChange;
import dev.pagetwin.checker.kernel.explore.Exploration;
import dev.pagetwin.checker.kernel.explore.Root;
import dev.pagetwin.checker.kernel.explore.Transition;
import dev.pagetwin.checker.kernel.explore.Transition.Result;
import dev.pagetwin.checker.report.Json;
import dev.pagetwin.checker.target.Output;
import dev.pagetwin.checker.target.TestResult;
import dev.pagetwin.checker.target.Verdict;
import dev.pagetwin.checker.text.Phrases;
import dev.pagetwin.checker.text.Wrap;
import dev.pagetwin.spec.syscall.Program;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Says what a breadth-first search has tested, and what a patch changes.
 *
 * @param compared whether there was a base
 * @param aimed whether the last level left out the calls that do not run the patch
 */
record ExploreReport(Exploration search, ExploreRequest request, boolean compared, boolean aimed) {
    private static final int CHANGES_SHOWN = 6;
    private static final int COSTS_SHOWN = 6;
    private static final int NAMES_SHOWN = 6;

    /** {@code culprit} names the patch that causes a change. */
    void addTo(KernelSummary summary, Function<Change, String> culprit) {
        describe(summary);
        summary.add(test());
        List<Change> changes = search.behaviour().changes();
        List<String> culprits = changes.stream().map(culprit).toList();
        for (int i = 0; i < changes.size(); i++) {
            Change change = changes.get(i);
            List<String> details = details(change, culprits.get(i));
            List<String> lines = new ArrayList<>(Wrap.words("changed   ", headline(change)));
            lines.addAll(details);
            if (request.noFunctionalChange()) {
                summary.add(TestResult.of("behaviour change " + (i + 1), Verdict.FAIL, headline(change))
                        .withSignature(change.signature())
                        .withDetail(String.join("\n", details)));
            } else {
                summary.paragraph(lines, i < CHANGES_SHOWN);
            }
        }
        for (int i = 0; i < search.costs().size(); i++) {
            summary.paragraph(lines(search.costs().get(i)), i < COSTS_SHOWN);
        }
        summary.explored(search, claim(), json(culprits));
    }

    private void describe(KernelSummary summary) {
        summary.line(
                "explored",
                Phrases.count(search.states(), "state") + " and "
                        + Phrases.count(search.transitions().size(), "transition") + " from "
                        + Phrases.count(search.roots().size(), "root") + ", to depth " + search.depth());
        summary.detail("roots", search.roots().stream().map(Root::name).collect(Collectors.joining(", ")));
        long open = search.transitions().stream().filter(Transition::open).count();
        summary.detail("open", Phrases.count(open, "transition") + " that the specification does not judge");
        summary.line(
                "leaks",
                Phrases.count(search.statistics().get("programs"), "program") + " checked, with "
                        + Phrases.count(search.statistics().get("injected failures"), "injected failure"));
        if (request.depth() > 1) {
            summary.line("left out", "before the last call, all but those that build states");
        }
        if (aimed) {
            summary.line(
                    "left out",
                    "the effects of " + Phrases.count(search.count(Result.MISSED_PATCH), "last call")
                            + " that did not run the patch");
        }
        summary.line("left out", "races");
        count(summary, "left out", search.count(Result.ABANDONED), " that ended early");
        count(summary, "left out", search.behaviour().timed(), " whose differences depend on timing or on page frames");
        count(summary, "failed", search.count(Result.FAILED), "; not expanded");
        count(summary, "failed", search.count(Result.FAILED_PRIVATELY), ", kept private and not expanded");
        search.skippedRoots().forEach((root, reason) -> {
            summary.add(TestResult.of("root " + root, Verdict.SKIP, reason));
            summary.line(KernelSummary.SKIPPED, "root " + root + ": " + reason);
        });
    }

    private static void count(KernelSummary summary, String label, long transitions, String text) {
        if (transitions > 0) {
            summary.line(label, Phrases.count(transitions, "transition") + text);
        }
    }

    private TestResult test() {
        return search.expanded().isEmpty()
                ? TestResult.of("search", Verdict.INCONCLUSIVE, "no root could be explored")
                : TestResult.of("search", Verdict.PASS, "reached depth " + search.depth());
    }

    private String claim() {
        int most = search.transitions().stream()
                .collect(Collectors.groupingBy(Transition::from, Collectors.counting()))
                .values()
                .stream()
                .mapToInt(Long::intValue)
                .max()
                .orElse(0);
        int changes = search.behaviour().changes().size();
        return "every one of up to " + Phrases.count(most, "call") + " in each of "
                + Phrases.count(search.expanded().size(), "state") + ", to depth " + search.depth()
                + (aimed ? "; " + Phrases.count(search.ranPatch(), "transition") + " ran the patch" : "")
                + (!compared
                        ? ""
                        : changes == 0 ? "; no behaviour change" : "; " + Phrases.count(changes, "behaviour change"));
    }

    private static String headline(Change change) {
        return after(change.example()) + ", " + change.difference() + "; "
                + Phrases.count(change.transitions().size(), "transition");
    }

    /** Such as {@code after mlock and mremap on anon}. */
    private static String after(Transition transition) {
        List<String> names = Stream.concat(transition.from().steps().stream(), Stream.of(transition.call()))
                .map(call -> call.type().text())
                .toList();
        int last = names.size() - 1;
        return "after " + (last == 0 ? "" : String.join(", ", names.subList(0, last)) + " and ") + names.get(last)
                + " in root " + transition.from().root().name();
    }

    private static List<String> details(Change change, String culprit) {
        List<String> lines = new ArrayList<>(listing(change.example().program()));
        if (!change.others().isEmpty()) {
            lines.addAll(Wrap.words("  also: ", Phrases.first(NAMES_SHOWN, List.copyOf(change.others()))));
        }
        lines.addAll(Wrap.words("  caused by patch ", Output.oneLine(culprit)));
        return lines;
    }

    private static List<String> listing(Program program) {
        return program.toString().lines().map(line -> "    " + line).toList();
    }

    private static List<String> lines(CostChange cost) {
        String text = String.format(
                Locale.ROOT,
                "%s: %s, was %,d, in %s of %s; most %s",
                cost.type().text(),
                Phrases.count(cost.now(), cost.metric().unit()),
                cost.was(),
                Phrases.count(cost.transitions(), "transition"),
                Phrases.first(3, cost.roots()),
                after(cost.example()));
        return Wrap.words(cost.dearer() ? "dearer    " : "cheaper   ", text);
    }

    private JsonObject json(List<String> culprits) {
        List<Change> changes = search.behaviour().changes();
        return Json.object(
                "depth", search.depth(),
                "states", search.states(),
                "expanded", search.expanded().size(),
                "transitions", search.transitions().size(),
                "ranPatch", search.ranPatch(),
                "behaviourChanges", Json.array(changes, change -> json(change, culprits.get(changes.indexOf(change)))),
                "costChanges", Json.array(search.costs(), ExploreReport::json));
    }

    private static JsonObject json(Change change, String culprit) {
        return Json.object(
                "signature", change.signature(),
                "category", Output.lower(change.difference().observable().category()),
                "observable", change.difference().observable().toString(),
                "now", change.difference().now(),
                "was", change.difference().was(),
                "also", Json.strings(change.others()),
                "transitions", change.transitions().size(),
                "patch", culprit,
                "program", json(change.example().program()));
    }

    private static JsonObject json(CostChange cost) {
        return Json.object(
                "call", cost.type().text(),
                "metric", Output.lower(cost.metric()),
                "now", cost.now(),
                "was", cost.was(),
                "transitions", cost.transitions(),
                "roots", Json.strings(cost.roots()),
                "program", json(cost.example().program()));
    }

    private static JsonArray json(Program program) {
        return Json.strings(program.toString().lines().toList());
    }
}
