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

/** Groups failures into bugs, and spares the {@link Judge} those that cannot change the verdict. Not thread-safe. */
public final class Bugs {
    /** A kernel that fails most programs would otherwise be shrunk for ever. */
    private static final int SHRINKS_PER_NEW_FAILURE = 2;

    private final Judge judge;
    private final Listener listener;

    private final List<Bug> bugs = new ArrayList<>();
    /** The signatures of the failures that were judged although they look like an earlier bug. */
    private final Set<Signature> doubted = new HashSet<>();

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
     * Adds the failure of a program that ran after others. Of several leaks it takes the first that is not known, since
     * one leak often raises several leak counters.
     *
     * @return its bug, or null if the program has passed
     */
    public @Nullable Bug add(List<Program> before, Program program, List<Failure> failures) {
        Bug bug = null;
        for (Failure failure : failures) {
            if (bug == null || bug.known()) {
                Bug next = add(new Finding(before, program, failure));
                if (next != null) {
                    bug = next;
                }
            }
            if (failure.crashed()) {
                // A crash that follows a wrong value was judged with it.
                break;
            }
        }
        return bug;
    }

    /** Adds a failure, and returns its bug. Null if it was only a cache that filled. */
    public @Nullable Bug add(Finding raw) {
        if (judge.isCache(raw)) {
            return null;
        }
        Judgement.Known known = judge.alreadyKnown(raw);
        if (known != null) {
            // The finding's program is not shrunk, so its prerequisites mean nothing.
            return merged(Signature.of(raw.failure()), new TriageResult(known, List.of()));
        }
        List<Bug> alike = bugs.stream()
                .filter(bug -> bug.isNew() && bug.finding().failure().sameAs(raw.failure()))
                .toList();
        int shrinks = raw.failure().source() == Failure.Source.OBSERVATION ? SHRINKS_PER_NEW_FAILURE : 1;
        if (alike.stream().mapToInt(Bug::count).sum() >= shrinks && !mayBeAnother(raw, alike)) {
            return seenAgain(alike.get(0));
        }
        Runnable discard = listener.save(raw);
        TriageResult result = judge.triage(raw, /* shrink= */ true);
        Bug bug = merged(result.judgement().finding().signature(), result);
        if (bug.known() || bug.count() > 1) {
            discard.run();
        }
        return bug;
    }

    /**
     * A bug that a baseline accepts, or is likely to, must not stand for a failure whose program lacks its
     * prerequisites. Nor must any bug stand for such a failure in the test of a promise.
     */
    private boolean mayBeAnother(Finding raw, List<Bug> alike) {
        boolean mayBeAccepted = alike.stream()
                .allMatch(bug -> raw.failure().source() == Failure.Source.BASE || judge.listed(bug.finding()));
        return (mayBeAccepted || Promise.isTest(raw.program()))
                && alike.stream().noneMatch(bug -> bug.signature().covers(raw.signature()))
                && doubted.add(raw.signature());
    }

    private Bug merged(Signature signature, TriageResult result) {
        Judgement judgement = result.judgement();
        for (Bug old : bugs) {
            if (old.covers(signature, judgement)) {
                return seenAgain(old);
            }
        }
        Bug bug = new Bug(signature, judgement, 1, judge.harmsBase(judgement.finding()), result.attempts());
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
