package dev.pagetwin.checker.model.check;

import dev.pagetwin.checker.common.result.RunContext;
import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.model.random.PlannedRun;
import dev.pagetwin.checker.model.random.RandomSearch;
import dev.pagetwin.checker.model.random.suite.SuitePart;
import java.util.EnumSet;
import java.util.List;
import java.util.StringJoiner;
import java.util.function.Predicate;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Runs the parts of the implementation's suite that the search of {@code check} does not cover, up to the first failure.
 *
 * @param summary says what has run
 * @param failed the run that has failed, or null
 * @param found that run's failure, or null
 */
record SuiteCheck(String summary, @Nullable PlannedRun failed, RandomSearch.@Nullable Found found) {
    /**
     * @param share from 0 to 1. A smaller budget gets fewer runs of each part, spread evenly
     * @param isNew whether a failure ends the check
     */
    static SuiteCheck run(double share, Predicate<RandomSearch.Found> isNew, RunContext context) {
        List<SuitePart> parts = List.copyOf(EnumSet.complementOf(EnumSet.of(SuitePart.CORE_MM)));
        StringJoiner summary = new StringJoiner(", ");
        for (SuitePart part : parts) {
            context.progress().at("testing " + subject(part), parts.indexOf(part), parts.size());
            List<PlannedRun> runs = context.stop().requested() ? List.of() : part.runs(context.seed());
            int wanted = (int) Math.ceil(share * runs.size());
            int done = 0;
            while (done < wanted && !context.stop().requested()) {
                PlannedRun planned = runs.get(done++ * runs.size() / wanted);
                RandomSearch.Found found = planned.execute();
                if (found != null && isNew.test(found)) {
                    return new SuiteCheck(summary.toString(), planned, found);
                }
            }
            summary.add(subject(part) + " (" + (done < runs.size() ? done + " of " : "")
                    + Phrases.count(runs.size(), "run") + ")");
        }
        return new SuiteCheck(summary.toString(), null, null);
    }

    /** What a part tests, for a reader who has not seen the implementation. */
    private static String subject(SuitePart part) {
        return switch (part) {
            case TAG_STORES -> "other stores of tags";
            case HOOK_ADAPTERS -> "sample designs";
            case HOOK_CALLS -> "hook calls";
            case BULK_CALLS -> "calls on many pages";
            case FAST_LOOPS -> "optimised loops";
            case SNAPSHOTS -> "snapshots";
            case SIZE_THRESHOLDS -> "large machines";
            default -> part.text();
        };
    }
}
