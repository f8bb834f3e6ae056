package dev.pagetwin.checker.litmus;

import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.result.Output;
import dev.pagetwin.checker.common.text.Wrap;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.StringJoiner;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * A litmus test: a question to a design or a kernel, as a program with ranges.
 *
 * @param name the name of the test's file
 * @param text the contents of that file
 * @param pageSize in bytes, which gives {@code cont} and {@code pmd} their sizes
 * @param question the comment at its top, or empty
 * @param labels the name of each call, by default its number
 * @param calls the text of each call, with its variables
 * @param cases one for each combination of the variables' values, and each choice of {@code any}
 * @param partial the values of the families in which a choice of {@code any} cannot run
 */
public record Litmus(
        String name,
        String text,
        int pageSize,
        String question,
        List<String> labels,
        List<String> calls,
        List<Case> cases,
        List<Claim> claims,
        Set<Map<String, String>> partial) {
    public static final String EXTENSION = ".litmus";

    static final int MAX_CASES = 10_000;

    private static final Pattern NAMES_SWAP = Pattern.compile("(?m)^\\s*setup\\s[^#\\n]*\\bswap=");

    /** Stands for a call's index where there is no such call. */
    public static final int NO_CALL = -1;

    /**
     * The program for one combination of values.
     *
     * @param values the value of each variable, in the order of the file
     * @param injected the index from 0 of the call with {@code fail-nth=*}, or -1
     * @param preempted the index from 0 of the call with {@code delay=*}, or -1
     */
    public record Case(
            Map<String, String> values,
            Program program,
            int injected,
            int preempted,
            NamedFacts facts,
            AnyChoice choice) {
        /** A case of a test without {@code any}. */
        public Case(Map<String, String> values, Program program, int injected, int preempted, NamedFacts facts) {
            this(values, program, injected, preempted, facts, AnyChoice.NONE);
        }

        /** The program without the last reads of all pages, which {@code any} adds. */
        public Program withoutReadBack() {
            int written = (int)
                    choice.places().stream().filter(place -> place != NO_CALL).count();
            return choice.places().isEmpty()
                    ? program
                    : program.first(written + choice.calls().size());
        }

        /** Identifies the case within its test, with any page size. */
        public Object key() {
            return List.of(values, choice);
        }

        /** The facts that the test names, with their calls counted as in the file and in the table. */
        public List<Fact> writtenFacts() {
            return facts.named().stream()
                    .map(fact -> new Fact(choice.writtenAt(fact.call()), fact.name()))
                    .toList();
        }

        /** This case with calls added or removed at its end. */
        public Case withProgram(Program changed) {
            return new Case(values, changed, injected, preempted, facts, choice);
        }

        Case withFacts(NamedFacts named) {
            return new Case(values, program, injected, preempted, named, choice);
        }

        /**
         * Whether the case can be compared between kernels. A fixed delay or fail-nth hits another place in each build.
         */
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
        return bytes == pageSize ? this : new LitmusParser(name, new Sizes(bytes)).parse(text);
    }

    /** This test with only some of its cases. */
    public Litmus withCases(List<Case> kept) {
        return new Litmus(name, text, pageSize, question, labels, calls, kept, claims, partial);
    }

    /** This test with the cases that can run. {@code leftOut} has the values of the others. */
    Litmus withRunnableCases(List<Case> runnable, Set<Map<String, String>> leftOut) {
        Set<Map<String, String>> families =
                runnable.stream().map(Case::values).filter(leftOut::contains).collect(Collectors.toSet());
        return new Litmus(name, text, pageSize, question, labels, calls, runnable, claims, families);
    }

    /**
     * Whether the {@code setup} line names a swap device. A program does not tell {@code swap=zram} from the default.
     */
    public boolean namesSwap() {
        return NAMES_SWAP.matcher(text).find();
    }

    /** Whether a call has {@code delay=*}. */
    public boolean sweepsDelay() {
        return cases.stream().anyMatch(testCase -> testCase.preempted != NO_CALL);
    }

    /** Whether the test has a line {@code any}. */
    public boolean hasAny() {
        return !cases.isEmpty() && !cases.get(0).choice.places().isEmpty();
    }

    /** Whether an outcome of a case is known to break an {@code assume} line, or lacks a call that the line names. */
    public boolean rulesOut(Case testCase, Answer outcome) {
        return claims.stream()
                .filter(claim -> claim.kind() == Claim.Kind.ASSUME && testCase.isWithin(claim.limits()))
                .anyMatch(claim -> !claim.covers(testCase)
                        || claim.isKnownIn(List.of(outcome)) && !claim.holds(testCase, List.of(outcome)));
    }

    /** The question as the first lines of a result. Empty if there is none. */
    public List<String> questionLines() {
        return question.isEmpty() ? List.of() : Wrap.words("  ", Output.oneLine(question));
    }

    /** The name without its directory. */
    public String fileName() {
        return String.valueOf(Path.of(name).getFileName());
    }

    /** Names cases by their values and their choices of {@code any}. Empty if the test has neither. */
    public String describe(List<Case> chosen) {
        if (!hasAny()) {
            return describeValues(chosen);
        }
        Map<String, List<Case>> byChoices = new LinkedHashMap<>();
        for (List<Case> family : families(chosen)) {
            byChoices
                    .computeIfAbsent(
                            AnyChoice.describe(family.stream().map(Case::choice).toList()), text -> new ArrayList<>())
                    .add(family.get(0));
        }
        StringJoiner text = new StringJoiner("; ");
        byChoices.forEach((choices, firstCases) -> text.add((describeValues(firstCases) + " " + choices).strip()));
        return text.toString();
    }

    /** Groups cases into families. The cases of a family differ only in their choice of {@code any}. */
    public static Collection<List<Case>> families(List<Case> cases) {
        Map<Map<String, String>, List<Case>> byValues = new LinkedHashMap<>();
        cases.forEach(testCase -> byValues.computeIfAbsent(testCase.values, values -> new ArrayList<>())
                .add(testCase));
        return byValues.values();
    }

    /** Names cases by their values, such as {@code to=33..47 n=1,15}. Empty if there is no variable. */
    public String describeValues(List<Case> chosen) {
        List<String> variables = List.copyOf(cases.get(0).values.keySet());
        return String.join(
                "; ",
                Ranges.products(variables, chosen.stream().map(Case::values).toList()));
    }
}
