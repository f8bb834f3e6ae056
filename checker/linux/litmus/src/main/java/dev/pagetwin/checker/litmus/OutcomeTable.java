package dev.pagetwin.checker.litmus;

import dev.pagetwin.checker.common.result.OutcomeRows;
import dev.pagetwin.checker.common.result.Output;
import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.litmus.OutcomeRowKey.RowRemark;
import dev.pagetwin.checker.litmus.syscall.Program;
import dev.pagetwin.spec.monitor.Exemption;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The results of a litmus test on one kernel or on the model. Counts of runs depend on timing, so the comparison with
 * the base asks only which outcomes each case has. {@code base} is null without a patch, or if it has not run.
 */
public record OutcomeTable<C extends Column>(
        Litmus test, C tested, @Nullable C base) {
    List<Column> columns() {
        Column unpatched = base;
        return unpatched == null ? List.of(tested) : List.of(unpatched, tested);
    }

    private Map<OutcomeRowKey, List<Litmus.Case>> rows() {
        return OutcomeRowKey.groupIntoRows(test, this::runsOf, this::remarkFor);
    }

    private List<CaseRuns> runsOf(Litmus.Case testCase) {
        return columns().stream().map(column -> column.runsOf(testCase)).toList();
    }

    /** Ignores measures, because a patch may change them. */
    private RowRemark remarkFor(Litmus.Case testCase, RunOutcome outcome) {
        if (!isCompared(testCase)) {
            return RowRemark.NONE;
        }
        boolean isOnBothKernels =
                columns().stream().allMatch(column -> column.runsOf(testCase).hasOutcomeIgnoringMeasures(outcome));
        if (isOnBothKernels) {
            return RowRemark.NONE;
        }
        return tested.runsOf(testCase).hasOutcomeIgnoringMeasures(outcome)
                ? RowRemark.ONLY_WITH_PATCH
                : RowRemark.ONLY_ON_BASE;
    }

    /** Only the patch may cause a difference: not the build, nor noise, nor a missing run. */
    private boolean isCompared(Litmus.Case testCase) {
        Column unpatched = base;
        return unpatched != null
                && testCase.isComparableAcrossBuilds()
                && !tested.isNoisy(testCase)
                && tested.isComplete(testCase)
                && unpatched.isComplete(testCase);
    }

    public long countUncomparedCases() {
        return test.cases().stream().filter(testCase -> !isCompared(testCase)).count();
    }

    public long countCasesWithoutOutcome() {
        return test.cases().stream()
                .filter(testCase -> tested.runsOf(testCase).outcomes().isEmpty())
                .count();
    }

    public List<Program> firstProgramOfEachOutcome() {
        Map<RunOutcome, Program> first = new LinkedHashMap<>();
        for (Litmus.Case testCase : test.cases()) {
            Map<RunOutcome, CaseRuns.Tally> runsByOutcome =
                    tested.runsOf(testCase).tallies();
            runsByOutcome.forEach((outcome, runs) -> first.putIfAbsent(outcome, runs.program()));
        }
        return List.copyOf(first.values());
    }

    /** Empty if the two kernels do not differ. */
    public String describeDifferences() {
        List<String> parts = new ArrayList<>();
        List<OutcomeRowKey> rows = List.copyOf(rows().keySet());
        for (RowRemark remark : List.of(RowRemark.ONLY_ON_BASE, RowRemark.ONLY_WITH_PATCH)) {
            long count = rows.stream().filter(row -> row.remark() == remark).count();
            if (count > 0) {
                parts.add(Phrases.count(count, "outcome") + " " + remark.text);
            }
        }
        for (Exemption exemption : newExemptions()) {
            parts.add("only the patch needs the exemption " + Output.lowerCaseName(exemption) + " from the TLB rules");
        }
        return String.join(", ", parts);
    }

    /** The exemptions that the patched kernel needs, and the base does not. Empty unless every case is compared. */
    private List<Exemption> newExemptions() {
        Column unpatched = base;
        if (unpatched == null || countUncomparedCases() > 0) {
            return List.of();
        }
        List<Exemption> exemptions = new ArrayList<>();
        for (Exemption exemption : Exemption.values()) {
            // DEAD_ASID excuses the missing flush at exit. Only the base's runs stop before that, so it would look new.
            if (exemption != Exemption.DEAD_ASID
                    && tested.needsExemption(exemption)
                    && !unpatched.needsExemption(exemption)) {
                exemptions.add(exemption);
            }
        }
        return exemptions;
    }

    public List<String> lines() {
        return renderer().lines();
    }

    public OutcomeRows forReports() {
        return renderer().forReports();
    }

    private OutcomeText renderer() {
        return new OutcomeText(test, base == null ? List.of("runs") : List.of("base", "patch"), this::runsOf, rows());
    }
}
