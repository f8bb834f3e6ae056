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

    /** The first line and field behind a prefix that is no quote, such as "JD> " or the time in a log. */
    private static final Pattern PREFIXED_HEADER = Pattern.compile("\\bcex (syscalls )?[0-9]++( {2}|\\s*+$)");

    private static final Pattern PREFIXED_FIELD = Pattern.compile("\\b(id|kernel) {2}");

    /** A line of C such as {@code fault = handle_mm_fault(vma,} has the form of a step with a result. */
    private static final Pattern SOURCE_LINE = Pattern.compile("[^#]*?(;|\\w\\()");

    /** A mail may have a wrapped half, or a remark, between a counterexample's first line and its first field. */
    private static final int LINES_TO_FIRST_FIELD = 6;

    /** A counterexample's first line, or what may come before the first step or call. */
    private static final Pattern FIRST_LINE_OF_TEST = Pattern.compile("cex (syscalls )?[0-9]|preset [\\w+-]+\\s*(#|$)"
            + "|for [\\w,]+ in [\\w.,-]+\\s*(#|$)|(bounds|profile|setup) +[a-z-]+=");

    private record Header(int index, String quote, boolean hasSystemCalls) {}

    /** @throws CexException if the input is beyond a limit, is not text, or is a malformed mail */
    public static List<CexExcerpt> findAll(String file, byte[] bytes) throws CexException {
        CexTextRules.decode(file, bytes);
        List<CexExcerpt> found = new ArrayList<>();
        for (String part : MimeDecoder.decode(file, bytes).texts()) {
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

    /**
     * The parts of a mail that {@link #findAll} has not searched.
     *
     * @throws CexException for the reasons of {@link #findAll}
     */
    public static List<UnreadPart> unreadParts(String file, byte[] bytes) throws CexException {
        return MimeDecoder.decode(file, bytes).unread();
    }

    /**
     * Refuses steps that are pasted into a mail or letter outside a counterexample. Prose hides where they end, and
     * which settings they have, so they cannot run. Also refuses a counterexample whose lines have an unknown prefix.
     *
     * @throws CexException also for the reasons of {@link #findAll}
     */
    public static void rejectPastedSteps(String file, byte[] bytes) throws CexException {
        // The parser refuses any other text in such a file.
        boolean isPlain = !isMail(bytes) && findAll(file, bytes).stream().allMatch(CexExcerpt::isPlain);
        for (String part : MimeDecoder.decode(file, bytes).texts()) {
            List<String> lines = linesOf(part);
            rejectPrefixedHeader(file, lines);
            int index = isPlain ? -1 : indexOfPastedStep(lines);
            if (index >= 0) {
                String problem = "these steps are outside a counterexample; save them as a test file, and run that";
                throw new CexException(file, index + 1, 1, problem);
            }
        }
    }

    private static void rejectPrefixedHeader(String file, List<String> lines) throws CexException {
        for (int i = 0; i < lines.size(); i++) {
            String line = lines.get(i);
            if (PREFIXED_HEADER.matcher(line).find()
                    && !HEADER.matcher(line).matches()
                    && lines.subList(i, Math.min(lines.size(), i + 2)).stream()
                            .anyMatch(PREFIXED_FIELD.asPredicate())) {
                String problem = "this counterexample has other text before it on its lines; remove that text";
                throw new CexException(file, i + 1, 1, problem);
            }
        }
    }

    public static boolean hasPastedSteps(String text) {
        return indexOfPastedStep(linesOf(text)) >= 0;
    }

    public static boolean isMail(byte[] bytes) {
        return MimeDecoder.isMail(bytes);
    }

    /** -1 if there is none. A reviewer may cite any numbered step, so of those only an unquoted step 1 counts. */
    private static int indexOfPastedStep(List<String> lines) {
        boolean ownsFirstStep = false;
        boolean hasSystemCalls = false;
        boolean followsStep = false;
        for (int i = 0; i < lines.size(); i++) {
            String line = lines.get(i);
            Matcher header = HEADER.matcher(line);
            if (header.matches()) {
                ownsFirstStep = true;
                hasSystemCalls = header.group(2) != null;
            }
            // A patch may add a step file.
            String unquoted = line.replaceFirst("^[>+\\s]++", "");
            boolean isCandidate = !unquoted.matches("[0-9].*");
            if (unquoted.matches("1\\s.*")) {
                isCandidate = !ownsFirstStep && !line.startsWith(">");
                // A kernel's counterexample may have several programs.
                ownsFirstStep = hasSystemCalls;
            }
            boolean isStep = isCandidate
                    && CexTextRules.looksLikeStep(unquoted)
                    && !SOURCE_LINE.matcher(unquoted).lookingAt();
            // A wrapped sentence may end with a single word such as "fault".
            if (isStep && (followsStep || line.contains("="))) {
                return i;
            }
            followsStep = isStep;
        }
        return -1;
    }

    public static boolean isIn(String text) {
        return countIn(text) > 0;
    }

    static int countIn(String text) {
        return text.contains("cex") ? findHeaders(linesOf(text)).size() : 0;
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

    public static boolean beginsLikeTest(String text) {
        String first = linesOf(text).stream()
                .filter(line -> !isBlankOrComment(line))
                .findFirst()
                .orElse("");
        return CexTextRules.looksLikeStep(first)
                || FIRST_LINE_OF_TEST.matcher(first).lookingAt();
    }

    static boolean isBlankOrComment(String line) {
        return line.isBlank() || line.stripLeading().startsWith("#");
    }

    public List<String> trimmedLines() {
        int end = lines.size();
        while (end > 1 && isBlankOrComment(lines.get(end - 1))) {
            end--;
        }
        return lines.subList(0, end);
    }
}
