package dev.pagetwin.checker.litmus;

import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import dev.pagetwin.checker.litmus.syscall.Errors;
import dev.pagetwin.checker.litmus.syscall.Limits;
import dev.pagetwin.checker.litmus.syscall.Memory;
import dev.pagetwin.checker.litmus.syscall.Program;
import dev.pagetwin.checker.litmus.syscall.Step;
import dev.pagetwin.checker.litmus.syscall.page.Content;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.StringJoiner;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Builds one case of a litmus test: the program for one value of each variable. {@link LitmusParser} uses one builder
 * for each combination of values.
 *
 * <ol>
 *   <li>Each line is parsed, with its variables and sizes replaced by numbers.
 *   <li>The calls are followed in sequence, to check that the specification defines each of them in the state before
 *       it.
 *   <li>The races are checked, to see that they can run on a real kernel.
 * </ol>
 *
 * <p>The specification <em>defines</em> a call if it can predict what the call does in that state. The <em>setup</em>
 * is the test's line of settings. An {@code any} line stands for arbitrary calls, which are chosen later: here it has a
 * placeholder call. A call with {@code race=N} races with the next N calls, which run in a second thread.
 *
 * <p>A mistake is reported as {@link BadInput}, with its line and column.
 *
 * <p>A {@link LitmusWord} is a piece of the test's text that knows its position: {@code word.expect(condition, text)}
 * throws "expected ..." there unless the condition holds. {@code call.has(arg)} is true if an argument differs from its
 * default. A {@link Memory} is the predicted state of the processes and their pages between two calls.
 */
final class CaseBuilder {
    /** The use of a variable, such as {@code $n}. */
    static final Pattern VARIABLE = Pattern.compile("\\$\\w*");

    private static final List<String> CALL_NAMES =
            Stream.of(CallType.values()).map(CallType::text).toList();

    /** How many calls before an undefined call are searched for an argument that would make it defined. */
    private static final int REMEDY_DISTANCE = 20;

    private final List<LitmusWord> setupLine;
    /** The words of each line that has a call. */
    private final List<List<LitmusWord>> callLines;

    private final Map<String, String> values;
    /** Computes size expressions, such as {@code 2*cont}. */
    private final Sizes sizes;

    private final Set<Integer> anyLines;
    private final Set<String> usedVariables = new HashSet<>();

    /**
     * @param setupLine empty if the test has none
     * @param values the value of each variable
     * @param anyLines the indexes of the call lines that are {@code any}
     */
    CaseBuilder(
            List<LitmusWord> setupLine,
            List<List<LitmusWord>> callLines,
            Map<String, String> values,
            Sizes sizes,
            Set<Integer> anyLines) {
        this.anyLines = anyLines;
        this.sizes = sizes;
        this.setupLine = setupLine;
        this.callLines = callLines;
        this.values = values;
    }

    /** Builds the case. Throws {@link BadInput} at the first mistake, with the values of the variables. */
    Litmus.Case build() {
        try {
            // The two indexes are the calls with fail-nth=* and delay=*. This class names no facts for the case.
            return new Litmus.Case(
                    values, program(), indexOfSweptCall(Arg.FAIL_NTH), indexOfSweptCall(Arg.DELAY), NamedFacts.NONE);
        } catch (BadInput mistake) {
            if (values.isEmpty()) {
                throw mistake;
            }
            StringJoiner assignments = new StringJoiner(" ", " (with ", ")");
            values.forEach((variable, value) -> assignments.add(variable + "=" + value));
            throw new BadInput(mistake.getMessage() + assignments);
        }
    }

    /** The variables that {@link #build} has met. */
    Set<String> usedVariables() {
        return usedVariables;
    }

    /** Parses the setup and the calls, and checks them. */
    private Program program() {
        Call setup = setupLine.isEmpty() ? Call.of(CallType.SETUP) : parseCall(setupLine);
        List<Call> calls = callLines.stream().map(this::parseCall).toList();
        if (setupLine.stream().noneMatch(word -> word.text().startsWith("pages="))) {
            setup = setup.with(Arg.PAGES, defaultPages(setup, calls));
        }
        // Describes the settings that contradict each other, or is null if there are none.
        String conflict = Limits.conflict(setup);
        if (conflict != null) {
            throw setupLine.get(0).mistake(conflict);
        }
        Program program = checkInSequence(setup, calls);
        checkRaces(program);
        return program;
    }

