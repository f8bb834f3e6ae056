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
 * A parsed litmus test. For example:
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
 * <p>The cases that differ only in the calls chosen for {@code any} are a family.
 *
 * @param pageSize in bytes; decides how many pages {@code cont} and {@code pmd} are
 * @param question the first paragraph of the comment at the top of the file, or empty
 * @param partlyRunnableFamilies the variables' values of the families in which some choices cannot run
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

    private static final Pattern NAMES_SWAP = Pattern.compile("(?m)^\\s*setup\\s[^#\\n]*\\bswap=");

    /**
     * One concrete program of a test. The swept calls are the indexes of those with {@code fail-nth=*} and
     * {@code delay=*}, or {@link Program#NO_CALL}.
     */
    public record Case(
            Map<String, String> valueByVariable,
            Program program,
            int sweptFailureCall,
            int sweptDelayCall,
            NamedFacts facts,
            AnyChoice anyChoice) {
        public Case(
                Map<String, String> valueByVariable,
                Program program,
                int sweptFailureCall,
                int sweptDelayCall,
                NamedFacts facts) {
            this(valueByVariable, program, sweptFailureCall, sweptDelayCall, facts, AnyChoice.NONE);
        }

        /** In a test with {@code any}, a case ends with extra reads of all pages. */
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

        /** The case itself is no key, because its program changes with the page size. */
        public Object key() {
            return List.of(valueByVariable, anyChoice);
        }

        /** Numbers the calls as in the file, and not as in the program, where {@code any} shifts them. */
        public List<Fact> factsNamedInFile() {
            return facts.named().stream()
                    .map(fact -> new Fact(anyChoice.indexInFile(fact.call()), fact.name()))
                    .toList();
        }

        public Case withProgram(Program changed) {
            return new Case(valueByVariable, changed, sweptFailureCall, sweptDelayCall, facts, anyChoice);
        }

        Case withFacts(NamedFacts named) {
            return new Case(valueByVariable, program, sweptFailureCall, sweptDelayCall, named, anyChoice);
        }

        /**
         * A fixed {@code delay} or {@code fail-nth} hits a different place in each build. A {@code *} tries all places.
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
            // A racing thread starts, or SIGKILL arrives, after a delay, which is fixed unless the call has delay=*.
            boolean isInterrupted = call.has(Arg.RACE) || call.has(Arg.KILL);
            boolean onlySleeps = call.type() == CallType.SLEEP;
            return isInterrupted && !onlySleeps && index != sweptDelayCall;
        }

        /** A variable that is not in the map may have any value. */
        boolean hasValuesAmong(Map<String, List<String>> allowedValues) {
            return allowedValues.entrySet().stream()
                    .allMatch(
                            allowed -> allowed.getValue().contains(valueByVariable.getOrDefault(allowed.getKey(), "")));
        }
    }

    /**
     * Validity can depend on the page size, so this uses the smallest that works.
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
     * Parses the test again, since the page size changes {@code cont} and {@code pmd}.
     *
     * @throws BadInput if the test cannot run with those sizes
     */
    public Litmus forPageSize(int bytes) {
        return bytes == pageSize ? this : new LitmusParser(name, new Sizes(bytes)).parse(text);
    }

    public Litmus withCases(List<Case> kept) {
        return new Litmus(name, text, pageSize, question, labels, callTexts, kept, claims, partlyRunnableFamilies);
    }

    Litmus withRunnableCases(List<Case> runnable, Set<Map<String, String>> affectedFamilies) {
        // A family without a runnable case is gone altogether, so remember only the others.
        Set<Map<String, String>> incompleteFamilies = runnable.stream()
                .map(Case::valueByVariable)
                .filter(affectedFamilies::contains)
                .collect(Collectors.toSet());
        return new Litmus(name, text, pageSize, question, labels, callTexts, runnable, claims, incompleteFamilies);
    }

    boolean hasSkippedChoicesFor(Case testCase) {
        return partlyRunnableFamilies.contains(testCase.valueByVariable());
    }

    /** Looks at the text, because after parsing, {@code swap=zram} looks the same as the default. */
    public boolean namesSwap() {
        return NAMES_SWAP.matcher(text).find();
    }

    public boolean sweepsDelay() {
        return cases.stream().anyMatch(testCase -> testCase.sweptDelayCall != Program.NO_CALL);
    }

    public boolean hasWildcardLine() {
        return !cases.isEmpty() && cases.get(0).anyChoice.hasWildcardLine();
    }

    List<Claim> preconditionsOf(Case testCase) {
        return claims.stream()
                .filter(claim -> claim.kind() == Claim.Kind.ASSUME && testCase.hasValuesAmong(claim.selectedValues()))
                .toList();
    }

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

    public List<String> questionLines() {
        return question.isEmpty() ? List.of() : Wrap.words("  ", Output.oneLine(question));
    }

    public String fileName() {
        return String.valueOf(Path.of(name).getFileName());
    }

    /** For example {@code n=1,2 any: fork; n=3 any: mlock}. Empty if the test has neither variables nor {@code any}. */
    public String describe(List<Case> described) {
        if (!hasWildcardLine()) {
            return describeVariables(described);
        }
        // Families with the same chosen calls share one entry, as n=1 and n=2 do in "n=1,2 any: fork".
        Map<String, List<Case>> casesByChoices = new LinkedHashMap<>();
        for (List<Case> family : families(described)) {
            String choices =
                    AnyChoice.describe(family.stream().map(Case::anyChoice).toList());
            Case representative = family.get(0);
            casesByChoices.computeIfAbsent(choices, _ -> new ArrayList<>()).add(representative);
        }
        StringJoiner entries = new StringJoiner("; ");
        casesByChoices.forEach((choices, sharing) -> entries.add((describeVariables(sharing) + " " + choices).strip()));
        return entries.toString();
    }

    public static Collection<List<Case>> families(List<Case> cases) {
        Map<Map<String, String>, List<Case>> byValues = new LinkedHashMap<>();
        cases.forEach(testCase -> byValues.computeIfAbsent(testCase.valueByVariable, _ -> new ArrayList<>())
                .add(testCase));
        return byValues.values();
    }

    /** For example {@code to=33..47 n=1,15}. Empty if there is no variable. */
    public String describeVariables(List<Case> described) {
        List<String> variables = List.copyOf(cases.get(0).valueByVariable.keySet());
        return String.join(
                "; ",
                Ranges.describeAsProducts(
                        variables, described.stream().map(Case::valueByVariable).toList()));
    }
}
