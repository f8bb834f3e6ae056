package dev.pagetwin.checker.jqwik;

import dev.pagetwin.checker.model.cex.shrink.FailureIdentity;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.checkerframework.checker.nullness.qual.Nullable;

/** How a try has failed. Two tries have the same failure if these are equal. */
sealed interface TryFailure {
    /**
     * The design and the specification disagree.
     *
     * @param inCleanup whether only the cleanup at the chain's end shows that. The cleanup frees every page, so without
     *     this jqwik would remove the very munmap that leaks
     */
    record Diverged(FailureIdentity identity, boolean inCleanup) implements TryFailure {}

    /** One of the user's invariants is broken. They are numbered as they were added, since a label is optional. */
    record BrokenInvariant(int number, TryFailure error) implements TryFailure {}

    /** Other code has thrown, such as a user's action. Its place is the stack, from there to jqwik or the chain. */
    record Threw(String type, List<String> place) implements TryFailure {}

    /** The property has returned false. */
    record ReturnedFalse() implements TryFailure {}

    /** Asks the chains first, since an assertion library may have kept only the text of their error. */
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
