package dev.pagetwin.checker.linux.triage.cex;

import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.linux.search.replay.KernelCex;
import dev.pagetwin.checker.model.bug.input.CexFiles;
import dev.pagetwin.checker.model.cex.CexExcerpt;
import dev.pagetwin.checker.model.cex.Counterexamples;
import java.util.ArrayList;
import java.util.List;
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
    /** Any other text is taken as the rest of a line that a mailer has wrapped. */
    private static final Pattern COUNTEREXAMPLE_LINE = Pattern.compile("---"
            + "|\\|.*" // a line of the failure's details, which starts with "|"
            + "|(kernel|pagesize|replay|oracle|failure|call|message|amount|value)  .*" // a field and its value
            + "| *setup\\b.*"
            + "| *\\d+  .*");

    private static final String END_OF_BLOCK = "-*|`+";

    private KernelMail() {}

    /**
     * Returns null if the input has no kernel counterexample.
     *
     * @throws BadInput if the counterexample is malformed, or the input has another one
     */
    public static @Nullable KernelCex find(String name, byte[] bytes) {
        List<CexExcerpt> excerpts = new CexFiles.Input(name, bytes).excerpts();
        if (excerpts.stream().noneMatch(CexExcerpt::hasSystemCalls)) {
            return null;
        }
        KernelCex first = null;
        for (CexExcerpt excerpt : excerpts) {
            KernelCex cex = excerpt.hasSystemCalls() ? parse(excerpt) : null;
            // A reply may quote the same counterexample again.
            if (cex == null || (first != null && !cex.equals(first))) {
                throw new BadInput(name + ": " + Counterexamples.ONLY_ONE);
            }
            first = cex;
        }
        return first;
    }

    /** @throws BadInput if it is malformed */
    public static KernelCex parse(CexExcerpt excerpt) {
        return excerpt.isPlain()
                ? KernelCex.parse(excerpt.file(), excerpt.trimmedLines(), line -> excerpt.firstLine() - 1 + line)
                : unquote(excerpt);
    }

    /**
     * Only the quoted lines belong to the counterexample, and other lines count as blank. Once the field "message" has
     * been read, the next {@link #END_OF_BLOCK} ends it.
     */
    private static KernelCex unquote(CexExcerpt excerpt) {
        List<String> mailLines = excerpt.lines();
        String quotePrefix = excerpt.quote();
        List<String> lines = new ArrayList<>();
        List<Integer> mailLineNumbers = new ArrayList<>();
        boolean hasMessage = false;
        for (int i = 0; i < mailLines.size(); i++) {
            String line = mailLines.get(i).startsWith(quotePrefix)
                    ? mailLines.get(i).substring(quotePrefix.length()).stripTrailing()
                    : "";
            if (hasMessage && line.matches(END_OF_BLOCK)) {
                break;
            }
            if (lines.isEmpty() || COUNTEREXAMPLE_LINE.matcher(line).matches()) {
                lines.add(line);
                mailLineNumbers.add(excerpt.firstLine() + i);
                hasMessage |= line.startsWith("message");
            } else if (!line.isEmpty()) {
                // A mailer has wrapped the previous line. Join the two parts again.
                int previous = lines.size() - 1;
                lines.set(previous, lines.get(previous) + " " + line.strip());
            }
        }
        // The parser reports errors with the mail's line numbers, which count from 1. The extra entry is for an error
        // past the last line, such as a missing field.
        mailLineNumbers.add(excerpt.firstLine() + mailLines.size());
        return KernelCex.parse(
                excerpt.file(),
                lines,
                /* toFileLineNumber= */ line -> mailLineNumbers.get(Math.min(line, mailLineNumbers.size()) - 1));
    }
}
