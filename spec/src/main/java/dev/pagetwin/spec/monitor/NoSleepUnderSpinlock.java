package dev.pagetwin.spec.monitor;

import dev.pagetwin.spec.Checks;
import dev.pagetwin.spec.Machine;
import java.util.List;

/**
 * Functions that may sleep are called only outside atomic context.
 *
 * <p>A reservation of tag storage may have to move data, and so to wait.
 */
public final class NoSleepUnderSpinlock implements Monitor {
    @Override
    public String sentence() {
        return "Functions that may sleep are called only outside atomic context.";
    }

    @Override
    public String harm() {
        return "tasks that wait for the lock may deadlock";
    }

    @Override
    public void judge(Machine before, List<HardwareEvent> events, Checks checks) {
        for (HardwareEvent event : events) {
            if (event instanceof HardwareEvent.MightSleep sleep) {
                checks.expect(!sleep.atomic());
            }
        }
    }
}
