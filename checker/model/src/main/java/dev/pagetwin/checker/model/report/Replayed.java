package dev.pagetwin.checker.model.report;

import dev.pagetwin.checker.common.text.Phrases;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * Replay totals: {@code files} ran and {@code held} passed. {@code bugs} says which seeded bugs reproduced,
 * and {@code skips} counts skipped files by reason. {@code onTarget} means that the user's
 * design was tested.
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
