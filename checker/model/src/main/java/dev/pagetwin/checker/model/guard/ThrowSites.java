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
 * Finds the source line at which the code under test has thrown. JIT-compiled code may throw a frequent exception
 * without a stack trace, so this remembers the line of the last one that had a trace.
 */
public final class ThrowSites {
    /** A line that is on the stack at least this often is taken to be part of a recursion. */
    private static final int MIN_FRAMES_OF_RECURSION = 8;

    private static final int IMPLEMENTATION_FRAMES = 4;

    /** Keyed by {@link ExceptionText#stableText}, which is the same with and without a stack trace. */
    private static final Map<String, ThrowSite> LAST_SITES = new ConcurrentHashMap<>();

    private ThrowSites() {}

    // ---- finding the site

    /** Where the code under test has thrown an exception; null if other code has, or if the line is not known. */
    public static @Nullable ThrowSite find(Throwable e) {
        if (e.getStackTrace().length == 0) {
            return LAST_SITES.get(ExceptionText.stableText(e));
        }
        ThrowSite inDesign = siteInDesign(e);
        return inDesign != null ? inDesign : siteInImplementation(e);
    }

    static void remember(Throwable e) {
        boolean mayLoseStackTrace = ExceptionText.isThrownByJvm(e) || e instanceof OutOfMemoryError;
        ThrowSite site = mayLoseStackTrace ? find(e) : null;
        if (site != null) {
            LAST_SITES.put(ExceptionText.stableText(e), site);
        }
    }

    /** Forgets where exceptions were thrown, since the next version of a design has other lines. */
    public static void forgetAll() {
        LAST_SITES.clear();
    }

    // ---- asking who has thrown, and where

    public static String describe(Throwable e) {
        ThrowSite site = siteInDesign(e);
        return site == null ? ExceptionText.typeAndMessage(e) : site.text();
    }

    public static boolean hasSiteInDesign(Throwable e) {
        return siteInDesign(e) != null;
    }

    /** Whether the reference implementation has thrown this, with no frame of a user's design on the stack. */
    public static boolean isThrownByImplementation(Throwable e) {
        // An exception in a static initializer arrives wrapped in a LinkageError.
        Throwable origin = e instanceof LinkageError ? Objects.requireNonNullElse(e.getCause(), e) : e;
        return designFrame(origin) == null && siteInImplementation(origin) != null;
    }

    public static String currentLineOfDesign() {
        StackTraceElement frame = designFrame(new Throwable());
        return frame == null ? HangDetector.UNKNOWN_HOOK : fileAndLine(frame);
    }

    // ---- reading the stack trace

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
        // The messages of lock violations and the JVM's own are clear without the class name.
        boolean messageSaysAll =
                e instanceof LockRules.Violation || (ExceptionText.isThrownByJvm(e) && e.getMessage() != null);
        return new ThrowSite(
                fileAndLine(frame) + ", in " + frame.getMethodName(),
                messageSaysAll ? ExceptionText.firstLineOfMessage(e) : ExceptionText.typeAndMessage(e),
                /* inDesign= */ true,
                /* isEndlessLoop= */ false);
    }

    /** Lists several frames, because the innermost is often only a helper that was given a wrong argument. */
    private static @Nullable ThrowSite siteInImplementation(Throwable e) {
        // The list is empty if another part of pagetwin has thrown.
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

    /** For a stack overflow, a frame of the recursion. */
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
