package dev.pagetwin.checker.model.guard;

import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.stop.Unsupported;
import dev.pagetwin.impl.Kernel;
import java.lang.reflect.InvocationTargetException;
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
 * Handles the exceptions that come out of a user's <em>design</em> (the code under test) or of the reference
 * implementation: finds the real failure behind an exception, describes it, and finds the source line that has thrown
 * it.
 *
 * <p>The JIT compiler complicates this. Once an exception such as a {@code NullPointerException} is frequent, the JVM
 * throws it without message and stack trace. This has two consequences. The {@link #text} of these exceptions is only
 * their class name, so that it is the same in every run. And the last known {@link Place} is cached for each text, to
 * be used when the stack trace is missing.
 */
public final class Thrown {
    /** The name of the class loader of a user's design, by which its stack frames are known. */
    public static final String DESIGN_LOADER = "design";

    /** The name of the class loader of a design's libraries. A report names the design's line that called them. */
    public static final String LIBRARY_LOADER = "design-library";

    /** Precedes the text of an exception that ends a progress check, which tests that all calls can finish. */
    public static final String ABORTED_BY = "aborted by ";

    /** A line that is on the stack this often is part of a recursion. */
    private static final int MIN_FRAMES_OF_RECURSION = 8;

    /** How many stack frames are shown for an exception of the reference implementation. */
    private static final int IMPLEMENTATION_FRAMES = 4;

    /** Where each exception was last thrown, by its {@link #text}. */
    private static final Map<String, Place> PLACES = new ConcurrentHashMap<>();

    /**
     * Where an exception was thrown.
     *
     * @param location the file and line, and the method unless the exception ends an endless loop
     * @param inDesign whether the line is in a user's design
     * @param isEndlessLoop whether the code did not throw by itself, but was aborted because it ran for too long
     */
    public record Place(String location, String message, boolean inDesign, boolean isEndlessLoop) {
        /** The location and the message, in one line. */
        public String text() {
            return location + ": " + message;
        }
    }

    private Thrown() {}

    /**
     * Returns the failure behind something that a design's code has thrown. Every catch block around a design's code
     * calls this first.
     *
     * @throws Unsupported if the design has met a limit of pagetwin
     * @throws OutOfMemoryError if the heap is full, which need not be the design's doing
     */
    public static Throwable caught(Throwable e) {
        // The HangDetector aborts an endless loop by throwing into it. If it has done so, the hang is the real failure,
        // whatever has arrived here. Otherwise endAbort() returns null.
        Throwable failure = Objects.requireNonNullElse(HangDetector.endAbort(), e);
        if (failure instanceof InvocationTargetException) {
            failure = Objects.requireNonNullElse(failure.getCause(), failure);
        }
        // Unsupported means a limit of pagetwin, and not a failure of the design. Only that exception is rethrown here.
        Unsupported.rethrow(failure);
        if (failure instanceof OutOfMemoryError error && !isHugeAllocation(error)) {
            throw error;
        }
        // Remember the place now, because a later throw of the same exception may have no stack trace.
        rememberPlace(failure);
        return failure;
    }

    /**
     * Whether the error comes from one huge allocation of the design or the implementation, and not from a heap that
     * the search has filled. That is assumed if most of the heap is free afterwards. The JVM gives a stack trace only
     * to the first few of these errors. A later error is blamed on the same code if a place is cached for its text.
     */
    private static boolean isHugeAllocation(OutOfMemoryError error) {
        boolean hasNoStackTrace = error.getStackTrace().length == 0;
        boolean isFromTestedCode = hasNoStackTrace
                ? PLACES.containsKey(text(error))
                : designFrame(error) != null || isByImplementation(error);
        // The heap may only look full because of garbage.
        if (isFromTestedCode && !isHeapMostlyFree()) {
            System.gc();
        }
        return isFromTestedCode && isHeapMostlyFree();
    }

    private static boolean isHeapMostlyFree() {
        Runtime runtime = Runtime.getRuntime();
        return runtime.totalMemory() - runtime.freeMemory() < runtime.maxMemory() / 2;
    }

    /**
     * Throws anything unchanged, even a checked exception. Never returns; the return type only lets a caller write
     * {@code throw rethrow(e)}.
     *
     * @throws E always
     */
    @SuppressWarnings("unchecked") // the cast is erased
    public static <E extends Throwable> RuntimeException rethrow(Throwable e) throws E {
        throw (E) e;
    }

    /** The exception's text for a counterexample file, independent of JIT state. */
    public static String text(Throwable e) {
        if (e instanceof LockRules.Violation violation) {
            return violation.brief();
        }
        if (e instanceof HangDetector.Hang) {
            return message(e);
        }
        return thrownByJvm(e) ? e.getClass().getSimpleName() : typeAndMessage(e);
    }

    /** Forgets where exceptions were thrown, since the next version of a design has other lines. */
    public static void forgetPlaces() {
        PLACES.clear();
    }

    private static void rememberPlace(Throwable e) {
        Place inDesign = placeInDesign(e);
        Place place = inDesign != null ? inDesign : placeInImplementation(e);
        if (place != null) {
            // A report looks the place up by the failure's text. In a progress check, that text begins with ABORTED_BY.
            PLACES.put(text(e), place);
            PLACES.put(ABORTED_BY + text(e), place);
        }
    }

    /**
     * The place of an exception that the reference implementation has thrown, or else null. The place lists several
     * stack frames, because the innermost frame is often only a helper that was given a wrong argument.
     */
    private static @Nullable Place placeInImplementation(Throwable e) {
        // Skip the frames of the JDK and of other code. Of pagetwin's own frames, take the innermost as long as they
        // belong to the implementation. The list is empty if the checker itself has thrown.
        List<StackTraceElement> frames = Stream.of(e.getStackTrace())
                .filter(frame -> frame.getClassName().startsWith("dev.pagetwin."))
                .takeWhile(Thrown::isOfImplementation)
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
        return new Place(location, typeAndMessage(e), /* inDesign= */ false, /* isEndlessLoop= */ false);
    }

    /** Whether the frame is in the reference implementation. */
    public static boolean isOfImplementation(StackTraceElement frame) {
        return frame.getClassName().startsWith(Kernel.class.getPackageName());
    }

    /** Whether the reference implementation has thrown this, and not on behalf of a user's design. */
    public static boolean isByImplementation(Throwable e) {
        // An exception in a static initializer arrives wrapped in a LinkageError.
        Throwable origin = e instanceof LinkageError ? Objects.requireNonNullElse(e.getCause(), e) : e;
        return designFrame(origin) == null && placeInImplementation(origin) != null;
    }

    /** Where an exception with this {@link #text} was last thrown; null if that is not known. */
    public static @Nullable Place findPlace(String text) {
        return PLACES.get(text);
    }

    /**
     * The text of the exception's place in a user's design, with its message; null if the design is not on the stack.
     */
    public static @Nullable String place(Throwable e) {
        Place place = placeInDesign(e);
        return place == null ? null : place.text();
    }

    /** The innermost line of a user's design on the exception's stack, or null if there is none. */
    private static @Nullable Place placeInDesign(Throwable e) {
        Throwable cause = e.getCause();
        // These two types may only wrap the exception that the design has thrown, and the cause then has the real line.
        boolean isWrapper = e instanceof LinkageError || e instanceof BadInput;
        if (isWrapper && cause != null && designFrame(cause) != null) {
            return placeInDesign(cause);
        }
        StackTraceElement frame = designFrame(e);
        if (frame == null) {
            return null;
        }
        if (e instanceof HangDetector.Hang) {
            return new Place(fileAndLine(frame), message(e), /* inDesign= */ true, /* isEndlessLoop= */ true);
        }
        // The message of a lock violation, or of an exception of the JVM, is clear without the name of its class.
        boolean messageSaysAll = e instanceof LockRules.Violation || (thrownByJvm(e) && e.getMessage() != null);
        return new Place(
                fileAndLine(frame) + ", in " + frame.getMethodName(),
                messageSaysAll ? message(e) : typeAndMessage(e),
                /* inDesign= */ true,
                /* isEndlessLoop= */ false);
    }

    /** Describes a failure in one line, with its {@link #place} if it has one. */
    public static String describe(Throwable e) {
        return Objects.requireNonNullElse(place(e), typeAndMessage(e));
    }

    /** The file and line of the design that this thread is executing. */
    public static String currentLine() {
        StackTraceElement frame = designFrame(new Throwable());
        return frame == null ? "a hook" : fileAndLine(frame);
    }

    private static String fileAndLine(StackTraceElement frame) {
        return frame.getFileName() + ":" + frame.getLineNumber();
    }

    /** The innermost stack frame in a user's design, or null. For a stack overflow, a frame of the recursion. */
    private static @Nullable StackTraceElement designFrame(Throwable e) {
        List<StackTraceElement> frames =
                Stream.of(e.getStackTrace()).filter(Thrown::isForeign).toList();
        if (frames.isEmpty()) {
            return null;
        }
        if (e instanceof StackOverflowError) {
            // Where the stack ran out depends on the JIT compiler, so the innermost frame varies. Of the lines in the
            // recursion, pick the alphabetically first, which is the same in each run.
            return frames.stream()
                    .distinct()
                    .filter(frame -> Collections.frequency(frames, frame) >= MIN_FRAMES_OF_RECURSION)
                    .min(Comparator.comparing(Thrown::fileAndLine))
                    .orElse(frames.get(0));
        }
        return frames.get(0);
    }

    /** Whether the frame is in a user's design. */
    public static boolean isForeign(StackTraceElement frame) {
        // A dynamic proxy may have the design's class loader, but the user has not written its code.
        return DESIGN_LOADER.equals(frame.getClassLoaderName())
                && !frame.getClassName().startsWith("jdk.proxy");
    }

    /** Whether the class belongs to a user's design. */
    public static boolean isForeign(Class<?> type) {
        ClassLoader loader = type.getClassLoader();
        return loader != null && DESIGN_LOADER.equals(loader.getName());
    }

    private static String typeAndMessage(Throwable e) {
        return e.getClass().getSimpleName() + (e.getMessage() == null ? "" : ": " + message(e));
    }

    /** The first line of the exception's message. */
    private static String message(Throwable e) {
        return String.valueOf(e.getMessage()).lines().findFirst().orElse("");
    }

    /** Whether the JVM throws this exception implicitly; if so, JIT-compiled code may omit its message. */
    private static boolean thrownByJvm(Throwable e) {
        return e instanceof ArrayIndexOutOfBoundsException
                || e instanceof NullPointerException
                || e instanceof ArithmeticException
                || e instanceof ArrayStoreException
                || e instanceof ClassCastException;
    }
}
