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
 * Collects the failures of a search, and groups them into {@link Bug}s. Not thread-safe.
 *
 * <p>A full triage by the {@link Judge} is slow, and a broken kernel fails many programs in the same way. So
 * {@link #add(Finding)} takes the shortcuts first. It drops a leak that turns out to be a cache filling up, and accepts
 * a failure that is plainly known. If a failure has the title of a new bug that was already judged, it only raises that
 * bug's count.
 */
public final class Bugs {
    /**
     * How many failures with the same title are shrunk, if the failure is a wrong value. After that they are only
     * counted. For any other kind of failure, only the first is shrunk.
     */
    private static final int SHRINKS_PER_NEW_FAILURE = 2;

    private final Judge judge;
    private final Listener listener;

    private final List<Bug> bugs = new ArrayList<>();
    /** The signatures that {@link #grantExtraTriage} has granted an extra triage. */
    private final Set<Signature> retriedSignatures = new HashSet<>();

    /** Follows the work on failures. */
    public interface Listener {
        /** Saves a failure before it is shrunk, and returns the action that discards it if it is nothing new. */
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
     * Adds the failures of one run, up to the first failure that is not a known bug. One leak often raises several
     * counters, so the later failures would add nothing.
     *
     * @param before the programs that ran before this one
     * @return the bug of the last failure that was added, or null if there is none
     */
    public @Nullable Bug add(List<Program> before, Program program, List<Failure> failures) {
        Bug bug = null;
        for (Failure failure : failures) {
            if (bug == null || bug.isKnown()) {
                Bug next = add(new Finding(before, program, failure));
                if (next != null) {
                    bug = next;
                }
            }
            if (failure.includesCrash()) {
                // A crash that follows a wrong value was judged with it.
                break;
            }
        }
        return bug;
    }

    /**
     * Adds a failure as the search has found it, and returns its bug. Returns null if it was only a cache that filled.
     */
    public @Nullable Bug add(Finding unshrunk) {
        if (judge.isOnlyFillingCache(unshrunk)) {
            return null;
        }
        Judgement.Known known = judge.judgeIfPlainlyKnown(unshrunk);
        if (known != null) {
            // The finding's program is not shrunk, so its prerequisites mean nothing.
            return mergeOrAdd(Signature.of(unshrunk.failure()), new TriageResult(known, List.of()));
        }
        List<Bug> sameTitle = bugs.stream()
                .filter(bug -> bug.isNew() && bug.finding().failure().sameAs(unshrunk.failure()))
                .toList();
        int shrinks = unshrunk.failure().source() == Failure.Source.OBSERVATION ? SHRINKS_PER_NEW_FAILURE : 1;
        boolean hasEnoughExamples = sameTitle.stream().mapToInt(Bug::count).sum() >= shrinks;
        if (hasEnoughExamples && !grantExtraTriage(unshrunk, sameTitle)) {
            return seenAgain(sameTitle.get(0));
        }
        Runnable discardSaved = listener.save(unshrunk);
        TriageResult result = judge.triage(unshrunk, /* shrink= */ true);
        Bug bug = mergeOrAdd(result.judgement().finding().signature(), result);
        if (bug.isKnown() || bug.count() > 1) {
            discardSaved.run();
        }
        return bug;
    }

    /**
     * Grants a failure its own triage although new bugs with its title exist, if merging it with them could hide a real
     * bug. Each signature is granted at most one extra triage.
     */
    private boolean grantExtraTriage(Finding unshrunk, List<Bug> sameTitle) {
        // If a baseline file accepts all those bugs, or is likely to, a failure that is merged with them goes
        // unnoticed.
        boolean mayBeAccepted = sameTitle.stream()
                .allMatch(
                        bug -> unshrunk.failure().source() == Failure.Source.BASE || judge.isInBaseline(bug.finding()));
        // A promise is a guarantee of the kernel's ABI, and each of its test cases can be a separate bug.
        boolean mergingCouldHideBug = mayBeAccepted || Promise.isTest(unshrunk.program());
        if (!mergingCouldHideBug) {
            return false;
        }
        boolean isCovered = sameTitle.stream().anyMatch(bug -> bug.signature().covers(unshrunk.signature()));
        return !isCovered && retriedSignatures.add(unshrunk.signature());
    }

    /** Counts a judged failure with the first bug that covers it, or adds a bug for it. */
    private Bug mergeOrAdd(Signature signature, TriageResult result) {
        Judgement judgement = result.judgement();
        for (Bug old : bugs) {
            if (old.covers(signature, judgement)) {
                return seenAgain(old);
            }
        }
        Bug bug = new Bug(
                signature, judgement, /* count= */ 1, judge.mayHarmBase(judgement.finding()), result.attempts());
        bugs.add(bug);
        listener.found(bug);
        return bug;
    }

    private Bug seenAgain(Bug bug) {
        Bug again = bug.seenAgain(1);
        bugs.set(bugs.indexOf(bug), again);
        return again;
    }
}
