package dev.pagetwin.checker.model.script.litmus;

import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.plan.Choosing;
import dev.pagetwin.spec.preset.LinuxRelease;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/** The default policy of Linux 6.12 or 7.3. A run decides for one of them when they first differ, so most cases need one run. */
final class ReleaseChoice implements Choosing {
    private static final List<LinuxRelease> RELEASES = List.of(LinuxRelease.LINUX_6_12, LinuxRelease.LINUX_7_3);

    private final Decisions decisions;
    private @Nullable LinuxRelease chosen;
    private boolean injectsFailure;

    ReleaseChoice(Decisions decisions) {
        this.decisions = decisions;
    }

    void allowFailure(boolean allowed) {
        injectsFailure = allowed;
    }

    private LinuxRelease release() {
        if (chosen == null) {
            chosen = RELEASES.get(decisions.choose(RELEASES.size(), RELEASES.size()));
        }
        return chosen;
    }

    @Override
    public boolean takes(Op op) {
        for (LinuxRelease release : RELEASES) {
            if (!release.takes(op)) {
                return release().takes(op);
            }
        }
        return true;
    }

    @Override
    public boolean triesEveryPolicy() {
        return false;
    }

    @Override
    public boolean isRecent() {
        return release() == LinuxRelease.LINUX_7_3;
    }

    @Override
    public boolean injectsFailure() {
        return injectsFailure;
    }
}
