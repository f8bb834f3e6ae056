package dev.pagetwin.checker.litmus;

import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.litmus.syscall.CallType;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Parses the text of one litmus test, a short program of system calls with assertions, into a {@link Litmus}. Use a new
 * parser for each text.
 *
 * <ol>
 *   <li>The lines are classified by their first word. A line declares a variable ({@code for n in 1..4}), chooses the
 *       kernel's settings ({@code setup}), makes a call, asserts something ({@code require 5:tag=1}), or names
 *       something to print ({@code show 5:faults}). An assertion is called a <em>claim</em>. Something that a call
 *       reports, such as {@code 5:tag}, the tag that call 5 reads, is a <em>fact</em>.
 *   <li>A {@link CaseBuilder} builds one <em>case</em>, a concrete program, for each combination of the variables'
 *       values. So every mistake shows at once, before any kernel is built.
 *   <li>{@link ClaimParser} parses the claims and the {@code show} lines, and checks that they fit the cases.
 *   <li>{@link AnyExpander} replaces each line {@code any N} with every sequence of up to N calls.
 * </ol>
 *
 * <p>Each text that is passed to {@code rejectUnless} completes the error message "found WORD, expected ...".
 */
final class LitmusParser {
    /**
     * The most calls in a test. A program on a real kernel may have twice as many. The spare half is for the calls that
     * pagetwin adds when it tries each timing of a race ({@code delay=*}).
     */
    private static final int MAX_CALLS = 2048;

    /** The index of the values among the words of {@code for NAME in VALUES}. */
    private static final int FIRST_VALUE_WORD = 3;

    private record ClaimLine(Claim.Kind kind, List<LitmusWord> words) {}

    /** The name of the test's file. */
    private final String name;
    /** Computes symbolic sizes for one page size. An example is {@code 2*cont}, the pages in two contpte blocks. */
    private final Sizes sizes;

    /** The values of each variable. */
    private final Map<String, List<String>> variables = new LinkedHashMap<>();
    /** The name of each variable in its {@code for} line, for the error about an unused variable. */
    private final List<LitmusWord> variableWords = new ArrayList<>();
    /** The name of each call: its label, or else its number. */
    private final List<String> labels = new ArrayList<>();

    private final List<List<LitmusWord>> callLines = new ArrayList<>();
    private final List<ClaimLine> claimLines = new ArrayList<>();
    /** The words of all {@code show} lines, without the keyword. */
    private final List<LitmusWord> showWords = new ArrayList<>();
    /** The {@code any} lines, by their index in {@link #callLines}. */
    private final Map<Integer, AnyExpander.AnyLine> anyLines = new HashMap<>();

    private List<LitmusWord> setupLine = List.of();

    /** Every combination of values of the variables so far. It starts as one combination, which has no variables. */
    private List<Map<String, String>> combinations = List.of(Map.of());

    LitmusParser(String name, Sizes sizes) {
        this.sizes = sizes;
        this.name = name;
    }

    Litmus parse(String text) {
        List<String> lines = text.lines().toList();
        for (int i = 0; i < lines.size(); i++) {
            List<LitmusWord> words = LitmusWord.split(name, i + 1, lines.get(i));
            if (!words.isEmpty()) {
                addLine(words);
            }
        }
        // A test needs at least one call that is not "any". The error is reported at the end of the file.
        LitmusWord endOfFile = new LitmusWord(name, lines.size() + 1, /* column= */ 1, "the end of the file");
        endOfFile.rejectUnless(callLines.size() > anyLines.size(), "a call such as mmap");

        List<Litmus.Case> cases = buildCases();
        ClaimParser claimParser = new ClaimParser(variables, labels, anyLines.keySet(), cases, sizes);
        List<Claim> claims = claimLines.stream()
                .map(line -> claimParser.parse(line.kind, line.words))
                .toList();
        List<Fact> shown = showWords.stream()
                .flatMap(word -> claimParser.parseShow(word).stream())
                .toList();
        // Tell each case which facts it must report: the facts of show lines, and the facts that its claims mention.
        List<Litmus.Case> casesWithFacts = cases.stream()
                .map(testCase ->
                        testCase.withFacts(NamedFacts.of(testCase.program(), shown, claimedFacts(testCase, claims))))
                .toList();
        return new Litmus(
                name,
                text,
                sizes.pageSize(),
                question(lines),
                labels,
                callTexts(),
                anyLines.isEmpty() ? casesWithFacts : AnyExpander.expand(casesWithFacts, anyLines),
                claims,
                /* partlyRunnableFamilies= */ Set.of());
    }

    /** The text of each call line. An {@code any} line appears as it was written, and not as its placeholder call. */
    private List<String> callTexts() {
        List<String> texts = new ArrayList<>();
        callLines.forEach(words -> texts.add(LitmusWord.join(words).text()));
        anyLines.forEach((index, line) -> texts.set(index, line.word().text()));
        return texts;
    }

    /** The facts, such as {@code 5:tag}, that are mentioned by the claims which apply to a case. */
    private static List<Fact> claimedFacts(Litmus.Case testCase, List<Claim> claims) {
        return claims.stream()
                .filter(claim -> claim.appliesTo(testCase))
                .flatMap(claim -> claim.facts().stream())
                .toList();
    }

