package dev.pagetwin.checker.linux.series.patch;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import dev.pagetwin.checker.common.host.Directories;
import dev.pagetwin.checker.common.host.Subprocess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeParseException;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;

/**
 * One mail of a series. A plain diff counts as a mail whose subject is its file name.
 *
 * @param id the Message-ID, or empty
 * @param references the ids of the mails above it in its thread; the last is its parent
 * @param diff not decoded: it has one character for each byte
 * @param diffLine the line in the user's file at which {@code diff} starts; 0 if unknown, as for a mail in base64
 */
record PatchMail(
        SubjectLine subject,
        String id,
        List<String> references,
        Instant date,
        String baseCommit,
        String diff,
        int diffLine) {
    private static final Pattern ID = Pattern.compile("<[^<>\\s]+>");
    private static final Pattern FILE_WITH_HUNK = Pattern.compile("(?m)^\\+\\+\\+ .*\n@@ -");
    private static final Pattern MAIL_START = Pattern.compile("From |[\\w-]+: ");

    private static final Pattern FIRST_LINE_WITH_CRLF = Pattern.compile("[^\n]*\r\n");

    /** The part of a Date header such as {@code 5 Jan 2026 12:00:00 +0100}. */
    private static final Pattern DATE = Pattern.compile("\\d{1,2} \\w{3} \\d{4} [\\d:]{5,8}( [+-]\\d{4})?");

    private static final Pattern BASE_COMMIT = Pattern.compile("(?m)(?<=^base-commit: )[0-9a-f]{7,64}\\b");

    static List<PatchMail> split(Git git, String fileName, String input) throws IOException {
        // If the first line ends in CRLF, a mailer or an editor has converted all line ends, so convert them back.
        // Otherwise any CR belongs to a patched file, and must stay.
        boolean hasCrlf = FIRST_LINE_WITH_CRLF.matcher(input).lookingAt();
        String text = hasCrlf ? input.replace("\r\n", "\n") : input;
        boolean isMail =
                MAIL_START.matcher(text).lookingAt() && !header(text, "Subject").isEmpty();
        if (!isMail) {
            return List.of(new PatchMail(
                    SubjectLine.untagged(fileName),
                    /* id= */ "",
                    /* references= */ List.of(),
                    Instant.EPOCH,
                    firstMatch(BASE_COMMIT, text),
                    /* diff= */ text,
                    /* diffLine= */ 1));
        }
        Path directory = Files.createTempDirectory(git.scratch(), "mails");
        // git writes each mail to a numbered file in the directory. With -b it also accepts a mail without a "From "
        // line.
        git.output(fileName, text, "mailsplit", "-b", "--mboxrd", "--keep-cr", "-o" + directory);
        List<PatchMail> mails = new ArrayList<>();
        for (Path file : new TreeSet<>(Directories.filesBelow(directory))) {
            mails.add(decode(git, fileName, Files.readString(file, ISO_8859_1), text));
        }
        return mails;
    }

    /**
     * {@code git mailinfo} prints the main headers, and writes the commit message and the rest to two files. With
     * {@code -k} it keeps the subject's prefix.
     */
    private static PatchMail decode(Git git, String fileName, String mail, String wholeFile) throws IOException {
        Subprocess.Result decoded = git.run(mail, "mailinfo", "-k", "--encoding=UTF-8", "message", "diff");
        // git fails on an unknown charset. That only affects the subject, so try again without converting it (-n).
        String headers = decoded.succeeded()
                ? decoded.out()
                : git.output(fileName, mail, "mailinfo", "-k", "-n", "message", "diff");
        String subject = header(Git.decodeUtf8(headers), "Subject");
        String message = Files.readString(git.directory().resolve("message"), ISO_8859_1);
        String afterMessage = Files.readString(git.directory().resolve("diff"), ISO_8859_1);
        String diff = diffIn(message, afterMessage);
        return new PatchMail(
                subject.isEmpty() ? SubjectLine.untagged(fileName) : SubjectLine.of(subject),
                firstMatch(ID, header(mail, "Message-ID")),
                ancestorIds(mail),
                date(header(mail, "Date")),
                firstMatch(BASE_COMMIT, message + afterMessage),
                diff,
                lineOf(diff, wholeFile));
    }

    private static List<String> ancestorIds(String mail) {
        String headers = header(mail, "References") + header(mail, "In-Reply-To");
        return ID.matcher(headers).results().map(MatchResult::group).toList();
    }

    private static String diffIn(String message, String afterMessage) {
        // git does not recognise an indented diff, and leaves it in the message. So if git found no diff, use the
        // message.
        if (afterMessage.isEmpty()) {
            return message;
        }
        // Usually a line "---" separates the message from the diff, so that git splits at the right place.
        boolean hasSeparator = afterMessage.startsWith("---\n");
        if (hasSeparator) {
            return afterMessage;
        }
        // Without that line, git splits at the first intact file header. Keep the hunks of a damaged one, for
        // DiffParser to see.
        return FILE_WITH_HUNK.matcher(message).find() ? message + afterMessage : afterMessage;
    }

    /** Counts from 1. Returns 0 if {@code part} is not in {@code text}. */
    private static int lineOf(String part, String text) {
        int offset = text.indexOf(part);
        if (offset < 0) {
            return PatchLines.UNKNOWN_LINE_NUMBER;
        }
        long newlinesBefore = text.chars().limit(offset).filter(c -> c == '\n').count();
        return 1 + (int) newlinesBefore;
    }

    private static String header(String mail, String name) {
        int end = mail.indexOf("\n\n");
        String unfolded = (end < 0 ? mail : mail.substring(0, end)).replaceAll("\n?[ \t]+", " ");
        // With the flag d, only \n ends a line.
        return firstMatch(Pattern.compile("(?imd)(?<=^" + name + ":).*"), unfolded)
                .strip();
    }

    /** Unreadable dates are all equal, so such mails keep the order of the input. */
    private static Instant date(String header) {
        String date = firstMatch(DATE, header);
        try {
            boolean hasTimeZone = date.matches(".*[+-]\\d+");
            return DateTimeFormatter.RFC_1123_DATE_TIME.parse(hasTimeZone ? date : date + " GMT", Instant::from);
        } catch (DateTimeParseException _) {
            return Instant.EPOCH;
        }
    }

    private static String firstMatch(Pattern pattern, String text) {
        return pattern.matcher(text)
                .results()
                .map(MatchResult::group)
                .findFirst()
                .orElse("");
    }

    boolean hasDiff() {
        return Diff.occursIn(diff);
    }

    boolean hasAncestor(PatchMail other) {
        return references.contains(other.id);
    }

    /** Returns 1 if this mail replies to the ancestor, 2 if it replies to a reply to the ancestor, and so on. */
    int distanceFrom(PatchMail ancestor) {
        return references.size() - references.lastIndexOf(ancestor.id);
    }
}
