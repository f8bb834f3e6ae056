package dev.pagetwin.checker.linux.repro;

import dev.pagetwin.checker.common.host.Resource;
import dev.pagetwin.spec.syscall.Call;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Reads calls.txt and helpers.txt. Each begins with its format. */
final class CTemplates {
    private static final Pattern PLACEHOLDER = Pattern.compile("\\{[a-z-]+(:[^{}]*)?}");

    private static final List<String[]> ROWS = Resource.text(CTemplates.class, "calls.txt")
            .lines()
            .filter(line -> !line.isEmpty() && !line.startsWith("#"))
            .map(line -> line.split(" +=> ?", 2))
            .toList();

    private static final List<String[]> HELPERS = Stream.of(
                    Resource.text(CTemplates.class, "helpers.txt").split("\n== "))
            .skip(1)
            .map(block -> block.split("\n", 2))
            .toList();

    private CTemplates() {}

    /** The rows that fit a call, in order and with their placeholders. */
    static List<String> of(Call call) throws NoShortForm {
        List<String> rows = ROWS.stream()
                .filter(row -> fits(call, row[0].split(" ")))
                .map(row -> row[1])
                .toList();
        if (!rows.isEmpty() && rows.get(0).startsWith("!")) {
            throw new NoShortForm("it needs"
                    + fill(rows.get(0).substring(1), Map.of("call", call.type().text())));
        }
        return rows;
    }

    private static boolean fits(Call call, String[] key) {
        return (key[0].equals("*")
                        || List.of(key[0].split(",")).contains(call.type().text()))
                && (key.length == 1
                        || call.type().args().stream()
                                .anyMatch(arg -> key[1].equals(arg.text()) && call.has(arg)
                                        || key[1].equals(arg.text() + "=" + arg.text(call.get(arg)))));
    }

    /** The definitions that some code needs, in their order. */
    static List<String> helpers(String code, Map<String, Object> values) {
        List<String> needed = new ArrayList<>();
        for (int i = HELPERS.size() - 1; i >= 0; i--) {
            if (uses(code + needed, HELPERS.get(i)[0].replace(' ', '|'))) {
                needed.add(0, fill(HELPERS.get(i)[1], values) + "\n");
            }
        }
        return needed;
    }

    /** Whether code has an identifier that matches a pattern, outside its strings and comments. */
    static boolean uses(String code, String names) {
        return Pattern.compile("\\b(" + names + ")\\b")
                .matcher(code.replaceAll("(?m)\".*?\"|/\\*.*?\\*/|^-- .*", ""))
                .find();
    }

    /** Replaces the placeholders, the innermost first. */
    static String fill(String template, Map<String, Object> values) {
        String text = PLACEHOLDER.matcher(template).replaceAll(match -> {
            String[] parts =
                    template.substring(match.start() + 1, match.end() - 1).split("[:;]", -1);
            String value = String.valueOf(values.get(parts[0]));
            return Matcher.quoteReplacement(
                    parts.length == 1 ? value : parts[Math.min(1 + Integer.parseInt(value), parts.length - 1)]);
        });
        return text.equals(template) ? text : fill(text, values);
    }
}
