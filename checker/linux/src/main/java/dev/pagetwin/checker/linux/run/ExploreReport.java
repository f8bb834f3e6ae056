package dev.pagetwin.checker.linux.run;

import com.google.gson.JsonArray;
import com.google.gson.JsonObject;
import dev.pagetwin.checker.cex.Counterexamples;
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
import dev.pagetwin.checker.kernel.triage.Finding;
import dev.pagetwin.checker.report.Json;
import dev.pagetwin.checker.target.Output;
import dev.pagetwin.checker.target.TestResult;
import dev.pagetwin.checker.target.Verdict;
import dev.pagetwin.checker.text.Phrases;
import dev.pagetwin.checker.text.Wrap;
import dev.pagetwin.spec.syscall.Program;
import java.nio.file.Path;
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
 * @param allKnown whether every failure of the search is a known one
 */
record ExploreReport(Exploration search, Kernels kernels, Policy policy, boolean aimed, boolean allKnown) {
    private static final int COSTS_SHOWN = 3;

    /**
     * What becomes of a behaviour change.
     *
     * @param strict whether it is a failure
     * @param culprit names the patch that causes it, given its counterexample
     */
    record Policy(boolean strict, BiFunction<Finding, Change, String> culprit) {}

    void addTo(KernelSummary summary, KernelFailures files) {
        describe(summary);
        summary.add(test());
        List<TestResult> tests = new ArrayList<>();
        JsonArray changes = new JsonArray();
        for (Change change : search.behaviour().changes()) {
            Finding cex = kernels.counterexample(change);
            if (!summary.isNewChange(KernelFailures.name(cex), change.signature())) {
                continue;
            }
            String culprit = change.inRace() ? "" : policy.culprit().apply(cex, change);
            TestResult test = TestResult.of(
                            KernelFailures.name(cex), policy.strict() ? Verdict.FAIL : Verdict.PASS, headline(change))
                    .withSignature(change.signature())
                    .withDetail(String.join("\n", details(change, culprit)));
            Path file = files.path(cex, test.name() + Counterexamples.ENDING);
            tests.add(files.write(cex, file) ? test.withCounterexample(file) : test);
            changes.add(json(change, culprit, file));
        }
        if (kernels.compared()) {
            summary.compared(tests, policy.strict());
        }
        describeCosts(summary);
        summary.explored(search, json(changes));
    }

    /** One cause moves the costs of many calls, so the terminal has only the greatest changes. */
    private void describeCosts(KernelSummary summary) {
        for (Topic topic : List.of(Topic.COSTLIER, Topic.CHEAPER)) {
            List<CostChange> costs = search.costs().stream()
                    .filter(cost -> cost.dearer() == (topic == Topic.COSTLIER))
                    .toList();
            List<String> briefly = costs.stream().map(ExploreReport::briefly).toList();
            if (!costs.isEmpty()) {
                summary.line(topic, Phrases.first(COSTS_SHOWN, briefly));
            }
            costs.forEach(cost -> summary.detail(topic, text(cost)));
        }
    }

    private static String briefly(CostChange cost) {
        return String.format(
                Locale.ROOT,
                "%s (%s, was %,d)",
                cost.type().text(),
                Phrases.count(cost.now(), cost.metric().unit()),
                cost.was());
    }

