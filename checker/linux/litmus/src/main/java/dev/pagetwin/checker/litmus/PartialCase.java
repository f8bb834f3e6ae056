package dev.pagetwin.checker.litmus;

import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import dev.pagetwin.checker.litmus.syscall.Errors;
import dev.pagetwin.checker.litmus.syscall.Memory;
import dev.pagetwin.checker.litmus.syscall.Program;
import dev.pagetwin.checker.litmus.syscall.Step;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * A concrete program (a <em>case</em>) that {@link AnyExpander} is building from a litmus test, line by line. A litmus
 * test is a file with a short list of system calls, in which the line {@code any N} stands for up to N arbitrary calls.
 *
 * <p>For example, the three lines {@code mmap; any 2; read} can become the four calls {@code mmap; fork; mlock; read}.
 * Then {@code chosen} is {@code [fork, mlock]}, and {@code lineStarts} is {@code [0, 1, 3]}.
 *
 * <p>A call is <em>defined</em> in a state if the specification says what it does there. Only such calls are added,
 * except that {@code unchecked=yes} also allows most undefined calls of the file.
 *
 * @param caseInFile the case as the file has it, with one call for each line. An {@code any} line has a placeholder
 * @param memory the predicted state after the calls
 * @param calls all calls so far
 * @param chosen the calls among them that replace {@code any} lines
 * @param lineStarts for each line so far, the index in {@code calls} at which that line's calls begin
 */
record PartialCase(
        Litmus.Case caseInFile, Memory memory, List<Call> calls, List<Call> chosen, List<Integer> lineStarts) {
    static PartialCase empty(Litmus.Case caseInFile) {
        return new PartialCase(
                caseInFile, Memory.initial(caseInFile.program().setup()), List.of(), List.of(), List.of());
    }

    /** Returns a copy in which further calls belong to the next line of the file. */
    PartialCase withNextLineStarted() {
        return new PartialCase(caseInFile, memory, calls, chosen, append(lineStarts, calls.size()));
    }

    /** Returns a copy with one of the file's calls added. An impossible call, like a read after an exit, is dropped. */
    PartialCase withCallFromFile(Call call) {
        // A call's argument error= says which error it must return. The chosen calls have changed the state, so compute
        // that error again. A test with unchecked=yes does not check results.
        Call updated = memory.isUnchecked() ? call : Errors.withDocumentedError(memory, call);
        Memory after = memoryAfter(updated);
        return after == null ? this : new PartialCase(caseInFile, after, append(calls, updated), chosen, lineStarts);
    }

    /** Returns a copy with a call added for an {@code any} line, or null if the call is undefined. */
    @Nullable
    PartialCase withChosenCall(Call call) {
        Memory after = memoryAfter(call);
        return after == null
                ? null
                : new PartialCase(caseInFile, after, append(calls, call), append(chosen, call), lineStarts);
    }

    /**
     * The state after a call, or null if it may not be made. Only its VMAs matter here. Calls are added one at a
     * time, so a race is ignored until {@link #finish} checks it.
     */
    private @Nullable Memory memoryAfter(Call call) {
        Call withoutRace = call.with(Arg.RACE, 0);
        return new Step(withoutRace).predictVmas(memory);
    }

    /**
     * Returns the finished case, once all lines have been added. Null if it has a race that cannot run.
     *
     * @param anyLines the indexes of the {@code any} lines
     */
    Litmus.@Nullable Case finish(Set<Integer> anyLines) {
        List<Integer> programIndexes = programIndexesOfLines(anyLines);
        List<Call> finalCalls = callsWithRacesRecounted(programIndexes);
        if (finalCalls == null) {
            return null;
        }
        // End with reads of all mapped pages. The test's author cannot write these, because a chosen call may have
        // moved the pages.
        finalCalls.addAll(AnyCalls.onAllPages(memory, Call.of(CallType.READ)));
        Program program = new Program(caseInFile.program().setup(), finalCalls);
        if (program.uses(Arg.RACE) && !mayRunRaces(program)) {
            return null;
        }
        // A case refers to some of its calls by index. The chosen calls have shifted these, so convert the indexes.
        AnyChoice choice = new AnyChoice(chosen, List.copyOf(programIndexes));
        return new Litmus.Case(
                caseInFile.valueByVariable(),
                program,
                choice.indexInProgram(caseInFile.sweptFailureCall()),
                choice.indexInProgram(caseInFile.sweptDelayCall()),
                caseInFile.facts().renumberedFor(choice),
                choice);
    }

    /**
     * For each line, the index of its call in the program. An {@code any} line, or a line whose call was dropped, has
     * {@link Program#NO_CALL}. The example in the class comment gives {@code [0, NO_CALL, 3]}.
     */
    private List<Integer> programIndexesOfLines(Set<Integer> anyLines) {
        List<Integer> programIndexes = new ArrayList<>();
        for (int line = 0; line < lineStarts.size(); line++) {
            int start = lineStarts.get(line);
            boolean hasOwnCall = !anyLines.contains(line) && callIndexAfter(line) > start;
            programIndexes.add(hasOwnCall ? start : Program.NO_CALL);
        }
        return programIndexes;
    }

    /**
     * In the file, a call with {@code race=N} races with the next N lines, which run in a second thread. These lines
     * may have produced more or fewer than N calls. Returns the calls with N corrected. Null if either thread is left
     * without a call, or the second has too many.
     */
    private @Nullable List<Call> callsWithRacesRecounted(List<Integer> programIndexes) {
        List<Call> recounted = new ArrayList<>(calls);
        for (int line = 0; line < programIndexes.size(); line++) {
            int racingLines = caseInFile.program().calls().get(line).get(Arg.RACE);
            if (racingLines > 0) {
                int index = programIndexes.get(line);
                int racingCalls = callIndexAfter(line + racingLines) - lineStarts.get(line + 1);
                if (index == Program.NO_CALL || racingCalls == 0 || racingCalls > Arg.RACE.max()) {
                    return null;
                }
                recounted.set(index, recounted.get(index).with(Arg.RACE, racingCalls));
            }
        }
        return recounted;
    }

    /** The index in {@code calls} just after the calls that a line has produced. */
    private int callIndexAfter(int line) {
        return line + 1 == lineStarts.size() ? calls.size() : lineStarts.get(line + 1);
    }

    /** Whether the program's races are acceptable. Two calls that are each defined may be undefined when they race. */
    private boolean mayRunRaces(Program program) {
        Program runnableForm = Variant.runnableFormOrNull(program);
        if (runnableForm == null) {
            return false;
        }
        // An undefined race runs only with unchecked=yes. Accept that if the file as written needs that setting anyway.
        boolean needsUnchecked = !runnableForm.equals(program);
        return !needsUnchecked || fileHasUndefinedCalls();
    }

    private boolean fileHasUndefinedCalls() {
        return !caseInFile.program().withoutUndefinedCalls().equals(caseInFile.program());
    }

    private static <T> List<T> append(List<T> list, T last) {
        List<T> longer = new ArrayList<>(list.size() + 1);
        longer.addAll(list);
        longer.add(last);
        return longer;
    }
}
