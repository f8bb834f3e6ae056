package dev.pagetwin.checker.model.report;

import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.design.UserDesign;
import java.util.ArrayList;
import java.util.List;

/**
 * The line of a user's design to which the evidence of a failure leads.
 *
 * @param place the file, and its line if one is known, such as {@code BySlot.java:21}
 * @param evidence why that place was chosen, as a clause that follows it
 * @param isGuess whether the trace shows nothing that this place did to the failing object
 * @param idleHooks the hooks that ran after that place and changed nothing, or that the design lacks. The bug may be in one of these
 */
public record SourceToOpen(String place, String evidence, boolean isGuess, List<String> idleHooks) {
    /** Follows the evidence in the recording of a failure. */
    public static SourceToOpen of(Counterexample cex, RecordedRun recording, UserDesign design) {
        return new CauseSearch(cex, recording, design.type()).strongest();
    }

    /** The lines of a report. */
    public List<String> lines() {
        List<String> lines = new ArrayList<>();
        lines.add((isGuess ? "to open (a guess): " : "to open: ") + place + ", " + evidence);
        idleHooks.forEach(hook -> lines.add("  or: " + hook));
        return lines;
    }
}
