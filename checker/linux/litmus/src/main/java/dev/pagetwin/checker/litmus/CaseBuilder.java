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
import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Builds one case of a litmus test. Each call must be defined by the specification, though {@code unchecked=yes} allows
 * most others, and each race must be able to run on a real kernel.
 */
final class CaseBuilder {
    private final List<LitmusWord> setupLine;
    private final List<List<LitmusWord>> callLines;

    private final Map<String, String> valueByVariable;
    private final CallLineParser parser;

    private final Set<Integer> anyLineIndexes;

    /** @param setupLine empty if the test has none */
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

    Litmus.Case build() {
        try {
            Program program = parseAndCheckProgram();
            // fail-nth=* fails each allocation of its call in turn, and delay=* preempts its call at each point in
            // turn.
            int callToFail = indexOfCallWithStar(Arg.FAIL_NTH);
            int callToPreempt = indexOfCallWithStar(Arg.DELAY);
            // LitmusParser later replaces NONE with the facts that the test names.
            return new Litmus.Case(valueByVariable, program, callToFail, callToPreempt, NamedFacts.NONE);
        } catch (BadInput mistake) {
            if (valueByVariable.isEmpty()) {
                throw mistake;
            }
            StringJoiner assignments = new StringJoiner(" ", " (with ", ")");
            valueByVariable.forEach((variable, value) -> assignments.add(variable + "=" + value));
            throw new BadInput(mistake.getMessage() + assignments);
        }
    }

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

    private int defaultPages(Call setup, List<Call> calls) {
        int pages = calls.stream().mapToInt(Call::pagesNeeded).max().orElse(1);
        if (!anyLineIndexes.isEmpty()) {
            // A call that is chosen for "any" may move pages, and needs free addresses to move them to.
            pages = AnyCalls.pagesWithRoomToMove(pages, setup);
        }
        if (indexOfCallWithStar(Arg.DELAY) != Program.NO_CALL) {
            // On a kernel, delay=* uses a spare page, if there is one, to drain the per-CPU LRU batches.
            pages++;
        }
        return Math.min(pages, Arg.PAGES.max());
    }

