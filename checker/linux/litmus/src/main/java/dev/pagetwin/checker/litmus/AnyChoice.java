package dev.pagetwin.checker.litmus;

import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * The calls that replace the {@code any} lines of a litmus test in one case.
 *
 * <p>The replacement shifts the later calls. So a call has two indexes: one in the test's file, and one in the case's
 * program. For example, if two calls are chosen for the file {@code mmap; any 2; read}, then {@code read} has the index
 * 2 in the file and 3 in the program.
 *
 * @param chosenCalls the chosen calls, in order
 * @param programIndexes for each call of the file, its index in the program. That is {@link Program#NO_CALL} for an
 *     {@code any} line, and for a call that is dropped because it is not defined after the chosen ones. Empty for a
 *     test without {@code any}
 */
public record AnyChoice(List<Call> chosenCalls, List<Integer> programIndexes) {
    /** The choice of a test without {@code any}. */
    static final AnyChoice NONE = new AnyChoice(List.of(), List.of());

    /** How many choices of more than one call {@link #describe} lists. */
    private static final int SEQUENCES_SHOWN = 6;

    /** Whether the test has an {@code any} line. */
    boolean hasAnyLine() {
        return !programIndexes.isEmpty();
    }

    /** The index in the program of a call of the file, or {@link Program#NO_CALL}. */
    int indexInProgram(int call) {
        return !hasAnyLine() || call == Program.NO_CALL ? call : programIndexes.get(call);
    }

    /** The index in the file of a call of the program. */
    int indexInFile(int programIndex) {
        return hasAnyLine() ? programIndexes.indexOf(programIndex) : programIndex;
    }

    /** Turns the facts of the program's calls into those of the file's, so that all choices can share a table. */
    public RunOutcome renumberedAsInFile(RunOutcome ofProgram) {
        if (!hasAnyLine() || ofProgram.factsByCall().isEmpty()) {
            return ofProgram;
        }
        List<Map<String, List<String>>> written = new ArrayList<>();
        for (int programIndex : programIndexes) {
            written.add(
                    programIndex == Program.NO_CALL
                            ? Map.of()
                            : ofProgram.factsByCall().get(programIndex));
        }
        return new RunOutcome(written);
    }

    /** A call as a user writes it, without the arguments that have their defaults. */
    static String text(Call call) {
        return call.type().args().stream()
                .filter(call::has)
                .map(arg -> " " + arg.text() + "=" + call.valueText(arg))
                .collect(Collectors.joining("", call.type().text(), ""));
    }

    /**
     * Describes choices for a message. It lists each choice of a single call, and then the first few longer sequences
     * that contain none of those calls.
     */
    static String describe(List<AnyChoice> choices) {
        Set<Call> singleCalls = new HashSet<>();
        Set<String> texts = new LinkedHashSet<>();
        List<AnyChoice> sequences = new ArrayList<>();
        for (AnyChoice choice : choices) {
            if (choice.chosenCalls.size() > 1) {
                sequences.add(choice);
            } else {
                singleCalls.addAll(choice.chosenCalls);
                texts.add(choice.text());
            }
        }
        List<AnyChoice> shown = sequences.stream()
                .filter(choice -> Collections.disjoint(singleCalls, choice.chosenCalls))
                .limit(SEQUENCES_SHOWN)
                .toList();
        shown.forEach(choice -> texts.add(choice.text()));
        if (shown.size() < sequences.size()) {
            texts.add("and " + Phrases.count(sequences.size() - shown.size(), "more sequence"));
        }
        return "any: " + String.join(", ", texts);
    }

    private String text() {
        return chosenCalls.isEmpty()
                ? "no call"
                : chosenCalls.stream().map(call -> text(call)).collect(Collectors.joining(" then "));
    }
}
