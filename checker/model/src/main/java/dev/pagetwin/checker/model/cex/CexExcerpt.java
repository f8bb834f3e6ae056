package dev.pagetwin.checker.model.cex;

import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The lines of one counterexample, of steps or of system calls, in a file or mail that may have several.
 *
 * @param file the name to use in errors
 * @param label the file's name, followed by {@code #2} for the second of several
 * @param lines from the counterexample's first line up to the next counterexample with the same quote
 * @param firstLine the number of the first line in the file, or in the decoded part of the mail
 * @param quote the prefix with which a mail quotes the lines, such as {@code "> "}
 * @param isPlain whether the file begins with a counterexample. Other text in it is then a mistake, and not a letter
 */
public record CexExcerpt(
        String file,
        String label,
        List<String> lines,
        int firstLine,
        String quote,
        boolean isPlain,
        boolean hasSystemCalls) {
    /** A counterexample's first line. The groups are the quote, the word "syscalls", and the comment. */
    private static final Pattern HEADER = Pattern.compile("([^\\p{L}\\p{N}]{0,40})cex\\s+(syscalls )?[0-9]+(\\s.*)?");

    private static final Pattern FIRST_FIELD = Pattern.compile("[^\\p{L}\\p{N}]{0,40}(id|title|kernel)\\s");

    /** A mail may have a wrapped half, or a remark, between a counterexample's first line and its first field. */
    private static final int LINES_TO_FIRST_FIELD = 6;

    private record Header(int index, String quote, boolean hasSystemCalls) {}

    /**
     * Finds every counterexample in a file, a mail or an mbox.
     *
     * @throws CexException if the input is beyond a limit, is not text, or is a malformed mail
     */
    public static List<CexExcerpt> findAll(String file, byte[] bytes) throws CexException {
        CexTextRules.decode(file, bytes);
        List<CexExcerpt> found = new ArrayList<>();
        for (String part : MimeDecoder.decode(file, bytes)) {
            CexTextRules.requireFewLines(file, part);
            List<String> lines = linesOf(part);
            List<Header> headers = findHeaders(lines);
            if (found.size() + headers.size() > CexLimits.MAX_COUNTEREXAMPLES) {
                throw new CexException(
                        file, 1, 1, "the file has more than " + CexLimits.MAX_COUNTEREXAMPLES + " counterexamples");
            }
            boolean isPlain = !headers.isEmpty()
                    && !MimeDecoder.isMail(bytes)
                    && headers.getFirst().quote().isEmpty()
                    && lines.subList(0, headers.getFirst().index()).stream().allMatch(CexExcerpt::isBlankOrComment);
            for (Header header : headers) {
                int end = headers.stream()
                        .filter(next ->
                                next.index() > header.index() && next.quote().equals(header.quote()))
                        .mapToInt(Header::index)
                        .findFirst()
                        .orElse(lines.size());
                found.add(new CexExcerpt(
                        file,
                        file + "#" + (found.size() + 1),
                        lines.subList(header.index(), end),
                        header.index() + 1,
                        header.quote(),
                        isPlain && header.quote().isEmpty(),
                        header.hasSystemCalls()));
            }
            if (!headers.isEmpty() && !MimeDecoder.isMail(bytes)) {
                rejectStepsBefore(file, lines.subList(0, headers.getFirst().index()));
            }
        }
        return found.size() == 1 ? List.of(found.getFirst().withLabel(file)) : found;
    }

    static boolean isIn(String text) {
        return !findHeaders(linesOf(text)).isEmpty();
    }

    private static List<String> linesOf(String text) {
        // Mail programs insert no-break spaces and spaces of zero width.
        return text.replace('\u00a0', ' ')
                .replaceAll("[\\ufeff\\u200b]", "")
                .lines()
                .toList();
    }

    private CexExcerpt withLabel(String other) {
        return new CexExcerpt(file, other, lines, firstLine, quote, isPlain, hasSystemCalls);
    }

    private static List<Header> findHeaders(List<String> lines) {
        List<Header> headers = new ArrayList<>();
        for (int i = 0; i < lines.size(); i++) {
            Matcher header = HEADER.matcher(lines.get(i));
            if (!header.matches()) {
                continue;
            }
            // A sentence may begin with "cex 2" too.
            String comment = header.group(3);
            boolean isHeader = i == 0
                    || comment == null
                    || comment.isBlank()
                    || comment.startsWith("  ")
                    || lines.subList(i, Math.min(lines.size(), i + LINES_TO_FIRST_FIELD)).stream()
                            .anyMatch(line -> FIRST_FIELD.matcher(line).lookingAt());
            if (isHeader) {
                headers.add(new Header(i, String.valueOf(header.group(1)), header.group(2) != null));
            }
        }
        return headers;
    }

    /** Text before a counterexample is taken for a letter, unless it begins with a step, which would never run. */
    private static void rejectStepsBefore(String file, List<String> lines) throws CexException {
        for (int i = 0; i < lines.size(); i++) {
            if (CexTextRules.looksLikeStep(lines.get(i))) {
                throw new CexException(file, i + 1, 1, "a step", "'cex 2', as a counterexample begins");
            }
            if (!isBlankOrComment(lines.get(i))) {
                return;
            }
        }
    }

    static boolean isBlankOrComment(String line) {
        return line.isBlank() || line.stripLeading().startsWith("#");
    }

    /** The lines without the blank lines and comments that follow the counterexample. */
    public List<String> trimmedLines() {
        int end = lines.size();
        while (end > 1 && isBlankOrComment(lines.get(end - 1))) {
            end--;
        }
        return lines.subList(0, end);
    }
}