    /** Checks the calls as if there were no races. A call that must fail gets its {@link Arg#ERROR}. */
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
            Call completeCall = withExpectedError(call, memory);
            Memory after = stateAfterRunningAlone(completeCall, memory);
            if (after == null) {
                Program upToHere = new Program(memory.setup(), checked).followedBy(List.of(call));
                throw UndefinedCallError.atLastCall(upToHere, this::lineOf);
            }
            checked.add(completeCall);
            memory = after;
        }
        return new Program(setup, checked);
    }

    private static Call withExpectedError(Call call, Memory memory) {
        if (memory.isUnchecked() || call.has(Arg.ERROR)) {
            return call;
        }
        return Errors.withDocumentedError(memory, call);
    }

    /** The predicted mappings after the call if nothing races with it, or null if the test may not make the call. */
    private static @Nullable Memory stateAfterRunningAlone(Call call, Memory before) {
        Call withoutRace = call.with(Arg.RACE, 0);
        return new Step(withoutRace).predictVmas(before);
    }

    private int firstLiveProcess(Memory memory, int index) {
        return IntStream.range(0, Memory.PROCESSES)
                .filter(memory::isAlive)
                .findFirst()
                .orElseThrow(() -> lineOf(index).mistake("any needs a process, and the last one has exited"));
    }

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
        int racingCalls = call.get(Arg.RACE);
        int laterCalls = callLines.size() - index - 1;
        line.rejectUnless(
                racingCalls <= laterCalls, Phrases.count(racingCalls, "more call") + " for the second thread");
    }

    private void checkRaces(Program program) {
        int stepStart = 0;
        for (Step step : program.steps()) {
            int stepEnd = stepStart + step.calls().size();
            for (int index = stepStart; index < stepEnd; index++) {
                Call call = program.calls().get(index);
                if (step.isRace() && call.type() == CallType.OBSERVE) {
                    throw lineOf(index).mistake("observe must come before or after the race");
                }
                checkResume(call, lineOf(index), /* inSecondThread= */ index > stepStart, program.setup());
            }
            if (step.isRace() && !canRunOnKernel(program.firstCalls(stepEnd))) {
                throw lineOf(stepStart)
                        .unexpected("calls that can race: those of the second thread are in one process that exists,"
                                + " and none exits, races, is killed, must fail or shares a setting with the first");
            }
            stepStart = stepEnd;
        }
    }

    /**
     * A race pauses the first thread while the second runs. With {@code resume=500} on a call of the second, the first
     * goes on 500 ns into that call. With {@code resume-flush=2}, which needs two CPUs, it does in its second TLB
     * flush.
     */
    private static void checkResume(Call call, LitmusWord line, boolean inSecondThread, Call setup) {
        if (call.has(Arg.RESUME)) {
            line.rejectUnless(inSecondThread, "resume= on a call of the second thread");
        }
        if (call.has(Arg.RESUME_FLUSH)) {
            boolean hasTwoCpus = setup.has(Arg.CPUS); // has() means "differs from the default", which is one CPU
            line.rejectUnless(
                    inSecondThread && hasTwoCpus, "resume-flush= on a call of the second thread, after setup cpus=2");
        }
    }

    private static boolean canRunOnKernel(Program program) {
        return Variant.runnableFormOrNull(program) != null;
    }

    /** The index of the call that has {@code arg=*}, which means "try each value", or else {@link Program#NO_CALL}. */
    private int indexOfCallWithStar(Arg arg) {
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

    private LitmusWord lineOf(int call) {
        return LitmusWord.join(callLines.get(call));
    }

    /**
     * The error for a call whose effect the specification cannot predict. It suggests remedies: changes of one
     * argument, of any call so far or of {@code setup}, after which no call is undefined.
     */
    private static final class UndefinedCallError {
        private static final int MAX_EARLIER_CALLS_SEARCHED = 20;

        private UndefinedCallError() {}

        static BadInput atLastCall(Program written, IntFunction<LitmusWord> lineOfCall) {
            Program program = Variant.withoutRaces(written);
            int last = program.calls().size() - 1;
            List<String> remedies = new ArrayList<>();
            for (int i = last; i >= Math.max(0, last - MAX_EARLIER_CALLS_SEARCHED); i--) {
                int index = i;
                String where = index == last
                        ? ""
                        : " in line " + lineOfCall.apply(index).line();
                Function<Call, Program> replacingCall = edited -> program.with(index, _ -> edited);
                for (String argument : remediesIn(program.calls().get(index), replacingCall)) {
                    remedies.add(argument + where);
                }
            }
            for (String argument : remediesIn(program.setup(), edited -> new Program(edited, program.calls()))) {
                remedies.add("setup " + argument);
            }
            LitmusWord line = lineOfCall.apply(last);
            return remedies.isEmpty()
                    ? line.unexpected("a call that the specification defines with these arguments, VMAs and settings")
                    : line.mistake(line.text() + " needs " + String.join(", or ", remedies));
        }

        /** For each argument whose values are words, the first value that works, as {@code name=value}. */
        private static List<String> remediesIn(Call call, Function<Call, Program> programWith) {
            List<String> arguments = new ArrayList<>();
            for (Arg arg : call.type().args()) {
                // Arguments that every call takes, such as the calling process, are not offered as remedies.
                if (Arg.COMMON.contains(arg)) {
                    continue;
                }
                for (String value : arg.words()) {
                    Program edited = programWith.apply(call.with(arg, value));
                    if (ExecutorLimits.isConsistentSetup(edited.setup()) && isFullyDefined(edited)) {
                        arguments.add(arg.text() + "=" + value);
                        break;
                    }
                }
            }
            return arguments;
        }

        private static boolean isFullyDefined(Program program) {
            return program.equals(program.withoutUndefinedCalls());
        }
    }
}
