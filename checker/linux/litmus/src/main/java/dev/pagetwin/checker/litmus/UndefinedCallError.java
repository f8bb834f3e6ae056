package dev.pagetwin.checker.litmus;

import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.ExecutorLimits;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.function.IntFunction;

/**
 * The error for a call whose effect the specification cannot predict. It suggests remedies: changes of one argument, of
 * any call so far or of {@code setup}, after which no call is undefined.
 */
final class UndefinedCallError {
    private static final int MAX_EARLIER_CALLS_SEARCHED = 20;

    private UndefinedCallError() {}

    static BadInput atLastCall(Program written, IntFunction<LitmusWord> lineOfCall) {
        Program program = Variant.withoutRaces(written);
        int last = program.calls().size() - 1;
        List<String> remedies = new ArrayList<>();
        for (int i = last; i >= Math.max(0, last - MAX_EARLIER_CALLS_SEARCHED); i--) {
            int index = i;
            String where =
                    index == last ? "" : " in line " + lineOfCall.apply(index).line();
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