    /** The question that the test asks, which is the first paragraph of the comment at the top of the file. */
    private static String question(List<String> lines) {
        return lines.stream()
                .takeWhile(line -> line.startsWith("#"))
                .map(line -> line.substring(1).strip())
                .takeWhile(line -> !line.isEmpty())
                .collect(Collectors.joining(" "));
    }

    private void addLine(List<LitmusWord> words) {
        LitmusWord first = words.get(0);
        Claim.Kind claimKind = Claim.Kind.named(first.text());
        if (claimKind != null) {
            claimLines.add(new ClaimLine(claimKind, words));
        } else if (first.text().equals("show")) {
            LitmusWord.wordOrEndOfLine(words, 1).rejectUnless(words.size() > 1, "CALL:FACT such as 5:faults");
            showWords.addAll(words.subList(1, words.size()));
        } else if (first.text().equals("for")) {
            addVariable(words);
        } else if (first.text().equals(CallType.SETUP.text())) {
            if (!setupLine.isEmpty() || !callLines.isEmpty()) {
                throw first.mistake("setup must come once, before the calls");
            }
            setupLine = words;
        } else {
            addCall(words);
        }
    }

    /** Adds a call. A label such as {@code 5} or {@code a:} may come before it. */
    private void addCall(List<LitmusWord> words) {
        LitmusWord first = words.get(0);
        // A counterexample file starts with "cex". The user has probably passed the wrong file.
        first.rejectUnless(!first.text().equals("cex"), "calls with no header; pagetwin replay runs a counterexample");
        boolean labelled = first.text().matches("\\d+|\\w+:");
        String label = labelled ? first.text().replace(":", "") : Integer.toString(callLines.size() + 1);
        if (labels.contains(label)) {
            throw first.mistake("a second call is named " + label + "; give it another name, as in a: read");
        }
        if (labelled) {
            LitmusWord.wordOrEndOfLine(words, 1).rejectUnless(words.size() > 1, "a call such as mmap");
        }
        first.rejectUnless(callLines.size() < MAX_CALLS, "at most " + Phrases.count(MAX_CALLS, "call"));
        labels.add(label);
        List<LitmusWord> call = labelled ? words.subList(1, words.size()) : words;
        if (call.get(0).text().equals("any")) {
            addAny(LitmusWord.join(call));
        } else {
            callLines.add(call);
        }
    }

    private void addAny(LitmusWord line) {
        line.rejectUnless(line.text().matches("any( [1-9])?"), "any alone, or with a number of calls as in any 2");
        int maxCalls =
                line.text().equals("any") ? 1 : Integer.parseInt(line.text().substring("any ".length()));
        anyLines.put(callLines.size(), new AnyExpander.AnyLine(line, maxCalls));
        // A call that does nothing holds the line's place until AnyExpander replaces it.
        callLines.add(List.of(line.withTextAt(/* offset= */ 0, AnyExpander.PLACEHOLDER.text())));
    }

    /** Adds a line {@code for NAME in VALUES}. */
    private void addVariable(List<LitmusWord> words) {
        LitmusWord variable = LitmusWord.wordOrEndOfLine(words, 1);
        variable.rejectUnless(
                variable.text().matches("[A-Za-z]\\w*") && !variables.containsKey(variable.text()),
                "a new name, as in for n in 1..4");
        LitmusWord in = LitmusWord.wordOrEndOfLine(words, 2);
        in.rejectUnless(in.text().equals("in"), "in");

        // The rest of the line has the values. If they are missing, the error below points to the end of the line.
        LitmusWord valueList = words.size() > FIRST_VALUE_WORD
                ? LitmusWord.join(words.subList(FIRST_VALUE_WORD, words.size()))
                : LitmusWord.wordOrEndOfLine(words, FIRST_VALUE_WORD);
        String compactList = valueList.text().replace(", ", ",");
        // Turn symbolic sizes into numbers, and ranges such as 1..4 into their values.
        List<String> expanded = valueList.withErrorsHere(() -> Ranges.expand(sizes.withNumericRanges(compactList)));
        List<String> values = expanded.stream().distinct().toList();
        valueList.rejectUnless(
                (long) combinations.size() * values.size() <= Litmus.MAX_CASES,
                "at most " + Phrases.count(Litmus.MAX_CASES, "case") + " in all");
        variables.put(variable.text(), values);
        variableWords.add(variable);
        multiplyCombinations(variable.text(), values);
    }

    /** Extends each combination so far with each value of a new variable. */
    private void multiplyCombinations(String variable, List<String> values) {
        List<Map<String, String>> product = new ArrayList<>();
        for (Map<String, String> earlier : combinations) {
            for (String value : values) {
                Map<String, String> combination = new LinkedHashMap<>(earlier);
                combination.put(variable, value);
                product.add(combination);
            }
        }
        combinations = product;
    }

    private List<Litmus.Case> buildCases() {
        List<Litmus.Case> cases = new ArrayList<>();
        Set<String> used = new HashSet<>();
        for (Map<String, String> combination : combinations) {
            CaseBuilder builder = new CaseBuilder(setupLine, callLines, combination, sizes, anyLines.keySet());
            cases.add(builder.build());
            used.addAll(builder.usedVariables());
        }
        for (LitmusWord variable : variableWords) {
            variable.rejectUnless(
                    used.contains(variable.text()), "a variable that a call uses, as $" + variable.text());
        }
        return cases;
    }
}
