package dev.pagetwin.checker.linux.triage.repro;

import dev.pagetwin.checker.common.host.Resource;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The C templates for the calls of a {@link ShortReproducer}. They are the rows of the resource {@code calls.txt}, such
 * as {@code ldg => load_tag({at})}.
 */
final class CTemplates {
    /** A placeholder with no other inside it: {@code {name}}, or {@code {name:a;b}} with alternatives. */
    private static final Pattern PLACEHOLDER = Pattern.compile("\\{[a-z-]+(:[^{}]*)?}");

    private static final List<Row> ROWS = Resource.text(CTemplates.class, "calls.txt")
            .lines()
            .filter(line -> !line.isEmpty() && !line.startsWith("#"))
            .map(Row::parse)
            .toList();

    /**
     * A line of calls.txt, in the format {@code CALL,CALL CONDITION => CODE}. The call {@code *} stands for all.
     *
     * @param condition {@code file=text}, or a bare name for an argument that is not at its default, or empty
     */
    private record Row(List<String> calls, String condition, String code) {
        static Row parse(String line) {
            String[] sides = line.split(" +=> ?", 2);
            String[] callsAndCondition = sides[0].split(" ");
            String condition = callsAndCondition.length > 1 ? callsAndCondition[1] : "";
            return new Row(List.of(callsAndCondition[0].split(",")), condition, /* code= */ sides[1]);
        }

        boolean fits(Call call) {
            if (!calls.contains("*") && !calls.contains(call.type().text())) {
                return false;
            }
            return condition.isEmpty() || call.type().args().stream().anyMatch(arg -> meetsCondition(call, arg));
        }

        private boolean meetsCondition(Call call, Arg arg) {
            boolean namesGivenArgument = condition.equals(arg.text()) && call.has(arg);
            return namesGivenArgument || condition.equals(arg.text() + "=" + arg.text(call.get(arg)));
        }
    }

    private CTemplates() {}

    /** @throws NoShortReproducer if an ordinary program cannot make the call */
    static List<String> templatesFor(Call call) throws NoShortReproducer {
        List<String> rows =
                ROWS.stream().filter(row -> row.fits(call)).map(Row::code).toList();
        // If a short reproducer cannot make a call, the row has "!" and the reason in place of C, as in "! a race".
        if (!rows.isEmpty() && rows.get(0).startsWith("!")) {
            String reasonWithLeadingSpace = rows.get(0).substring(1);
            throw new NoShortReproducer("it needs"
                    + fill(reasonWithLeadingSpace, Map.of("call", call.type().text())));
        }
        return rows;
    }

    /** Replaces the placeholders, the innermost first. */
    static String fill(String template, Map<String, Object> values) {
        String text = PLACEHOLDER
                .matcher(template)
                .replaceAll(match -> Matcher.quoteReplacement(expand(match.group(), values)));
        return text.equals(template) ? text : fill(text, values);
    }

    /**
     * Returns the text for one placeholder:
     *
     * <ul>
     *   <li>{@code {len}} gives the value of "len".
     *   <li>{@code {mte:a;b}} gives "a" if the value of "mte" is 0, and else "b". In general the value is an index into
     *       the alternatives, and an index that is too large gives the last.
     * </ul>
     */
    private static String expand(String placeholder, Map<String, Object> values) {
        String[] parts = placeholder.substring(1, placeholder.length() - 1).split("[:;]", -1);
        String value = String.valueOf(values.get(parts[0]));
        List<String> alternatives = List.of(parts).subList(1, parts.length);
        if (alternatives.isEmpty()) {
            return value;
        }
        return alternatives.get(Math.min(Integer.parseInt(value), alternatives.size() - 1));
    }
}