    private void describe(KernelSummary summary) {
        summary.line(
                Topic.TESTED,
                Phrases.count(search.transitions().size(), "transition") + " in "
                        + Phrases.count(search.expanded().size(), "state") + " from "
                        + Phrases.count(search.roots().size(), "root") + ", to depth " + search.depth()
                        + (aimed ? "" : "; " + Phrases.count(search.states(), "state") + " seen")
                        + (aimed ? " in part" : ""));
        BiConsumer<Topic, String> row = aimed ? summary::detail : summary::line;
        row.accept(Topic.EXPLORED, claim());
        if (kernels.compared() && aimed) {
            summary.line(
                    Topic.TESTED,
                    String.format(
                            Locale.ROOT,
                            "%,d of them ran the patch, and %,d were compared in full",
                            search.ranPatch(),
                            search.count(Result.COMPARED)));
        }
        summary.detail(
                Topic.EXPLORED,
                "roots: " + search.roots().stream().map(Root::name).collect(Collectors.joining(", ")));
        long open = search.transitions().stream().filter(Transition::open).count();
        summary.detail(Topic.EXPLORED, Phrases.count(open, "transition") + " that the specification does not judge");
        row.accept(
                Topic.EXPLORED,
                Phrases.count(search.statistics().get("programs"), "program") + " checked for leaks, with "
                        + Phrases.count(search.statistics().get("injected failures"), "injected failure"));
        if (aimed) {
            summary.detail(
                    Topic.EXPLORED,
                    Phrases.count(search.statistics().get(Exploration.SCREENED), "further failure")
                            + " from a saved state, " + search.statistics().get(Exploration.WHOLE_SCREENED)
                            + " of them checked for leaks");
        }
        if (search.levels().isEmpty()) {
            summary.line(Topic.LEFT_OUT, "the rest, after a failure or an interrupt");
        } else if (aimed) {
            describeAim(summary);
        } else {
            describeLevels(summary);
        }
        long missed = search.count(Result.MISSED_PATCH);
        if (missed > 0) {
            summary.detail(
                    Topic.LEFT_OUT,
                    "the effects of " + Phrases.count(missed, "last call") + " that did not run the patch");
        }
        long capped = search.statistics().get(Exploration.CAPPED);
        if (capped > 0) {
            summary.detail(
                    Topic.LEFT_OUT,
                    "in " + Phrases.count(capped, "call") + ", injected failures after the first "
                            + Exploration.MAX_INJECTIONS);
        }
        count(summary, Topic.LEFT_OUT, search.count(Result.ABANDONED), " that ended early");
        count(
                summary,
                Topic.LEFT_OUT,
                search.behaviour().timed(),
                " whose differences depend on timing or on page frames");
        describeFailures(summary);
        search.skippedRoots().forEach((root, reason) -> {
            summary.add(TestResult.of("root " + root, Verdict.SKIP, reason));
            row.accept(Topic.SKIPPED, "root " + root + ": " + reason);
        });
    }

    private void describeFailures(KernelSummary summary) {
        long hidden = search.count(Result.FAILED_PRIVATELY);
        long failed = hidden + search.count(Result.FAILED);
        if (failed > 0) {
            String whose = !allKnown ? "the failures above" : kernels.compared() ? "bugs of the base" : "known bugs";
            summary.line(
                    allKnown ? Topic.KNOWN : Topic.FAILED,
                    whose + " ended " + Phrases.count(failed, "transition")
                            + (hidden == 0 ? "" : ", " + hidden + " kept private"));
        }
    }

    private void describeLevels(KernelSummary summary) {
        if (search.depth() > 1) {
            summary.line(Topic.LEFT_OUT, "before the last call, all but those that build states");
        }
        summary.line(Topic.LEFT_OUT, "races");
    }

    private void describeRaces(KernelSummary summary) {
        Statistics counts = search.statistics();
        Map<String, Long> tried = counts.group(Exploration.RIVAL);
        List<String> rivals = new ArrayList<>(tried.keySet());
        rivals.sort(Comparator.comparingLong(rival -> -tried.getOrDefault(rival, 0L)));
        if (rivals.isEmpty()) {
            summary.line(
                    Topic.LEFT_OUT,
                    "races with conflicting calls: "
                            + (kernels.recordable() ? "found none" : "this kernel's accesses cannot be recorded"));
            return;
        }
        summary.line(
                Topic.TESTED,
                String.format(Locale.ROOT, "%,d of ", counts.get(Exploration.TRIED))
                        + Phrases.count(counts.get(Exploration.SCHEDULES), "race schedule"));
        summary.detail(Topic.RACED, "against " + String.join(", ", rivals));
        summary.detail(
                Topic.RACED,
                String.format(
                        Locale.ROOT,
                        "%,d with two preemptions, %,d on two CPUs; %s compared with the base",
                        counts.get(Exploration.PREEMPTED_TWICE),
                        counts.get(Exploration.ON_TWO_CPUS),
                        Phrases.count(counts.get(Exploration.OUTCOMES), "outcome")));
        summary.detail(
                Topic.LEFT_OUT,
                "the leak check in all but " + Phrases.count(counts.get(Exploration.WHOLE_RACES), "schedule") + "; "
                        + counts.get(Exploration.UNCHECKED_RACES) + " more took a new way");
        if (counts.get(Exploration.UNDECIDED) > 0) {
            summary.detail(
                    Topic.LEFT_OUT,
                    Phrases.count(counts.get(Exploration.UNDECIDED), "outcome")
                            + " of races that the base may not have");
        }
    }

