package dev.pagetwin.checker.model.guard;

import dev.pagetwin.checker.common.result.BadInput;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Finds the source line at which an exception was thrown, in a user's <em>design</em> (the code under test) or in
 * pagetwin's reference implementation. A report shows that line, as in {@code MyTags.java:31, in swapRestore}.
 *
 * <p>A report is written when the exception itself is gone, and only its text is left in the test's result. So this
 * class also remembers the last known line for each text. That helps in a second way: once an exception such as a
 * {@code NullPointerException} is frequent, JIT-compiled code throws it without a stack trace. Its line is then still
 * known from an earlier throw.
 */
public final class ThrowSites {
    /** A line that is on the stack at least this often is taken to be part of a recursion. */
    private static final int MIN_FRAMES_OF_RECURSION = 8;

    /** How many stack frames are shown for an exception of the reference implementation. */
    private static final int IMPLEMENTATION_FRAMES = 4;

    /** A counterexample keeps at least this many characters of an exception's text. */
    private static final int RECORDED_CHARACTERS = 100;

    /**
     * Where each exception was last thrown. The key is its {@link ExceptionText#stableText}, a text that is the same
     * with and without JIT compilation.
     */
    private static final Map<String, ThrowSite> LAST_SITES = new ConcurrentHashMap<>();

    /** The same sites, by the {@link #recordedStart} of the text. */
    private static final Map<String, ThrowSite> LAST_SITES_BY_START = new ConcurrentHashMap<>();

    /**
     * Where an exception was thrown.
     *
     * @param location the file and line. The method is named too, unless {@code isEndlessLoop}
     * @param inDesign whether the line is in a user's design
     * @param isEndlessLoop whether the design was aborted by a {@link HangDetector.Hang}, as for running too long
     */
    public record ThrowSite(String location, String message, boolean inDesign, boolean isEndlessLoop) {
        /** The location and the message, in one line. */
        public String text() {
            return location + ": " + message;
        }
    }

    private ThrowSites() {}

    // ---- remembering sites for a later report

    /** Remembers where an exception was thrown, for {@link #findByText}. */
    static void remember(Throwable e) {
        ThrowSite inDesign = siteInDesign(e);
        ThrowSite site = inDesign != null ? inDesign : siteInImplementation(e);
        if (site != null) {
            // A test's result has one of two texts. It is "NullPointerException" if an ordinary step has thrown, but
            // "aborted by NullPointerException" if the progress check has. Both must lead to the site.
            String text = ExceptionText.stableText(e);
            for (String key : List.of(text, ExceptionText.ABORTED_BY + text)) {
                LAST_SITES.put(key, site);
                LAST_SITES_BY_START.put(recordedStart(key), site);
            }
        }
    }

    /**
     * Where an exception with this {@link ExceptionText#stableText} was last thrown; null if that is not known. The
     * text may also be as a counterexample records it.
     */
    public static @Nullable ThrowSite findByText(String text) {
        ThrowSite site = LAST_SITES.get(text);
        if (site != null) {
            return site;
        }
        ThrowSite similar = LAST_SITES_BY_START.get(recordedStart(text));
        // Keep the recorded text as the message, since the original would not fit in the counterexample's title.
        return similar == null ? null : new ThrowSite(similar.location, text, similar.inDesign, similar.isEndlessLoop);
    }

    /**
     * The part of a text that is the same before and after a counterexample records it. A counterexample has only plain
     * ASCII, and cuts a long text.
     */
    private static String recordedStart(String text) {
        String plain = ExceptionText.toPlainAscii(text);
        return plain.substring(0, Math.min(plain.length(), RECORDED_CHARACTERS));
    }

    /** Forgets where exceptions were thrown, since the next version of a design has other lines. */
    public static void forgetAll() {
        LAST_SITES.clear();
        LAST_SITES_BY_START.clear();
    }

    // ---- asking who has thrown, and where

    /** Describes a failure in one line, with its line in the design if it has one. */
    public static String describe(Throwable e) {
        ThrowSite site = siteInDesign(e);
        return site == null ? ExceptionText.typeAndMessage(e) : site.text();
    }

    /** Whether the exception, or the one that it only wraps, has a line of a user's design on its stack. */
    public static boolean hasSiteInDesign(Throwable e) {
        return siteInDesign(e) != null;
    }

