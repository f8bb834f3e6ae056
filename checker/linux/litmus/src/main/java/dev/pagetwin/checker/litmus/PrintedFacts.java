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
 * Decides where a table prints each fact. A varying fact is in the rows. A shared one is printed once, above them,
 * unless it is unknown or usual and the test does not ask for it.
 */
final class PrintedFacts {
    private final Litmus test;
    private final List<RunOutcome> outcomes;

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

    /** A call can be missing after an {@code any} that is an exit. */
    private static List<RunOutcome> outcomesWithCall(int call, List<RunOutcome> outcomes) {
        return outcomes.stream()
                .filter(outcome -> !outcome.factsByCall().get(call).isEmpty())
                .toList();
    }

    boolean hasFactsOf(int call) {
        return sharedFacts.stream().anyMatch(fact -> fact.call() == call)
                || varyingFacts.stream().anyMatch(fact -> fact.call() == call);
    }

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

    String varyingTextIn(RunOutcome outcome) {
        String nothingToShow = test.hasWildcardLine() ? "every check passes" : "every call succeeds";
        // A row without varying facts refers to the shared facts, which are printed above the rows.
        String textIfNoFacts = sharedFacts.isEmpty() ? nothingToShow : "as above";
        StringJoiner facts = new StringJoiner(" ").setEmptyValue(textIfNoFacts);
        // Unknown facts that the test did not ask for are left out, unless no varying fact would remain.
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
