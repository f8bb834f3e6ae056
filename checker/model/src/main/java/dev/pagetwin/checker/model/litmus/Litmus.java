package dev.pagetwin.checker.model.litmus;

import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.result.Output;
import dev.pagetwin.checker.common.text.Wrap;
import dev.pagetwin.spec.syscall.Arg;
import dev.pagetwin.spec.syscall.Call;
import dev.pagetwin.spec.syscall.CallType;
import dev.pagetwin.spec.syscall.Program;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * A litmus test: a question to a kernel, as a program with ranges.
 *
 * @param name the name of the test's file
 * @param text the contents of that file
 * @param question the comment at its top, or empty
 * @param labels the name of each call, by default its number
 * @param calls the text of each call, with its variables
 * @param cases one for each combination of the variables' values
 */
public record Litmus(
        String name,
        String text,
        String question,
        List<String> labels,
        List<String> calls,
        List<Case> cases,
        List<Claim> claims) {
    public static final String ENDING = ".litmus";

    static final int MAX_CASES = 10_000;

    /** Stands for a call's index where there is no such call. */
    public static final int NO_CALL = -1;

    /**
     * The program for one combination of values.
     *
     * @param values the value of each variable, in the order of the file
     * @param injected the index from 0 of the call with {@code fail-nth=*}, or -1
     * @param preempted the index from 0 of the call with {@code delay=*}, or -1
     */
    public record Case(Map<String, String> values, Program program, int injected, int preempted, NamedFacts facts) {
        Case withFacts(NamedFacts named) {
            return new Case(values, program, injected, preempted, named);
        }

        /** Whether the case can be compared between kernels. A fixed delay or fail-nth hits another place in each build. */
        public boolean comparable() {
            for (int i = 0; i < program.calls().size(); i++) {
                Call call = program.calls().get(i);
                boolean fixedFailure = call.has(Arg.FAIL_NTH) && i != injected;
                boolean interrupted = (call.has(Arg.RACE) || call.has(Arg.KILL)) && call.type() != CallType.SLEEP;
                boolean fixedDelay = interrupted && i != preempted || call.has(Arg.RESUME);
                if (fixedFailure || fixedDelay) {
                    return false;
                }
            }
            return true;
        }

        /** Whether each of some variables has one of its given values. */
        boolean isWithin(Map<String, List<String>> limits) {
            return limits.entrySet().stream()
                    .allMatch(limit -> limit.getValue().contains(values.getOrDefault(limit.getKey(), "")));
        }
    }

    /**
     * Parses the text of a file, for the smallest page size with which it has no mistake.
     *
     * @throws BadInput with file, line, column, what was found and what was expected
     */
    public static Litmus parse(String name, String text) {
        List<BadInput> mistakes = new ArrayList<>();
        for (Sizes sizes : Sizes.ALL) {
            try {
                return new LitmusParser(name, sizes).parse(text);
            } catch (BadInput mistake) {
                mistakes.add(mistake);
            }
        }
        throw mistakes.get(0);
    }

    /**
     * This test with the sizes {@code cont} and {@code pmd} of a kernel whose pages have so many bytes.
     *
     * @throws BadInput if the test cannot run with those sizes
     */
    public Litmus forPageSize(int bytes) {
        return new LitmusParser(name, new Sizes(bytes)).parse(text);
    }

    /** This test with only some of its cases. */
    public Litmus withCases(List<Case> kept) {
        return new Litmus(name, text, question, labels, calls, kept, claims);
    }

    /** Whether a call has {@code delay=*}. */
    public boolean sweepsDelay() {
        return cases.stream().anyMatch(testCase -> testCase.preempted != NO_CALL);
    }

    /** The question as the first lines of a result. Empty if there is none. */
    public List<String> questionLines() {
        return question.isEmpty() ? List.of() : Wrap.words("  ", Output.oneLine(question));
    }

    /** The name without its directory. */
    public String fileName() {
        return String.valueOf(Path.of(name).getFileName());
    }

    /** Names cases by their values, such as {@code to=33..47 n=1,15}. Empty if there is no variable. */
    String describe(List<Case> chosen) {
        List<String> variables = List.copyOf(cases.get(0).values.keySet());
        return String.join(
                "; ",
                Ranges.products(variables, chosen.stream().map(Case::values).toList()));
    }
}
