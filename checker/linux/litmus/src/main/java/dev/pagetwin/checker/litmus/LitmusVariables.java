package dev.pagetwin.checker.litmus;

import dev.pagetwin.checker.common.text.Phrases;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** The variables of a test's {@code for} lines, and every combination of their values. */
final class LitmusVariables {
    /** The index of the values among the words of {@code for NAME in VALUES}. */
    private static final int FIRST_VALUE_WORD = 3;

    private final Sizes sizes;

    private final Map<String, List<String>> valuesByName = new LinkedHashMap<>();
    private final List<LitmusWord> declarations = new ArrayList<>();

    private List<Map<String, String>> combinations = List.of(Map.of());

    LitmusVariables(Sizes sizes) {
        this.sizes = sizes;
    }

    void declare(List<LitmusWord> words) {
        LitmusWord variable = LitmusWord.wordOrEndOfLine(words, 1);
        variable.rejectUnless(
                variable.text().matches("[A-Za-z]\\w*") && !valuesByName.containsKey(variable.text()),
                "a new name, as in for n in 1..4");
        LitmusWord in = LitmusWord.wordOrEndOfLine(words, 2);
        in.rejectUnless(in.text().equals("in"), "in");

        LitmusWord valueList = words.size() > FIRST_VALUE_WORD
                ? LitmusWord.join(words.subList(FIRST_VALUE_WORD, words.size()))
                : LitmusWord.wordOrEndOfLine(words, FIRST_VALUE_WORD);
        String compactList = valueList.text().replace(", ", ",");
        // Expand ranges such as 1..4 or 1..cont. A single size such as cont stays symbolic.
        List<String> expanded = valueList.parseOrReject(() -> Ranges.expand(sizes.evaluateRangeEnds(compactList)));
        List<String> values = expanded.stream().distinct().toList();
        valueList.rejectUnless(
                (long) combinations.size() * values.size() <= Litmus.MAX_CASES,
                "at most " + Phrases.count(Litmus.MAX_CASES, "case") + " in all");
        valuesByName.put(variable.text(), values);
        declarations.add(variable);
        multiplyCombinations(variable.text(), values);
    }

    private void multiplyCombinations(String variable, List<String> values) {
        List<Map<String, String>> product = new ArrayList<>();
        for (Map<String, String> earlier : combinations) {
            for (String value : values) {
                Map<String, String> combination = new LinkedHashMap<>(earlier);
                combination.put(variable, value);
                product.add(combination);
            }
        }
        combinations = product;
    }

    Map<String, List<String>> valuesByName() {
        return valuesByName;
    }

    List<Map<String, String>> combinations() {
        return combinations;
    }

    void rejectUnused(Set<String> used) {
        for (LitmusWord variable : declarations) {
            variable.rejectUnless(
                    used.contains(variable.text()), "a variable that a call uses, as $" + variable.text());
        }
    }
}
