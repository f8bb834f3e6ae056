package dev.pagetwin.checker.linux.triage;

import dev.pagetwin.checker.linux.guest.calls.Promise;
import dev.pagetwin.checker.linux.oracle.Failure;
import dev.pagetwin.checker.linux.oracle.finding.Finding;
import dev.pagetwin.checker.linux.oracle.finding.Signature;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Groups a search's failures into {@link Bug}s by {@link Signature}. Triage is slow, and a broken kernel fails many
 * programs in the same way, so false leaks, plainly known failures and further examples of a new bug skip it. Not
 * thread-safe.
 */
public final class Bugs {
    /** Once this many failures with one title have been judged to be new, further ones are normally just counted. */
    private static final int ENOUGH_EXAMPLES = 1;

    private static final int ENOUGH_EXAMPLES_OF_WRONG_VALUE = 2;

    private final Judge judge;
    private final Listener listener;

    private final List<Bug> bugs = new ArrayList<>();
    private final Set<Signature> retriedSignatures = new HashSet<>();

    public interface Listener {
        /**
         * Saves a failure before its triage. The returned action discards the copy if it is known, or of an earlier
         * bug.
         */
        default Runnable save(Finding finding) {
            return () -> {};
        }

        /** A failure has been judged, and is the first of its bug. */
        default void found(Bug bug) {}
    }

    public Bugs(Judge judge, Listener listener) {
        this.judge = judge;
        this.listener = listener;
    }

    public List<Bug> all() {
        return bugs;
    }

    /**
     * Adds the failures of one run, and returns the last one's bug, or null. Stops after a crash or the first that is
     * not known: one leak often raises several counters, and the later ones would add nothing.
     */
    public @Nullable Bug add(List<Program> before, Program program, List<Failure> failures) {
        Bug lastBug = null;
        for (Failure failure : failures) {
            Bug bug = add(new Finding(before, program, failure));
            if (bug != null) {
                lastBug = bug;
                if (!bug.isKnown()) {
                    break;
                }
            }
            if (failure.includesCrashOrBreach()) {
                // If a wrong value is followed by a crash, the first failure includes that crash. The list also has the
                // crash as a failure of its own, which must not be judged again.
                break;
            }
        }
        return lastBug;
    }

    /** Returns null for a false alarm of the short leak check. */
    public @Nullable Bug add(Finding unshrunk) {
        if (judge.isFalseAlarmOfLeakCheck(unshrunk)) {
            return null;
        }
        Judgement.Known known = judge.judgeIfPlainlyKnown(unshrunk);
        if (known != null) {
            // The program is not shrunk, so we cannot tell what the failure needs. The signature is only the title.
            return mergeOrAdd(Signature.of(unshrunk.failure()), new TriageResult(known, List.of()));
        }
        List<Bug> sameTitle = bugs.stream()
                .filter(bug -> bug.isNew() && bug.finding().failure().sameAs(unshrunk.failure()))
                .toList();
        if (!hasEnoughExamples(unshrunk.failure(), sameTitle)) {
            return triageAndAdd(unshrunk);
        }
        if (deservesExtraTriage(unshrunk, sameTitle)) {
            retriedSignatures.add(unshrunk.signature());
            return triageAndAdd(unshrunk);
        }
        return countAgain(sameTitle.get(0));
    }

    private static boolean hasEnoughExamples(Failure failure, List<Bug> sameTitle) {
        boolean isWrongValue = failure.source() == Failure.Source.OBSERVATION;
        int wantedExamples = isWrongValue ? ENOUGH_EXAMPLES_OF_WRONG_VALUE : ENOUGH_EXAMPLES;
        return sameTitle.stream().mapToInt(Bug::count).sum() >= wantedExamples;
    }

    private Bug triageAndAdd(Finding unshrunk) {
        Runnable discardSaved = listener.save(unshrunk);
        TriageResult result = judge.triage(unshrunk, /* shrink= */ true);
        Bug bug = mergeOrAdd(result.judgement().finding().signature(), result);
        if (bug.isKnown() || bug.count() > 1) {
            discardSaved.run();
        }
        return bug;
    }

    /** A failure that may be another bug is triaged despite enough examples, at most once for each signature. */
    private boolean deservesExtraTriage(Finding unshrunk, List<Bug> sameTitle) {
        if (!countingCouldHideBug(unshrunk, sameTitle)) {
            return false;
        }
        boolean fitsExistingBug =
                sameTitle.stream().anyMatch(bug -> bug.signature().covers(unshrunk.signature()));
        return !fitsExistingBug && !retriedSignatures.contains(unshrunk.signature());
    }

    /** The main danger is the baseline: a failure that is counted under a listed bug is tolerated with it. */
    private boolean countingCouldHideBug(Finding unshrunk, List<Bug> sameTitle) {
        // A mere difference from the unpatched kernel is likely to be listed in a baseline.
        boolean isDifferenceFromUnpatched = unshrunk.failure().source() == Failure.Source.BASE;
        if (isDifferenceFromUnpatched || sameTitle.stream().allMatch(bug -> judge.isInBaseline(bug.finding()))) {
            return true;
        }
        // A Promise's programs all fail with the same title, but each can show a separate bug.
        return Promise.isTest(unshrunk.program());
    }

    private Bug mergeOrAdd(Signature signature, TriageResult result) {
        Judgement judgement = result.judgement();
        for (Bug old : bugs) {
            if (old.covers(signature, judgement)) {
                return countAgain(old);
            }
        }
        Bug bug = new Bug(
                signature, judgement, /* count= */ 1, judge.mayHarmBase(judgement.finding()), result.attempts());
        bugs.add(bug);
        listener.found(bug);
        return bug;
    }

    private Bug countAgain(Bug bug) {
        Bug again = bug.seenAgain(1);
        bugs.set(bugs.indexOf(bug), again);
        return again;
    }
}
