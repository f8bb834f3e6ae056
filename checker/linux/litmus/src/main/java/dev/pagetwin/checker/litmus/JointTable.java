package dev.pagetwin.checker.litmus;

import dev.pagetwin.checker.common.result.OutcomeRows;
import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.common.text.Wrap;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.StringJoiner;
import java.util.TreeSet;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * A table with the outcomes of one litmus test on several designs and kernels side by side, one column for each. An
 * {@link OutcomeTable} compares a patched kernel with the unpatched kernel. Here the columns are independent, and their
 * page sizes may differ.
 *
 * <p>A <em>case</em> is the test's program for one value of each variable. The <em>outcome</em> ({@link Answer}) of a
 * run consists of <em>facts</em>, such as a call's result or a tag that was read. Each row counts the runs with one
 * outcome.
 *
 * <p>A design is an implementation that runs on pagetwin's model. A <em>gap</em> is an outcome that a real kernel shows
 * and the model's reference design does not allow: the model is then wrong or incomplete. The model and the kernels do
 * not know the same facts, so facts that only some columns know are <em>hidden</em> from the table.
 */
public final class JointTable {
    private record HeadedColumn(String heading, OutcomeTable<?> table) {
        /** The runs of this column's design or kernel. */
        Column tested() {
            return table.tested();
        }
    }

    private final List<HeadedColumn> columns = new ArrayList<>();

    /**
     * The gaps. The outer key is {@link Litmus.Case#key}. The inner map leads from an outcome that is a gap to the
     * facts in which that outcome differs from the model.
     */
    private final Map<Object, Map<Answer, Set<Fact>>> gapsByCase = new HashMap<>();

    /** Adds a column. Designs come before kernels. */
    public void add(String heading, OutcomeTable<?> table) {
        columns.add(new HeadedColumn(heading, table));
        // false sorts before true, so the designs (isModel) come first.
        columns.sort(Comparator.comparing(column -> !column.tested().isModel()));
    }

    public boolean isEmpty() {
        return columns.isEmpty();
    }

    /**
     * Finds the gaps. Call this after adding the kernels' columns, and before adding the designs' columns.
     *
     * @param pageSize the model's page size. Kernels with another page size are not compared
     * @param allowed given a case and a Linux release, returns every outcome that the reference design allows. The list
     *     is empty if these outcomes are not known
     */
    public void markGaps(int pageSize, BiFunction<Litmus.Case, String, List<Answer>> allowed) {
        for (HeadedColumn column : columns) {
            if (column.table.test().pageSize() != pageSize) {
                continue;
            }
            Column kernel = column.tested();
            for (Litmus.Case testCase : column.table.test().cases()) {
                // A kernel's column has exactly one release.
                List<Answer> allowedOutcomes =
                        allowed.apply(testCase, kernel.releases().get(0));
                for (Answer outcome : kernel.runsOf(testCase).outcomes()) {
                    // The facts in which the outcome differs from the most similar allowed outcome. Empty if it is no
                    // gap.
                    Set<Fact> differences = outcome.differencesFromClosest(allowedOutcomes);
                    if (!differences.isEmpty()) {
                        gapsByCase
                                .computeIfAbsent(testCase.key(), key -> new LinkedHashMap<>())
                                .put(outcome, differences);
                    }
                }
            }
        }
    }

    /** Whether a kernel has shown an outcome of a case that the reference forbids. */
    public boolean hasGap(Litmus.Case testCase) {
        return gapsByCase.containsKey(testCase.key());
    }

    public boolean hasGaps() {
        return !gapsByCase.isEmpty();
    }

    /** Says in how many cases the columns have different outcomes. */
    public String summary() {
        if (columns.size() == 1) {
            return "only " + columns.get(0).heading + " has outcomes to show";
        }
        List<Litmus.Case> cases = test().cases();
        List<Litmus.Case> compared =
                cases.stream().filter(this::isAnsweredByAll).toList();
        Set<Fact> hidden = hiddenFacts(test());
        StringJoiner parts = new StringJoiner("; ");
        long differing =
                compared.stream().filter(testCase -> differs(testCase, hidden)).count();
        parts.add("the outcomes differ in " + differing + " of " + Phrases.count(compared.size(), "case"));
        if (compared.size() < cases.size()) {
            parts.add(Phrases.count(cases.size() - compared.size(), "case") + " not compared");
        }
        if (!gapsByCase.isEmpty()) {
            parts.add(OutcomeTable.Side.GAP.text + " shows in " + Phrases.count(gapsByCase.size(), "case"));
        }
        return parts.toString();
    }

