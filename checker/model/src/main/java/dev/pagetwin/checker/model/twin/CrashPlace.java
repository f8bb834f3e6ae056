package dev.pagetwin.checker.model.twin;

import dev.pagetwin.checker.model.guard.ThrowSites;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Finds the source line of the exception that has ended a run. A {@link Divergence} has only the exception's text, so
 * the line is looked up among those that {@link ThrowSites} has remembered.
 */
public final class CrashPlace {
    private CrashPlace() {}

    /** Where the exception was thrown that has ended a run or its progress check; null if that is not known. */
    public static ThrowSites.@Nullable ThrowSite findThrowSite(Divergence divergence) {
        FailureClass failure = divergence.failure();
        boolean mayHaveThrown = failure == FailureClass.CRASH || failure == FailureClass.PROGRESS;
        if (!mayHaveThrown || divergence.differences().isEmpty()) {
            return null;
        }
        return ThrowSites.findByText(divergence.differences().get(0).impl());
    }

    /** The place as text, such as {@code MyTags.java:31, in swapRestore: ...}; null if it is not known. */
    public static @Nullable String describeThrowSite(Divergence divergence) {
        ThrowSites.ThrowSite place = findThrowSite(divergence);
        return place == null ? null : place.text();
    }

    /** Whether the place is known, and is a line of the design's own code and not of the reference's. */
    public static boolean isInDesign(Divergence divergence) {
        ThrowSites.ThrowSite place = findThrowSite(divergence);
        return place != null && place.inDesign();
    }
}
