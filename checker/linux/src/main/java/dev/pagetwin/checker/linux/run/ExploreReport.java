package dev.pagetwin.checker.linux.run;

import com.google.gson.JsonArray;
import com.google.gson.JsonObject;
import dev.pagetwin.checker.kernel.explore.AimedSearch;
import dev.pagetwin.checker.kernel.explore.Change;
import dev.pagetwin.checker.kernel.explore.CostChange;
import dev.pagetwin.checker.kernel.explore.Exploration;
import dev.pagetwin.checker.kernel.explore.Exploration.Level;
import dev.pagetwin.checker.kernel.explore.Kernels;
import dev.pagetwin.checker.kernel.explore.Root;
import dev.pagetwin.checker.kernel.explore.Transition;
import dev.pagetwin.checker.kernel.explore.Transition.Result;
import dev.pagetwin.checker.kernel.search.Statistics;
import dev.pagetwin.checker.report.Json;
import dev.pagetwin.checker.target.Output;
import dev.pagetwin.checker.target.TestResult;
import dev.pagetwin.checker.target.Verdict;
import dev.pagetwin.checker.text.Phrases;
import dev.pagetwin.checker.text.Wrap;
import dev.pagetwin.spec.syscall.Program;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Says what a breadth-first search has tested, and what a patch changes.
 *
 * @param aimed whether it was an {@link AimedSearch}
 */
record ExploreReport(Exploration search, Kernels kernels, Policy policy, boolean aimed) {
    private static final String LEFT_OUT = "left out";
    private static final int CHANGES_SHOWN = 6;
    private static final int COSTS_SHOWN = 6;
    private static final int RIVALS_SHOWN = 3;
    private static final int NAMES_SHOWN = 6;

    /**
     * What becomes of a behaviour change.
     *
     * @param strict whether it is a failure
     * @param culprit names the patch that causes it
     */
    record Policy(boolean strict, BiFunction<Kernels, Change, String> culprit) {}

