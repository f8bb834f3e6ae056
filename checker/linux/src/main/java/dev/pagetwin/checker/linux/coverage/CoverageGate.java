package dev.pagetwin.checker.linux.coverage;

import dev.pagetwin.checker.common.result.Output;
import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.common.result.Verdict;
import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.common.text.Wrap;
import dev.pagetwin.checker.linux.coverage.ChangedLine.Status;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Decides whether enough of a series ran for a pass.
 *
 * @param failUnder the percentage of the changed lines that must run; 0 accepts anything
 */
public record CoverageGate(int failUnder) {
    private static final String TEST = "patch coverage";

    /** PASS, or INCONCLUSIVE with what did not run and how to run it. */
    public TestResult judge(CoverageReport report) {
        String shortfall = shortfall(report);
        return shortfall.isEmpty()
                ? TestResult.of(
                        TEST,
                        Verdict.PASS,
                        (failUnder == 0 ? "not required, since --fail-under is 0; " : "") + report.linesRan())
                : TestResult.of(TEST, Verdict.INCONCLUSIVE, shortfall).withDetail(explain(report));
    }

    /** Whether more search could turn the result into a pass. What a new knob guards is left to another search. */
    public boolean wantsMoreSearch(CoverageReport report) {
        Set<ChangedLine> guarded = report.gaps().stream()
                .filter(gap -> !gap.knobs().isEmpty())
                .flatMap(gap -> gap.lines().stream())
                .collect(Collectors.toSet());
        CoverageReport rest = report.with(
                report.hunks().stream().map(hunk -> hunk.without(guarded)).toList(), List.of());
        return !shortfall(rest).isEmpty() && !rest.gaps().isEmpty();
    }

    private String shortfall(CoverageReport report) {
        if (failUnder == 0 || report.lines().isEmpty()) {
            return "";
        }
        if (report.nothingBuilt() && report.optimisedAway()) {
            return "cannot tell whether the changed lines ran: the compiler removed or merged them";
        }
        if (report.nothingBuilt()) {
            if (report.lines().stream().anyMatch(line -> line.reason().kind() == Reason.Kind.NO_BASE)) {
                return "no working base to run the deleted lines on";
            }
            return report.count(Status.NOT_BUILT) > 0
                    ? "none of the changed code is built"
                    : "none of the changed code can run in this kernel";
        }
        List<String> knobs = guards(report).stream().map(Knob::name).toList();
        if (!knobs.isEmpty()) {
            int lines = report.gaps().stream()
                    .filter(gap -> !gap.knobs().isEmpty())
                    .mapToInt(gap -> gap.lines().size())
                    .sum();
            return (knobs.size() == 1
                            ? "the new knob " + knobs.get(0) + " guards "
                            : knobs.size() + " new knobs guard ")
                    + Phrases.count(lines, "line") + " that never ran";
        }
        List<String> functions = report.gaps().stream()
                .filter(gap -> gap.wholeFunction() && !isNewBranch(gap, report))
                .map(gap -> gap.function() + "()")
                .distinct()
                .toList();
        if (!functions.isEmpty()) {
            return (functions.size() == 1
                            ? "the changed function " + functions.get(0)
                            : functions.size() + " changed functions")
                    + " never ran";
        }
        if (report.counted() == 0) {
            return "cannot tell whether the changed lines ran: the compiler folded them";
        }
        return 100L * report.count(Status.RAN) < (long) failUnder * report.counted()
                ? "only " + report.linesRan() + ", less than " + failUnder + "%"
                : "";
    }

    /** A helper that only a changed condition keeps from running counts by its lines, as it would inside that branch. */
    private static boolean isNewBranch(Gap gap, CoverageReport report) {
        Condition condition = gap.condition();
        return condition != null
                && tested(gap, report).isEmpty()
                && report.lines().stream()
                        .anyMatch(line -> !line.deleted()
                                && line.path().equals(condition.path())
                                && line.number() == condition.line());
    }

    /** The new knobs that its last condition tests. Another value of one may lead there. */
    private static List<Knob> tested(Gap gap, CoverageReport report) {
        Condition condition = gap.condition();
        return report.knobs().stream()
                .filter(knob ->
                        knob.writable() && condition != null && !Collections.disjoint(knob.state(), condition.names()))
                .toList();
    }

    private static List<Knob> guards(CoverageReport report) {
        return report.gaps().stream()
                .flatMap(gap -> gap.knobs().stream())
                .distinct()
                .toList();
    }

    private static String explain(CoverageReport report) {
        List<String> lines = new ArrayList<>();
        for (Gap gap : report.gaps()) {
            add(lines, "never ran: ", gap.place());
            Condition condition = gap.condition();
            if (condition != null) {
                add(lines, "  last condition that ran: ", condition.toString());
            }
            if (!gap.knobs().isEmpty()) {
                add(
                        lines,
                        "  depends on: ",
                        String.join(", ", gap.knobs().stream().map(Knob::name).toList()));
            }
        }
        Stream.concat(
                        guards(report).stream(),
                        report.gaps().stream().filter(Gap::wholeFunction).flatMap(gap -> tested(gap, report).stream()))
                .distinct()
                .flatMap(knob -> knob.option().stream())
                .forEach(option -> lines.add(Output.oneLine("To test what it guards: " + option)));
        String options = report.lines().stream()
                .map(ChangedLine::reason)
                .filter(reason -> reason.kind() == Reason.Kind.OPTION)
                .flatMap(reason -> reason.names().stream())
                .distinct()
                .map(option -> option + "=y")
                .collect(Collectors.joining(", "));
        if (!options.isEmpty()) {
            add(lines, "", "To build code that the config leaves out: --config FILE with " + options);
        }
        if (!report.gaps().isEmpty()) {
            lines.add("To run it with your own litmus test, C file or selftest: check --run FILE");
        }
        lines.add("To accept untested code: --fail-under 0");
        return String.join("\n", lines);
    }

    private static void add(List<String> lines, String prefix, String text) {
        lines.addAll(Wrap.words(prefix, Output.oneLine(text)));
    }
}
