package dev.pagetwin.checker.litmus;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.StringJoiner;

/**
 * Decides which facts the table of a litmus test prints, and where, for {@link OutcomeText}. A <em>fact</em> is
 * something that a call reports: {@code 4:tag=1} means that call 4 has read the tag 1. The facts of one run are its
 * <em>outcome</em>, and each row of the table is one outcome.
 *
 * <ul>
 *   <li>A <em>varying</em> fact differs between outcomes, and is printed in the rows.
 *   <li>A <em>shared</em> fact is equal in all outcomes that have its call, and is printed once, above the rows. Unless
 *       the test asks for it, it is left out if it is unknown or has its usual value, such as the result 0.
 * </ul>
 */
final class PrintedFacts {
    private final Litmus test;
    /** The outcome of each row. */
    private final List<RunOutcome> outcomes;

    /** The facts that the test asks for. They are printed even if they have their usual value. */
    private final Set<Fact> askedFacts = new HashSet<>();

    private final List<Fact> sharedFacts = new ArrayList<>();
    private final List<Fact> varyingFacts = new ArrayList<>();

    PrintedFacts(Litmus test, List<RunOutcome> outcomes) {
        this.test = test;
        this.outcomes = outcomes;

        test.cases().forEach(testCase -> askedFacts.addAll(testCase.factsNamedInFile()));
        for (Fact fact : Fact.allIn(outcomes)) {
            List<RunOutcome> withCall = outcomesWithCall(fact.call(), outcomes);
            if (fact.variesAmong(withCall)) {
                varyingFacts.add(fact);
            } else if (askedFacts.contains(fact) || !fact.isUsualIn(withCall.get(0))) {
                sharedFacts.add(fact);
            }
        }
    }

    /**
     * The outcomes in which a call was made. A call can be missing in a test with an {@code any} line, which stands for
     * an arbitrary call. If that call is an exit, for example, the process's later calls are dropped.
     */
    private static List<RunOutcome> outcomesWithCall(int call, List<RunOutcome> outcomes) {
        return outcomes.stream()
                .filter(outcome -> !outcome.factsByCall().get(call).isEmpty())
                .toList();
    }

    /** Whether a call has any shared or varying fact. */
    boolean hasFactsOf(int call) {
        return sharedFacts.stream().anyMatch(fact -> fact.call() == call)
                || varyingFacts.stream().anyMatch(fact -> fact.call() == call);
    }

    /** The shared facts of a call, such as {@code tag=1}. Flags that are false, such as {@code !dirty}, come last. */
    List<String> sharedTextsOf(int call) {
        return sharedFacts.stream()
                .filter(fact -> fact.call() == call)
                .map(fact -> fact.textIn(outcomesWithCall(call, outcomes).get(0)))
                .sorted(Comparator.comparing(text -> text.startsWith("!")))
                .toList();
    }

    /** The values of the shared facts, keyed by {@code CALL:FACT}. */
    Map<String, String> sharedValues() {
        Map<String, String> sharedValues = new LinkedHashMap<>();
        for (Fact fact : sharedFacts) {
            // A shared fact has the same value in every outcome that has its call, so any of these will do.
            RunOutcome example = outcomesWithCall(fact.call(), outcomes).get(0);
            sharedValues.putAll(valuesByLabel(List.of(fact), example));
        }
        return sharedValues;
    }

    /** The values of the varying facts in one outcome, keyed by {@code CALL:FACT}. */
    Map<String, String> varyingValuesIn(RunOutcome outcome) {
        return valuesByLabel(varyingFacts, outcome);
    }

    private Map<String, String> valuesByLabel(List<Fact> facts, RunOutcome outcome) {
        Map<String, String> values = new LinkedHashMap<>();
        for (Fact fact : facts) {
            if (fact.isIn(outcome)) {
                values.put(test.labels().get(fact.call()) + ":" + fact.name(), Ranges.text(fact.valuesIn(outcome)));
            }
        }
        return values;
    }

    /** The varying facts of an outcome, such as {@code 4:tag=1 5:!cont}. */
    String varyingTextIn(RunOutcome outcome) {
        String nothingToShow = test.hasWildcardLine() ? "every check passes" : "every call succeeds";
        // A row without varying facts refers to the shared facts, which are printed above the rows.
        String textIfNoFacts = sharedFacts.isEmpty() ? nothingToShow : "as above";
        StringJoiner facts = new StringJoiner(" ").setEmptyValue(textIfNoFacts);
        // Normally a fact is left out if its value is unknown and the test did not ask for it. But if that would leave
        // out every varying fact, print them after all.
        boolean printsUnknownFacts = varyingFacts.stream().allMatch(fact -> isUnknownAndUnasked(fact, outcome));
        for (int call = 0; call < test.callTexts().size(); call++) {
            String label = test.labels().get(call);
            boolean isMadeHere = !outcome.factsByCall().get(call).isEmpty();
            // Say that a call is missing only if some other row has it.
            if (!isMadeHere && !outcomesWithCall(call, outcomes).isEmpty()) {
                facts.add("(call " + label + " is not made)");
                continue;
            }
            for (Fact fact : varyingFacts) {
                if (fact.call() == call && (printsUnknownFacts || !isUnknownAndUnasked(fact, outcome))) {
                    facts.add(label + ":" + fact.textIn(outcome));
                }
            }
        }
        return facts.toString();
    }

    private boolean isUnknownAndUnasked(Fact fact, RunOutcome outcome) {
        return !askedFacts.contains(fact) && fact.isWhollyUnknownIn(outcome);
    }
}
