package dev.pagetwin.checker.linux.litmus;

import dev.pagetwin.checker.common.text.Phrases;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.StringJoiner;
import java.util.stream.IntStream;

/** Lists of values as a litmus test writes them, such as {@code 1,15,32..47}. */
final class Ranges {
    private Ranges() {}

    /** @throws IllegalArgumentException with what was found and what was expected */
    static List<String> expand(String text) {
        List<String> values = new ArrayList<>();
        for (String part : text.split(",", -1)) {
            String[] ends = part.split("\\.\\.");
            if (part.matches("\\d{1,9}\\.\\.\\d{1,9}")) {
                int first = Integer.parseInt(ends[0]);
                int last = Integer.parseInt(ends[1]);
                if (last < first || last - first >= Litmus.MAX_CASES) {
                    throw new IllegalArgumentException("found " + part + ", expected a rising range of at most "
                            + Phrases.count(Litmus.MAX_CASES, "value"));
                }
                IntStream.rangeClosed(first, last).forEach(value -> values.add(Integer.toString(value)));
            } else if (part.matches("[\\w+*-]+(\\.[\\w-]+)*")) {
                values.add(part);
            } else {
                throw new IllegalArgumentException("found " + text + ", expected values such as 1,15,32..47");
            }
        }
        return values;
    }

    /** Four times the value 0 is {@code 0*4}, and a list that repeats is {@code (1..3)*4}. */
    static String text(List<String> values) {
        int size = values.size();
        for (int period = 2; period <= size / 2; period++) {
            if (size % period == 0 && values.subList(period, size).equals(values.subList(0, size - period))) {
                return "(" + text(values.subList(0, period)) + ")*" + size / period;
            }
        }
        StringJoiner text = new StringJoiner(",");
        for (int at = 0; at < values.size(); ) {
            String first = values.get(at);
            int equal = (int) values.stream().skip(at).takeWhile(first::equals).count();
            int rising = 1;
            while (first.matches("\\d{1,9}")
                    && at + rising < values.size()
                    && values.get(at + rising).equals(Integer.toString(Integer.parseInt(first) + rising))) {
                rising++;
            }
            text.add(first + (equal > 1 ? "*" + equal : rising > 2 ? ".." + values.get(at + rising - 1) : ""));
            at += rising > 2 ? rising : equal;
        }
        return text.toString();
    }

    /** Cases as a few products, such as {@code to=33..47 n=1,15}. Each case has a value for each name. */
    static List<String> products(List<String> names, List<Map<String, String>> cases) {
        if (names.isEmpty()) {
            return List.of("");
        }
        Map<String, List<Map<String, String>>> byFirst = new LinkedHashMap<>();
        cases.forEach(one -> byFirst.computeIfAbsent(one.getOrDefault(names.get(0), ""), any -> new ArrayList<>())
                .add(one));
        Map<String, List<String>> byRest = new LinkedHashMap<>();
        byFirst.forEach((value, some) -> products(names.subList(1, names.size()), some)
                .forEach(rest ->
                        byRest.computeIfAbsent(rest, any -> new ArrayList<>()).add(value)));
        List<String> products = new ArrayList<>();
        byRest.forEach((rest, values) -> products.add((names.get(0) + "=" + text(values) + " " + rest).strip()));
        return products;
    }
}
