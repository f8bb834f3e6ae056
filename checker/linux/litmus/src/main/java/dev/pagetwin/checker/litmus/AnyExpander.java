package dev.pagetwin.checker.litmus;

import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import dev.pagetwin.checker.litmus.syscall.Errors;
import dev.pagetwin.checker.litmus.syscall.Memory;
import dev.pagetwin.checker.litmus.syscall.Program;
import dev.pagetwin.checker.litmus.syscall.Step;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Expands the {@code any} lines of a litmus test for {@link LitmusParser}. A litmus test is a file with a short list of
 * system calls. Its line {@code any N} stands for every sequence of up to N calls from {@link AnyCalls}. Each sequence
 * gives one concrete program, which is called a <em>case</em> of the test.
 *
 * <p>A call is <em>defined</em> in a state if the specification says what it does there. Lines are counted from 0, and
 * only lines with a call or with {@code any} count.
 *
 * <p>The expansion is a depth-first search over the lines of the file:
 *
 * <ol>
 *   <li>{@link #appendLinesFromFile} appends the file's calls up to the next {@code any} line. It drops a call that the
 *       earlier choices have made undefined, such as a read after an exit.
 *   <li>{@link #branchAtAnyLine} branches at that line: it goes on once without a call, and once with each candidate.
 *   <li>{@link #addCase} turns a complete program into a case.
 * </ol>
 */
final class AnyExpander {
    /** A call that does nothing, and keeps the place of an {@code any} line while the other lines are checked. */
    static final CallType PLACEHOLDER = CallType.SLEEP;

    private static final int MAX_CASES = 1_000_000;

    /** A line {@code any N}. {@code word} has the line's text and position, and {@code maxCalls} is N. */
    record AnyLine(LitmusWord word, int maxCalls) {}

    /**
     * The beginning of a program that is being built.
     *
     * @param memory the predicted state after the calls
     * @param calls all calls so far
     * @param chosen the calls among them that {@code any} has added
     * @param lineStarts for each line of the file so far, the index in {@code calls} at which that line's calls begin.
     *     For {@code mmap; any 2; read} with two chosen calls, that is {@code [0, 1, 3]}
     */
    private record Prefix(Memory memory, List<Call> calls, List<Call> chosen, List<Integer> lineStarts) {
        static Prefix empty(Call setup) {
            return new Prefix(Memory.initial(setup), List.of(), List.of(), List.of());
        }

        /** Returns this prefix with the start of another line recorded. */
        Prefix atNextLine() {
            return new Prefix(memory, calls, chosen, append(lineStarts, calls.size()));
        }

        /** Returns this prefix with one more call, or null if the call is not defined here. */
        @Nullable
        Prefix thenIfDefined(Call call, boolean isChosen) {
            // Predict the call's effect as if it raced with nothing.
            Memory after = new Step(call.with(Arg.RACE, 0)).predictVmas(memory);
            return after == null
                    ? null
                    : new Prefix(after, append(calls, call), isChosen ? append(chosen, call) : chosen, lineStarts);
        }

        /** How many calls the lines from {@code first} to {@code last}, inclusive, have produced. */
        int countCallsOfLines(int first, int last) {
            return lineStarts.get(last + 1) - lineStarts.get(first);
        }
    }

    /** The case before its expansion, with a {@link #PLACEHOLDER} for each {@code any} line. */
    private final Litmus.Case caseInFile;

    private final Map<Integer, AnyLine> anyLines;
    /** The most cases that this expander may produce. {@link #MAX_CASES} is divided equally among the expanders. */
    private final int maxCases;

    private final AnyCalls anyCalls;
    private final List<Litmus.Case> cases = new ArrayList<>();

    private AnyExpander(Litmus.Case caseInFile, Map<Integer, AnyLine> anyLines, int maxCases) {
        this.caseInFile = caseInFile;
        this.anyLines = anyLines;
        this.maxCases = maxCases;
        this.anyCalls = new AnyCalls(caseInFile.program());
    }

    /**
     * Expands the {@code any} lines in each of the given cases. The result is sorted by the number of chosen calls.
     *
     * @param casesInFile the cases before the expansion: one for each combination of values of the test's variables
     * @param anyLines the {@code any} lines, by their line index
     * @throws BadInput if there are too many choices
     */
    static List<Litmus.Case> expand(List<Litmus.Case> casesInFile, Map<Integer, AnyLine> anyLines) {
        List<Litmus.Case> expanded = new ArrayList<>();
        for (Litmus.Case testCase : casesInFile) {
            AnyExpander expander = new AnyExpander(testCase, anyLines, MAX_CASES / casesInFile.size());
            expander.appendLinesFromFile(Prefix.empty(testCase.program().setup()));
            expanded.addAll(expander.cases);
        }
        // Remove duplicates, which arise because adjacent any lines can produce the same program in several ways.
        Set<Object> keys = new HashSet<>();
        expanded.removeIf(testCase -> !keys.add(testCase.key()));
        expanded.sort(Comparator.comparingInt(
                testCase -> testCase.anyChoice().chosenCalls().size()));
        return expanded;
    }

    /** Continues a prefix at the next line of the file, and adds every case that results. */
    private void appendLinesFromFile(Prefix earlier) {
        Prefix prefix = earlier;
        int firstLine = earlier.lineStarts.size();
        int lineCount = caseInFile.program().calls().size();
        for (int line = firstLine; line < lineCount; line++) {
            prefix = prefix.atNextLine();
            AnyLine anyLine = anyLines.get(line);
            if (anyLine != null) {
                branchAtAnyLine(prefix, anyLine.word, anyLine.maxCalls);
                return;
            }
            Call call = caseInFile.program().calls().get(line);
            // A call carries the error that it must return, if any. The chosen calls have changed the state, so
            // compute that error again. A test with unchecked=yes does not check results.
            Call withError = prefix.memory.isUnchecked() ? call : Errors.withDocumentedError(prefix.memory, call);
            Prefix longer = prefix.thenIfDefined(withError, /* isChosen= */ false);
            // A call of the file that is no longer defined is dropped.
            if (longer != null) {
                prefix = longer;
            }
        }
        // Record one more start, which marks the end of the last line.
        addCase(prefix.atNextLine());
    }

    /**
     * Continues a prefix with every sequence of 0 to {@code maxCalls} candidates.
     *
     * @param word the {@code any} line, for an error message
     */
    private void branchAtAnyLine(Prefix prefix, LitmusWord word, int maxCalls) {
        // The first choice is to add no further call.
        appendLinesFromFile(prefix);
        if (maxCalls == 0) {
            return;
        }
        List<Call> calls = anyCalls.candidatesDefinedIn(prefix.memory);
        double estimatedNewCases = Math.pow(calls.size(), maxCalls);
        if (cases.size() + estimatedNewCases > maxCases) {
            throw word.unexpected("at most " + Phrases.count(MAX_CASES, "case") + " in all; "
                    + Phrases.count(calls.size(), "call") + " are defined here");
        }
        for (Call call : calls) {
            Prefix longer = prefix.thenIfDefined(call, /* isChosen= */ true);
            if (longer != null) {
                branchAtAnyLine(longer, word, maxCalls - 1);
            }
        }
    }

    /**
     * Adds a complete program as a case.
     *
     * <p>A call with {@code race=N} races with the next N lines of the file, which run in a second thread. These lines
     * may have produced more or fewer than N calls, so N is recomputed. No case is added if either thread is left
     * without a call, or if the calls cannot race.
     */
    private void addCase(Prefix complete) {
        List<Call> calls = new ArrayList<>(complete.calls);
        // For each line: the index of its call in the program, or NO_CALL for an any line or a dropped call.
        List<Integer> programIndexes = new ArrayList<>();
        for (int line = 0; line < caseInFile.program().calls().size(); line++) {
            boolean isKept = !anyLines.containsKey(line) && complete.countCallsOfLines(line, line) == 1;
            int programIndex = complete.lineStarts.get(line);
            programIndexes.add(isKept ? programIndex : Program.NO_CALL);
            int racingLines = caseInFile.program().calls().get(line).get(Arg.RACE);
            if (racingLines > 0) {
                int racingCalls = complete.countCallsOfLines(line + 1, line + racingLines);
                boolean hasEmptyThread = !isKept || racingCalls == 0;
                if (hasEmptyThread || racingCalls > Arg.RACE.max()) {
                    return;
                }
                calls.set(programIndex, calls.get(programIndex).with(Arg.RACE, racingCalls));
            }
        }
        // End with reads of all mapped pages. The test's author cannot write these, because a chosen call may have
        // moved the pages.
        calls.addAll(AnyCalls.onAllPages(complete.memory, Call.of(CallType.READ)));
        Program program = new Program(caseInFile.program().setup(), calls);
        // Each call is defined by itself, but a race between the calls may still be undefined.
        if (!program.uses(Arg.RACE) || mayRunRaces(program)) {
            cases.add(caseOf(program, new AnyChoice(complete.chosen, List.copyOf(programIndexes))));
        }
    }

    /**
     * Whether a program with races may become a case. If a race is undefined, the program can run only with
     * {@code unchecked=yes}, which turns the checks of results off. That is accepted only if the program in the file
     * already has undefined calls.
     */
    private boolean mayRunRaces(Program program) {
        // The program itself if all of it is defined, else a copy with unchecked=yes. Null if it cannot run at all.
        Program runnableForm = Variant.runnableFormOrNull(program);
        if (runnableForm == null) {
            return false;
        }
        boolean isDefined = runnableForm.equals(program);
        return isDefined || fileHasUndefinedCalls();
    }

    private boolean fileHasUndefinedCalls() {
        return !caseInFile.program().withoutUndefinedCalls().equals(caseInFile.program());
    }

    /**
     * Builds the case for an expanded program. A case refers to some of its calls by index. The chosen calls have
     * shifted these calls, so the indexes are converted.
     */
    private Litmus.Case caseOf(Program program, AnyChoice choice) {
        return new Litmus.Case(
                caseInFile.valueByVariable(),
                program,
                choice.indexInProgram(caseInFile.sweptFailureCall()),
                choice.indexInProgram(caseInFile.sweptDelayCall()),
                caseInFile.facts().renumberedFor(choice),
                choice);
    }

    private static <T> List<T> append(List<T> list, T last) {
        List<T> longer = new ArrayList<>(list.size() + 1);
        longer.addAll(list);
        longer.add(last);
        return longer;
    }
}
