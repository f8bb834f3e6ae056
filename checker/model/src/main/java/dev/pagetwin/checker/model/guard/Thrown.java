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
 * Handles the exceptions that come out of a design or of the reference implementation: finds the real failure behind an
 * exception, describes it, and finds the source line that has thrown it.
 *
 * <p>The JIT compiler complicates this. Once an exception such as a {@code NullPointerException} is frequent, the JVM
 * throws it without message and stack trace. So the {@link #text} of such an exception is only its class name, and the
 * last known {@link Place} for each text is cached.
 */
public final class Thrown {
    /** The name of the class loader of a user's design, by which its stack frames are known. */
    public static final String DESIGN_LOADER = "design";

    /** The name of the class loader of a design's libraries. A report names the design's line that called them. */
    public static final String LIBRARY_LOADER = "design-library";

    /** Precedes the text of an exception that ends a progress check. */
    public static final String ABORTED_BY = "aborted by ";

    /** A line that is on the stack this often is part of a recursion. */
    private static final int RECURSIVE = 8;

    /** How many stack frames are shown for an exception of the reference implementation. */
    private static final int IMPLEMENTATION_FRAMES = 4;

    /** Where each exception was last thrown, by its {@link #text}. */
    private static final Map<String, Place> PLACES = new ConcurrentHashMap<>();

    /**
     * Where an exception was thrown.
     *
     * @param location the file and line, and the method unless the exception ends an endless loop
     * @param inDesign whether the line is in a user's design
     * @param isEndlessLoop whether the code was stopped wherever it happened to be
     */
    public record Place(String location, String message, boolean inDesign, boolean isEndlessLoop) {
        /** The location and the message, in one line. */
        public String text() {
            return location + ": " + message;
        }
    }

    private Thrown() {}

    /**
     * Returns the failure behind something that a design's code has thrown. Every catch block around such code calls
     * this first, which ends an abort by the {@link HangDetector}.
     *
     * @throws Unsupported if the design has met a limit of pagetwin
     * @throws OutOfMemoryError if the heap is full, which need not be the design's doing
     */
    public static Throwable caught(Throwable e) {
        Throwable failure = Objects.requireNonNullElse(HangDetector.endAbort(), e);
        if (failure instanceof InvocationTargetException) {
            failure = Objects.requireNonNullElse(failure.getCause(), failure);
        }
        // A limit of pagetwin is not a failure of the design, so this throws it on.
        Unsupported.rethrow(failure);
        if (failure instanceof OutOfMemoryError error && !isHugeAllocation(error)) {
            throw error;
        }
        // Later throws may come without a stack trace.
        rememberPlace(failure);
        return failure;
    }

    /**
     * Whether the error comes from one huge allocation of a hook or the implementation, and not from a heap that the
     * search has filled. That is assumed if most of the heap is free afterwards. Only the first few such errors have a
     * stack trace, so a later one is recognised by its cached place.
     */
    private static boolean isHugeAllocation(OutOfMemoryError error) {
        boolean inDesign = error.getStackTrace().length == 0
                ? PLACES.containsKey(text(error))
                : designFrame(error) != null || isByImplementation(error);
        // The heap may only look full because of garbage.
        if (inDesign && !isHeapMostlyFree()) {
            System.gc();
        }
        return inDesign && isHeapMostlyFree();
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
            // A report looks the place up by the failure's text, which comes with or without the prefix.
            PLACES.put(text(e), place);
            PLACES.put(ABORTED_BY + text(e), place);
        }
    }

    /**
     * The place of an exception that the reference implementation has thrown, or else null. The place lists several
     * stack frames, because the innermost frame is often only a helper that was given a wrong argument.
     */
    private static @Nullable Place placeInImplementation(Throwable e) {
        List<StackTraceElement> frames = Stream.of(e.getStackTrace())
                .filter(frame -> frame.getClassName().startsWith("dev.pagetwin."))
                .takeWhile(Thrown::isOfImplementation)
                .limit(IMPLEMENTATION_FRAMES)
                .toList();
        if (frames.isEmpty()) {
            return null;
        }
        String callers =
                frames.stream().skip(1).map(frame -> ", from " + line(frame)).collect(Collectors.joining());
        String location = line(frames.get(0)) + ", in " + frames.get(0).getMethodName() + callers;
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

    /** The innermost stack frame in user code, with the exception's message; null if there is none. */
    public static @Nullable String place(Throwable e) {
        Place place = placeInDesign(e);
        return place == null ? null : place.text();
    }

    /** The innermost line of a user's design on the exception's stack, or null if there is none. */
    private static @Nullable Place placeInDesign(Throwable e) {
        Throwable cause = e.getCause();
        boolean isWrapper = e instanceof LinkageError || e instanceof BadInput;
        if (isWrapper && cause != null && designFrame(cause) != null) {
            return placeInDesign(cause);
        }
        StackTraceElement frame = designFrame(e);
        if (frame == null) {
            return null;
        }
        if (e instanceof HangDetector.Hang) {
            return new Place(line(frame), message(e), /* inDesign= */ true, /* isEndlessLoop= */ true);
        }
        boolean messageSaysAll = e instanceof LockRules.Violation || (thrownByJvm(e) && e.getMessage() != null);
        return new Place(
                line(frame) + ", in " + frame.getMethodName(),
                messageSaysAll ? message(e) : typeAndMessage(e),
                /* inDesign= */ true,
                /* isEndlessLoop= */ false);
    }

    /** One line on a failure, with its {@link #place} if it has one. */
    public static String describe(Throwable e) {
        return Objects.requireNonNullElse(place(e), typeAndMessage(e));
    }

    /** The file and line of the design that this thread is executing. */
    public static String currentLine() {
        StackTraceElement frame = designFrame(new Throwable());
        return frame == null ? "a hook" : line(frame);
    }

    private static String line(StackTraceElement frame) {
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
            // Where the stack ran out depends on the JIT compiler, so pick a line that is the same in each run.
            return frames.stream()
                    .distinct()
                    .filter(frame -> Collections.frequency(frames, frame) >= RECURSIVE)
                    .min(Comparator.comparing(Thrown::line))
                    .orElse(frames.get(0));
        }
        return frames.get(0);
    }

    /** Whether the frame is in a user's design. */
    public static boolean isForeign(StackTraceElement frame) {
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
