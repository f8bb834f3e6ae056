package dev.pagetwin.checker.linux.triage.cex;

import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.linux.search.replay.KernelCex;
import dev.pagetwin.checker.model.cex.CexException;
import dev.pagetwin.checker.model.cex.Counterexamples;
import dev.pagetwin.checker.model.cex.MimeDecoder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Extracts a kernel counterexample from a file or a mail. The mail may be MIME-encoded, and the counterexample in it
 * may be quoted, rewrapped by a mailer, or interrupted by inline replies. Abridged, a counterexample looks like this:
 *
 * <pre>
 * cex syscalls 1
 * kernel    6.12.122
 * ---
 *      setup swap=zram
 *   1  mmap mm=A va=0
 * ---
 * failure   lost data
 * message   page 0, granule 0: read data 0, expected 1
 * </pre>
 */
public final class KernelMail {
    /** Matches a line of a counterexample. Any other text is taken as the rest of a line that a mailer has wrapped. */
    private static final Pattern COUNTEREXAMPLE_LINE = Pattern.compile(
            "---" // a separator
                    + "|\\|.*" // a line of the failure's details, which starts with "|"
                    + "|(kernel|pagesize|replay|oracle|failure|call|message|amount|value)  .*" // a field and its value
                    + "| *setup\\b.*" // the settings of a program
                    + "| *\\d+  .*"); // a numbered call

    /** Matches a blank line, a signature separator of dashes, or a code fence of backticks. */
    private static final String END_OF_BLOCK = "-*|`+";

    private static final char NO_BREAK_SPACE = '\u00a0';
    private static final String BYTE_ORDER_MARK = "\ufeff";

    private KernelMail() {}

    /**
     * Returns the first kernel counterexample in the input. Returns null if there is none, or if the input is too long.
     *
     * @param name the name of the input, for error messages
     * @throws BadInput if the counterexample is malformed
     */
    public static @Nullable KernelCex find(String name, byte[] bytes) {
        if (bytes.length > Counterexamples.MAX_BYTES) {
            return null;
        }
        String plain = new String(bytes, StandardCharsets.UTF_8);
        if (KernelCex.recognizes(plain)) {
            return KernelCex.parse(name, plain);
        }
        for (String text : decode(name, bytes)) {
            List<String> mailLines = text.replace(NO_BREAK_SPACE, ' ')
                    .replace(BYTE_ORDER_MARK, "")
                    .lines()
                    .toList();
            for (int i = 0; i < mailLines.size(); i++) {
                Matcher header = Counterexamples.SYSCALLS_HEADER.matcher(mailLines.get(i));
                if (header.matches()) {
                    // The text before "cex syscalls", such as "> ".
                    String quotePrefix = String.valueOf(header.group(1));
                    return unquote(name, mailLines, i, quotePrefix);
                }
            }
        }
        return null;
    }

    private static List<String> decode(String name, byte[] bytes) {
        try {
            return MimeDecoder.decode(name, bytes);
        } catch (CexException e) {
            throw new BadInput(String.valueOf(e.getMessage()));
        }
    }

    /**
     * Parses the counterexample that starts at index {@code first} of a mail's lines. Only the lines that start with
     * {@code quotePrefix} belong to it, and other lines count as blank. Once the field "message" has been read, the
     * next {@link #END_OF_BLOCK} ends the counterexample.
     */
    private static KernelCex unquote(String name, List<String> mailLines, int first, String quotePrefix) {
        List<String> lines = new ArrayList<>();
        List<Integer> mailLineNumbers = new ArrayList<>();
        boolean hasMessage = false;
        for (int i = first; i < mailLines.size(); i++) {
            String line = mailLines.get(i).startsWith(quotePrefix)
                    ? mailLines.get(i).substring(quotePrefix.length()).stripTrailing()
                    : "";
            if (hasMessage && line.matches(END_OF_BLOCK)) {
                break;
            }
            if (lines.isEmpty() || COUNTEREXAMPLE_LINE.matcher(line).matches()) {
                lines.add(line);
                mailLineNumbers.add(i + 1);
                hasMessage |= line.startsWith("message");
            } else if (!line.isEmpty()) {
                // A mailer has wrapped the previous line. Join the two parts again.
                int previous = lines.size() - 1;
                lines.set(previous, lines.get(previous) + " " + line.strip());
            }
        }
        // The parser reports errors with the mail's line numbers, which count from 1. The extra entry is for an error
        // past the last line, such as a missing field.
        mailLineNumbers.add(mailLines.size() + 1);
        return KernelCex.parse(
                name,
                lines,
                /* toFileLineNumber= */ line -> mailLineNumbers.get(Math.min(line, mailLineNumbers.size()) - 1));
    }
}