    private void describeAim(KernelSummary summary) {
        long special = search.roots().stream().filter(Root::special).count();
        if (special > 0) {
            summary.detail(
                    Topic.LEFT_OUT,
                    "at depth 1 in " + Phrases.count(special, "special root") + ", all but "
                            + Phrases.count(search.statistics().get(Exploration.IN_SPECIAL_ROOTS), "call"));
        }
        if (kernels.marked()) {
            describeRaces(summary);
            summary.detail(
                    Topic.LEFT_OUT,
                    "after depth 1, calls not known to reach the patch, except "
                            + String.format(
                                    Locale.ROOT, "%,d", search.statistics().get(Exploration.SAMPLED)));
            Set<String> missed =
                    new LinkedHashSet<>(search.roots().stream().map(Root::name).toList());
            search.transitions().stream()
                    .filter(one -> one.ranPatch() && one.from().depth() >= 0)
                    .forEach(one -> missed.remove(one.from().root().name()));
            if (!missed.isEmpty()) {
                summary.detail(
                        Topic.LEFT_OUT, "at depth 3, the roots in which no call ran it: " + String.join(", ", missed));
            }
        }
        for (Level level : search.levels()) {
            int untouched = level.states() - level.finished() - level.begun();
            if (!level.complete()) {
                summary.detail(
                        Topic.LEFT_OUT,
                        "for the budget, at depth " + level.depth() + ": "
                                + (level.begun() == 0 ? "" : "some calls in " + Phrases.count(level.begun(), "state"))
                                + (level.begun() == 0 || untouched == 0 ? "" : ", and ")
                                + (untouched == 0 ? "" : "all calls in " + Phrases.count(untouched, "state")));
            }
        }
        if (search.levels().size() == 1) {
            summary.detail(Topic.LEFT_OUT, "for the budget, after depth 1: an unknown number of states");
        }
        summary.detail(Topic.LEFT_OUT, "before the last call, all but those that build states or run the patch");
        leftOutOf(summary, "the leak check", Exploration.UNCHECKED);
        leftOutOf(summary, "injected failures", Exploration.UNINJECTED);
    }

    private void leftOutOf(KernelSummary summary, String test, String counter) {
        long kinds = search.statistics().get(counter);
        if (kinds > 0) {
            summary.detail(
                    Topic.LEFT_OUT,
                    "for the budget: " + test + " in " + Phrases.count(kinds, "kind") + " of transition");
        }
    }

    private static void count(KernelSummary summary, Topic topic, long transitions, String text) {
        if (transitions > 0) {
            summary.detail(topic, Phrases.count(transitions, "transition") + text);
        }
    }

    private TestResult test() {
        return search.expanded().isEmpty()
                ? TestResult.of("exploration", Verdict.INCONCLUSIVE, "no root could be explored")
                : TestResult.of("exploration", Verdict.PASS, "reached depth " + search.depth());
    }

    private String claim() {
        List<String> parts = new ArrayList<>(aimed ? aimedLevels() : List.of(everyCall(search.depth())));
        if (kernels.marked()) {
            parts.add(Phrases.count(search.ranPatch(), "transition") + " ran the patch");
        }
        Exploration.Branches branches = search.branches();
        if (branches.ran() > 0) {
            parts.add(branches.bothWays() + " of " + branches.ran() + " changed branch"
                    + (branches.ran() == 1 ? "" : "es") + " that ran went both ways");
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
            lines.addAll(Wrap.words("  also: ", String.join(", ", change.others())));
        }
        if (!culprit.isEmpty()) {
            lines.addAll(Wrap.words("  caused by patch ", Output.oneLine(culprit)));
        }
        return lines;
    }

    private static List<String> listing(Program program) {
        return program.toString().lines().map(line -> "    " + line).toList();
    }

    private static String text(CostChange cost) {
        return String.format(
                Locale.ROOT,
                "%s: %s, was %,d, in %s of %s; most %s",
                cost.type().text(),
                Phrases.count(cost.now(), cost.metric().unit()),
                cost.was(),
                Phrases.count(cost.transitions(), "transition"),
                String.join(", ", cost.roots()),
                after(cost.example()));
    }

    private JsonObject json(JsonArray changes) {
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
                changes,
                "costChanges",
                Json.array(search.costs(), ExploreReport::json));
    }

    private static JsonObject json(Level level) {
        return Json.object(
                "depth", level.depth(), "states", level.states(), "finished", level.finished(), "begun", level.begun());
    }

    private static JsonObject json(Change change, String culprit, Path file) {
        return Json.object(
                "signature",
                change.signature(),
                "category",
                Output.lower(change.difference().observable().category()),
                "observable",
                change.difference().observable().toString(),
                "now",
                change.difference().now(),
                "was",
                change.difference().was(),
                "also",
                Json.strings(change.others()),
                "transitions",
                change.transitions().size(),
                "ranPatch",
                change.transitions().stream().anyMatch(Transition::ranPatch),
                "patch",
                culprit,
                "counterexample",
                String.valueOf(file.getFileName()),
                "program",
                json(change.example().program()));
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
