package dev.pagetwin.checker.model.cex.shrink;

import dev.pagetwin.checker.model.twin.Divergence;
import dev.pagetwin.checker.model.twin.FailureClass;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Says when two failures count as the same. Shrinking accepts a smaller run only if its failure {@link #matches} this
 * identity, so that it does not end up showing a different bug. A failure is described by a {@link Divergence}.
 *
 * @param failure the kind of failure, such as a crash or a violated invariant
 * @param broken the names of the properties (such as invariants) that must be violated; others may be violated too
 * @param headline the first violated property and the exception type that the failure must have, or null if any will do
 */
public record FailureIdentity(
        FailureClass failure, List<String> broken, @Nullable Headline headline) {
    /**
     * What a report says first about a failure.
     *
     * @param property the first violated property, or empty if there is none
     * @param exception the type of the exception in a crash, or empty if there is none
     */
    public record Headline(String property, String exception) {
        static Headline of(Divergence divergence) {
            String property =
                    divergence.broken().isEmpty() ? "" : divergence.broken().get(0);
            // A crash stores its exception as the first "difference".
            boolean hasException = divergence.failure() == FailureClass.CRASH
                    && !divergence.differences().isEmpty();
            String exception = hasException ? divergence.differences().get(0).exceptionType() : "";
            return new Headline(property, exception);
        }
    }

    public FailureIdentity {
        broken = List.copyOf(broken);
    }

    /** Matches every failure of this kind that violates these properties, whatever its headline. */
    public FailureIdentity(FailureClass failure, List<String> broken) {
        this(failure, broken, /* headline= */ null);
    }

    /**
     * Matches the failures that have the target's kind and headline. For any matching failure, this method returns the
     * same identity again. So each stage of shrinking can compute the identity anew, and still looks for the same bug.
     */
    public static FailureIdentity of(Divergence target) {
        return new FailureIdentity(target.failure(), /* broken= */ List.of(), Headline.of(target));
    }

    /** A copy that requires these properties to be violated, in place of {@code broken}. */
    public FailureIdentity withViolatedProperties(List<String> properties) {
        return new FailureIdentity(failure, properties, headline);
    }

    /** Whether the failure has this identity. False for null, which stands for a run that has passed. */
    public boolean matches(@Nullable Divergence divergence) {
        return divergence != null
                && divergence.failure() == failure
                && divergence.broken().containsAll(broken)
                && (headline == null || Headline.of(divergence).equals(headline));
    }
}