    /** Whether the reference implementation has thrown this, with no frame of a user's design on the stack. */
    public static boolean isThrownByImplementation(Throwable e) {
        // An exception in a static initializer arrives wrapped in a LinkageError.
        Throwable origin = e instanceof LinkageError ? Objects.requireNonNullElse(e.getCause(), e) : e;
        return designFrame(origin) == null && siteInImplementation(origin) != null;
    }

    /** Whether a user's design is on the exception's stack, or the reference implementation has thrown it. */
    static boolean isThrownByTestedCode(Throwable e) {
        return designFrame(e) != null || isThrownByImplementation(e);
    }

    /** The file and line of the design that this thread is executing. */
    public static String currentLineOfDesign() {
        StackTraceElement frame = designFrame(new Throwable());
        return frame == null ? HangDetector.UNKNOWN_HOOK : fileAndLine(frame);
    }

    // ---- reading the stack trace

    /** The innermost line of a user's design on the exception's stack, or null if there is none. */
    private static @Nullable ThrowSite siteInDesign(Throwable e) {
        Throwable cause = e.getCause();
        // A LinkageError or a BadInput may wrap an exception of the design. The cause then has the real line.
        boolean isWrapper = e instanceof LinkageError || e instanceof BadInput;
        if (isWrapper && cause != null && designFrame(cause) != null) {
            return siteInDesign(cause);
        }
        StackTraceElement frame = designFrame(e);
        if (frame == null) {
            return null;
        }
        if (e instanceof HangDetector.Hang) {
            return new ThrowSite(
                    fileAndLine(frame),
                    ExceptionText.firstLineOfMessage(e),
                    /* inDesign= */ true,
                    /* isEndlessLoop= */ true);
        }
        // Some messages are clear without the exception's class name: those of lock violations, and the JVM's own, such
        // as "Index 4 out of bounds for length 4".
        boolean messageSaysAll =
                e instanceof LockRules.Violation || (ExceptionText.isThrownByJvm(e) && e.getMessage() != null);
        return new ThrowSite(
                fileAndLine(frame) + ", in " + frame.getMethodName(),
                messageSaysAll ? ExceptionText.firstLineOfMessage(e) : ExceptionText.typeAndMessage(e),
                /* inDesign= */ true,
                /* isEndlessLoop= */ false);
    }

    /**
     * The site of an exception that the reference implementation has thrown, or else null. The site lists several
     * stack frames, because the innermost frame is often only a helper that was given a wrong argument.
     */
    private static @Nullable ThrowSite siteInImplementation(Throwable e) {
        // Look only at pagetwin's frames, from the innermost outwards, and stop at the first that is not in the
        // implementation. The list is empty if another part of pagetwin has thrown.
        List<StackTraceElement> frames = Stream.of(e.getStackTrace())
                .filter(frame -> frame.getClassName().startsWith("dev.pagetwin."))
                .takeWhile(CodeOrigin::isInImplementation)
                .limit(IMPLEMENTATION_FRAMES)
                .toList();
        if (frames.isEmpty()) {
            return null;
        }
        String callers = frames.stream()
                .skip(1)
                .map(frame -> ", from " + fileAndLine(frame))
                .collect(Collectors.joining());
        String location = fileAndLine(frames.get(0)) + ", in " + frames.get(0).getMethodName() + callers;
        return new ThrowSite(
                location, ExceptionText.typeAndMessage(e), /* inDesign= */ false, /* isEndlessLoop= */ false);
    }

    private static String fileAndLine(StackTraceElement frame) {
        return frame.getFileName() + ":" + frame.getLineNumber();
    }

    /** The innermost stack frame in a user's design, or null. For a stack overflow, a frame of the recursion. */
    private static @Nullable StackTraceElement designFrame(Throwable e) {
        List<StackTraceElement> frames =
                Stream.of(e.getStackTrace()).filter(CodeOrigin::isInDesign).toList();
        if (frames.isEmpty()) {
            return null;
        }
        if (e instanceof StackOverflowError) {
            // Where the stack ran out depends on the JIT compiler, so the innermost frame varies. Of the lines in the
            // recursion, pick the alphabetically first, which is the same in each run.
            return frames.stream()
                    .distinct()
                    .filter(frame -> Collections.frequency(frames, frame) >= MIN_FRAMES_OF_RECURSION)
                    .min(Comparator.comparing(ThrowSites::fileAndLine))
                    .orElse(frames.get(0));
        }
        return frames.get(0);
    }
}
