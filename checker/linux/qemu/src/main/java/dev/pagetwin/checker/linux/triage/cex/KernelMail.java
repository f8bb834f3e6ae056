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
 * may be quoted, rewrapped by a mailer, or interrupted by inline replies.
 */
public final class KernelMail {
    /** A line of the format. Any other quoted text is the rest of a line that a mailer has wrapped. */
    private static final Pattern START_OF_LINE = Pattern.compile(
            "---|\\|.*|(kernel|pagesize|replay|oracle|failure|call|message|amount|value)  .*| *setup\\b.*| *\\d+  .*");

    /** A blank line, a signature separator of dashes, or a code fence of backticks. */
    private static final String END_OF_BLOCK = "-*|`+";

    private static final char NO_BREAK_SPACE = '\u00a0';
    private static final String BYTE_ORDER_MARK = "\ufeff";

    private KernelMail() {}

    /**
     * The first kernel counterexample, or null if there is none or the input is too long for one.
     *
     * @throws BadInput if it is malformed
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
                Matcher first = Counterexamples.SYSCALLS_HEADER.matcher(mailLines.get(i));
                if (first.matches()) {
                    return unquote(name, mailLines, i, String.valueOf(first.group(1)));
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
     * Parses the counterexample that starts at line {@code first} of a mail. Only lines with the same quote prefix
     * belong to it. It ends at the first blank line, signature separator or code fence after the failure's message.
     */
    private static KernelCex unquote(String name, List<String> mailLines, int first, String quote) {
        List<String> lines = new ArrayList<>();
        List<Integer> mailLineNumbers = new ArrayList<>();
        boolean hasMessage = false;
        for (int i = first; i < mailLines.size(); i++) {
            String line = mailLines.get(i).startsWith(quote)
                    ? mailLines.get(i).substring(quote.length()).stripTrailing()
                    : "";
            if (hasMessage && line.matches(END_OF_BLOCK)) {
                break;
            }
            if (lines.isEmpty() || START_OF_LINE.matcher(line).matches()) {
                lines.add(line);
                mailLineNumbers.add(i + 1);
                hasMessage |= line.startsWith("message");
            } else if (!line.isEmpty()) {
                // A mailer has wrapped the previous line.
                lines.add(lines.remove(lines.size() - 1) + " " + line.strip());
            }
        }
        // Errors are reported with the mail's line numbers. One at the end of the input gets the line after the last.
        mailLineNumbers.add(mailLines.size() + 1);
        return KernelCex.parse(name, lines, line -> mailLineNumbers.get(Math.min(line, mailLineNumbers.size()) - 1));
    }
}
