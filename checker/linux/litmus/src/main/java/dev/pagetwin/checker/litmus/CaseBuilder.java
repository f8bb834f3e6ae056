package dev.pagetwin.checker.litmus;

import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import dev.pagetwin.checker.litmus.syscall.Errors;
import dev.pagetwin.checker.litmus.syscall.ExecutorLimits;
import dev.pagetwin.checker.litmus.syscall.Memory;
import dev.pagetwin.checker.litmus.syscall.Program;
import dev.pagetwin.checker.litmus.syscall.Step;
import dev.pagetwin.checker.litmus.syscall.page.Content;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.StringJoiner;
import java.util.stream.IntStream;

/**
 * Builds one case of a litmus test. A litmus test is a file with a short list of system calls, which may use variables.
 * A case is the concrete program for one value of each variable. {@link LitmusParser} uses one builder for each
 * combination of values.
 *
 * <ol>
 *   <li>{@link CallLineParser} parses each call, and the {@code setup} line, which has the kernel's settings.
 *   <li>{@link #checkInSequence} checks that each call is <em>defined</em>: the specification must be able to predict
 *       its effect. A {@link Memory} holds the predicted state between two calls.
 *   <li>{@link #checkRaces} checks that the races can run on a real kernel. A call with {@code race=N} races with the
 *       next N calls, which run in a second thread.
 * </ol>
 *
 * <p>A line {@code any} stands for arbitrary calls that are chosen later. Until then, it is a placeholder call that
 * does nothing. A mistake is reported as {@link BadInput}, with its line and column.
 */
final class CaseBuilder {
    private final List<LitmusWord> setupLine;
    /** The words of each line that has a call. */
    private final List<List<LitmusWord>> callLines;

    private final Map<String, String> valueByVariable;
    private final CallLineParser parser;

    private final Set<Integer> anyLineIndexes;

    /**
     * @param setupLine empty if the test has none
     * @param anyLineIndexes the indexes of the call lines that are {@code any}
     */
    CaseBuilder(
            List<LitmusWord> setupLine,
            List<List<LitmusWord>> callLines,
            Map<String, String> valueByVariable,
            Sizes sizes,
            Set<Integer> anyLineIndexes) {
        this.anyLineIndexes = anyLineIndexes;
        this.parser = new CallLineParser(valueByVariable, sizes);
        this.setupLine = setupLine;
        this.callLines = callLines;
        this.valueByVariable = valueByVariable;
    }

    /** Builds the case. Throws {@link BadInput} at the first mistake, and adds the variables' values to its message. */
    Litmus.Case build() {
        try {
            Program program = parseAndCheckProgram();
            // A test "sweeps" fail-nth=* by failing each allocation of the call in turn, and delay=* by preempting the
            // call at each point in turn.
            int sweptFailureCall = indexOfSweptCall(Arg.FAIL_NTH);
            int sweptDelayCall = indexOfSweptCall(Arg.DELAY);
            return new Litmus.Case(valueByVariable, program, sweptFailureCall, sweptDelayCall, NamedFacts.NONE);
        } catch (BadInput mistake) {
            if (valueByVariable.isEmpty()) {
                throw mistake;
            }
            StringJoiner assignments = new StringJoiner(" ", " (with ", ")");
            valueByVariable.forEach((variable, value) -> assignments.add(variable + "=" + value));
            throw new BadInput(mistake.getMessage() + assignments);
        }
    }

    /** The variables that {@link #build} has met. */
    Set<String> usedVariables() {
        return parser.usedVariables();
    }

    private Program parseAndCheckProgram() {
        Call setup = setupLine.isEmpty() ? Call.of(CallType.SETUP) : parser.parseCall(setupLine);
        List<Call> calls = callLines.stream().map(parser::parseCall).toList();
        boolean setupGivesPages =
                setupLine.stream().anyMatch(word -> word.text().startsWith("pages="));
        if (!setupGivesPages) {
            setup = setup.with(Arg.PAGES, defaultPages(setup, calls));
        }
        String conflict = ExecutorLimits.describeSetupConflict(setup);
        if (conflict != null) {
            throw setupLine.get(0).mistake(conflict);
        }
        Program program = checkInSequence(setup, calls);
        checkRaces(program);
        return program;
    }

    /** How many pages of address space the test gets if its setup line has no {@code pages=}. */
    private int defaultPages(Call setup, List<Call> calls) {
        int pages = calls.stream().mapToInt(Call::pagesNeeded).max().orElse(1);
        if (!anyLineIndexes.isEmpty()) {
            // A call that is chosen for "any" may move pages, and needs free addresses to move them to.
            pages = AnyCalls.pagesWithRoomToMove(pages, setup);
        }
        if (indexOfSweptCall(Arg.DELAY) != Program.NO_CALL) {
            // On a kernel, delay=* needs one more page, which is used to drain the per-CPU LRU batches.
            pages++;
        }
        return Math.min(pages, Arg.PAGES.max());
    }

