package dev.pagetwin.checker.model.cex.shrink;

import dev.pagetwin.checker.model.twin.Divergence;
import dev.pagetwin.checker.model.twin.FailureClass;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Says when two failures count as the same, so that shrinking does not end up showing a different bug.
 *
 * @param broken the properties that must be violated; others may be too
 * @param headline null if any will do
 */
public record FailureIdentity(
        FailureClass failure, List<String> broken, @Nullable Headline headline) {
    /** The first violated property, and the exception type of a crash. Each is empty if there is none. */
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

    public FailureIdentity(FailureClass failure, List<String> broken) {
        this(failure, broken, /* headline= */ null);
    }

    /** Any matching failure gives the same identity again, so each stage of shrinking can compute it anew. */
    public static FailureIdentity of(Divergence target) {
        return new FailureIdentity(target.failure(), /* broken= */ List.of(), Headline.of(target));
    }

    public FailureIdentity withViolatedProperties(List<String> properties) {
        return new FailureIdentity(failure, properties, headline);
    }

    /** False for null, which stands for a run that has passed. */
    public boolean matches(@Nullable Divergence divergence) {
        return divergence != null
                && divergence.failure() == failure
                && divergence.broken().containsAll(broken)
                && (headline == null || Headline.of(divergence).equals(headline));
    }
}
