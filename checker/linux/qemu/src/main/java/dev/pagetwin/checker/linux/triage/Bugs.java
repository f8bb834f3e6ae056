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
 * Collects the failures that a search for kernel bugs finds, and groups them into {@link Bug}s. Not thread-safe.
 *
 * <p>The {@link Judge} triages a failure: it shrinks the test program, and decides whether the bug is <i>new</i> (the
 * patch is to blame), <i>known</i> (the patch is excused) or unconfirmed. Failures are then grouped by
 * {@link Signature}, such as {@code lost data with fork}. Here "lost data" is the failure's <i>title</i>, and the rest
 * is what the shrunk program needs to cause it.
 *
 * <p>Triage is slow, and a broken kernel fails many programs in the same way. So {@link #add(Finding)} tries three
 * shortcuts first:
 *
 * <ol>
 *   <li>A suspected leak is normally dropped if the full leak check does not confirm it.
 *   <li>A failure is recorded as known if a cheap check shows that, for example because the unpatched kernel has it
 *       too.
 *   <li>A failure is normally just counted if enough failures with its title have been judged to be new.
 * </ol>
 */
public final class Bugs {
    /** Once this many failures with one title have been judged to be new, further ones are normally just counted. */
    private static final int ENOUGH_EXAMPLES = 1;

    /** The same limit for failures in which a process has observed a wrong value, such as "lost data". */
    private static final int ENOUGH_EXAMPLES_OF_WRONG_VALUE = 2;

    private final Judge judge;
    private final Listener listener;

    private final List<Bug> bugs = new ArrayList<>();
    /** The signatures that have used up their one extra triage. See {@link #deservesExtraTriage}. */
    private final Set<Signature> retriedSignatures = new HashSet<>();

    /** Is told before and after a failure is triaged. */
    public interface Listener {
        /**
         * Saves a failure before its triage. Returns an action that discards the saved copy. That action is run if the
         * failure turns out to be known, or to belong to an earlier bug.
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
     * Adds the failures of one run. Stops after a crash, or after the first failure that is not a known bug. One leak
     * often raises several of the kernel's counters, each of which is a failure, so the later ones would add nothing.
     *
     * @param before the programs that ran before {@code program}, in the same boot
     * @return the bug of the last failure that was added, or null if there is none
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

    /**
     * Adds a failure as the search has found it, and returns its bug. Returns null for a false alarm of the short leak
     * check.
     */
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

    /**
     * Whether a failure is triaged after all, although there are enough examples with its title. That is so if it may
     * be another bug, which counting it would hide. Each signature gets at most one such triage.
     *
     * @param sameTitle the new bugs with the failure's title
     */
    private boolean deservesExtraTriage(Finding unshrunk, List<Bug> sameTitle) {
        if (!countingCouldHideBug(unshrunk, sameTitle)) {
            return false;
        }
        boolean fitsExistingBug =
                sameTitle.stream().anyMatch(bug -> bug.signature().covers(unshrunk.signature()));
        return !fitsExistingBug && !retriedSignatures.contains(unshrunk.signature());
    }

    /**
     * Whether another bug could go unnoticed if its failure were merely counted under a bug with the same title. The
     * main danger is the <i>baseline</i>, the file in which the user lists the bugs to tolerate. A failure that is
     * counted under such a bug is tolerated with it.
     */
    private boolean countingCouldHideBug(Finding unshrunk, List<Bug> sameTitle) {
        // A mere difference from the unpatched kernel is likely to be listed in a baseline.
        boolean isDifferenceFromUnpatched = unshrunk.failure().source() == Failure.Source.BASE;
        if (isDifferenceFromUnpatched || sameTitle.stream().allMatch(bug -> judge.isInBaseline(bug.finding()))) {
            return true;
        }
        // A Promise is a rule of the kernel's ABI for MTE, with several test programs. They all fail with the same
        // title, but each can show a separate bug.
        return Promise.isTest(unshrunk.program());
    }

    /** Counts a judged failure as a case of the first bug that it fits. If it fits no bug, adds a bug for it. */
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