    /**
     * Checks the calls one after the other, as if there were no races. Returns the program. If a call must fail, its
     * expected error is added to it as {@link Arg#ERROR}.
     */
    private Program checkInSequence(Call setup, List<Call> calls) {
        Memory memory = Memory.initial(setup);
        List<Call> checked = new ArrayList<>();
        for (int i = 0; i < calls.size(); i++) {
            Call call = calls.get(i);
            if (anyLineIndexes.contains(i)) {
                // The placeholder must run in a process that has not exited.
                call = call.with(Arg.MM, firstLiveProcess(memory, i));
            }
            checkArguments(call, i, memory);
            // Predict the error of a call that must fail. Skip that if the test names the error itself, or has turned
            // the checks of results off with unchecked=yes.
            boolean needsExpectedError = !memory.isUnchecked() && !call.has(Arg.ERROR);
            Call withError = needsExpectedError ? Errors.withDocumentedError(memory, call) : call;
            // The predicted state after the call, or null if the call is undefined. race=0 makes the call run alone.
            Memory after = new Step(withError.with(Arg.RACE, 0)).predictVmas(memory);
            if (after == null) {
                Program upToHere = new Program(memory.setup(), checked).followedBy(List.of(call));
                throw UndefinedCallError.atLastCall(upToHere, this::lineOf);
            }
            checked.add(withError);
            memory = after;
        }
        return new Program(setup, checked);
    }

    /** The first process that has not exited. {@code index} is the line of the {@code any}, for the error message. */
    private int firstLiveProcess(Memory memory, int index) {
        return IntStream.range(0, Memory.PROCESSES)
                .filter(memory::isAlive)
                .findFirst()
                .orElseThrow(() -> lineOf(index).mistake("any needs a process, and the last one has exited"));
    }

    /** Checks that a call's arguments fit each other and the state. Each text completes the message "expected ...". */
    private void checkArguments(Call call, int index, Memory memory) {
        LitmusWord line = lineOf(index);
        line.rejectUnless(call.type() != CallType.SETUP, "a call such as mmap");
        line.rejectUnless(memory.isAlive(call.mm()), "a process that exists; fork child=B creates B");
        line.rejectUnless(call.get(Arg.SHRINK) < call.len(), "shrink= below len=");
        if (call.has(Arg.MOVE)) {
            line.rejectUnless(
                    !call.is(Arg.VIA, "migrate_pages"),
                    "via=move_pages or via=mbind, since migrate_pages() takes no flags");
        }
        line.rejectUnless(call.pagesNeeded() <= memory.pages(), "pages within the setup's pages=" + memory.pages());
        line.rejectUnless(
                call.get(Arg.GRANULE) + call.get(Arg.GRANULES) <= Content.GRANULES,
                "granules below " + Content.GRANULES);
        if (call.has(Arg.DELAY)) {
            line.rejectUnless(call.has(Arg.RACE) || call.has(Arg.KILL), "race= or kill=yes with a delay");
        }
        line.rejectUnless(
                index + call.get(Arg.RACE) < callLines.size(),
                Phrases.count(call.get(Arg.RACE), "more call") + " for the second thread");
    }

    /** Checks that a real kernel can run each race. A step is one call, together with any calls that race with it. */
    private void checkRaces(Program program) {
        // The index of the step's first call. The other calls of the step run in the second thread.
        int first = 0;
        for (Step step : program.steps()) {
            int end = first + step.calls().size();
            for (int i = first; i < end; i++) {
                Call call = program.calls().get(i);
                LitmusWord line = lineOf(i);
                boolean inSecondThread = i > first;
                if (step.isRace() && call.type() == CallType.OBSERVE) {
                    throw line.mistake("observe must come before or after the race");
                }
                // resume= and resume-flush= say at which point of this call the first thread goes on.
                if (call.has(Arg.RESUME)) {
                    line.rejectUnless(inSecondThread, "resume= on a call of the second thread");
                }
                if (call.has(Arg.RESUME_FLUSH)) {
                    line.rejectUnless(
                            inSecondThread && program.setup().has(Arg.CPUS),
                            "resume-flush= on a call of the second thread, after setup cpus=2");
                }
            }
            // The calls cannot race if a kernel cannot run the program up to the end of this step.
            boolean cannotRace = step.isRace() && Variant.runnableFormOrNull(program.firstCalls(end)) == null;
            if (cannotRace) {
                throw lineOf(first)
                        .unexpected("calls that can race: those of the second thread are in one process that exists,"
                                + " and none exits, races, is killed, must fail or shares a setting with the first");
            }
            first = end;
        }
    }

    /**
     * The index of the call that has {@code arg=*}, or {@link Program#NO_CALL}. The case then sweeps that argument: it
     * runs many times, each time with another value.
     */
    private int indexOfSweptCall(Arg arg) {
        int found = Program.NO_CALL;
        for (int i = 0; i < callLines.size(); i++) {
            for (LitmusWord word : callLines.get(i)) {
                if (parser.withVariablesReplaced(word).equals(arg.text() + "=*")) {
                    if (found != Program.NO_CALL) {
                        throw word.mistake("only one call may have " + word.text());
                    }
                    found = i;
                }
            }
        }
        return found;
    }

    /** The whole line of the call with this index, for error messages. */
    private LitmusWord lineOf(int call) {
        return LitmusWord.join(callLines.get(call));
    }
}
