package dev.pagetwin.checker.litmus.run;

import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.preset.LinuxRelease;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The release of Linux that the model imitates during one run of a test program: 6.12 or 7.3.
 *
 * <p>The release is chosen lazily, at the first point where the two differ. That choice goes through {@link Decisions},
 * which schedules another run for the other release. If the two never differ, no such run is needed.
 */
final class ReleaseChoice {
    static final List<LinuxRelease> RELEASES = List.of(LinuxRelease.LINUX_6_12, LinuxRelease.LINUX_7_3);

    private final Decisions decisions;

    /** Null until the two releases first differ. */
    private @Nullable LinuxRelease chosen;

    ReleaseChoice(Decisions decisions) {
        this.decisions = decisions;
    }

    /** A release as a user names it, such as {@code 6.12}. */
    static String versionNumber(LinuxRelease release) {
        return release.text().substring("linux-".length());
    }

    /** The {@link #versionNumber} of the chosen release; empty if both have acted alike so far. */
    String chosenNumber() {
        return chosen == null ? "" : versionNumber(chosen);
    }

    /** Whether the release is 7.3. Asking this forces the choice. */
    boolean isLinux73() {
        return chooseOnce() == LinuxRelease.LINUX_7_3;
    }

    /** Whether the release can perform the operation. This forces the choice only if one of the two cannot. */
    boolean hasOperation(Op op) {
        for (LinuxRelease release : RELEASES) {
            if (!release.supports(op)) {
                return chooseOnce().supports(op);
            }
        }
        return true;
    }

    private LinuxRelease chooseOnce() {
        if (chosen == null) {
            chosen = RELEASES.get(decisions.chooseWithoutPreemption(RELEASES.size()));
        }
        return chosen;
    }
}
