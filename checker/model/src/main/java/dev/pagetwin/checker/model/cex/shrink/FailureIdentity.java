package dev.pagetwin.checker.model.cex.shrink;

import dev.pagetwin.checker.model.twin.Divergence;
import dev.pagetwin.checker.model.twin.FailureClass;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Says when two failures count as the same. Shrinking accepts a smaller run only if its failure has this identity, so
 * that it does not slip from one bug to another.
 *
 * @param failure the failure class
 * @param broken the properties that must be violated; others may be too
 * @param headline what a report must begin with, or null if that may change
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
            if (divergence.failure() != FailureClass.CRASH
                    || divergence.differences().isEmpty()) {
                return new Headline(property, "");
            }
            return new Headline(property, divergence.differences().get(0).exceptionType());
        }
    }

    public FailureIdentity {
        broken = List.copyOf(broken);
    }

    /** Matches each failure of the class that violates these properties, as a seeded bug declares them. */
    public FailureIdentity(FailureClass failure, List<String> broken) {
        this(failure, broken, null);
    }

    /**
     * Matches the failures that have the target's class and headline. Each of those has this same identity, so a
     * failure cannot drift from one stage of shrinking to the next.
     */
    public static FailureIdentity of(Divergence target) {
        return new FailureIdentity(target.failure(), List.of(), Headline.of(target));
    }

    /** This identity, for the failures that violate all of these properties. */
    public FailureIdentity withViolatedProperties(List<String> properties) {
        return new FailureIdentity(failure, properties, headline);
    }

    /** Whether the divergence matches; false for null. */
    public boolean matches(@Nullable Divergence divergence) {
        return divergence != null
                && divergence.failure() == failure
                && divergence.broken().containsAll(broken)
                && (headline == null || Headline.of(divergence).equals(headline));
    }
}
