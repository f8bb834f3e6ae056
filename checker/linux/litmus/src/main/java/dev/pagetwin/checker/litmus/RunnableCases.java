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
 * <p>A test has one <em>case</em> for each combination of the values of its variables, such as {@code n=1} and
 * {@code n=2}. If the test has a line {@code any}, then {@code n=1} gives further cases: one with a fork inserted at
 * that line, one with an mlock, and so on. The case as written and these further cases are a <em>family</em>.
 *
 * @param test the test with only the runnable cases
 * @param skipped messages about the families in which nothing runs, such as "2 cases skipped: REASON"
 * @param leftOut messages that name the calls that were not tried at the {@code any} line
 */
public record RunnableCases(Litmus test, List<String> skipped, List<String> leftOut) {
    /**
     * Selects the cases that can run.
     *
     * @param pageSize in bytes
     * @param whySkipped gives the reason why a case cannot run, or null if it can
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
        Obstacles obstacles = new Obstacles();
        List<Litmus.Case> runnable = new ArrayList<>();
        for (Litmus.Case testCase : wholeTest.cases()) {
            if (obstacles.rulesOutFamilyOf(testCase)) {
                continue;
            }
            String reason = whySkipped.apply(testCase);
            if (reason == null) {
                runnable.add(testCase);
            } else {
                obstacles.add(testCase, reason);
            }
        }
        Litmus test = wholeTest.withRunnableCases(runnable, obstacles.affectedFamilies());
        List<String> skipped = describeSkippedFamilies(obstacles.reasonsOfFamiliesWithout(runnable));
        List<String> leftOut = test.hasWildcardLine() ? describeLeftOut(wholeTest.cases(), runnable) : List.of();
        return new RunnableCases(test, skipped, leftOut);
    }

    /** Remembers why cases cannot run. A family is identified by the values of its variables. */
    private static final class Obstacles {
        private final Map<Map<String, String>, String> firstReasonByFamily = new HashMap<>();
        private final Set<Map<String, String>> familiesRuledOut = new HashSet<>();

        void add(Litmus.Case testCase, String reason) {
            firstReasonByFamily.putIfAbsent(testCase.valueByVariable(), reason);
            // The case as written comes first. If it cannot run, skip its whole family. Otherwise "any" could insert
            // an exit before the unsupported call, and that case would PASS without testing anything.
            boolean isAsWritten = testCase.anyChoice().chosenCalls().isEmpty();
            if (isAsWritten) {
                familiesRuledOut.add(testCase.valueByVariable());
            }
        }

        boolean rulesOutFamilyOf(Litmus.Case testCase) {
            return familiesRuledOut.contains(testCase.valueByVariable());
        }

        /** The families in which at least one case cannot run. */
        Set<Map<String, String>> affectedFamilies() {
            return firstReasonByFamily.keySet();
        }

        /** One reason for each family that has no runnable case at all. */
        Collection<String> reasonsOfFamiliesWithout(List<Litmus.Case> runnable) {
            Map<Map<String, String>, String> reasons = new HashMap<>(firstReasonByFamily);
            runnable.forEach(testCase -> reasons.remove(testCase.valueByVariable()));
            return reasons.values();
        }
    }

    /** One message for each distinct reason, with the number of families that are skipped for that reason. */
    private static List<String> describeSkippedFamilies(Collection<String> reasonOfEachFamily) {
        Set<String> sortedReasons = new TreeSet<>(reasonOfEachFamily);
        return sortedReasons.stream()
                .map(reason -> describeSkipped(Collections.frequency(reasonOfEachFamily, reason), reason))
                .toList();
    }

    /** All messages about the cases that do not run. */
    public List<String> messages() {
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

    /** Up to two messages about the calls that were not tried at the {@code any} line. */
    private static List<String> describeLeftOut(List<Litmus.Case> allCases, List<Litmus.Case> runnable) {
        List<String> messages = new ArrayList<>();
        if (runnable.size() < allCases.size()) {
            Set<String> calls = namesOfCallsThatCannotRun(allCases, runnable);
            messages.add(
                    "any left out " + Phrases.count(allCases.size() - runnable.size(), "case") + " that cannot run here"
                            + (calls.isEmpty() ? "" : ": " + String.join(", ", calls)));
        }
        messages.add("any left out what does not apply at its line: "
                + typesNeverInserted(allCases).stream().map(CallType::text).collect(Collectors.joining(", ")));
        return messages;
    }

    /** Names the calls that some case inserts, but no runnable case. */
    private static Set<String> namesOfCallsThatCannotRun(List<Litmus.Case> allCases, List<Litmus.Case> runnable) {
        Set<Call> callsRun = insertedCalls(runnable);
        Set<CallType> typesRun = callsRun.stream().map(Call::type).collect(Collectors.toSet());
        Set<String> names = new LinkedHashSet<>();
        for (Call call : insertedCalls(allCases)) {
            if (!callsRun.contains(call)) {
                // If other calls of the type have run, name the arguments too. Otherwise the type is enough.
                boolean needsArguments = typesRun.contains(call.type());
                names.add(needsArguments ? AnyChoice.text(call) : call.type().text());
            }
        }
        return names;
    }

    /** The types of call that {@code any} can insert in general, but that do not apply in the state at its line. */
    private static Set<CallType> typesNeverInserted(List<Litmus.Case> allCases) {
        Set<CallType> types = EnumSet.allOf(CallType.class);
        types.removeAll(AnyCalls.TYPES_NEVER_TRIED);
        insertedCalls(allCases).forEach(call -> types.remove(call.type()));
        return types;
    }

    /** The calls that these cases insert at the {@code any} line. */
    private static Set<Call> insertedCalls(List<Litmus.Case> cases) {
        Set<Call> calls = new LinkedHashSet<>();
        cases.forEach(testCase -> calls.addAll(testCase.anyChoice().chosenCalls()));
        return calls;
    }
}
