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
 * The cases of a litmus test that one kernel or design can run, with messages that tell the user about the other cases.
 *
 * <p>A test has one <em>case</em> for each combination of the values of its variables. The test may also have a line
 * {@code any}, which stands for every possible call. Each case as the user wrote it then gives further cases, with
 * calls inserted at that line. The case as written and these further cases are a <em>family</em>.
 *
 * <p>If the case as written cannot run, its whole family is <em>skipped</em>. If a case with inserted calls cannot run,
 * only that case is <em>left out</em>.
 *
 * @param test the test with only the runnable cases
 * @param skipped a message for each reason why families are skipped
 * @param leftOut messages that name the calls that were not tried at the {@code any} line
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
        // The key of a family is a map from each variable to its value.
        Map<Map<String, String>, String> reasonByFamily = new HashMap<>();
        Set<Map<String, String>> skippedAsWritten = new HashSet<>();
        for (Litmus.Case testCase : wholeTest.cases()) {
            // The case as written comes first in its family. If it cannot run, skip the rest of the family too.
            // Otherwise, "any" could insert an exit before the unsupported call, and that case would PASS without
            // testing anything.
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

    /** One message for each distinct reason, with the number of families that are skipped for that reason. */
    private static List<String> describeSkippedFamilies(Collection<String> reasonOfEachFamily) {
        Set<String> sortedReasons = new TreeSet<>(reasonOfEachFamily);
        return sortedReasons.stream()
                .map(reason -> describeSkipped(Collections.frequency(reasonOfEachFamily, reason), reason))
                .toList();
    }

    /** All messages about the cases that do not run. */
    public List<String> statements() {
        return Stream.concat(skipped.stream(), leftOut.stream()).toList();
    }

    /** Short phrases about the cases that do not run, for the last line of the command's output. */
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
     * Returns up to two messages about the calls that were not tried at the {@code any} line. The first names the calls
     * that this kernel or design cannot run. The second names the types of call that no case has inserted, because they
     * do not apply in the state at that line.
     */
    private static List<String> describeLeftOut(List<Litmus.Case> allCases, List<Litmus.Case> runnable) {
        Set<Call> callsRun = chosenCalls(runnable);
        Set<CallType> typesRun = callsRun.stream().map(Call::type).collect(Collectors.toSet());
        // Start with all types that "any" can insert. The loop removes the types that some case has inserted.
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

    /** The calls that these cases insert at the {@code any} line. */
    private static Set<Call> chosenCalls(List<Litmus.Case> cases) {
        Set<Call> calls = new LinkedHashSet<>();
        cases.forEach(testCase -> calls.addAll(testCase.anyChoice().chosenCalls()));
        return calls;
    }
}