    void addTo(KernelSummary summary) {
        describe(summary);
        summary.add(test());
        List<Change> changes = search.behaviour().changes();
        List<String> culprits = changes.stream()
                .map(change -> change.inRace() ? "" : policy.culprit().apply(kernels, change))
                .toList();
        for (int i = 0; i < changes.size(); i++) {
            Change change = changes.get(i);
            List<String> details = details(change, culprits.get(i));
            List<String> lines = new ArrayList<>(Wrap.words("changed   ", headline(change)));
            lines.addAll(details);
            if (policy.strict()) {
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
                Phrases.count(search.transitions().size(), "transition") + " in "
                        + Phrases.count(search.expanded().size(), "state") + " from "
                        + Phrases.count(search.roots().size(), "root") + ", to depth " + search.depth()
                        + (aimed ? "" : "; " + Phrases.count(search.states(), "state") + " seen"));
        summary.detail("roots", search.roots().stream().map(Root::name).collect(Collectors.joining(", ")));
        long open = search.transitions().stream().filter(Transition::open).count();
        summary.detail("open", Phrases.count(open, "transition") + " that the specification does not judge");
        BiConsumer<String, String> row = aimed ? summary::detail : summary::line;
        row.accept(
                "leaks",
                Phrases.count(search.statistics().get("programs"), "program") + " checked, with "
                        + Phrases.count(search.statistics().get("injected failures"), "injected failure"));
        if (aimed) {
            summary.detail(
                    "injected",
                    Phrases.count(search.statistics().get(Exploration.SCREENED), "further failure")
                            + " from a saved state, " + search.statistics().get(Exploration.WHOLE_SCREENED)
                            + " of them checked for leaks");
        }
        if (search.levels().isEmpty()) {
            summary.line(LEFT_OUT, "the rest, after a failure or an interrupt");
        } else if (aimed) {
            describeAim(summary);
        } else {
            describeLevels(summary);
        }
        long missed = search.count(Result.MISSED_PATCH);
        if (missed > 0) {
            summary.line(
                    LEFT_OUT, "the effects of " + Phrases.count(missed, "last call") + " that did not run the patch");
        }
        long capped = search.statistics().get(Exploration.CAPPED);
        if (capped > 0) {
            summary.line(
                    LEFT_OUT,
                    "in " + Phrases.count(capped, "call") + ", injected failures after the first "
                            + Exploration.MAX_INJECTIONS);
        }
        count(summary, LEFT_OUT, search.count(Result.ABANDONED), " that ended early");
        count(summary, LEFT_OUT, search.behaviour().timed(), " whose differences depend on timing or on page frames");
        count(summary, "failed", search.count(Result.FAILED), "; not expanded");
        count(summary, "failed", search.count(Result.FAILED_PRIVATELY), ", kept private and not expanded");
        search.skippedRoots().forEach((root, reason) -> {
            summary.add(TestResult.of("root " + root, Verdict.SKIP, reason));
            summary.line(KernelSummary.SKIPPED, "root " + root + ": " + reason);
        });
    }

    private void describeLevels(KernelSummary summary) {
        if (search.depth() > 1) {
            summary.line(LEFT_OUT, "before the last call, all but those that build states");
        }
        summary.line(LEFT_OUT, "races");
    }

    private void describeRaces(KernelSummary summary) {
        Statistics counts = search.statistics();
        Map<String, Long> tried = counts.group(Exploration.RIVAL);
        List<String> rivals = new ArrayList<>(tried.keySet());
        rivals.sort(Comparator.comparingLong(rival -> -tried.getOrDefault(rival, 0L)));
        if (rivals.isEmpty()) {
            summary.line(
                    LEFT_OUT,
                    "races with conflicting calls: "
                            + (kernels.recordable() ? "found none" : "this kernel's accesses cannot be recorded"));
            return;
        }
        summary.line(
                "raced",
                String.format(Locale.ROOT, "%,d of ", counts.get(Exploration.TRIED))
                        + Phrases.count(counts.get(Exploration.SCHEDULES), "schedule") + ", against "
                        + Phrases.first(RIVALS_SHOWN, rivals));
        summary.detail("rivals", String.join(", ", rivals));
        summary.detail(
                "schedules",
                String.format(
                        Locale.ROOT,
                        "%,d with two preemptions, %,d on two CPUs; %s compared with the base",
                        counts.get(Exploration.PREEMPTED_TWICE),
                        counts.get(Exploration.ON_TWO_CPUS),
                        Phrases.count(counts.get(Exploration.OUTCOMES), "outcome")));
        summary.line(
                LEFT_OUT,
                "the leak check in all but " + Phrases.count(counts.get(Exploration.WHOLE_RACES), "schedule") + "; "
                        + counts.get(Exploration.UNCHECKED_RACES) + " more took a new way");
        if (counts.get(Exploration.UNDECIDED) > 0) {
            summary.line(
                    LEFT_OUT,
                    Phrases.count(counts.get(Exploration.UNDECIDED), "outcome")
                            + " of races that the base may not have");
        }
    }

    private void describeAim(KernelSummary summary) {
        long special = search.roots().stream().filter(Root::special).count();
        if (special > 0) {
            summary.line(
                    LEFT_OUT,
                    "at depth 1 in " + Phrases.count(special, "special root") + ", all but "
                            + Phrases.count(search.statistics().get(Exploration.IN_SPECIAL_ROOTS), "call"));
        }
        if (kernels.marked()) {
            describeRaces(summary);
            summary.line(
                    LEFT_OUT,
                    "after depth 1, calls not known to reach the patch, except "
                            + String.format(
                                    Locale.ROOT, "%,d", search.statistics().get(Exploration.SAMPLED)));
            Set<String> missed =
                    new LinkedHashSet<>(search.roots().stream().map(Root::name).toList());
            search.transitions().stream()
                    .filter(one -> one.ranPatch() && one.from().depth() >= 0)
                    .forEach(one -> missed.remove(one.from().root().name()));
            if (!missed.isEmpty()) {
                summary.line(LEFT_OUT, "at depth 3, the roots in which no call ran it: " + String.join(", ", missed));
            }
        }
        for (Level level : search.levels()) {
            int untouched = level.states() - level.finished() - level.begun();
            if (!level.complete()) {
                summary.line(
                        LEFT_OUT,
                        "for the budget, at depth " + level.depth() + ": "
                                + (level.begun() == 0 ? "" : "some calls in " + Phrases.count(level.begun(), "state"))
                                + (level.begun() == 0 || untouched == 0 ? "" : ", and ")
                                + (untouched == 0 ? "" : "all calls in " + Phrases.count(untouched, "state")));
            }
        }
        if (search.levels().size() == 1) {
            summary.line(LEFT_OUT, "for the budget, after depth 1: an unknown number of states");
        }
        summary.detail(LEFT_OUT, "before the last call, all but those that build states or run the patch");
        leftOutOf(summary, "the leak check", Exploration.UNCHECKED);
        leftOutOf(summary, "injected failures", Exploration.UNINJECTED);
    }

    private void leftOutOf(KernelSummary summary, String test, String counter) {
        long kinds = search.statistics().get(counter);
        if (kinds > 0) {
            summary.line(
                    LEFT_OUT, "for the budget: " + test + " in " + Phrases.count(kinds, "kind") + " of transition");
        }
    }

    private static void count(KernelSummary summary, String label, long transitions, String text) {
        if (transitions > 0) {
            summary.line(label, Phrases.count(transitions, "transition") + text);
        }
    }

    private TestResult test() {
        return search.expanded().isEmpty()
                ? TestResult.of("exploration", Verdict.INCONCLUSIVE, "no root could be explored")
                : TestResult.of("exploration", Verdict.PASS, "reached depth " + search.depth());
    }

    private String claim() {
        int changes = search.behaviour().changes().size();
        List<String> parts = new ArrayList<>(aimed ? aimedLevels() : List.of(everyCall(search.depth())));
        if (kernels.marked()) {
            parts.add(Phrases.count(search.ranPatch(), "transition") + " ran the patch");
        }
        Exploration.Branches branches = search.branches();
        if (branches.ran() > 0) {
            parts.add(branches.bothWays() + " of " + branches.ran() + " changed branch"
                    + (branches.ran() == 1 ? "" : "es") + " that ran went both ways");
        }
        if (kernels.compared()) {
            parts.add((changes == 0 ? "no behaviour change" : Phrases.count(changes, "behaviour change"))
                    + (aimed
                            ? " in the " + Phrases.count(search.count(Result.COMPARED), "transition") + " compared"
                            : ""));
        }
        return String.join("; ", parts);
    }

    private String everyCall(int depth) {
        Map<String, Long> calls = search.transitions().stream()
                .filter(one -> 0 <= one.from().depth() && one.from().depth() < depth)
                .filter(one -> !aimed || !one.from().root().special())
                .collect(Collectors.groupingBy(one -> one.from().key(), Collectors.counting()));
        long most = calls.values().stream().mapToLong(Long::longValue).max().orElse(0);
        return "every one of up to " + Phrases.count(most, "call") + " in each of "
                + Phrases.count(calls.size(), "state") + ", to depth " + depth;
    }

    private List<String> aimedLevels() {
        List<String> parts = new ArrayList<>();
        for (Level level : search.levels()) {
            int visited = level.finished() + level.begun();
            if (level.depth() == 1 && level.complete()) {
                parts.add(everyCall(1));
            } else if (visited > 0) {
                parts.add((level.complete() ? "all calls" : "some calls")
                        + (level.depth() > 1 && kernels.marked() ? " known to reach the patch in " : " in ")
                        + (visited == level.states() ? "" : String.format(Locale.ROOT, "%,d of ", visited))
                        + Phrases.count(level.states(), "state") + " at depth " + level.depth());
            }
        }
        return parts;
    }

    private static String headline(Change change) {
        if (change.inRace()) {
            Transition race = change.example();
            return "when " + race.call().type().text() + " interrupts "
                    + race.from().steps().get(0).type().text()
                    + " in root " + race.from().root().name() + ", " + change.difference()
                    + "; no preemption of the base has that result";
        }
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
        if (!culprit.isEmpty()) {
            lines.addAll(Wrap.words("  caused by patch ", Output.oneLine(culprit)));
        }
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
                "depth",
                search.depth(),
                "states",
                search.states(),
                "expanded",
                search.expanded().size(),
                "transitions",
                search.transitions().size(),
                "ranPatch",
                search.ranPatch(),
                "compared",
                search.count(Result.COMPARED),
                "schedules",
                search.statistics().get(Exploration.SCHEDULES),
                "schedulesTried",
                search.statistics().get(Exploration.TRIED),
                "schedulesWithTwoPreemptions",
                search.statistics().get(Exploration.PREEMPTED_TWICE),
                "schedulesOnTwoCpus",
                search.statistics().get(Exploration.ON_TWO_CPUS),
                "levels",
                Json.array(search.levels(), ExploreReport::json),
                "branches",
                search.branches().ran(),
                "branchesBothWays",
                search.branches().bothWays(),
                "behaviourChanges",
                Json.array(changes, change -> json(change, culprits.get(changes.indexOf(change)))),
                "costChanges",
                Json.array(search.costs(), ExploreReport::json));
    }

    private static JsonObject json(Level level) {
        return Json.object(
                "depth", level.depth(), "states", level.states(), "finished", level.finished(), "begun", level.begun());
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
                "ranPatch", change.transitions().stream().anyMatch(Transition::ranPatch),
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
