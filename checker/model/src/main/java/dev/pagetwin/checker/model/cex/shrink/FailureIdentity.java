package dev.pagetwin.checker.model.cex.shrink;

import dev.pagetwin.checker.model.twin.Divergence;
import dev.pagetwin.checker.model.twin.FailureClass;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The failure that shrinking must preserve.
 *
 * @param failure the failure class
 * @param broken the properties that must be violated; others may be too
 */
public record FailureIdentity(FailureClass failure, List<String> broken) {
    public FailureIdentity {
        broken = List.copyOf(broken);
    }

    /** Matches the target's failure class and its first violated property, if any. */
    public static FailureIdentity of(Divergence target) {
        return new FailureIdentity(
                target.failure(), target.broken().stream().limit(1).toList());
    }

    /** Whether the divergence matches; false for null. */
    public boolean keeps(@Nullable Divergence divergence) {
        return divergence != null
                && divergence.failure() == failure
                && divergence.broken().containsAll(broken);
    }
}
