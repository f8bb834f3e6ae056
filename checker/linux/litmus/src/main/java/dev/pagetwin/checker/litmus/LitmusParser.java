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
 * Parses one litmus test; use a new parser for each text. It builds every case, so that a mistake in any shows before a
 * kernel is built.
 */
final class LitmusParser {
    /** A kernel can be given 4095 calls, but {@code delay=*} needs room for calls of pagetwin's own. */
    private static final int MAX_CALLS = 2048;

    private record ClaimLine(Claim.Kind kind, List<LitmusWord> words) {}

    private final String name;
    private final Sizes sizes;

    private final LitmusVariables variables;

    /** The name of each call: its label, or else its number. */
    private final List<String> labels = new ArrayList<>();

    private final List<List<LitmusWord>> callLines = new ArrayList<>();
    private final List<ClaimLine> claimLines = new ArrayList<>();
    private final List<LitmusWord> showWords = new ArrayList<>();
    private final Map<Integer, AnyExpander.AnyLine> anyLines = new HashMap<>();

    private List<LitmusWord> setupLine = List.of();

    LitmusParser(String name, Sizes sizes) {
        this.sizes = sizes;
        this.name = name;
        this.variables = new LitmusVariables(sizes);
    }

    Litmus parse(String text) {
        List<String> lines = text.lines().toList();
        for (int i = 0; i < lines.size(); i++) {
            List<LitmusWord> words = LitmusWord.split(name, i + 1, lines.get(i));
            if (!words.isEmpty()) {
                addLine(words);
            }
        }
        LitmusWord endOfFile = new LitmusWord(name, lines.size() + 1, /* column= */ 1, "the end of the file");
        endOfFile.rejectUnless(callLines.size() > anyLines.size(), "a call such as mmap");

        List<Litmus.Case> cases = buildCases();
        ClaimParser claimParser = new ClaimParser(variables.valuesByName(), labels, anyLines.keySet(), cases, sizes);
        List<Claim> claims = claimLines.stream()
                .map(line -> claimParser.parse(line.kind, line.words))
                .toList();
        List<Fact> shown = showWords.stream()
                .flatMap(word -> claimParser.parseShow(word).stream())
                .toList();
        List<Litmus.Case> casesWithFacts = cases.stream()
                .map(testCase -> withFactsToReport(testCase, shown, claims))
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

    private List<String> callTexts() {
        List<String> texts = new ArrayList<>();
        callLines.forEach(words -> texts.add(LitmusWord.join(words).text()));
        anyLines.forEach((index, line) -> texts.set(index, line.word().text()));
        return texts;
    }

    private static Litmus.Case withFactsToReport(Litmus.Case testCase, List<Fact> shown, List<Claim> claims) {
        List<Fact> claimed = claims.stream()
                .filter(claim -> claim.appliesTo(testCase))
                .flatMap(claim -> claim.facts().stream())
                .toList();
        return testCase.withFacts(NamedFacts.of(testCase.program(), shown, claimed));
    }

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
            requireSecondWord(words, "CALL:FACT such as 5:faults");
            showWords.addAll(words.subList(1, words.size()));
        } else if (first.text().equals("for")) {
            variables.declare(words);
        } else if (first.text().equals(CallType.SETUP.text())) {
            if (!setupLine.isEmpty() || !callLines.isEmpty()) {
                throw first.mistake("setup must come once, before the calls");
            }
            setupLine = words;
        } else {
            addCall(words);
        }
    }

    private static void requireSecondWord(List<LitmusWord> words, String expected) {
        if (words.size() < 2) {
            throw LitmusWord.wordOrEndOfLine(words, 1).unexpected(expected);
        }
    }

    private void addCall(List<LitmusWord> words) {
        LitmusWord first = words.get(0);
        // The user may have passed a counterexample by mistake, whose header starts with "cex".
        boolean isCexHeader = first.text().equals("cex");
        first.rejectUnless(!isCexHeader, "calls with no header; pagetwin replay runs a counterexample");
        boolean labelled = first.text().matches("\\d+|\\w+:");
        String label = labelled ? first.text().replace(":", "") : Integer.toString(callLines.size() + 1);
        if (labels.contains(label)) {
            throw first.mistake("a second call is named " + label + "; give it another name, as in a: read");
        }
        if (labelled) {
            requireSecondWord(words, "a call such as mmap");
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
        LitmusWord placeholder = new LitmusWord(name, line.line(), line.column(), AnyExpander.PLACEHOLDER.text());
        callLines.add(List.of(placeholder));
    }

    private List<Litmus.Case> buildCases() {
        List<Litmus.Case> cases = new ArrayList<>();
        Set<String> used = new HashSet<>();
        for (Map<String, String> combination : variables.combinations()) {
            CaseBuilder builder = new CaseBuilder(setupLine, callLines, combination, sizes, anyLines.keySet());
            cases.add(builder.build());
            used.addAll(builder.usedVariables());
        }
        variables.rejectUnused(used);
        return cases;
    }

    /** The variables of a test's {@code for} lines, and every combination of their values. */
    private static final class LitmusVariables {
        /** The index of the values among the words of {@code for NAME in VALUES}. */
        private static final int FIRST_VALUE_WORD = 3;

        private final Sizes sizes;

        private final Map<String, List<String>> valuesByName = new LinkedHashMap<>();
        private final List<LitmusWord> declarations = new ArrayList<>();

        private List<Map<String, String>> combinations = List.of(Map.of());

        LitmusVariables(Sizes sizes) {
            this.sizes = sizes;
        }

        void declare(List<LitmusWord> words) {
            LitmusWord variable = LitmusWord.wordOrEndOfLine(words, 1);
            variable.rejectUnless(
                    variable.text().matches("[A-Za-z]\\w*") && !valuesByName.containsKey(variable.text()),
                    "a new name, as in for n in 1..4");
            LitmusWord in = LitmusWord.wordOrEndOfLine(words, 2);
            in.rejectUnless(in.text().equals("in"), "in");

            LitmusWord valueList = words.size() > FIRST_VALUE_WORD
                    ? LitmusWord.join(words.subList(FIRST_VALUE_WORD, words.size()))
                    : LitmusWord.wordOrEndOfLine(words, FIRST_VALUE_WORD);
            String compactList = valueList.text().replace(", ", ",");
            // Expand ranges such as 1..4 or 1..cont. A single size such as cont stays symbolic.
            List<String> expanded = valueList.parseOrReject(() -> Ranges.expand(sizes.evaluateRangeEnds(compactList)));
            List<String> values = expanded.stream().distinct().toList();
            valueList.rejectUnless(
                    (long) combinations.size() * values.size() <= Litmus.MAX_CASES,
                    "at most " + Phrases.count(Litmus.MAX_CASES, "case") + " in all");
            valuesByName.put(variable.text(), values);
            declarations.add(variable);
            multiplyCombinations(variable.text(), values);
        }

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

        Map<String, List<String>> valuesByName() {
            return valuesByName;
        }

        List<Map<String, String>> combinations() {
            return combinations;
        }

        void rejectUnused(Set<String> used) {
            for (LitmusWord variable : declarations) {
                variable.rejectUnless(
                        used.contains(variable.text()), "a variable that a call uses, as $" + variable.text());
            }
        }
    }
}
