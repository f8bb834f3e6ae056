package dev.pagetwin.checker.linux.report;

import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.linux.triage.Attempt;
import java.util.List;

/** Formats the log of a failure's triage, with a line for each attempt. */
public final class TriageLog {
    private TriageLog() {}

    /** The attempts of a {@code withheld} failure are left out, since they would tell how to trigger it. */
    public static String text(String name, List<Attempt> attempts, boolean withheld) {
        if (withheld) {
            return name + ": not listed, since it may be a security bug";
        }
        StringBuilder text = new StringBuilder(name + ":");
        attempts.forEach(attempt -> text.append("\n- ").append(line(attempt)));
        return text.toString();
    }

    private static String line(Attempt attempt) {
        return switch (attempt) {
            case Attempt.Repeat(boolean failsAgain) ->
                "from the initial state: " + (failsAgain ? "fails again" : "does not repeat");
            case Attempt.Shrink(int callsBefore, int callsAfter) ->
                "shrinking: from " + Phrases.count(callsBefore, "call") + " to " + callsAfter;
            case Attempt.OnBase onBase -> {
                String variants =
                        onBase.variants() == 0 ? "" : " (" + Phrases.count(onBase.variants(), "variant") + ")";
                yield "base, " + question(onBase.question()) + variants + ": " + answer(onBase.answer());
            }
        };
    }

    private static String question(Attempt.Question question) {
        return switch (question) {
            case SAME_PROGRAM -> "the same program";
            case SHRUNK_PROGRAM -> "the shrunk program";
            case MORE_REPETITIONS -> "more repetitions";
            case OTHER_FAILURE -> "another symptom";
            case OTHER_SLAB_CACHE -> "another slab cache";
            case OTHER_TIMING -> "other delays and fail-nth";
            case OTHER_FRAMES -> "other times and page frames";
            case OTHER_SETTINGS -> "other swap and reclaim settings";
            case LATER_CALLS -> "the calls after the failure";
            case NEARBY_PROGRAMS -> "nearby programs";
            case NEARBY_TIMING -> "nearby programs, retimed";
        };
    }

    /** "Unfinished" means that the budget or an interrupt ended the attempt, or that a run could not tell. */
    private static String answer(Attempt.Answer answer) {
        return switch (answer) {
            case FAILS -> "fails too";
            case NOT_SHOWN -> "not found";
            case LACKS_A_CALL -> "it lacks a call of the program";
            case UNFINISHED -> "not found, but unfinished";
        };
    }
}
