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
 * The calls that replace a test's {@code any} lines. {@code programIndexes} maps each call of the file to its index in
 * the program, both from 0: {@code [0, NO_CALL, 3]} for two calls in {@code mmap; any 2; read}. A call that the chosen
 * ones made impossible has {@link Program#NO_CALL} too. The list is empty for a test without {@code any}.
 */
public record AnyChoice(List<Call> chosenCalls, List<Integer> programIndexes) {
    static final AnyChoice NONE = new AnyChoice(List.of(), List.of());

    private static final int SEQUENCES_SHOWN = 6;

    boolean hasWildcardLine() {
        return !programIndexes.isEmpty();
    }

    int indexInProgram(int fileIndex) {
        if (!hasWildcardLine() || fileIndex == Program.NO_CALL) {
            return fileIndex;
        }
        return programIndexes.get(fileIndex);
    }

    int indexInFile(int programIndex) {
        return hasWildcardLine() ? programIndexes.indexOf(programIndex) : programIndex;
    }

    /** Drops the facts of the chosen calls, so that the outcomes of all choices fit one table. */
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
     * For example {@code any: fork, mlock then munmap, and 3 more sequences}. Omits a sequence if one of its calls is
     * listed alone.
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