    /** The size of the address range if the setup does not give one. */
    private int defaultPages(Call setup, List<Call> calls) {
        int pages = calls.stream().mapToInt(Call::pagesNeeded).max().orElse(1);
        if (!anyLines.isEmpty()) {
            // A call that is chosen for "any" may move pages, and needs free addresses to move them to.
            pages = AnyCalls.withRoomToMove(pages, setup);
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
    private Program checkInSequence(Call setup, List<Call> written) {
        Memory memory = Memory.initial(setup);
        List<Call> checked = new ArrayList<>();
        for (int i = 0; i < written.size(); i++) {
            Call call = written.get(i);
            if (anyLines.contains(i)) {
                call = call.with(Arg.MM, firstLiveProcess(memory, i));
            }
            checkArguments(call, i, memory);
            // Predict the error of a call that must fail, unless the test names the error or results are unchecked.
            boolean needsExpectedError = !memory.unchecked() && !call.has(Arg.ERROR);
            Call withError = needsExpectedError ? Errors.expecting(memory, call) : call;
            // The predicted state after the call, or null if the call is undefined. race=0 makes the call run alone.
            Memory after = new Step(withError.with(Arg.RACE, 0)).predict(memory);
            if (after == null) {
                Program upToHere = new Program(memory.setup(), checked).then(List.of(call));
                throw undefinedCallError(lineOf(i), upToHere);
            }
            checked.add(withError);
            memory = after;
        }
        return new Program(setup, checked);
    }

    /**
     * The process in which the placeholder of an {@code any} line runs. It is the first process that has not exited.
     */
    private int firstLiveProcess(Memory memory, int index) {
        return IntStream.range(0, Memory.PROCESSES)
                .filter(memory::alive)
                .findFirst()
                .orElseThrow(() -> lineOf(index).mistake("any needs a process, and the last one has exited"));
    }

    /** Checks that a call's arguments fit each other and the state. Each text completes the message "expected ...". */
    private void checkArguments(Call call, int index, Memory memory) {
        LitmusWord line = lineOf(index);
        line.expect(call.type() != CallType.SETUP, "a call such as mmap");
        line.expect(memory.alive(call.mm()), "a process that exists; fork child=B creates B");
        line.expect(call.get(Arg.SHRINK) < call.len(), "shrink= below len=");
        line.expect(
                !call.has(Arg.MOVE) || !call.is(Arg.VIA, "migrate_pages"),
                "via=move_pages or via=mbind, since migrate_pages() takes no flags");
        line.expect(call.pagesNeeded() <= memory.pages(), "pages within the setup's pages=" + memory.pages());
        line.expect(
                call.get(Arg.GRANULE) + call.get(Arg.GRANULES) <= Content.GRANULES,
                "granules below " + Content.GRANULES);
        line.expect(!call.has(Arg.DELAY) || call.has(Arg.RACE) || call.has(Arg.KILL), "race= or kill=yes with a delay");
        line.expect(
                index + call.get(Arg.RACE) < callLines.size(),
                Phrases.count(call.get(Arg.RACE), "more call") + " for the second thread");
    }

    /**
     * Builds the error for a program whose last call is undefined. The error suggests remedies. A remedy is one changed
     * argument that would make the program defined. That argument may belong to the last call, to an earlier call, or
     * to the setup.
     */
    private BadInput undefinedCallError(LitmusWord line, Program written) {
        // Look for remedies in the same program without its races.
        Program program = Variant.inSequence(written);
        int last = program.calls().size() - 1;
        List<String> remedies = new ArrayList<>();
        for (int i = last; i >= Math.max(0, last - REMEDY_DISTANCE); i--) {
            int index = i;
            String where = index == last ? "" : " in line " + lineOf(index).line();
            Function<Call, Program> replacingCall = edited -> program.with(index, old -> edited);
            for (String argument : definingArguments(program.calls().get(index), replacingCall)) {
                remedies.add(argument + where);
            }
        }
        for (String argument : definingArguments(program.setup(), edited -> new Program(edited, program.calls()))) {
            remedies.add("setup " + argument);
        }
        return remedies.isEmpty()
                ? line.unexpected("a call that the specification defines with these arguments, VMAs and settings")
                : line.mistake(line.text() + " needs " + String.join(", or ", remedies));
    }

    /**
     * Finds the arguments of a call that can make the program defined. It tries every named value of every argument,
     * and returns the first working value of each argument as {@code name=value}.
     *
     * @param programWith puts an edited call into the program
     */
    private static List<String> definingArguments(Call call, Function<Call, Program> programWith) {
        List<String> arguments = new ArrayList<>();
        for (Arg arg : call.type().args()) {
            // Arguments that every call takes are not offered as remedies.
            if (Arg.COMMON.contains(arg)) {
                continue;
            }
            for (String value : arg.words()) {
                Program edited = programWith.apply(call.with(arg, value));
                if (Limits.consistent(edited.setup()) && isFullyDefined(edited)) {
                    arguments.add(arg.text() + "=" + value);
                    break;
                }
            }
        }
        return arguments;
    }

    private static boolean isFullyDefined(Program program) {
        // defined() drops the calls that are undefined.
        return program.equals(program.defined());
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
                if (step.race() && call.type() == CallType.OBSERVE) {
                    throw line.mistake("observe must come before or after the race");
                }
                line.expect(!call.has(Arg.RESUME) || inSecondThread, "resume= on a call of the second thread");
                line.expect(
                        !call.has(Arg.RESUME_FLUSH)
                                || (inSecondThread && program.setup().has(Arg.CPUS)),
                        "resume-flush= on a call of the second thread, after setup cpus=2");
            }
            // runnable() returns null if a real kernel cannot run the program up to the end of this step.
            boolean cannotRace = step.race() && Variant.runnable(program.first(end)) == null;
            if (cannotRace) {
                throw lineOf(first)
                        .unexpected("calls that can race: those of the second thread are in one process that exists,"
                                + " and none exits, races, is killed, must fail or shares a setting with the first");
            }
            first = end;
        }
    }