    /** The text to print: the question that the test asks, the table, and notes on gaps and hidden facts. */
    public List<String> lines() {
        Litmus test = test();
        Set<Fact> hidden = hiddenFacts(test);
        List<String> lines = new ArrayList<>(test.questionLines());
        lines.addAll(renderer(test, hidden).lines());
        if (hasGaps()) {
            // Name each fact by the label of its call and by its own name, as in "label:fact".
            String names = gapFacts().stream()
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

    /** The table for JSON and HTML. */
    public OutcomeRows forReports() {
        Litmus test = test();
        return renderer(test, hiddenFacts(test)).forReports();
    }

    /** Creates the renderer of the table, without the hidden facts. */
    private OutcomeText renderer(Litmus test, Set<Fact> hidden) {
        // A cache by the key of a case: its runs in each column, without the hidden facts.
        Map<Object, List<CaseRuns>> shownRunsByCase = new HashMap<>();
        Function<Litmus.Case, List<CaseRuns>> shownRuns = testCase -> shownRunsByCase.computeIfAbsent(
                testCase.key(),
                key -> runsOf(testCase).stream()
                        .map(runs -> runs.without(hidden))
                        .toList());
        Map<OutcomeTable.Row, List<Litmus.Case>> rows =
                OutcomeTable.rows(test, shownRuns, (testCase, outcome) -> remarkFor(testCase, outcome, hidden));
        return new OutcomeText(test, columns.stream().map(HeadedColumn::heading).toList(), shownRuns, rows);
    }

    /** All facts in which a gap differs from the model, sorted by call and name. */
    private Set<Fact> gapFacts() {
        Set<Fact> facts = new TreeSet<>(Comparator.comparingInt(Fact::call).thenComparing(Fact::name));
        gapsByCase.values().forEach(ofCase -> ofCase.values().forEach(facts::addAll));
        return facts;
    }

    /**
     * The remark for a row of the table: {@code GAP} for a gap, {@code PARTLY_KNOWN} if the row differs from another
     * column only by unknown facts, and otherwise {@code EITHER}, the value for an ordinary row.
     */
    private OutcomeTable.Side remarkFor(Litmus.Case testCase, Answer shown, Set<Fact> hidden) {
        boolean isGap = gapsByCase.getOrDefault(testCase.key(), Map.of()).keySet().stream()
                .anyMatch(gap -> gap.without(hidden).equals(shown));
        if (isGap) {
            return OutcomeTable.Side.GAP;
        }
        return hasDesign() && isPartlyKnownMatch(testCase, shown, hidden)
                ? OutcomeTable.Side.PARTLY_KNOWN
                : OutcomeTable.Side.EITHER;
    }

    /**
     * Whether an outcome differs from another column only by unknown facts. For example, a kernel shows
     * {@code tag=1 young=yes}, and the model shows {@code tag=1 young=unknown}. The model's row then has a count of 0
     * in the kernel's column, although the two do not really differ.
     */
    private boolean isPartlyKnownMatch(Litmus.Case testCase, Answer shown, Set<Fact> hidden) {
        // writtenFacts() are the facts that the test names. The remark is given only if one of them is unknown.
        if (testCase.writtenFacts().stream().noneMatch(fact -> fact.isUnknownIn(List.of(shown)))) {
            return false;
        }
        for (CaseRuns runs : runsOf(testCase)) {
            List<Answer> outcomes = runs.without(hidden).outcomes();
            // agreesWith() lets an unknown fact match any value.
            if (!outcomes.contains(shown) && outcomes.stream().anyMatch(shown::agreesWith)) {
                return true;
            }
        }
        return false;
    }

    /**
     * The facts to leave out of a table that has a design. A fact is hidden if only some outcomes of a case know it,
     * because it would split rows for no reason. A fact is never hidden if the test names it, or if a gap differs in
     * it.
     */
    private Set<Fact> hiddenFacts(Litmus test) {
        if (!hasDesign()) {
            return Set.of();
        }
        Set<Fact> hidden = new LinkedHashSet<>();
        for (Litmus.Case testCase : test.cases()) {
            List<Answer> outcomes = outcomesOf(testCase);
            for (Fact fact : Fact.of(outcomes)) {
                boolean isMissingSomewhere = !outcomes.stream().allMatch(fact::isIn);
                if (isMissingSomewhere || (fact.isUnknownIn(outcomes) && fact.variesAmong(outcomes))) {
                    hidden.add(fact);
                }
            }
        }
        // Show the facts that the test names, and the facts that make a gap.
        test.cases().forEach(testCase -> testCase.writtenFacts().forEach(hidden::remove));
        hidden.removeAll(gapFacts());
        return hidden;
    }

    /** Whether any column is a design. Designs are sorted first. */
    private boolean hasDesign() {
        return columns.get(0).tested().isModel();
    }

    /**
     * Whether every column has a complete answer for a case. A design's failure counts as an answer. A kernel's failure
     * does not, since it may have ended the case's runs early.
     */
    private boolean isAnsweredByAll(Litmus.Case testCase) {
        for (HeadedColumn headed : columns) {
            Column column = headed.tested();
            CaseRuns runs = column.runsOf(testCase);
            boolean designFailed = column.isModel() && runs.failed() > 0;
            if (designFailed) {
                continue;
            }
            if (!column.isComplete(testCase) || runs.outcomes().isEmpty()) {
                return false;
            }
        }
        return true;
    }

    /** Whether two columns have different outcomes or failures for a case. The hidden facts do not count. */
    private boolean differs(Litmus.Case testCase, Set<Fact> hidden) {
        for (HeadedColumn first : columns) {
            for (HeadedColumn second : columns) {
                if (hasOutcomeMissingFrom(testCase, first.tested(), second.tested(), hidden)) {
                    return true;
                }
            }
        }
        // The outcomes agree. The columns still differ if they have not all failed, or passed, in the same way.
        return runsOf(testCase).stream().map(CaseRuns::failure).distinct().count() > 1;
    }

    /** Whether {@code column} has an outcome of a case that {@code other} does not have. */
    private boolean hasOutcomeMissingFrom(Litmus.Case testCase, Column column, Column other, Set<Fact> hidden) {
        for (Answer outcome : comparableOutcomes(testCase, column, other)) {
            // With a design in the table, an unknown fact matches any value. Kernels alone must match exactly.
            Predicate<Answer> same = hasDesign() ? outcome.without(hidden)::agreesWith : outcome::equals;
            if (comparableOutcomes(testCase, other, column).stream().noneMatch(same)) {
                return true;
            }
        }
        return false;
    }

    /**
     * The outcomes of {@code column} that are compared with {@code other}. The model can imitate several Linux
     * releases. If {@code other} is a kernel of one of these releases, only the outcomes for that release count.
     */
    private static List<Answer> comparableOutcomes(Litmus.Case testCase, Column column, Column other) {
        String release = other.releases().get(0);
        CaseRuns runs = column.runsOf(testCase);
        boolean followsKernelsRelease = !other.isModel() && column.releases().contains(release);
        return followsKernelsRelease ? runs.outcomesOn(release) : runs.outcomes();
    }

    /** The outcomes of a case in all columns together. */
    private List<Answer> outcomesOf(Litmus.Case testCase) {
        return runsOf(testCase).stream()
                .flatMap(runs -> runs.outcomes().stream())
                .toList();
    }

    /** The runs of a case in each column. */
    private List<CaseRuns> runsOf(Litmus.Case testCase) {
        return columns.stream().map(column -> column.tested().runsOf(testCase)).toList();
    }

    /** The test, with the union of the cases that the columns have run. */
    public Litmus test() {
        Map<Object, Litmus.Case> cases = new LinkedHashMap<>();
        for (HeadedColumn column : columns) {
            column.table.test().cases().forEach(testCase -> cases.putIfAbsent(testCase.key(), testCase));
        }
        return columns.get(0).table.test().withCases(List.copyOf(cases.values()));
    }
}
