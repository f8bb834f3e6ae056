package dev.pagetwin.checker.litmus;

import dev.pagetwin.checker.common.result.OutcomeRows;
import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.common.text.Wrap;
import dev.pagetwin.checker.litmus.OutcomeRowKey.RowRemark;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.StringJoiner;
import java.util.TreeSet;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * Shows what one litmus test does on several kernels and designs, whose page sizes may differ. A row is marked as a gap
 * if a real kernel has its outcome, but the model does not allow it.
 */
public final class JointTable {
    private record HeadedColumn(String heading, OutcomeTable<?> table) {
        Column runs() {
            return table.tested();
        }
    }

    private final List<HeadedColumn> columns = new ArrayList<>();

    private final ModelGaps gaps = new ModelGaps();

    public void add(String heading, OutcomeTable<?> table) {
        columns.add(new HeadedColumn(heading, table));
        columns.sort(Comparator.comparing(column -> !column.runs().isModel()));
    }

    public boolean isEmpty() {
        return columns.isEmpty();
    }

    /**
     * Treats every column as a kernel's, so call this before adding the designs. Skips other page sizes than the
     * model's {@code pageSize}.
     *
     * @param allowedByCaseAndRelease the outcomes that the reference allows; empty if they are not known
     */
    public void markGaps(int pageSize, BiFunction<Litmus.Case, String, List<RunOutcome>> allowedByCaseAndRelease) {
        for (HeadedColumn column : columns) {
            if (column.table.test().pageSize() == pageSize) {
                gaps.addGapsOf(column.table, allowedByCaseAndRelease);
            }
        }
    }

    public boolean hasGap(Litmus.Case testCase) {
        return gaps.hasGap(testCase);
    }

    public boolean hasGaps() {
        return gaps.casesWithGaps() > 0;
    }

    public String summary() {
        if (columns.size() == 1) {
            return "only " + columns.get(0).heading + " has outcomes to show";
        }
        Litmus test = test();
        ColumnComparison comparison = compareColumns(test);
        List<Litmus.Case> cases = test.cases();
        List<Litmus.Case> compared =
                cases.stream().filter(comparison::isAnsweredByAll).toList();
        StringJoiner parts = new StringJoiner("; ");
        long differing = compared.stream().filter(comparison::differs).count();
        parts.add("the outcomes differ in " + differing + " of " + Phrases.count(compared.size(), "case"));
        if (compared.size() < cases.size()) {
            parts.add(Phrases.count(cases.size() - compared.size(), "case") + " not compared");
        }
        if (hasGaps()) {
            parts.add(RowRemark.GAP.text + " shows in " + Phrases.count(gaps.casesWithGaps(), "case"));
        }
        return parts.toString();
    }

    public List<String> lines() {
        Litmus test = test();
        ColumnComparison comparison = compareColumns(test);
        Set<Fact> hidden = comparison.hidden();
        List<String> lines = new ArrayList<>(test.questionLines());
        lines.addAll(renderer(test, comparison).lines());
        if (hasGaps()) {
            String names = gaps.differingFacts().stream()
                    .map(fact -> test.labels().get(fact.call()) + ":" + fact.name())
                    .collect(Collectors.joining(" "));
            lines.addAll(Wrap.words("  - ", "Linux differs from the model in " + names));
        }
        if (!hidden.isEmpty()) {
            lines.addAll(Wrap.words(
                    "  - ",
                    "not known in every column: "
                            + hidden.stream().map(Fact::name).distinct().collect(Collectors.joining(" "))));
        }
        return lines;
    }

    public OutcomeRows forReports() {
        Litmus test = test();
        return renderer(test, compareColumns(test)).forReports();
    }

    /** The test, with the union of the cases that the columns have run. */
    public Litmus test() {
        Map<Object, Litmus.Case> casesByKey = new LinkedHashMap<>();
        for (HeadedColumn column : columns) {
            column.table.test().cases().forEach(testCase -> casesByKey.putIfAbsent(testCase.key(), testCase));
        }
        return columns.get(0).table.test().withCases(List.copyOf(casesByKey.values()));
    }

    private ColumnComparison compareColumns(Litmus test) {
        List<Column> compared = columns.stream().map(HeadedColumn::runs).toList();
        return ColumnComparison.of(test, compared, /* alwaysShown= */ gaps.differingFacts());
    }

    private OutcomeText renderer(Litmus test, ColumnComparison comparison) {
        Map<Object, List<CaseRuns>> cacheByCaseKey = new HashMap<>();
        Function<Litmus.Case, List<CaseRuns>> shownRuns =
                testCase -> cacheByCaseKey.computeIfAbsent(testCase.key(), _ -> comparison.shownRunsOf(testCase));
        Map<OutcomeRowKey, List<Litmus.Case>> rows = OutcomeRowKey.groupIntoRows(
                test, shownRuns, (testCase, outcome) -> remarkFor(testCase, outcome, comparison));
        return new OutcomeText(test, columns.stream().map(HeadedColumn::heading).toList(), shownRuns, rows);
    }

    private RowRemark remarkFor(Litmus.Case testCase, RunOutcome shown, ColumnComparison comparison) {
        if (gaps.isGap(testCase, shown, comparison.hidden())) {
            return RowRemark.GAP;
        }
        return comparison.differsOnlyByUnknownFacts(testCase, shown) ? RowRemark.PARTLY_KNOWN : RowRemark.NONE;
    }

    /** Collects the gaps of a litmus test: the outcomes that a real kernel has, but that the model does not allow. */
    private static final class ModelGaps {
        /**
         * For each {@link Litmus.Case#key} and gap, the facts in which it differs from the model's most similar
         * outcome.
         */
        private final Map<Object, Map<RunOutcome, Set<Fact>>> gapsByCase = new HashMap<>();

        void addGapsOf(OutcomeTable<?> kernelTable, BiFunction<Litmus.Case, String, List<RunOutcome>> allowed) {
            Column kernel = kernelTable.tested();
            for (Litmus.Case testCase : kernelTable.test().cases()) {
                // A kernel has exactly one release. Only the model can stand for several.
                String release = kernel.releases().get(0);
                List<RunOutcome> allowedOutcomes = allowed.apply(testCase, release);
                for (RunOutcome outcome : kernel.runsOf(testCase).outcomes()) {
                    Set<Fact> differences = outcome.differencesFromClosest(allowedOutcomes);
                    if (!differences.isEmpty()) {
                        gapsByCase
                                .computeIfAbsent(testCase.key(), _ -> new LinkedHashMap<>())
                                .put(outcome, differences);
                    }
                }
            }
        }

        int casesWithGaps() {
            return gapsByCase.size();
        }

        boolean hasGap(Litmus.Case testCase) {
            return gapsByCase.containsKey(testCase.key());
        }

        boolean isGap(Litmus.Case testCase, RunOutcome shown, Set<Fact> hidden) {
            Set<RunOutcome> gaps =
                    gapsByCase.getOrDefault(testCase.key(), Map.of()).keySet();
            return gaps.stream().anyMatch(gap -> gap.without(hidden).equals(shown));
        }

        Set<Fact> differingFacts() {
            Set<Fact> facts = new TreeSet<>(Comparator.comparingInt(Fact::call).thenComparing(Fact::name));
            gapsByCase.values().forEach(ofCase -> ofCase.values().forEach(facts::addAll));
            return facts;
        }
    }
}