    /**
     * The index of the call in which an argument is {@code *}, or {@link Program#NO_CALL}. An argument of {@code *} is
     * <em>swept</em>: the case runs many times, each time with another value.
     */
    private int indexOfSweptCall(Arg arg) {
        int found = Program.NO_CALL;
        for (int i = 0; i < callLines.size(); i++) {
            for (LitmusWord word : callLines.get(i)) {
                if (withVariablesReplaced(word).equals(arg.text() + "=*")) {
                    if (found != Program.NO_CALL) {
                        throw word.mistake("only one call may have " + word.text());
                    }
                    found = i;
                }
            }
        }
        return found;
    }

    /** Parses a call word by word, so that an error message can point to the wrong word. */
    private Call parseCall(List<LitmusWord> words) {
        String name = withVariablesReplaced(words.get(0));
        if (!CALL_NAMES.contains(name)) {
            throw BadInput.unknown(words.get(0).place(), name, "a call", CALL_NAMES, "linux list calls");
        }
        StringBuilder text = new StringBuilder(name);
        for (LitmusWord word : words.subList(1, words.size())) {
            String argument = word.parse(() -> withComputedSize(withVariablesReplaced(word)));
            // A swept argument is parsed as 1. Each run sets its real value.
            text.append(" " + argument.replaceFirst("^(delay|fail-nth)=\\*$", "$1=1"));
            // Parse the text so far, only to check it. word.parse reports an error at this word.
            word.parse(() -> Call.parse(text.toString()));
        }
        Call call = Call.parse(text.toString());
        // The call "observe" reports the state of pages, by default of only three. The assertions of a test may be
        // about any page, so ask for all of them with view=each.
        boolean observesOnlySomePages = call.type() == CallType.OBSERVE && !call.has(Arg.VIEW);
        return observesOnlySomePages ? call.with(Arg.VIEW, "each") : call;
    }

    /**
     * Replaces a symbolic size in an argument with its number. For example, {@code len=2*cont} becomes {@code len=32}
     * if a contpte block has 16 pages. Two arguments take a folio order, and all others a number of pages.
     */
    private String withComputedSize(String argument) {
        String prefix = argument.substring(0, argument.indexOf('=') + 1); // such as "len=", or empty without a "="
        String value = argument.substring(prefix.length());
        String computed = switch (prefix) {
            case "" -> value;
            case "order=", "hugetlb=" -> sizes.order(value);
            default -> sizes.pages(value);
        };
        return prefix + computed;
    }

    /** A word's text with each variable replaced by its value. Records the variables as used. */
    private String withVariablesReplaced(LitmusWord word) {
        return VARIABLE.matcher(word.text()).replaceAll(found -> {
            String variable = found.group().substring(1);
            String value = values.get(variable);
            if (value == null) {
                throw word.part(found.start(), found.group()).unexpected("a variable of a for line");
            }
            usedVariables.add(variable);
            return Sizes.asOperand(value);
        });
    }

    /** The whole line of the call with this index, for error messages. */
    private LitmusWord lineOf(int call) {
        return LitmusWord.join(callLines.get(call));
    }
}
