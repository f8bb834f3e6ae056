package dev.pagetwin.checker.linux.triage.repro;

import dev.pagetwin.checker.common.host.Resource;
import dev.pagetwin.checker.linux.common.csyntax.Lexer;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The C fragments for a {@link ShortReproducer}, a small generated C program that reproduces a failure. They are in two
 * resources, each of which begins with a description of its format:
 *
 * <ul>
 *   <li>{@code calls.txt} has the C expression for each call, in rows such as {@code ldg => load_tag({at})}.
 *   <li>{@code helpers.txt} has the includes and functions that these need, in blocks with a heading such as
 *       {@code == open fcntl}. A program gets a block if it uses one of the names in the heading.
 * </ul>
 *
 * <p>Both contain placeholders in braces, whose values come from {@link Placeholders}.
 */
final class CTemplates {
    /** A placeholder with no other inside it: {@code {name}}, or {@code {name:a;b}} with alternatives. */
    private static final Pattern PLACEHOLDER = Pattern.compile("\\{[a-z-]+(:[^{}]*)?}");

    private static final List<Row> ROWS = Resource.text(CTemplates.class, "calls.txt")
            .lines()
            .filter(line -> !line.isEmpty() && !line.startsWith("#"))
            .map(Row::parse)
            .toList();

    /** The blocks of helpers.txt. The text before the first heading describes the format, and is skipped. */
    private static final List<Helper> HELPERS = Stream.of(
                    Resource.text(CTemplates.class, "helpers.txt").split("\n== "))
            .skip(1)
            .map(Helper::parse)
            .toList();

    /**
     * A line of calls.txt.
     *
     * @param calls the names of the calls that the row is for, or {@code *} for all
     * @param condition limits the row to some of these calls: {@code sealed} means that this argument does not have its
     *     default value, and {@code file=text} that it has this value. Empty if there is no condition.
     */
    private record Row(List<String> calls, String condition, String code) {
        static Row parse(String line) {
            // The format is "CALL,CALL CONDITION => CODE", where the condition is optional.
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

    /**
     * A block of helpers.txt.
     *
     * @param namePattern matches the identifiers that make a program need this code, such as {@code open|fcntl}
     * @param condition the placeholder after "if" or "unless" in the heading; empty if the block has no condition
     * @param whenSet true for "if", where the placeholder must be 1; false for "unless", where it must be 0
     */
    private record Helper(String namePattern, String condition, boolean whenSet, String code) {
        static Helper parse(String block) {
            // The heading is a list of names, optionally followed by "if PLACEHOLDER" or "unless PLACEHOLDER".
            String[] headingAndCode = block.split("\n", 2);
            String heading = headingAndCode[0];
            String[] namesAndCondition = heading.split(" (if|unless) ");
            return new Helper(
                    /* namePattern= */ namesAndCondition[0].replace(' ', '|'),
                    /* condition= */ namesAndCondition.length > 1 ? namesAndCondition[1] : "",
                    /* whenSet= */ heading.contains(" if "),
                    /* code= */ headingAndCode[1]);
        }

        boolean applies(Map<String, Object> values) {
            if (condition.isEmpty()) {
                return true;
            }
            boolean isSet = String.valueOf(values.get(condition)).equals("1");
            return isSet == whenSet;
        }
    }

    private CTemplates() {}

    /**
     * Returns the code of the rows that fit a call, in order and with placeholders.
     *
     * @throws NoShortReproducer if an ordinary program cannot make the call
     */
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

    /**
     * Returns the blocks of helpers.txt that some code needs, in the order of the file. A block may use earlier blocks,
     * so the blocks are chosen from the last to the first.
     */
    static List<String> helpersNeededBy(String code, Map<String, Object> values) {
        List<String> needed = new ArrayList<>();
        for (int i = HELPERS.size() - 1; i >= 0; i--) {
            Helper helper = HELPERS.get(i);
            // The list's toString() is good enough here, since the text is only searched for identifiers.
            String codeAndChosenHelpers = code + needed;
            if (helper.applies(values) && usesIdentifier(codeAndChosenHelpers, helper.namePattern())) {
                needed.add(0, fill(helper.code(), values) + "\n");
            }
        }
        return needed;
    }

    /** Whether code has an identifier that matches a pattern, outside its strings and comments. */
    static boolean usesIdentifier(String code, String names) {
        // A helper's lines that start with "-- " are not C. They go into the comment at the top of the reproducer.
        String withoutNotes = code.replaceAll("(?m)^-- .*", "");
        return Pattern.compile("\\b(" + names + ")\\b")
                .matcher(Lexer.blank(withoutNotes, Lexer.Kind.COMMENT, Lexer.Kind.LITERAL))
                .find();
    }

    /** Replaces the placeholders, the innermost first. */
    static String fill(String template, Map<String, Object> values) {
        String text = PLACEHOLDER
                .matcher(template)
                .replaceAll(match -> Matcher.quoteReplacement(expand(match.group(), values)));
        return text.equals(template) ? text : fill(text, values);
    }

    /**
     * Returns the text for a placeholder. For {@code {len}}, that is the value of "len". With alternatives, as in
     * {@code {mte:a;b}}, the value of "mte" is an index: 0 gives "a", and 1 gives "b". An index that is too large gives
     * the last alternative.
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
