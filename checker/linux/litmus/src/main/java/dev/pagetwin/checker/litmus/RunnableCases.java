package dev.pagetwin.checker.litmus;

import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import java.util.ArrayList;
import java.util.Collection;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The cases of a litmus test that one kernel or design can run. The messages in {@code skipped} are about whole
 * families, and count each as one case. Those in {@code leftOut} are about calls that {@code any} did not try.
 */
public record RunnableCases(Litmus test, List<String> skipped, List<String> leftOut) {
    /**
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
                    List.of(describeSkipped(Litmus.families(parsed.cases()).size(), reason)),
                    List.of());
        }
        return select(forPageSize, whySkipped);
    }

    public List<String> messages() {
        return Stream.concat(skipped.stream(), leftOut.stream()).toList();
    }

    public List<String> caveats() {
        List<String> caveats = new ArrayList<>();
        if (!skipped.isEmpty()) {
            caveats.add("some cases were skipped");
        }
        if (!test.partlyRunnableFamilies().isEmpty()) {
            caveats.add("any left out some calls"); // in all messages, "any" is the test's keyword
        }
        return caveats;
    }

    private static final class Family {
        @Nullable
        String firstObstacle;

        boolean cannotRunAsWritten;
        boolean hasRunnableCase;
    }

    private static RunnableCases select(Litmus wholeTest, Function<Litmus.Case, @Nullable String> whySkipped) {
        Map<Map<String, String>, Family> familyByValues = new HashMap<>();
        List<Litmus.Case> runnable = new ArrayList<>();
        for (Litmus.Case testCase : wholeTest.cases()) {
            Family family = familyByValues.computeIfAbsent(testCase.valueByVariable(), _ -> new Family());
            // If the case as written cannot run, skip its whole family. Otherwise "any" could insert an exit before the
            // unsupported call, and that case would PASS without testing anything.
            if (family.cannotRunAsWritten) {
                continue;
            }
            String obstacle = whySkipped.apply(testCase);
            if (obstacle == null) {
                runnable.add(testCase);
                family.hasRunnableCase = true;
                continue;
            }
            family.cannotRunAsWritten = testCase.anyChoice().chosenCalls().isEmpty();
            if (family.firstObstacle == null) {
                family.firstObstacle = obstacle;
            }
        }
        Litmus test = wholeTest.withRunnableCases(runnable, partlyRunnableFamilies(familyByValues));
        List<String> skipped = describeSkippedFamilies(familyByValues.values());
        List<String> leftOut = test.hasWildcardLine() ? describeLeftOut(wholeTest.cases(), runnable) : List.of();
        return new RunnableCases(test, skipped, leftOut);
    }

    private static Set<Map<String, String>> partlyRunnableFamilies(Map<Map<String, String>, Family> familyByValues) {
        Set<Map<String, String>> partlyRunnable = new HashSet<>();
        familyByValues.forEach((values, family) -> {
            if (family.hasRunnableCase && family.firstObstacle != null) {
                partlyRunnable.add(values);
            }
        });
        return partlyRunnable;
    }

    private static List<String> describeSkippedFamilies(Collection<Family> families) {
        Map<String, Integer> countByReason = new TreeMap<>();
        for (Family family : families) {
            String reason = family.firstObstacle;
            if (reason != null && !family.hasRunnableCase) {
                countByReason.merge(reason, 1, Integer::sum);
            }
        }
        return countByReason.entrySet().stream()
                .map(entry -> describeSkipped(entry.getValue(), entry.getKey()))
                .toList();
    }

    private static String describeSkipped(int cases, String reason) {
        return Phrases.count(cases, "case") + " skipped: " + reason;
    }

    private static List<String> describeLeftOut(List<Litmus.Case> allCases, List<Litmus.Case> runnable) {
        List<String> messages = new ArrayList<>();
        if (runnable.size() < allCases.size()) {
            Set<String> calls = namesOfCallsThatCannotRun(allCases, runnable);
            messages.add("any left out " + Phrases.count(allCases.size() - runnable.size(), "case")
                    + " that cannot run here" + (calls.isEmpty() ? "" : ": " + String.join(", ", calls)));
        }
        messages.add("any left out what does not apply at its line: "
                + typesNeverInserted(allCases).stream().map(CallType::text).collect(Collectors.joining(", ")));
        return messages;
    }

    private static Set<String> namesOfCallsThatCannotRun(List<Litmus.Case> allCases, List<Litmus.Case> runnable) {
        Set<Call> callsRun = insertedCalls(runnable);
        Set<CallType> typesRun = callsRun.stream().map(Call::type).collect(Collectors.toSet());
        Set<String> names = new LinkedHashSet<>();
        for (Call call : insertedCalls(allCases)) {
            if (!callsRun.contains(call)) {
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

    private static Set<Call> insertedCalls(List<Litmus.Case> cases) {
        Set<Call> calls = new LinkedHashSet<>();
        cases.forEach(testCase -> calls.addAll(testCase.anyChoice().chosenCalls()));
        return calls;
    }
}
