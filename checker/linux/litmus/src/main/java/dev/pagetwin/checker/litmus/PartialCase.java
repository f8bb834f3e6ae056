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
 * A case that {@link AnyExpander} is building line by line. If {@code mmap; any 2; read} becomes {@code mmap; fork;
 * mlock; read}, then {@code chosen} is {@code [fork, mlock]}, and {@code lineStarts} is {@code [0, 1, 3]}. Only defined
 * calls are added, except that {@code unchecked=yes} allows most others of the file.
 */
record PartialCase(
        Litmus.Case caseInFile, Memory memory, List<Call> calls, List<Call> chosen, List<Integer> lineStarts) {
    static PartialCase empty(Litmus.Case caseInFile) {
        return new PartialCase(
                caseInFile, Memory.initial(caseInFile.program().setup()), List.of(), List.of(), List.of());
    }

    PartialCase withNextLineStarted() {
        return new PartialCase(caseInFile, memory, calls, chosen, append(lineStarts, calls.size()));
    }

    /** An impossible call, like a read after an exit, is dropped. */
    PartialCase withCallFromFile(Call call) {
        // The chosen calls have changed the state, so compute the expected error again.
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

    /** Null if the call may not be made. Only the VMAs matter, and a race is ignored until {@link #finish}. */
    private @Nullable Memory memoryAfter(Call call) {
        Call withoutRace = call.with(Arg.RACE, 0);
        return new Step(withoutRace).predictVmas(memory);
    }

    /** Null if the case has a race that cannot run. */
    Litmus.@Nullable Case finish(Set<Integer> anyLines) {
        List<Integer> programIndexes = programIndexesOfLines(anyLines);
        List<Call> finalCalls = callsWithRacesRecounted(programIndexes);
        if (finalCalls == null) {
            return null;
        }
        // The author cannot write the final reads, because a chosen call may have moved the pages.
        finalCalls.addAll(AnyCalls.onAllPages(memory, Call.of(CallType.READ)));
        Program program = new Program(caseInFile.program().setup(), finalCalls);
        if (program.uses(Arg.RACE) && !mayRunRaces(program)) {
            return null;
        }
        AnyChoice choice = new AnyChoice(chosen, List.copyOf(programIndexes));
        return new Litmus.Case(
                caseInFile.valueByVariable(),
                program,
                choice.indexInProgram(caseInFile.sweptFailureCall()),
                choice.indexInProgram(caseInFile.sweptDelayCall()),
                caseInFile.facts().renumberedFor(choice),
                choice);
    }

    /** An {@code any} line, or a line whose call was dropped, has {@link Program#NO_CALL}. */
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
     * In the file, {@code race=N} counts lines, which may have produced more or fewer calls. Null if either thread is
     * left without a call, or the second has too many.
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

    private int callIndexAfter(int line) {
        return line + 1 == lineStarts.size() ? calls.size() : lineStarts.get(line + 1);
    }

    /** Two calls that are each defined may be undefined when they race. */
    private boolean mayRunRaces(Program program) {
        Program runnableForm = Variant.runnableFormOrNull(program);
        if (runnableForm == null) {
            return false;
        }
        // An undefined race needs unchecked=yes. Accept that only if the file as written needs it anyway.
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
