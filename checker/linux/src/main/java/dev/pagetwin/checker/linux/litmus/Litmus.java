package dev.pagetwin.checker.linux.litmus;

import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.spec.syscall.Arg;
import dev.pagetwin.spec.syscall.Call;
import dev.pagetwin.spec.syscall.CallType;
import dev.pagetwin.spec.syscall.Program;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;

/**
 * A litmus test: a question to a kernel, as a program with ranges.
 *
 * @param name that of its file
 * @param question the comment at its top, or empty
 * @param labels the name of each call, by default its number
 * @param calls the text of each call, with its variables
 * @param cases one for each combination of the variables' values
 */
public record Litmus(
        String name, String question, List<String> labels, List<String> calls, List<Case> cases, List<Claim> claims) {
    public static final String ENDING = ".litmus";

    static final int MAX_CASES = 10_000;

    /** In place of a call's index. */
    static final int NO_CALL = -1;

    /**
     * One program.
     *
     * @param values of the variables, in the order of the file
     * @param injected the index from 0 of the call with {@code fail-nth=*}, or -1
     * @param preempted the same for {@code delay=*}
     */
    public record Case(Map<String, String> values, Program program, int injected, int preempted) {
        /** A given delay or fail-nth hits another place in each build. */
        boolean comparable() {
            return IntStream.range(0, program.calls().size()).noneMatch(i -> {
                Call call = program.calls().get(i);
                return call.has(Arg.FAIL_NTH) && i != injected
                        || (call.has(Arg.RACE) || call.has(Arg.KILL)) && i != preempted && call.type() != CallType.SLEEP
                        || call.has(Arg.RESUME);
            });
        }
    }

    /** @throws BadInput with file, line, column, what was found and what was expected */
    public static Litmus parse(String name, String text) {
        return new LitmusParser(name).parse(text);
    }

    /** Such as {@code to=33..47 n=1,15}; empty if there is no variable. */
    String describe(List<Case> some) {
        return String.join(
                "; ",
                Ranges.products(
                        List.copyOf(cases.get(0).values.keySet()),
                        some.stream().map(Case::values).toList()));
    }
}
