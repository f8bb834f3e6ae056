package dev.pagetwin.checker.litmus;

import dev.pagetwin.checker.common.text.Phrases;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.StringJoiner;
import java.util.stream.IntStream;

/** Parses and prints lists of values in the syntax of pagetwin's litmus test files, such as {@code 1,15,32..47}. */
final class Ranges {
    static final int MAX_VALUES = 10_000;

    private static final String NUMBER = "\\d{1,9}";

    /** A single value: a number, a size such as {@code 2*cont-1}, or a name such as {@code madvise.free}. */
    private static final String WORD = "[\\w+*/-]+(\\.[\\w-]+)*";

    private static final int SHORTEST_RANGE = 3;

    private Ranges() {}

    /**
     * {@code 1,4..6} gives 1, 4, 5 and 6.
     *
     * @throws IllegalArgumentException with what was found and what was expected
     */
    static List<String> expand(String text) {
        List<String> values = new ArrayList<>();
        for (String part : text.split(",", -1)) {
            if (part.matches(NUMBER + "\\.\\." + NUMBER)) {
                values.addAll(expandRange(part));
            } else if (part.matches(WORD)) {
                values.add(part);
            } else {
                throw new IllegalArgumentException("found " + text + ", expected values such as 1,15,32..47");
            }
        }
        return values;
    }

    private static List<String> expandRange(String range) {
        String[] ends = range.split("\\.\\.");
        int first = Integer.parseInt(ends[0]);
        int last = Integer.parseInt(ends[1]);
        if (last < first || last - first >= MAX_VALUES) {
            throw new IllegalArgumentException(
                    "found " + range + ", expected a rising range of at most " + Phrases.count(MAX_VALUES, "value"));
        }
        return IntStream.rangeClosed(first, last).mapToObj(Integer::toString).toList();
    }

    /** 1,2,3 becomes {@code 1..3}, 0,0,0,0 becomes {@code 0*4}, and 1,5,1,5 becomes {@code (1,5)*2}. */
    static String text(List<String> values) {
        int size = values.size();
        // Look for a repeating pattern, unless all values are equal: 0*4 is shorter than (0*2)*2.
        boolean allEqual = Set.copyOf(values).size() == 1;
        for (int period = 2; !allEqual && period <= size / 2; period++) {
            // A list repeats with this period if shifting it by the period leaves it the same.
            if (size % period == 0 && values.subList(period, size).equals(values.subList(0, size - period))) {
                return "(" + text(values.subList(0, period)) + ")*" + size / period;
            }
        }
        StringJoiner text = new StringJoiner(",");
        int next = 0;
        while (next < size) {
            List<String> rest = values.subList(next, size);
            String first = rest.get(0);
            int risingLength = risingPrefix(rest);
            if (risingLength >= SHORTEST_RANGE) {
                text.add(first + ".." + rest.get(risingLength - 1));
                next += risingLength;
            } else {
                int repeats = (int) rest.stream().takeWhile(first::equals).count();
                text.add(repeats > 1 ? first + "*" + repeats : first);
                next += repeats;
            }
        }
        return text.toString();
    }

    /** How many consecutive numbers the list starts with, or 0 if it starts with a name. */
    private static int risingPrefix(List<String> values) {
        if (!values.get(0).matches(NUMBER)) {
            return 0;
        }
        int first = Integer.parseInt(values.get(0));
        int length = 1;
        while (length < values.size() && values.get(length).equals(Integer.toString(first + length))) {
            length++;
        }
        return length;
    }

    /** Describes cases as Cartesian products: {@code a=1 n=5} and {@code a=2 n=5} become {@code a=1,2 n=5}. */
    static List<String> describeAsProducts(List<String> variables, List<Map<String, String>> cases) {
        if (variables.isEmpty()) {
            return List.of("");
        }
        String variable = variables.get(0);
        Map<String, List<Map<String, String>>> casesByValue = new LinkedHashMap<>();
        for (Map<String, String> values : cases) {
            casesByValue
                    .computeIfAbsent(values.getOrDefault(variable, ""), _ -> new ArrayList<>())
                    .add(values);
        }
        Map<String, List<String>> valuesByRest = new LinkedHashMap<>();
        casesByValue.forEach((value, matching) -> {
            for (String rest : describeAsProducts(variables.subList(1, variables.size()), matching)) {
                valuesByRest.computeIfAbsent(rest, _ -> new ArrayList<>()).add(value);
            }
        });
        List<String> products = new ArrayList<>();
        valuesByRest.forEach((rest, values) -> products.add((variable + "=" + text(values) + " " + rest).strip()));
        return products;
    }
}
