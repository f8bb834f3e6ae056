package dev.pagetwin.checker.litmus;

import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The cases of a litmus test that one kernel or design can run, with sentences that tell the user about the others.
 *
 * <p>There are two ways not to run. A case as the user wrote it is <em>skipped</em>. A case that only an {@code any}
 * line has produced is <em>left out</em>, while the rest of its family (the cases with the same values of the
 * variables) still runs.
 *
 * @param test the test with only the runnable cases
 * @param skipped a statement for each reason why cases that the user has written are skipped
 * @param leftOut statements on the calls that {@code any} (a line that stands for every possible call) did not try
 */
public record RunnableCases(Litmus test, List<String> skipped, List<String> leftOut) {
    /**
     * Selects the cases for a page size in bytes. {@code whySkipped} gives the reason why a case cannot run, or null if
     * it can.
     */
    public static RunnableCases of(Litmus parsed, int pageSize, Function<Litmus.Case, @Nullable String> whySkipped) {
        Litmus forPageSize;
        try {
            forPageSize = parsed.forPageSize(pageSize);
        } catch (BadInput mistake) {
            String reason = "with " + pageSize / 1024 + " KB pages, " + mistake.getMessage();
            return new RunnableCases(
                    parsed.withCases(List.of()),
                    List.of(describeSkipped(parsed.cases().size(), reason)),
                    List.of());
        }
        return select(forPageSize, whySkipped);
    }

    private static RunnableCases select(Litmus wholeTest, Function<Litmus.Case, @Nullable String> whySkipped) {
        List<Litmus.Case> runnable = new ArrayList<>();
        // A family is identified by the values of its variables.
        Map<Map<String, String>, String> reasonByFamily = new HashMap<>();
        Set<Map<String, String>> skippedAsWritten = new HashSet<>();
        for (Litmus.Case testCase : wholeTest.cases()) {
            // If the program as the user wrote it is skipped, skip its whole family. Otherwise, "any" could insert an
            // exit before the unsupported call. That case would run and PASS without testing anything.
            if (skippedAsWritten.contains(testCase.valueByVariable())) {
                continue;
            }
            String reason = whySkipped.apply(testCase);
            if (reason == null) {
                runnable.add(testCase);
                continue;
            }
            reasonByFamily.putIfAbsent(testCase.valueByVariable(), reason);
            boolean isAsWritten = testCase.anyChoice().chosenCalls().isEmpty();
            if (isAsWritten) {
                skippedAsWritten.add(testCase.valueByVariable());
            }
        }
        Litmus test = wholeTest.withRunnableCases(runnable, reasonByFamily.keySet());
        // A family counts as skipped only if none of its cases runs.
        runnable.forEach(testCase -> reasonByFamily.remove(testCase.valueByVariable()));
        List<String> skipped = describeSkippedFamilies(reasonByFamily.values());
        return new RunnableCases(
                test, skipped, test.hasAnyLine() ? describeLeftOut(wholeTest.cases(), runnable) : List.of());
    }

    /** One statement for each distinct reason, with the number of families that it stops. */
    private static List<String> describeSkippedFamilies(Collection<String> reasonOfEachFamily) {
        Set<String> sortedReasons = new TreeSet<>(reasonOfEachFamily);
        return sortedReasons.stream()
                .map(reason -> describeSkipped(Collections.frequency(reasonOfEachFamily, reason), reason))
                .toList();
    }

    /** All statements on what does not run. */
    public List<String> statements() {
        return Stream.concat(skipped.stream(), leftOut.stream()).toList();
    }

    /** What the last line of a run says about the cases that do not run. */
    public List<String> caveats() {
        List<String> caveats = new ArrayList<>();
        if (!skipped.isEmpty()) {
            caveats.add("some cases were skipped");
        }
        if (!test.partlyRunnableFamilies().isEmpty()) {
            caveats.add("any left out some calls");
        }
        return caveats;
    }

    private static String describeSkipped(int cases, String reason) {
        return Phrases.count(cases, "case") + " skipped: " + reason;
    }

    /**
     * Names the calls that {@code any} did not try: the calls that this kernel or design cannot run, and the calls that
     * do not apply in the state at the {@code any} line.
     */
    private static List<String> describeLeftOut(List<Litmus.Case> allCases, List<Litmus.Case> runnable) {
        Set<Call> callsRun = chosenCalls(runnable);
        Set<CallType> typesRun = callsRun.stream().map(Call::type).collect(Collectors.toSet());
        Set<CallType> typesNeverChosen = EnumSet.allOf(CallType.class);
        typesNeverChosen.removeAll(AnyCalls.TYPES_NEVER_TRIED);
        Set<String> callsThatCannotRun = new LinkedHashSet<>();
        for (Call call : chosenCalls(allCases)) {
            typesNeverChosen.remove(call.type());
            if (!callsRun.contains(call)) {
                // If other calls of the type have run, name the arguments too. Otherwise the type is enough.
                callsThatCannotRun.add(
                        typesRun.contains(call.type())
                                ? AnyChoice.text(call)
                                : call.type().text());
            }
        }
        List<String> statements = new ArrayList<>();
        if (runnable.size() < allCases.size()) {
            statements.add(
                    "any left out " + Phrases.count(allCases.size() - runnable.size(), "case") + " that cannot run here"
                            + (callsThatCannotRun.isEmpty() ? "" : ": " + String.join(", ", callsThatCannotRun)));
        }
        statements.add("any left out what does not apply at its line: "
                + typesNeverChosen.stream().map(CallType::text).collect(Collectors.joining(", ")));
        return statements;
    }

    private static Set<Call> chosenCalls(List<Litmus.Case> cases) {
        Set<Call> calls = new LinkedHashSet<>();
        cases.forEach(testCase -> calls.addAll(testCase.anyChoice().chosenCalls()));
        return calls;
    }
}
