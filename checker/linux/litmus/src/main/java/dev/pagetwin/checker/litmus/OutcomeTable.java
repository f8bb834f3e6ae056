package dev.pagetwin.checker.litmus;

import dev.pagetwin.checker.common.result.OutcomeRows;
import dev.pagetwin.checker.common.result.Output;
import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.litmus.syscall.Program;
import dev.pagetwin.spec.monitor.Exemption;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.function.Function;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The outcomes of a litmus test on a design or a kernel. For a patched kernel, it also has the outcomes on the base.
 * The table has one {@link Column} per kernel or design. Each row is one outcome, with the number of runs that had it.
 *
 * <p>An <em>outcome</em> ({@link Answer}) is what the calls of one run have shown. A <em>case</em> is the test's
 * program for one value of each variable. The <em>base</em> is the kernel without the patch.
 *
 * <p>How often an outcome occurs depends on timing, and differs even between equivalent builds. So a patch is compared
 * with its base only by the set of outcomes of each case.
 *
 * @param base the unpatched kernel, or null
 */
public record OutcomeTable<C extends Column>(
        Litmus test, C tested, @Nullable C base) {
    /** The remark at the end of a row, which mainly says which kernels have its outcome. */
    enum Side {
        /** Both kernels have the outcome, or they cannot be compared. */
        EITHER(""),
        BASE("only on the base"),
        PATCH("only with the patch"),
        /** The outcome has unknown values, and it matches an outcome of another column in all known values. */
        PARTLY_KNOWN("agrees with another row as far as it is known"),
        /** A real kernel shows the outcome, but pagetwin's model does not allow it. */
        GAP("a gap in pagetwin's model");

        final String text;

        Side(String text) {
            this.text = text;
        }
    }

    /**
     * Identifies one row of the table. Cases share a row if they agree in all of these components.
     *
     * @param release empty, unless the designs have the outcome only when they imitate one Linux release
     * @param seenBy for each column, whether it has the outcome
     * @param runBy for each column, whether it has run the case at all
     */
    record Row(Answer outcome, Side side, String release, List<Boolean> seenBy, List<Boolean> runBy) {}

    /** The columns of the table: the base, if there is one, and the kernel under test. */
    List<Column> columns() {
        Column unpatched = base;
        return unpatched == null ? List.of(tested) : List.of(unpatched, tested);
    }

    /** The rows, each with the cases that have its outcome. */
    private Map<Row, List<Litmus.Case>> rows() {
        return rows(test, this::runsOf, this::side);
    }

    private List<CaseRuns> runsOf(Litmus.Case testCase) {
        return columns().stream().map(column -> column.runsOf(testCase)).toList();
    }

    /**
     * Groups the outcomes of all cases into rows. {@link JointTable} uses this too.
     *
     * @param runsOf gives the runs of a case in each column
     * @param side gives the remark for an outcome of a case
     */
    static Map<Row, List<Litmus.Case>> rows(
            Litmus test, Function<Litmus.Case, List<CaseRuns>> runsOf, BiFunction<Litmus.Case, Answer, Side> side) {
        Map<Row, List<Litmus.Case>> rows = new LinkedHashMap<>();
        for (Litmus.Case testCase : test.cases()) {
            Set<Answer> outcomes = new LinkedHashSet<>();
            List<CaseRuns> columns = runsOf.apply(testCase);
            List<Boolean> runBy = columns.stream().map(CaseRuns::hasRun).toList();
            columns.forEach(runs -> outcomes.addAll(runs.outcomes()));
            for (Answer outcome : outcomes) {
                List<Boolean> seenBy =
                        columns.stream().map(runs -> runs.count(outcome) > 0).toList();
                // releaseOf() names a Linux release if the column has this outcome only as that release, and is
                // otherwise empty. The empty string sorts first, so max() finds a named release if there is one.
                String release = columns.stream()
                        .map(runs -> runs.releaseOf(outcome))
                        .max(Comparator.naturalOrder())
                        .orElse("");
                Row row = new Row(outcome, side.apply(testCase, outcome), release, seenBy, runBy);
                rows.computeIfAbsent(row, absent -> new ArrayList<>()).add(testCase);
            }
        }
        return rows;
    }

    /** The remark for an outcome of a case: whether only the base or only the patched kernel has the outcome. */
    private Side side(Litmus.Case testCase, Answer outcome) {
        if (!isCompared(testCase)
                || columns().stream().allMatch(column -> column.runsOf(testCase).has(outcome))) {
            return Side.EITHER;
        }
        return tested.runsOf(testCase).has(outcome) ? Side.PATCH : Side.BASE;
    }

    /**
     * Whether a case is compared with the base, because any difference must be caused by the patch. That needs complete
     * runs on both kernels. It also needs a case whose outcomes do not depend on the build ({@code comparable}), and do
     * not vary by chance ({@code isNoisy}).
     */
    private boolean isCompared(Litmus.Case testCase) {
        Column unpatched = base;
        return unpatched != null
                && testCase.comparable()
                && !tested.isNoisy(testCase)
                && tested.isComplete(testCase)
                && unpatched.isComplete(testCase);
    }

    /** How many cases cannot be compared with the base. */
    public long uncompared() {
        return test.cases().stream().filter(testCase -> !isCompared(testCase)).count();
    }

    /** How many cases have no outcome on the kernel under test. */
    public long unanswered() {
        return test.cases().stream()
                .filter(testCase -> tested.runsOf(testCase).outcomes().isEmpty())
                .count();
    }

    /** For each outcome of the kernel under test, the first program that had it. */
    public List<Program> examples() {
        Map<Answer, Program> first = new LinkedHashMap<>();
        for (Litmus.Case testCase : test.cases()) {
            tested.runsOf(testCase).tallies().forEach((outcome, tally) -> first.putIfAbsent(outcome, tally.program()));
        }
        return List.copyOf(first.values());
    }

    /** Says how the two kernels differ. Empty if they do not. */
    public String change() {
        List<String> parts = new ArrayList<>();
        List<Row> rows = List.copyOf(rows().keySet());
        for (Side side : List.of(Side.BASE, Side.PATCH)) {
            long count = rows.stream().filter(row -> row.side == side).count();
            if (count > 0) {
                parts.add(Phrases.count(count, "outcome") + " " + side.text);
            }
        }
        for (Exemption exemption : newExemptions()) {
            parts.add("only the patch needs the exemption " + Output.lower(exemption) + " from the TLB rules");
        }
        return String.join(", ", parts);
    }

    /**
     * The exemptions that the patched kernel needs, and its base does not. An {@link Exemption} is a place where Linux
     * departs from a rule of TLB maintenance on purpose. Empty unless every case is compared.
     */
    private List<Exemption> newExemptions() {
        Column unpatched = base;
        if (unpatched == null || uncompared() > 0) {
            return List.of();
        }
        List<Exemption> exemptions = new ArrayList<>();
        for (Exemption exemption : Exemption.values()) {
            // DEAD_ASID cannot be compared: only the patched kernel's runs go on until their processes exit.
            if (exemption != Exemption.DEAD_ASID && tested.needs(exemption) && !unpatched.needs(exemption)) {
                exemptions.add(exemption);
            }
        }
        return exemptions;
    }

    /** The table as text. Empty if no run has ended. */
    public List<String> lines() {
        return text().lines();
    }

    /** The table for JSON and HTML. */
    public OutcomeRows forReports() {
        return text().forReports();
    }

    private OutcomeText text() {
        return new OutcomeText(test, base == null ? List.of("runs") : List.of("base", "patch"), this::runsOf, rows());
    }
}
