package dev.pagetwin.checker.model.report;

import dev.pagetwin.checker.common.text.Phrases;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * The results of replaying counterexamples, pagetwin's own or the user's, with which a check begins.
 *
 * @param unexpectedResults a line for each of the others, except for the replays that the random search has run
 * @param caughtByBugId for each seeded bug, whether a file has reproduced it; empty if {@code ranOnChosenDesign}
 * @param ranOnChosenDesign false if each file ran on the design that it names
 */
public record ReplaySummary(
        int filesReplayed,
        int filesAsExpected,
        List<String> unexpectedResults,
        Map<String, Boolean> caughtByBugId,
        boolean ranOnChosenDesign,
        Map<String, Integer> skippedByReason) {

    public String countsAndReasons() {
        StringBuilder text = new StringBuilder(Phrases.count(filesReplayed, "counterexample") + " replayed, "
                + (filesReplayed - filesAsExpected) + " failed, "
                + skippedByReason.values().stream().mapToInt(Integer::intValue).sum() + " skipped");
        skippedByReason.forEach((reason, count) -> text.append(" (" + count + ": " + reason + ")"));
        return text.toString();
    }

    public long reproducedBugCount() {
        return caughtByBugId.values().stream().filter(caught -> caught).count();
    }

    public List<String> bugsNotReproduced() {
        List<String> uncaught = new ArrayList<>();
        caughtByBugId.forEach((id, caught) -> {
            if (!caught) {
                uncaught.add(id);
            }
        });
        return uncaught;
    }
}
