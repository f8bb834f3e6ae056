package dev.pagetwin.checker.litmus;

import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Expands each line {@code any N} to every sequence of up to N calls from {@link AnyCalls}, depth first. Lines are
 * counted from 0, and only those with a call or {@code any} count.
 */
final class AnyExpander {
    /** A call that does nothing, and keeps the place of an {@code any} line while the other lines are checked. */
    static final CallType PLACEHOLDER = CallType.SLEEP;

    private static final int MAX_CASES = 1_000_000;

    record AnyLine(LitmusWord word, int maxCalls) {}

    private final Litmus.Case caseInFile;

    private final Map<Integer, AnyLine> anyLines;
    /** This expander's equal share of {@link #MAX_CASES}. */
    private final int maxCases;

    private final AnyCalls anyCalls;
    private final List<Litmus.Case> cases = new ArrayList<>();

    private AnyExpander(Litmus.Case caseInFile, Map<Integer, AnyLine> anyLines, int maxCases) {
        this.caseInFile = caseInFile;
        this.anyLines = anyLines;
        this.maxCases = maxCases;
        this.anyCalls = new AnyCalls(caseInFile.program());
    }

    /** @throws BadInput if there are too many choices */
    static List<Litmus.Case> expand(List<Litmus.Case> casesInFile, Map<Integer, AnyLine> anyLines) {
        List<Litmus.Case> expanded = new ArrayList<>();
        for (Litmus.Case testCase : casesInFile) {
            AnyExpander expander = new AnyExpander(testCase, anyLines, MAX_CASES / casesInFile.size());
            expander.continueWithNextLine(PartialCase.empty(testCase));
            expanded.addAll(expander.cases);
        }
        // Remove duplicates, which arise because adjacent any lines can produce the same program in several ways.
        Set<Object> keys = new HashSet<>();
        expanded.removeIf(testCase -> !keys.add(testCase.key()));
        expanded.sort(Comparator.comparingInt(
                testCase -> testCase.anyChoice().chosenCalls().size()));
        return expanded;
    }

    private void continueWithNextLine(PartialCase start) {
        List<Call> callByLine = caseInFile.program().calls();
        PartialCase partial = start;
        for (int line = start.lineStarts().size(); line < callByLine.size(); line++) {
            partial = partial.withNextLineStarted();
            AnyLine anyLine = anyLines.get(line);
            if (anyLine != null) {
                branchAtAnyLine(partial, anyLine.word, anyLine.maxCalls);
                return;
            }
            partial = partial.withCallFromFile(callByLine.get(line));
        }
        Litmus.Case finished = partial.finish(anyLines.keySet());
        if (finished != null) {
            cases.add(finished);
        }
    }

    private void branchAtAnyLine(PartialCase partial, LitmusWord word, int maxCalls) {
        // The first choice is to add no further call.
        continueWithNextLine(partial);
        if (maxCalls == 0) {
            return;
        }
        List<Call> calls = anyCalls.candidatesDefinedIn(partial.memory());
        double estimatedNewCases = Math.pow(calls.size(), maxCalls);
        // Later any lines multiply the cases. They may have fewer calls to choose from, so allow a wide margin.
        int laterCalls = anyLines.values().stream()
                .filter(later -> later.word.line() > word.line())
                .mapToInt(AnyLine::maxCalls)
                .sum();
        boolean isFarTooMany = Math.pow(calls.size(), maxCalls + laterCalls) > 10.0 * maxCases;
        if (isFarTooMany || cases.size() + estimatedNewCases > maxCases) {
            throw word.unexpected("at most " + Phrases.count(MAX_CASES, "case") + " in all; "
                    + Phrases.count(calls.size(), "call") + " are defined here");
        }
        for (Call call : calls) {
            PartialCase longer = partial.withChosenCall(call);
            if (longer != null) {
                branchAtAnyLine(longer, word, maxCalls - 1);
            }
        }
    }
}
