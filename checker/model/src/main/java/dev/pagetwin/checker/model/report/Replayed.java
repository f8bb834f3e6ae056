package dev.pagetwin.checker.model.report;

import dev.pagetwin.checker.common.text.Phrases;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * The results of replaying the committed counterexamples, with which a check begins.
 *
 * @param files the number of files that were replayed
 * @param held the number of those that gave the expected result
 * @param findings a line for each of the others
 * @param bugs for each seeded bug, whether a file has reproduced it
 * @param onTarget true if the steps ran on the design under test, which must pass them; false if each file ran on its
 *     own seeded bug, which must fail
 * @param skips the number of skipped files, by reason
 */
public record Replayed(
        int files,
        int held,
        List<String> findings,
        Map<String, Boolean> bugs,
        boolean onTarget,
        Map<String, Integer> skips) {

    /** How many files were replayed, failed and were skipped, with the reasons for skipping. */
    public String countsAndReasons() {
        StringBuilder text =
                new StringBuilder(Phrases.count(files, "counterexample") + " replayed, " + (files - held) + " failed, "
                        + skips.values().stream().mapToInt(Integer::intValue).sum() + " skipped");
        skips.forEach((reason, count) -> text.append(" (" + count + ": " + reason + ")"));
        return text.toString();
    }

    /** The number of seeded bugs reproduced. */
    public long caught() {
        return bugs.values().stream().filter(caught -> caught).count();
    }

    /** The bugs that no counterexample shows. */
    public List<String> uncaught() {
        List<String> uncaught = new ArrayList<>();
        bugs.forEach((id, caught) -> {
            if (!caught) {
                uncaught.add(id);
            }
        });
        return uncaught;
    }
}
