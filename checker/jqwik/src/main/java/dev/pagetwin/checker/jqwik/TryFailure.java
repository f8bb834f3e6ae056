package dev.pagetwin.checker.jqwik;

import dev.pagetwin.checker.model.cex.shrink.FailureIdentity;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * How a try has failed. {@link ShrinkingHook} accepts a shorter chain only if it fails with an equal
 * {@code TryFailure}.
 */
sealed interface TryFailure {
    /**
     * @param identity the kind of disagreement, the first broken invariant, and for a crash the exception's type
     * @param inCleanup whether the disagreement shows only in the cleanup, which frees every page at the end of a
     *     chain. Suppose that a munmap leaks memory. If jqwik removes the munmap, the cleanup frees the page and shows
     *     the same leak. This flag makes that a different failure, so the munmap stays in the chain
     */
    record Diverged(FailureIdentity identity, boolean inCleanup) implements TryFailure {}

    /**
     * An invariant that the user has added to the chain is broken.
     *
     * @param number identifies the invariant by the order in which it was added. Its label cannot, as it is optional
     */
    record BrokenInvariant(int number, TryFailure error) implements TryFailure {}

    /**
     * Other code, such as a user's action, has thrown an exception.
     *
     * @param place the top of its stack trace, down to the first frame of jqwik or of the chain, each as "class:line"
     */
    record Threw(String type, List<String> place) implements TryFailure {}

    record ReturnedFalse() implements TryFailure {}

    /**
     * Prefers a failed chain's own record to {@code thrown}, because an assertion library may have replaced the chain's
     * error and kept only its text.
     *
     * @param thrown what the property has thrown, or null if it has returned false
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

    static TryFailure of(Throwable thrown) {
        Throwable innermost = thrown;
        // The set ends the loop if the causes form a cycle.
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
            // Skip the JDK's frames. Its reflection frames change once a method has been called often.
            if (!type.startsWith("java.") && !type.startsWith("jdk.")) {
                place.add(type + ":" + frame.getLineNumber());
            }
        }
        return place;
    }
}
