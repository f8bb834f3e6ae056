package dev.pagetwin.checker.model.cex;

import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Recovers a counterexample from the text of a mail: strips quote prefixes, skips inline replies and surrounding text,
 * and joins rewrapped lines.
 */
final class Unquoter {

    /** Matches the first line; group 1 is the quote prefix of all lines. */
    private static final Pattern FIRST = Pattern.compile("([^\\p{L}\\p{N}]{0,40})cex ([0-9]+)(\\s.*)?");

    private static final String INDENTATION = " ".repeat(Texts.FIELD);

    private final String quote;
    private final List<Lines.Row> rows = new ArrayList<>();
    private int rules;
    private int fields;
    private int steps;

    private Unquoter(String quote) {
        this.quote = quote;
    }

    /** The lines of the first counterexample in the text, or null. */
    static @Nullable Lines find(String file, String text) {
        String[] rows = text.split("\r?\n", -1);
        for (int i = 0; i < rows.length; i++) {
            Matcher first = FIRST.matcher(rows[i]);
            if (first.matches()) {
                Unquoter unquoter = new Unquoter(String.valueOf(first.group(1)));
                for (int j = i; j < rows.length && unquoter.takes(rows[j], j + 1); j++) {
                    // takes() collects the line.
                }
                return Lines.of(file, unquoter.rows);
            }
        }
        return null;
    }

    /** Consumes a line of the email; false at the end of the counterexample. */
    private boolean takes(String row, int number) {
        String bare = quote.stripTrailing();
        if (!row.startsWith(bare)) {
            // An inline reply.
            return true;
        }
        int from = row.startsWith(quote) ? quote.length() : bare.length();
        String text = row.substring(from).replaceAll("[\\t\\u00a0]", " ").replaceAll("[\\ufeff\\u200b]", "");
        text = text.stripTrailing();
        if (text.isEmpty()) {
            return true;
        }
        String rest = text.stripLeading();
        String joint = begins(text) ? "" : joint(rest);
        rows.add(
                joint.isEmpty()
                        ? new Lines.Row(text, number, from)
                        : new Lines.Row(joint + rest, number, from + text.length() - rest.length() - joint.length()));
        if (text.equals(Printer.RULE)) {
            rules++;
        }
        return rules < 3;
    }

    /** The prefix that turns the rest of a rewrapped line into a continuation line. */
    private String joint(String rest) {
        if (rules == 1 && steps == 0) {
            return "# ";
        }
        return rules == 2 && rest.matches("(spec|impl) .*") ? Texts.COLUMN : INDENTATION;
    }

    /** Whether this starts an original line, rather than continuing a rewrapped one. */
    private boolean begins(String text) {
        if (rows.isEmpty() || text.startsWith(rules == 2 ? "  " : Texts.COLUMN) || text.equals(Printer.RULE)) {
            return true;
        }
        if (rules == 1) {
            boolean step = text.startsWith(steps + 1 + " ");
            steps += step ? 1 : 0;
            return step || text.startsWith("#");
        }
        fields += fields == Fields.NAMES.indexOf("harm") && text.startsWith("why ") ? 1 : 0;
        boolean field = fields < Fields.NAMES.size() && text.startsWith(Fields.NAMES.get(fields) + " ");
        fields += field ? 1 : 0;
        return field;
    }
}
