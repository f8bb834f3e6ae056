package dev.pagetwin.checker.model.cex;

import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Extracts a counterexample from an email. Handles transfer encodings, quoting, inline replies, rewrapped lines and
 * surrounding text.
 */
public final class Mail {
    private static final Pattern BASE64 = Pattern.compile("(?:[A-Za-z0-9+/]{60,76}\\r?\\n)++[A-Za-z0-9+/]*+={0,2}");

    /** Matches the first line; group 1 is the quote prefix of all lines. */
    private static final Pattern FIRST = Pattern.compile("([^\\p{L}\\p{N}]{0,40})cex ([0-9]+)(\\s.*)?");

    private static final String INDENTATION = " ".repeat(Texts.FIELD);

    private final String quote;
    private final List<Lines.Row> rows = new ArrayList<>();
    private int rules;
    private int fields;
    private int steps;

    private Mail(String quote) {
        this.quote = quote;
    }

    /**
     * The first counterexample under each possible encoding: quoted-printable, plain and base64. The caller tries each
     * candidate.
     */
    static List<Lines> find(String file, byte[] bytes) {
        List<Lines> found = new ArrayList<>();
        decodings(bytes).forEach(text -> add(file, text, found));
        return found;
    }

    /** The text as quoted-printable if it looks so, as it is, and each base64 part of it. */
    public static List<String> decodings(byte[] bytes) {
        String text = new String(bytes, StandardCharsets.UTF_8);
        List<String> texts = new ArrayList<>();
        if (text.contains("=3D")) {
            texts.add(printable(text));
        }
        texts.add(text);
        BASE64.matcher(text).results().forEach(run -> texts.add(attached(run.group())));
        return texts;
    }

    /** Decodes base64; empty if invalid. */
    private static String attached(String text) {
        try {
            return new String(Base64.getMimeDecoder().decode(text), StandardCharsets.UTF_8);
        } catch (IllegalArgumentException e) {
            return "";
        }
    }

    private static void add(String file, String text, List<Lines> found) {
        String[] rows = text.split("\r?\n", -1);
        for (int i = 0; i < rows.length; i++) {
            Matcher first = FIRST.matcher(rows[i]);
            if (first.matches()) {
                Mail mail = new Mail(String.valueOf(first.group(1)));
                for (int j = i; j < rows.length && mail.takes(rows[j], j + 1); j++) {
                    // takes() collects the line.
                }
                found.add(Lines.of(file, mail.rows));
                return;
            }
        }
    }

    /** Decodes quoted-printable. */
    private static String printable(String text) {
        byte[] coded = text.replaceAll("=\r?\n", "").getBytes(StandardCharsets.UTF_8);
        ByteArrayOutputStream plain = new ByteArrayOutputStream();
        for (int i = 0; i < coded.length; i++) {
            int high = i + 2 < coded.length && coded[i] == '=' ? Character.digit(coded[i + 1], 16) : -1;
            int low = high < 0 ? -1 : Character.digit(coded[i + 2], 16);
            plain.write(low < 0 ? coded[i] : high << 4 | low);
            i += low < 0 ? 0 : 2;
        }
        return plain.toString(StandardCharsets.UTF_8);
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
