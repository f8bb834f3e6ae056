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
 * Builds the error message for a litmus test that has an undefined call. A call is undefined if the specification
 * cannot predict its effect in the state before it. {@link CaseBuilder} throws the error.
 *
 * <p>The message suggests remedies, in the form "CALL needs ARGUMENT=VALUE in line 1". A remedy is a change to one
 * argument, after which no call of the program is undefined. That argument may belong to the undefined call, to an
 * earlier call, or to the test's {@code setup} line.
 */
final class UndefinedCallError {
    /** How many calls before an undefined call are searched for an argument that would make it defined. */
    private static final int MAX_EARLIER_CALLS_SEARCHED = 20;

    private UndefinedCallError() {}

    /**
     * Builds the error for a program whose last call is undefined.
     *
     * @param lineOfCall gives the line of the test for the index of a call
     */
    static BadInput atLastCall(Program written, IntFunction<LitmusWord> lineOfCall) {
        // Search for remedies with all calls running one after the other.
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

    /**
     * Finds the remedies among the arguments of one call, each as {@code name=value}. Only arguments whose values are
     * words, such as {@code yes} and {@code no}, are tried. For each argument, the first value that works is returned.
     *
     * @param programWith returns the program with an edited call in place of {@code call}
     */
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
