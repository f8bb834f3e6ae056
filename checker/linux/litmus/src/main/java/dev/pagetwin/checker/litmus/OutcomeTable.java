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
 * The results of a litmus test on one kernel, or on pagetwin's model. If a patch is tested, the table also has the
 * results on the <em>base</em>, the kernel without the patch, and compares the two.
 *
 * <p>A litmus test is a short program of system calls, and a <em>case</em> is one concrete version of it. An
 * <em>outcome</em> is what the calls have reported in one run. Each row of the table is one outcome, and each
 * {@link Column} says how many of its runs had that outcome.
 *
 * <p>These counts depend on timing, and differ even between equivalent builds. So the comparison with the base ignores
 * them, and asks only which outcomes each case has.
 *
 * @param tested the runs on the kernel or model under test
 * @param base the runs on the base, or null if no patch is tested, or the test has ended before them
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

    /**
     * The remark for an outcome of a case: whether only the base or only the patched kernel has the outcome. Measures
     * (costs and counters) are ignored, because a patch may change them.
     */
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

    /**
     * Whether a case is compared with the base. A case is compared only if nothing but the patch can cause a
     * difference. So its outcomes must depend neither on the build nor on chance (noise), and no run may be missing on
     * either kernel.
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
            Map<RunOutcome, CaseRuns.Tally> runsByOutcome =
                    tested.runsOf(testCase).tallies();
            runsByOutcome.forEach((outcome, runs) -> first.putIfAbsent(outcome, runs.program()));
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
     * The exemptions that the patched kernel needs, and the base does not. pagetwin checks that runs follow the
     * rules of TLB maintenance. An {@link Exemption} excuses a situation in which Linux departs from these rules on
     * purpose. The list is empty unless every case is compared.
     */
    private List<Exemption> newExemptions() {
        Column unpatched = base;
        if (unpatched == null || countUncomparedCases() > 0) {
            return List.of();
        }
        List<Exemption> exemptions = new ArrayList<>();
        for (Exemption exemption : Exemption.values()) {
            // DEAD_ASID excuses the missing TLB flush when a process exits. The runs on the base stop before their
            // processes exit, and those on the patched kernel do not. So DEAD_ASID would wrongly look new.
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
