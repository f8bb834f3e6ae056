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
 * Records which calls replace the {@code any} lines of a litmus test. A litmus test is a file with a short list of
 * system calls, and its line {@code any N} stands for up to N arbitrary calls. Each choice of these calls gives one
 * concrete program.
 *
 * <p>The replacement shifts the later calls. So a call has two indexes, both from 0: one in the file, and one in the
 * program. For example, if two calls are chosen for the file {@code mmap; any 2; read}, then {@code read} has the index
 * 2 in the file and 3 in the program.
 *
 * @param chosenCalls the chosen calls, in order
 * @param programIndexes for each call of the file, its index in the program: {@code [0, NO_CALL, 3]} in the example. An
 *     {@code any} line has {@link Program#NO_CALL}. So does a call that was dropped because the chosen calls made it
 *     impossible, such as a read after an exit. The list is empty for a test without {@code any}
 */
public record AnyChoice(List<Call> chosenCalls, List<Integer> programIndexes) {
    /** The choice of a test without {@code any}. */
    static final AnyChoice NONE = new AnyChoice(List.of(), List.of());

    /** How many choices of more than one call {@link #describe} lists. */
    private static final int SEQUENCES_SHOWN = 6;

    /** Whether the test has an {@code any} line. */
    boolean hasWildcardLine() {
        return !programIndexes.isEmpty();
    }

    /** Converts a call's index in the file to its index in the program, or to {@link Program#NO_CALL}. */
    int indexInProgram(int fileIndex) {
        if (!hasWildcardLine() || fileIndex == Program.NO_CALL) {
            return fileIndex;
        }
        return programIndexes.get(fileIndex);
    }

    /** Converts a call's index in the program to its index in the file. */
    int indexInFile(int programIndex) {
        return hasWildcardLine() ? programIndexes.indexOf(programIndex) : programIndex;
    }

    /**
     * Renumbers the calls of an outcome as in the file, so that the outcomes of all choices can be shown in one table.
     * An outcome lists the facts that each call of a run has reported, such as its result. The facts of the chosen
     * calls are dropped.
     */
    public RunOutcome renumberedAsInFile(RunOutcome ofProgram) {
        if (!hasWildcardLine() || ofProgram.factsByCall().isEmpty()) {
            return ofProgram;
        }
        List<Map<String, List<String>>> factsByFileIndex = new ArrayList<>();
        for (int programIndex : programIndexes) {
            factsByFileIndex.add(
                    programIndex == Program.NO_CALL
                            ? Map.of()
                            : ofProgram.factsByCall().get(programIndex));
        }
        return new RunOutcome(factsByFileIndex);
    }

    /** A call as a user writes it, without the arguments that have their defaults. */
    static String text(Call call) {
        return call.type().args().stream()
                .filter(call::has)
                .map(arg -> " " + arg.text() + "=" + call.valueText(arg))
                .collect(Collectors.joining("", call.type().text(), ""));
    }

    /**
     * Describes choices for a message, such as {@code any: fork, mlock then munmap, and 3 more sequences}. All choices
     * of at most one call are listed. Of the longer sequences only the first few are listed, and the rest are counted.
     * A sequence is never listed if one of its calls is already listed alone.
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
