package dev.pagetwin.checker.linux.triage.timeline;

import java.util.List;
import java.util.Map;

/**
 * The pages of one kernel after each step of a program, as {@link TimelineReader} has read them.
 *
 * @param steps by the number of a step's last call. A step that was not read is missing.
 * @param mayShowSecurityBug whether the pages must not be shown for a released kernel: it panicked or stalled, or a
 *     page held a value that may be another owner's
 */
record Timeline(Map<Integer, Map<PageAddress, PageReading>> steps, List<String> notes, boolean mayShowSecurityBug) {
    static final Timeline NONE = new Timeline(Map.of(), List.of(), false);

    Map<PageAddress, PageReading> pagesAfter(int call) {
        return steps.getOrDefault(call, Map.of());
    }
}
