package dev.pagetwin.checker.litmus;

import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.common.text.Wrap;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.StringJoiner;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/** The outcomes of one litmus test on several designs and kernels, none of which is another's base. Their page sizes may differ. */
public final class JointTable {
    private record Headed(String heading, OutcomeTable<?> table) {}

    private final List<Headed> columns = new ArrayList<>();

    /** For the key of each case, the outcomes that a kernel shows and the reference forbids. */
    private final Map<Object, Set<Answer>> gaps = new HashMap<>();

    /** Adds a column. Designs come before kernels. */
    public void add(String heading, OutcomeTable<?> table) {
        columns.add(new Headed(heading, table));
        columns.sort(Comparator.comparing(column -> !column.table.tested().isModel()));
    }

    public boolean isEmpty() {
        return columns.isEmpty();
    }

    /**
     * Marks the outcomes of the kernels so far that the model forbids. Only kernels with its {@code pageSize} are held to it.
     *
     * @param allowed all outcomes of a case on the reference; empty if those are not known
     */
    public void markGaps(int pageSize, Function<Litmus.Case, Collection<Answer>> allowed) {
        for (Headed column : columns) {
            if (column.table.test().pageSize() != pageSize) {
                continue;
            }
            for (Litmus.Case testCase : column.table.test().cases()) {
                Collection<Answer> ofReference = allowed.apply(testCase);
                for (Answer outcome : column.table.tested().runsOf(testCase).outcomes()) {
                    if (!ofReference.isEmpty() && ofReference.stream().noneMatch(outcome::agreesWith)) {
                        gaps.computeIfAbsent(testCase.key(), key -> new HashSet<>())
                                .add(outcome);
                    }
                }
            }
        }
    }

    /** Whether a kernel has shown an outcome of a case that the reference forbids. */
    public boolean hasGap(Litmus.Case testCase) {
        return gaps.containsKey(testCase.key());
    }

    public boolean hasGaps() {
        return !gaps.isEmpty();
    }

    /** Says in how many cases the columns have different outcomes. */
    public String summary() {
        if (columns.size() == 1) {
            return "only " + columns.get(0).heading + " has outcomes to show";
        }
        List<Litmus.Case> cases = test().cases();
        List<Litmus.Case> compared =
                cases.stream().filter(this::isAnsweredByAll).toList();
        StringJoiner parts = new StringJoiner("; ");
        parts.add("the outcomes differ in "
                + compared.stream().filter(this::differs).count() + " of " + Phrases.count(compared.size(), "case"));
        if (compared.size() < cases.size()) {
            parts.add(Phrases.count(cases.size() - compared.size(), "case") + " not compared");
        }
        if (!gaps.isEmpty()) {
            parts.add(OutcomeTable.Side.GAP.text + " shows in " + Phrases.count(gaps.size(), "case"));
        }
        return parts.toString();
    }

    /** The test's question, and the table. */
    public List<String> lines() {
        Litmus test = test();
        Set<Fact> hidden = hasDesign() ? unsharedFacts(test) : Set.of();
        Map<Object, List<CaseRuns>> narrowed = new HashMap<>();
        Function<Litmus.Case, List<CaseRuns>> shownRuns = testCase -> narrowed.computeIfAbsent(
                testCase.key(),
                key -> runsOf(testCase).stream()
                        .map(runs -> runs.without(hidden))
                        .toList());
        Map<OutcomeTable.Row, List<Litmus.Case>> rows =
                OutcomeTable.rows(test, shownRuns, (testCase, outcome) -> side(testCase, outcome, hidden));
        List<String> lines = new ArrayList<>(test.questionLines());
        lines.addAll(new OutcomeText(test, columns.stream().map(Headed::heading).toList(), shownRuns, rows).lines());
        if (!hidden.isEmpty()) {
            lines.addAll(Wrap.words(
                    "  - ",
                    "not known in every column: "
                            + hidden.stream().map(Fact::name).distinct().collect(Collectors.joining(" "))));
        }
        return lines;
    }

    private OutcomeTable.Side side(Litmus.Case testCase, Answer shown, Set<Fact> hidden) {
        boolean isGap = gaps.getOrDefault(testCase.key(), Set.of()).stream()
                .anyMatch(gap -> gap.without(hidden).equals(shown));
        if (isGap) {
            return OutcomeTable.Side.GAP;
        }
        return hasDesign() && agreesWithAnotherRow(testCase, shown, hidden)
                ? OutcomeTable.Side.PARTLY_KNOWN
                : OutcomeTable.Side.EITHER;
    }

    /** Such a row has a 0 in some column, and yet does not count as a difference. */
    private boolean agreesWithAnotherRow(Litmus.Case testCase, Answer shown, Set<Fact> hidden) {
        return testCase.writtenFacts().stream().anyMatch(fact -> fact.isUnknownIn(List.of(shown)))
                && runsOf(testCase).stream()
                        .map(runs -> runs.without(hidden).outcomes())
                        .anyMatch(outcomes ->
                                !outcomes.contains(shown) && outcomes.stream().anyMatch(shown::agreesWith));
    }

    /** The facts that only some outcomes of a case know, and that would split its rows. The facts that the test names stay. */
    private Set<Fact> unsharedFacts(Litmus test) {
        Set<Fact> unshared = new LinkedHashSet<>();
        for (Litmus.Case testCase : test.cases()) {
            List<Answer> outcomes = outcomesOf(testCase);
            for (Fact fact : Fact.of(outcomes)) {
                if (!outcomes.stream().allMatch(fact::isIn)
                        || fact.isUnknownIn(outcomes) && fact.variesAmong(outcomes)) {
                    unshared.add(fact);
                }
            }
        }
        test.cases().forEach(testCase -> testCase.writtenFacts().forEach(unshared::remove));
        return unshared;
    }

    private boolean hasDesign() {
        return columns.get(0).table.tested().isModel();
    }

    /** The failure of a design is an answer too. A kernel's may have ended its sweep. */
    private boolean isAnsweredByAll(Litmus.Case testCase) {
        for (Headed headed : columns) {
            Column column = headed.table.tested();
            CaseRuns runs = column.runsOf(testCase);
            boolean designFailed = column.isModel() && runs.failed() > 0;
            if (!designFailed
                    && (!column.isComplete(testCase) || runs.outcomes().isEmpty())) {
                return false;
            }
        }
        return true;
    }

    private boolean differs(Litmus.Case testCase) {
        for (Answer outcome : outcomesOf(testCase)) {
            Predicate<Answer> same = hasDesign() ? outcome::agreesWith : outcome::equals;
            if (runsOf(testCase).stream()
                    .anyMatch(runs -> runs.outcomes().stream().noneMatch(same))) {
                return true;
            }
        }
        return runsOf(testCase).stream().map(CaseRuns::failure).distinct().count() > 1;
    }

    private List<Answer> outcomesOf(Litmus.Case testCase) {
        return runsOf(testCase).stream()
                .flatMap(runs -> runs.outcomes().stream())
                .toList();
    }

    private List<CaseRuns> runsOf(Litmus.Case testCase) {
        return columns.stream()
                .map(column -> column.table.tested().runsOf(testCase))
                .toList();
    }

    /** The test with each case that any of the columns has run. */
    public Litmus test() {
        Map<Object, Litmus.Case> cases = new LinkedHashMap<>();
        for (Headed column : columns) {
            column.table.test().cases().forEach(testCase -> cases.putIfAbsent(testCase.key(), testCase));
        }
        return columns.get(0).table.test().withCases(List.copyOf(cases.values()));
    }
}
