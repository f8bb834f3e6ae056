package dev.pagetwin.checker.memory;

import dev.pagetwin.checker.memory.MemoryCall.Access;
import dev.pagetwin.checker.memory.MemoryMismatch.Evidence;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * What a kernel has done wrong at the last of some calls, and which calls may be to blame.
 *
 * @param symptom a few words, which are the same however the harm is looked at
 * @param suspects each call that may have led to it
 * @param suspect the index of the call that is to blame if the calls are shrunk
 * @param trigger that call's
 */
record Diagnosis(MemoryMismatch failure, String symptom, List<Trigger> suspects, int suspect, Trigger trigger) {
    static final String CRASH = "crash";
    static final String HANG = "hang";
    static final String WRONG_TAG = "wrong tag";
    static final String NO_TAG_CHECK = "no tag check";

    private static final String WRONG_BYTE = "wrong byte";
    private static final String NOT_MAPPED = "page is not mapped";
    private static final String MAPPED = "page is mapped";
    private static final String REFUSED = "access is refused";
    private static final String NOT_REFUSED = "access is not refused";

    /** Which of these a wrong mapping shows depends on the pages around it, and on the access that meets it first. */
    static final List<String> WRONG_MAPPING = List.of(NOT_MAPPED, MAPPED, REFUSED, NOT_REFUSED);

    private static final Answer UNMAPPED = new Answer.Failure("SEGV_MAPERR");
    private static final Answer PROTECTED = new Answer.Failure("SEGV_ACCERR");
    private static final Answer TAG_CHECK = new Answer.Failure("SEGV_MTESERR");

    /** Returns null if the answers are right. */
    static @Nullable Diagnosis of(
            List<MemoryCall> calls, List<Answer> answers, MemoryTraits traits, MemoryTally tally) {
        try {
            MemoryJudge.judge(calls, answers, traits, tally);
            return null;
        } catch (MemoryMismatch failure) {
            return of(failure, traits);
        }
    }

    static Diagnosis of(MemoryMismatch failure, MemoryTraits traits) {
        List<MemoryCall> calls = failure.calls();
        AllowedStates states = new AllowedStates(traits.limits());
        Set<String> history = new HashSet<>();
        List<Trigger> suspects = new ArrayList<>();
        int lastSystemCall = -1;
        for (int i = 0; i < calls.size() - 1; i++) {
            if (!(calls.get(i) instanceof Access)) {
                suspects.add(Trigger.of(calls.get(i), states.first(), history));
                lastSystemCall = i;
            }
            Trigger.addToHistory(calls.get(i), states.first(), history);
            states.follow(calls.get(i), failure.answers().get(i));
        }
        Trigger last = Trigger.of(calls.getLast(), states.first(), history);
        // Every access needs one mmap, so that says nothing.
        boolean blamesLast = !(calls.getLast() instanceof Access)
                || suspects.isEmpty()
                || suspects.size() == 1 && calls.get(lastSystemCall) instanceof MemoryCall.Mmap mmap && isPlain(mmap);
        Trigger trigger = blamesLast ? last : suspects.getLast();
        suspects.add(last);
        String symptom = symptomOf(calls.getLast(), foundIn(failure), states.answersOfKernel(calls.getLast()));
        return new Diagnosis(failure, symptom, suspects, blamesLast ? calls.size() - 1 : lastSystemCall, trigger);
    }

    private static boolean isPlain(MemoryCall.Mmap mmap) {
        return mmap.flags().isEmpty()
                && mmap.range().equals(new MemoryCall.Range(0, mmap.range().page(), 1));
    }

    static Answer foundIn(MemoryMismatch failure) {
        return ((Evidence.WrongAnswer) failure.evidence()).found();
    }

    private static String symptomOf(MemoryCall call, Answer found, List<Answer> allowed) {
        if (found instanceof Answer.Silence(boolean hasDied)) {
            return hasDied ? CRASH : HANG;
        }
        boolean isStrange = found instanceof Answer.Failure(String name) && !name.startsWith("SEGV");
        if (call instanceof Access access && !isStrange) {
            return harmOf(access, found, allowed);
        }
        return switch (found) {
            case Answer.Failure(String name) -> name;
            case Answer.Moved _ -> "moves";
            default -> allowed.contains(Answer.MOVED) ? "does not move" : "no error";
        };
    }

    private static String harmOf(Access access, Answer found, List<Answer> allowed) {
        if (found.equals(UNMAPPED)) {
            return NOT_MAPPED;
        }
        if (allowed.equals(List.of(UNMAPPED))) {
            return MAPPED;
        }
        if (found.equals(PROTECTED)) {
            return REFUSED;
        }
        if (List.of(UNMAPPED, PROTECTED).containsAll(allowed)) {
            return found.equals(TAG_CHECK) ? "wrong si_code" : NOT_REFUSED;
        }
        if (allowed.equals(List.of(TAG_CHECK))) {
            return NO_TAG_CHECK;
        }
        return found.equals(TAG_CHECK) || access.unit() == MemoryCall.Unit.TAG ? WRONG_TAG : WRONG_BYTE;
    }

    /** What a page holds wrongly, if that can explain the symptom. */
    MemoryCall.@Nullable Unit wrongUnit() {
        return switch (symptom) {
            case WRONG_TAG, NO_TAG_CHECK -> MemoryCall.Unit.TAG;
            case WRONG_BYTE -> MemoryCall.Unit.BYTE;
            default -> null;
        };
    }

    boolean isSilence() {
        return foundIn(failure) instanceof Answer.Silence;
    }

    /** Whether the last call is the one to blame, and so no later call could show the bug. */
    boolean blamesLastCall() {
        return suspect == failure.calls().size() - 1;
    }
}
