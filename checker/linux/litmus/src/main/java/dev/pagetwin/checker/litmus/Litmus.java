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
 * A parsed litmus test: a short program of system calls and memory accesses, with assertions about what they report. It
 * can run on a real kernel, or on pagetwin's model. For example:
 *
 * <pre>
 * # Do tags survive swap?
 * for n in 1..3
 * mmap mte=yes
 * stg tag=$n
 * madvise.pageout
 * ldg
 * require 4:tag=$n
 * </pre>
 *
 * <p>This test maps a page with MTE, stores the tag {@code n}, swaps the page out, and loads the tag. The last line is
 * an assertion, called a {@link Claim}: call 4, the {@code ldg}, must read the tag {@code n}. Something that a call
 * reports, such as {@code 4:tag}, is a {@link Fact}. All facts of one run are its <em>outcome</em>.
 *
 * <p>The test has a {@link Case}, a concrete program, for each combination of the variables' values: three in the
 * example. A test may also have a line {@code any}, which stands for an arbitrary call. Each choice of that call then
 * gives a separate case. The cases that differ only in that choice are a <em>family</em>.
 *
 * @param name the name of the test's file
 * @param text the contents of that file
 * @param pageSize in bytes. It decides how many pages a test means by {@code cont} (a contpte block) and {@code pmd}
 * @param question the first paragraph of the comment at the top of the file, or empty
 * @param labels the name of each call, by default its number
 * @param callTexts the text of each call, with its variables
 * @param cases one for each combination of the variables' values, and each choice of {@code any}
 * @param claims the lines {@code require}, {@code forbid}, {@code exists} and {@code assume}
 * @param partlyRunnableFamilies the families in which some choices for {@code any} were skipped, because they cannot
 *     run. Each family is given by the values of its variables, such as {@code {n=1}}
 */
