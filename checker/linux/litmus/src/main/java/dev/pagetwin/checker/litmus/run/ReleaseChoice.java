package dev.pagetwin.checker.litmus.run;

import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.preset.LinuxRelease;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The release that a run imitates: 6.12 or 7.3. It is chosen through {@link Decisions} where the two first differ, so
 * that no second run is needed if they never do.
 */
final class ReleaseChoice {
    static final List<LinuxRelease> RELEASES = List.of(LinuxRelease.LINUX_6_12, LinuxRelease.LINUX_7_3);

    private final Decisions decisions;

    /** Null until the two releases first differ. */
    private @Nullable LinuxRelease chosen;

    ReleaseChoice(Decisions decisions) {
        this.decisions = decisions;
    }

    static String versionNumber(LinuxRelease release) {
        return release.text().substring("linux-".length());
    }

    String chosenNumber() {
        return chosen == null ? "" : versionNumber(chosen);
    }

    /** Asking this forces the choice. */
    boolean isLinux73() {
        return chooseOnce() == LinuxRelease.LINUX_7_3;
    }

    /** Forces the choice only if one of the releases cannot perform the operation. */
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
