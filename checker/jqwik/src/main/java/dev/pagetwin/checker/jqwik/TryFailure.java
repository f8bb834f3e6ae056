package dev.pagetwin.checker.jqwik;

import dev.pagetwin.checker.model.cex.shrink.FailureIdentity;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Identifies how a try, one execution of a property, has failed. {@link ShrinkingHook} accepts a shrunk candidate only
 * if its {@code TryFailure} equals that of the first failing try.
 */
sealed interface TryFailure {
    /**
     * The design and the specification disagree.
     *
     * @param inCleanup whether the disagreement shows only in the cleanup at the chain's end. The cleanup frees every
     *     page, so without this distinction jqwik could remove the munmap that leaks, and still see the same leak
     */
    record Diverged(FailureIdentity identity, boolean inCleanup) implements TryFailure {}

    /** One of the user's invariants is broken. They are numbered as they were added, since a label is optional. */
    record BrokenInvariant(int number, TryFailure error) implements TryFailure {}

    /**
     * Other code has thrown, such as a user's action.
     *
     * @param place the stack frames from the throw up to jqwik or the chain, each as "class:line"
     */
    record Threw(String type, List<String> place) implements TryFailure {}

    /** The property has returned false. */
    record ReturnedFalse() implements TryFailure {}

    /**
     * The failure of a try. A chain among the parameters is asked first, since an assertion library may have kept only
     * the text of its error.
     */
    static TryFailure of(@Nullable Throwable thrown, List<Object> parameters) {
        for (Object parameter : parameters) {
            TryFailure failure = parameter instanceof LockstepChain chain ? chain.failure() : null;
            if (failure != null) {
                return failure;
            }
        }
        return thrown == null ? new ReturnedFalse() : of(thrown);
    }

    /** The failure that an error stands for: a divergence among its causes, or else the innermost cause. */
    static TryFailure of(Throwable thrown) {
        Throwable innermost = thrown;
        Set<Throwable> seen = new HashSet<>();
        for (Throwable cause = thrown; cause != null && seen.add(cause); cause = cause.getCause()) {
            if (cause instanceof DivergenceError error) {
                return new Diverged(FailureIdentity.of(error.divergence), error.isInCleanup());
            }
            innermost = cause;
        }
        return new Threw(innermost.getClass().getName(), placeOf(innermost));
    }

    private static List<String> placeOf(Throwable thrown) {
        List<String> place = new ArrayList<>();
        for (StackTraceElement frame : thrown.getStackTrace()) {
            String type = frame.getClassName();
            if (type.startsWith("net.jqwik.engine.") || type.equals(LockstepChain.class.getName())) {
                break;
            }
            // The frames of reflection change once a method has been called often.
            if (!type.startsWith("java.") && !type.startsWith("jdk.")) {
                place.add(type + ":" + frame.getLineNumber());
            }
        }
        return place;
    }
}
