package dev.pagetwin.checker.litmus;

import dev.pagetwin.checker.common.text.Phrases;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * The variables of a litmus test, which {@link LitmusParser} collects from the test's {@code for} lines. The test is
 * run for every combination of their values. So the lines {@code for n in 1..2} and {@code for w in yes,no} give four
 * combinations, from {@code n=1 w=yes} to {@code n=2 w=no}.
 *
 * <p>{@code word.rejectUnless(condition, text)} throws the error "found WORD, expected TEXT" if the condition is false.
 */
final class LitmusVariables {
    /** The index of the values among the words of {@code for NAME in VALUES}. */
    private static final int FIRST_VALUE_WORD = 3;

    /** Computes symbolic sizes for one page size. An example is {@code 2*cont}, the pages in two contpte blocks. */
    private final Sizes sizes;

    private final Map<String, List<String>> valuesByName = new LinkedHashMap<>();
    /** The name of each variable, with its position in the file. */
    private final List<LitmusWord> declarations = new ArrayList<>();

    /** Every combination of values of the variables so far. It starts as one combination, which has no variables. */
    private List<Map<String, String>> combinations = List.of(Map.of());

    LitmusVariables(Sizes sizes) {
        this.sizes = sizes;
    }

    /** Adds the variable of a line {@code for NAME in VALUES}. */
    void declare(List<LitmusWord> words) {
        LitmusWord variable = LitmusWord.wordOrEndOfLine(words, 1);
        variable.rejectUnless(
                variable.text().matches("[A-Za-z]\\w*") && !valuesByName.containsKey(variable.text()),
                "a new name, as in for n in 1..4");
        LitmusWord in = LitmusWord.wordOrEndOfLine(words, 2);
        in.rejectUnless(in.text().equals("in"), "in");

        // The rest of the line has the values. If they are missing, the error below points to the end of the line.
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

    /** Extends each combination so far with each value of a new variable. */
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

    /** Each combination maps the name of every variable to one of its values. */
    List<Map<String, String>> combinations() {
        return combinations;
    }

    /** Throws an error at the first variable whose name is not in {@code used}. */
    void rejectUnused(Set<String> used) {
        for (LitmusWord variable : declarations) {
            variable.rejectUnless(
                    used.contains(variable.text()), "a variable that a call uses, as $" + variable.text());
        }
    }
}
