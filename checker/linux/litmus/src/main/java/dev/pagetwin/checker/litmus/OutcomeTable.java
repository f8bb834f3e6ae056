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
 * The outcomes of a litmus test on a design or a kernel. For a patched kernel, it also has the outcomes on the base,
 * the kernel without the patch. The table has one {@link Column} per kernel or design. Each row is one outcome, with
 * the number of runs that had it.
 *
 * <p>How often an outcome occurs depends on timing, and differs even between equivalent builds. So a patch is compared
 * with its base only by the set of outcomes of each case.
 *
 * @param base the unpatched kernel, or null
 */
public record OutcomeTable<C extends Column>(
        Litmus test, C tested, @Nullable C base) {
    /** The columns of the table: the base, if there is one, and the kernel under test. */
    List<Column> columns() {
        Column unpatched = base;
        return unpatched == null ? List.of(tested) : List.of(unpatched, tested);
    }

    /** The rows, each with the cases that have its outcome. */
    private Map<OutcomeRowKey, List<Litmus.Case>> rows() {
        return OutcomeRowKey.groupIntoRows(test, this::runsOf, this::remarkFor);
    }

    private List<CaseRuns> runsOf(Litmus.Case testCase) {
        return columns().stream().map(column -> column.runsOf(testCase)).toList();
    }

    /** The remark for an outcome of a case: whether only the base or only the patched kernel has the outcome. */
    private RowRemark remarkFor(Litmus.Case testCase, RunOutcome outcome) {
        if (!isCompared(testCase)
                || columns().stream().allMatch(column -> column.runsOf(testCase).hasIgnoringMeasures(outcome))) {
            return RowRemark.NONE;
        }
        return tested.runsOf(testCase).hasIgnoringMeasures(outcome)
                ? RowRemark.ONLY_WITH_PATCH
                : RowRemark.ONLY_ON_BASE;
    }

    /**
     * Whether a case is compared with the base. That needs complete runs on both kernels, and outcomes that depend
     * neither on the build nor on chance, so that only the patch can cause a difference.
     */
    private boolean isCompared(Litmus.Case testCase) {
        Column unpatched = base;
        return unpatched != null
                && testCase.isComparableAcrossBuilds()
                && !tested.isNoisy(testCase)
                && tested.isComplete(testCase)
                && unpatched.isComplete(testCase);
    }

    /** How many cases cannot be compared with the base. */
    public long countUncomparedCases() {
        return test.cases().stream().filter(testCase -> !isCompared(testCase)).count();
    }

    /** How many cases have no outcome on the kernel under test. */
    public long countCasesWithoutOutcome() {
        return test.cases().stream()
                .filter(testCase -> tested.runsOf(testCase).outcomes().isEmpty())
                .count();
    }

    /** For each outcome of the kernel under test, the first program that had it. */
    public List<Program> firstProgramOfEachOutcome() {
        Map<RunOutcome, Program> first = new LinkedHashMap<>();
        for (Litmus.Case testCase : test.cases()) {
            tested.runsOf(testCase).tallies().forEach((outcome, tally) -> first.putIfAbsent(outcome, tally.program()));
        }
        return List.copyOf(first.values());
    }

    /** Says how the two kernels differ. Empty if they do not. */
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

    /**
     * The exemptions that the patched kernel needs, and its base does not. An {@link Exemption} is a place where Linux
     * departs from a rule of TLB maintenance on purpose. Empty unless every case is compared.
     */
    private List<Exemption> newExemptions() {
        Column unpatched = base;
        if (unpatched == null || countUncomparedCases() > 0) {
            return List.of();
        }
        List<Exemption> exemptions = new ArrayList<>();
        for (Exemption exemption : Exemption.values()) {
            // DEAD_ASID cannot be compared: only the patched kernel's runs go on until their processes exit.
            if (exemption != Exemption.DEAD_ASID
                    && tested.needsExemption(exemption)
                    && !unpatched.needsExemption(exemption)) {
                exemptions.add(exemption);
            }
        }
        return exemptions;
    }

    /** The table as text. Empty if no run has ended. */
    public List<String> lines() {
        return renderer().lines();
    }

    /** The table for JSON and HTML. */
    public OutcomeRows forReports() {
        return renderer().forReports();
    }

    private OutcomeText renderer() {
        return new OutcomeText(test, base == null ? List.of("runs") : List.of("base", "patch"), this::runsOf, rows());
    }
}