public record Litmus(
        String name,
        String text,
        int pageSize,
        String question,
        List<String> labels,
        List<String> callTexts,
        List<Case> cases,
        List<Claim> claims,
        Set<Map<String, String>> partlyRunnableFamilies) {
    public static final String EXTENSION = ".litmus";

    /** The most cases that a test may have before its {@code any} lines are expanded. */
    static final int MAX_CASES = Ranges.MAX_VALUES;

    /** Matches a {@code setup} line that has {@code swap=} outside a comment. */
    private static final Pattern NAMES_SWAP = Pattern.compile("(?m)^\\s*setup\\s[^#\\n]*\\bswap=");

    /**
     * One concrete program of a test.
     *
     * @param valueByVariable the value of each variable, in the order of the file
     * @param sweptFailureCall the index of the call with {@code fail-nth=*}, or {@link Program#NO_CALL}. To
     *     <em>sweep</em> is to try every value for the {@code *}: one run fails the call's first allocation, the next
     *     run its second, and so on
     * @param sweptDelayCall the index of the call with {@code delay=*}, or {@link Program#NO_CALL}. Each run preempts
     *     that call at another point
     * @param facts the facts that the test names in its claims and {@code show} lines
     * @param anyChoice the calls that stand for the {@code any} lines
     */
    public record Case(
            Map<String, String> valueByVariable,
            Program program,
            int sweptFailureCall,
            int sweptDelayCall,
            NamedFacts facts,
            AnyChoice anyChoice) {
        /** A case of a test without {@code any}. */
        public Case(
                Map<String, String> valueByVariable,
                Program program,
                int sweptFailureCall,
                int sweptDelayCall,
                NamedFacts facts) {
            this(valueByVariable, program, sweptFailureCall, sweptDelayCall, facts, AnyChoice.NONE);
        }

        /** In a test with {@code any}, a case ends with extra reads of all pages. Returns the program without them. */
        public Program programWithoutFinalReads() {
            if (!anyChoice.hasWildcardLine()) {
                return program;
            }
            int keptCallsOfFile = (int) anyChoice.programIndexes().stream()
                    .filter(index -> index != Program.NO_CALL)
                    .count();
            int callsForAnyLines = anyChoice.chosenCalls().size();
            return program.firstCalls(keptCallsOfFile + callsForAnyLines);
        }

        /**
         * A map key that identifies the case within its test. The case itself would not do, because its program changes
         * with the page size.
         */
        public Object key() {
            return List.of(valueByVariable, anyChoice);
        }

        /**
         * The facts that the test names, with their calls numbered as in the test's file. The numbers in the program
         * can differ, because the calls that replace an {@code any} line shift the later calls.
         */
        public List<Fact> factsNamedInFile() {
            return facts.named().stream()
                    .map(fact -> new Fact(anyChoice.indexInFile(fact.call()), fact.name()))
                    .toList();
        }

        /** This case with calls added or removed at its end. */
        public Case withProgram(Program changed) {
            return new Case(valueByVariable, changed, sweptFailureCall, sweptDelayCall, facts, anyChoice);
        }

        Case withFacts(NamedFacts named) {
            return new Case(valueByVariable, program, sweptFailureCall, sweptDelayCall, named, anyChoice);
        }

        /**
         * Whether the case's outcomes can be compared between two kernel builds. They cannot if the case has a fixed
         * {@code delay} or {@code fail-nth}, because the same number hits a different place in each build. With {@code
         * *} instead of a number, all places are tried, and the outcomes can be compared.
         */
        public boolean isComparableAcrossBuilds() {
            for (int i = 0; i < program.calls().size(); i++) {
                boolean hasFixedFailure = program.calls().get(i).has(Arg.FAIL_NTH) && i != sweptFailureCall;
                if (hasFixedFailure || hasFixedDelay(i)) {
                    return false;
                }
            }
            return true;
        }

        private boolean hasFixedDelay(int index) {
            Call call = program.calls().get(index);
            if (call.has(Arg.RESUME)) {
                return true; // resume= is a fixed time too: how long the preempted thread waits
            }
            // A racing thread starts, or SIGKILL arrives, after a delay. That is fixed, unless the call has delay=*.
            boolean isInterrupted = call.has(Arg.RACE) || call.has(Arg.KILL);
            boolean onlySleeps = call.type() == CallType.SLEEP;
            return isInterrupted && !onlySleeps && index != sweptDelayCall;
        }

        /**
         * Whether this case's variables have allowed values. For example, {@code {n=[1, 2]}} demands that {@code n} is
         * 1 or 2. A variable that is not in the map may have any value.
         */
        boolean hasValuesAmong(Map<String, List<String>> allowedValues) {
            return allowedValues.entrySet().stream()
                    .allMatch(
                            allowed -> allowed.getValue().contains(valueByVariable.getOrDefault(allowed.getKey(), "")));
        }
    }

    /**
     * Parses the text of a file. Whether a test is valid can depend on the page size, so this tries each page size from
     * the smallest up, and uses the first that works.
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
     * Parses this test again for a page size in bytes, which changes the sizes {@code cont} and {@code pmd}.
     *
     * @throws BadInput if the test cannot run with those sizes
     */
    public Litmus forPageSize(int bytes) {
        return bytes == pageSize ? this : new LitmusParser(name, new Sizes(bytes)).parse(text);
    }

    /** This test with only some of its cases. */
    public Litmus withCases(List<Case> kept) {
        return new Litmus(name, text, pageSize, question, labels, callTexts, kept, claims, partlyRunnableFamilies);
    }

    /**
     * This test with only the cases that can run.
     *
     * @param affectedFamilies the families that have a case that cannot run, each given by the values of its variables
     */
    Litmus withRunnableCases(List<Case> runnable, Set<Map<String, String>> affectedFamilies) {
        // A family without a runnable case is gone altogether, so remember only the others.
        Set<Map<String, String>> incompleteFamilies = runnable.stream()
                .map(Case::valueByVariable)
                .filter(affectedFamilies::contains)
                .collect(Collectors.toSet());
        return new Litmus(name, text, pageSize, question, labels, callTexts, runnable, claims, incompleteFamilies);
    }

    /** Whether this case's family had further choices for {@code any}, which were skipped because they cannot run. */
    boolean hasSkippedChoicesFor(Case testCase) {
        return partlyRunnableFamilies.contains(testCase.valueByVariable());
    }

    /**
     * Whether the {@code setup} line, which has the kernel's settings, names a swap device. This looks at the text,
     * because the default is zram: after parsing, {@code swap=zram} looks the same as no {@code swap=} at all.
     */
    public boolean namesSwap() {
        return NAMES_SWAP.matcher(text).find();
    }

    /** Whether a call has {@code delay=*}. */
    public boolean sweepsDelay() {
        return cases.stream().anyMatch(testCase -> testCase.sweptDelayCall != Program.NO_CALL);
    }

    /** Whether the test has a line {@code any}. */
    public boolean hasWildcardLine() {
        return !cases.isEmpty() && cases.get(0).anyChoice.hasWildcardLine();
    }

    /** The {@code assume} lines for a case. A line such as {@code assume n=1 ...} is only for the cases with n=1. */
    List<Claim> preconditionsOf(Case testCase) {
        return claims.stream()
                .filter(claim -> claim.kind() == Claim.Kind.ASSUME && testCase.hasValuesAmong(claim.selectedValues()))
                .toList();
    }

    /** Whether an outcome is known to break a precondition of the test, an {@code assume} line. */
    public boolean breaksAssumption(Case testCase, RunOutcome outcome) {
        List<RunOutcome> outcomes = List.of(outcome);
        for (Claim claim : preconditionsOf(testCase)) {
            // The line may name a call that the case does not make, for example after "any" has become an exit.
            boolean lacksNamedCall = !claim.appliesTo(testCase);
            if (lacksNamedCall || (claim.isKnownIn(outcomes) && !claim.holdsFor(testCase, outcomes))) {
                return true;
            }
        }
        return false;
    }

    /** The {@link #question}, wrapped into lines to print above a result. Empty if there is none. */
    public List<String> questionLines() {
        return question.isEmpty() ? List.of() : Wrap.words("  ", Output.oneLine(question));
    }

    /** The name without its directory. */
    public String fileName() {
        return String.valueOf(Path.of(name).getFileName());
    }

    /**
     * Describes a set of cases for a message, such as {@code n=1,2 any: fork; n=3 any: mlock}. Empty if the test has
     * neither variables nor {@code any}.
     */
    public String describe(List<Case> described) {
        if (!hasWildcardLine()) {
            return describeVariables(described);
        }
        // Families with the same chosen calls share one entry, as n=1 and n=2 do in "n=1,2 any: fork".
        Map<String, List<Case>> casesByChoices = new LinkedHashMap<>();
        for (List<Case> family : families(described)) {
            String choices =
                    AnyChoice.describe(family.stream().map(Case::anyChoice).toList());
            Case representative = family.get(0); // all cases of a family have the same values
            casesByChoices.computeIfAbsent(choices, _ -> new ArrayList<>()).add(representative);
        }
        StringJoiner entries = new StringJoiner("; ");
        casesByChoices.forEach((choices, sharing) -> entries.add((describeVariables(sharing) + " " + choices).strip()));
        return entries.toString();
    }

    /** Groups cases into families. The cases of a family differ only in their choice of {@code any}. */
    public static Collection<List<Case>> families(List<Case> cases) {
        Map<Map<String, String>, List<Case>> byValues = new LinkedHashMap<>();
        cases.forEach(testCase -> byValues.computeIfAbsent(testCase.valueByVariable, _ -> new ArrayList<>())
                .add(testCase));
        return byValues.values();
    }

    /** Names cases by their values, such as {@code to=33..47 n=1,15}. Empty if there is no variable. */
    public String describeVariables(List<Case> described) {
        List<String> variables = List.copyOf(cases.get(0).valueByVariable.keySet());
        return String.join(
                "; ",
                Ranges.describeAsProducts(
                        variables, described.stream().map(Case::valueByVariable).toList()));
    }
}
