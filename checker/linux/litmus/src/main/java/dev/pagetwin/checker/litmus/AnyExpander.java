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
 * Expands the {@code any} lines of a litmus test for {@link LitmusParser}. A litmus test is a file with a short list of
 * system calls. Its line {@code any N} stands for every sequence of up to N calls from {@link AnyCalls}. Each sequence
 * gives one concrete program, which is called a <em>case</em> of the test.
 *
 * <p>For example, {@code mmap; any 1; read} gives the cases {@code mmap; read} and {@code mmap; fork; read} and
 * {@code mmap; mlock; read}, among others.
 *
 * <p>The expansion is a depth-first search, which grows a {@link PartialCase} line by line and branches at each
 * {@code any}. Lines are counted from 0, and only lines with a call or with {@code any} count.
 */
final class AnyExpander {
    /** A call that does nothing, and keeps the place of an {@code any} line while the other lines are checked. */
    static final CallType PLACEHOLDER = CallType.SLEEP;

    private static final int MAX_CASES = 1_000_000;

    /** A line {@code any N}. {@code word} has the line's text and position, and {@code maxCalls} is N. */
    record AnyLine(LitmusWord word, int maxCalls) {}

    /** The case before its expansion, with a {@link #PLACEHOLDER} for each {@code any} line. */
    private final Litmus.Case caseInFile;

    private final Map<Integer, AnyLine> anyLines;
    /** The most cases that this expander may produce. {@link #MAX_CASES} is divided equally among the expanders. */
    private final int maxCases;

    private final AnyCalls anyCalls;
    private final List<Litmus.Case> cases = new ArrayList<>();

    private AnyExpander(Litmus.Case caseInFile, Map<Integer, AnyLine> anyLines, int maxCases) {
        this.caseInFile = caseInFile;
        this.anyLines = anyLines;
        this.maxCases = maxCases;
        this.anyCalls = new AnyCalls(caseInFile.program());
    }

    /**
     * Expands the {@code any} lines in each of the given cases. The result is sorted by the number of chosen calls.
     *
     * @param casesInFile the cases before the expansion: one for each combination of values of the test's variables
     * @param anyLines the {@code any} lines, by their line index
     * @throws BadInput if there are too many choices
     */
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

    /** Adds the file's next lines to a partial case, and collects every finished case that results. */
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

    /**
     * Continues a partial case with every sequence of 0 to {@code maxCalls} candidates.
     *
     * @param word the {@code any} line, for an error message
     */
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
