package dev.pagetwin.checker.litmus;

import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.BiPredicate;
import java.util.function.UnaryOperator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Parses a test's claims and {@code show} lines. A term that could never match would make a {@code forbid} pass
 * silently, so it checks that the call reports the fact, that the fact can have the value, and that the terms can hold
 * together. {@code cases} have no calls for {@code any} yet.
 */
record ClaimParser(
        Map<String, List<String>> variables,
        List<String> labels,
        Set<Integer> anyLines,
        List<Litmus.Case> cases,
        Sizes sizes) {
    /** A term: {@code CALL:FACT}, {@code CALL:!FACT}, or either with a relation and values: {@code 5:faults<=2}. */
    private static final Pattern TERM =
            Pattern.compile("(?<call>\\w+):(?<not>!)?(?<fact>[\\w.-]+)((?<relation>=|[<>]=?)(?<values>.+))?");

    Claim parse(Claim.Kind kind, List<LitmusWord> words) {
        Map<String, List<String>> selectedValues = new HashMap<>();
        List<LitmusWord> termWords = new ArrayList<>();
        for (LitmusWord word : words.subList(1, words.size())) {
            if (word.text().contains(":")) {
                termWords.add(word);
            } else {
                addSelection(word, selectedValues);
            }
        }
        if (termWords.isEmpty()) {
            throw LitmusWord.wordOrEndOfLine(words, words.size()).unexpected("CALL:FACT such as 5:tag=1");
        }

        List<Litmus.Case> selectedCases = cases.stream()
                .filter(testCase -> testCase.hasValuesAmong(selectedValues))
                .toList();
        List<Claim.Term> terms =
                termWords.stream().map(word -> parseTerm(word, selectedCases)).toList();
        LitmusWord line = LitmusWord.join(words);
        line.rejectUnless(
                selectedCases.isEmpty() || selectedCases.stream().anyMatch(testCase -> canMatch(terms, testCase)),
                "a claim that can match: no value meets all these terms on one page");
        return new Claim(line.line(), line.text(), kind, selectedValues, terms);
    }

    /** The terms of one call are about one page; results and measures have no page. */
    private static boolean canMatch(List<Claim.Term> terms, Litmus.Case testCase) {
        Map<Integer, List<Claim.Term>> groups = terms.stream().collect(Collectors.groupingBy(term -> {
            Fact.Type type = term.fact().type();
            return type == Fact.Type.RESULT || type == Fact.Type.MEASURE
                    ? Program.NO_CALL
                    : term.fact().call();
        }));
        return groups.values().stream().allMatch(group -> canHoldTogether(group, testCase));
    }

    /** Strikes out each value of a fact that no value of some fact goes with, until nothing changes. */
    private static boolean canHoldTogether(List<Claim.Term> terms, Litmus.Case testCase) {
        Set<String> candidates = candidateValues(terms, testCase);
        Map<Fact, List<String>> possible = new HashMap<>();
        for (Claim.Term term : terms) {
            for (Fact fact : term.facts()) {
                possible.computeIfAbsent(
                        fact,
                        _ -> new ArrayList<>(
                                candidates.stream().filter(fact::canBe).toList()));
            }
        }
        boolean hasChanged = true;
        while (hasChanged) {
            hasChanged = false;
            for (Claim.Term term : terms) {
                List<Claim.Term> onSameFacts = terms.stream()
                        .filter(other -> term.facts().containsAll(other.facts()))
                        .toList();
                Fact left = term.fact();
                Fact right = term.facts().getLast();
                List<String> lefts = possible.getOrDefault(left, List.of());
                List<String> rights = possible.getOrDefault(right, List.of());
                BiPredicate<String, String> fit = (leftValue, rightValue) -> onSameFacts.stream()
                        .allMatch(other -> other.holds(testCase, fact -> fact.equals(left) ? leftValue : rightValue));
                if (left.equals(right)) {
                    hasChanged |= lefts.removeIf(value -> !fit.test(value, value));
                } else {
                    hasChanged |= lefts.removeIf(value -> rights.stream().noneMatch(other -> fit.test(value, other)));
                    hasChanged |= rights.removeIf(value -> lefts.stream().noneMatch(other -> fit.test(other, value)));
                }
            }
        }
        return possible.values().stream().noneMatch(List::isEmpty);
    }

    /** If the terms have a solution, they have one among these values. Each comparison can move a number by one. */
    private static Set<String> candidateValues(List<Claim.Term> terms, Litmus.Case testCase) {
        Set<String> values = new HashSet<>(RunOutcome.SIGNALS);
        values.addAll(List.of(RunOutcome.YES, RunOutcome.NO, RunOutcome.NOTHING, "0"));
        terms.forEach(term -> values.addAll(term.valuesFor(testCase)));
        for (String number : values.stream().filter(Fact::isNumber).toList()) {
            for (int distance = -terms.size(); distance <= terms.size(); distance++) {
                values.add(Long.toString(Long.parseLong(number) + distance));
            }
        }
        return values;
    }

    private void addSelection(LitmusWord word, Map<String, List<String>> selectedValues) {
        String[] sides = word.text().split("=", 2);
        String variable = sides[0];
        List<String> declared = variables.get(variable);
        if (sides.length < 2 || declared == null || selectedValues.containsKey(variable)) {
            throw word.unexpected("CALL:FACT such as 5:tag=1, or VARIABLE=VALUES");
        }
        List<String> values = word.parseOrReject(() -> Ranges.expand(sizes.evaluateRangeEnds(sides[1])));
        List<String> chosen = new ArrayList<>();
        for (String value : values) {
            chosen.add(findDeclaredValue(word, value, declared));
        }
        selectedValues.put(variable, chosen);
    }

    /**
     * Returns a value as the {@code for} line spells it: after {@code for n in 1..16}, {@code n=cont} gives 16 with 4K
     * pages.
     */
    private String findDeclaredValue(LitmusWord word, String value, List<String> declared) {
        if (declared.contains(value)) {
            return value;
        }
        String number = word.parseOrReject(() -> sizes.evaluateAsPages(value));
        word.rejectUnless(declared.contains(number), "values among " + Ranges.text(declared));
        return number;
    }

    /** For example, {@code 5:tag,data} names two facts of call 5. */
    List<Fact> parseShow(LitmusWord word) {
        String[] sides = word.text().split(":", 2);
        word.rejectUnless(sides.length == 2, "CALL:FACT such as 5:faults or 5:order,cont");
        return Stream.of(sides[1].split(",", -1))
                .map(name -> parseFact(word, sides[0], name, cases))
                .toList();
    }

    private Claim.Term parseTerm(LitmusWord word, List<Litmus.Case> selectedCases) {
        Matcher parts = TERM.matcher(word.text());
        word.rejectUnless(parts.matches(), "CALL:FACT such as 5:tag=1, 5:!cont or 5:faults<=2");
        // These groups always match. String.valueOf only tells the nullness checker so.
        String label = String.valueOf(parts.group("call"));
        String factName = String.valueOf(parts.group("fact"));
        Fact fact = parseFact(word, label, factName, selectedCases);
        boolean negated = parts.group("not") != null;
        Claim.Relation relation = Claim.Relation.of(Objects.requireNonNullElse(parts.group("relation"), "="));
        word.rejectUnless(
                relation == Claim.Relation.EQUAL || fact.type().isNumeric(),
                "=, since " + fact.name() + " is no number");
        // A bare fact, such as 5:dirty, means 5:dirty=yes.
        String operand = Objects.requireNonNullElse(parts.group("values"), RunOutcome.YES);
        boolean isOperandAFact = operand.contains(":");
        if (isOperandAFact) {
            Fact compared = parseComparedFact(word, fact, operand, selectedCases);
            return new Claim.Term(fact, negated, relation, Map.of(), compared);
        }
        Map<Map<String, String>, List<String>> values = parseValuesByCase(word, fact, relation, operand, selectedCases);
        return new Claim.Term(fact, negated, relation, values, /* comparedFact= */ null);
    }

    /** Parses an operand once for each case, because it may contain variables. */
    private Map<Map<String, String>, List<String>> parseValuesByCase(
            LitmusWord word, Fact fact, Claim.Relation relation, String operand, List<Litmus.Case> selectedCases) {
        Map<Map<String, String>, List<String>> byCase = new HashMap<>();
        Map<String, List<String>> cacheByText = new HashMap<>(); // many cases have the same text
        for (Litmus.Case testCase : selectedCases) {
            String text = withVariablesReplaced(word, operand, testCase);
            List<String> values = cacheByText.computeIfAbsent(text, _ -> parseValues(word, fact, relation, text));
            byCase.put(testCase.valueByVariable(), values);
        }
        return byCase;
    }

    private static String withVariablesReplaced(LitmusWord word, String operand, Litmus.Case testCase) {
        return CallLineParser.VARIABLE.matcher(operand).replaceAll(found -> {
            String value = testCase.valueByVariable().get(found.group().substring(1));
            if (value == null) {
                throw word.unexpected("a variable of a for line");
            }
            return Sizes.bracketIfNeeded(value);
        });
    }

    private List<String> parseValues(LitmusWord word, Fact fact, Claim.Relation relation, String operand) {
        UnaryOperator<String> evaluateSize =
                fact.type() == Fact.Type.ORDER ? sizes::evaluateAsOrder : sizes::evaluateAsPages;
        List<String> values = word.parseOrReject(() -> Ranges.expand(Sizes.evaluateEach(operand, evaluateSize)));
        if (relation == Claim.Relation.EQUAL) {
            word.rejectUnless(
                    fact.type().allows(values), fact.name() + "=" + fact.type().expected());
        } else {
            word.rejectUnless(
                    values.size() == 1 && Fact.isNumber(values.get(0)), "one number or CALL:FACT to compare with");
        }
        return values;
    }

    private Fact parseComparedFact(LitmusWord word, Fact left, String text, List<Litmus.Case> selectedCases) {
        String[] sides = text.split(":", 2);
        Fact right = parseFact(word, sides[0], sides[1], selectedCases);
        word.rejectUnless(left.type() == right.type(), "two facts of one kind");
        // Other facts than results and measures are compared page by page, so the calls need the same type and length.
        if (left.type() == Fact.Type.MEASURE || left.type() == Fact.Type.RESULT) {
            return right;
        }
        for (Litmus.Case testCase : selectedCases) {
            Call first = testCase.program().calls().get(left.call());
            Call second = testCase.program().calls().get(right.call());
            word.rejectUnless(
                    first.type() == second.type() && first.len() == second.len(), "two calls of one type and length");
        }
        return right;
    }

    private Fact parseFact(LitmusWord word, String label, String name, List<Litmus.Case> selectedCases) {
        int call = labels.indexOf(label);
        word.rejectUnless(call >= 0, "one of the calls " + Ranges.text(labels));
        word.rejectUnless(!anyLines.contains(call), "a call other than any, such as an observe after it");
        Fact fact = new Fact(call, name);
        selectedCases.forEach(testCase -> checkReported(word, fact, testCase.program()));
        return fact;
    }

    private static void checkReported(LitmusWord word, Fact fact, Program program) {
        Call call = program.calls().get(fact.call());
        List<String> reported = RunOutcome.factNamesShownBy(call);
        boolean isKilled = reported.isEmpty(); // only a call that gets SIGKILL does not even report a result
        word.rejectUnless(!isKilled, "a call that is not killed");
        CallMeasure measure = CallMeasure.named(fact.name());
        if (measure != null) {
            measure.requireMeasurable(word, program, fact.call());
            return;
        }
        word.rejectUnless(
                reported.contains(fact.name()),
                "a fact of " + call.type().text() + ": " + String.join(", ", reported) + "; or a measure: "
                        + CallMeasure.NAMES);
        if (fact.type() == Fact.Type.RESULT) {
            checkNotRetried(word, call, program);
        }
    }

    /** With {@code fail-nth}, pagetwin repeats some calls, so they have no single result for a claim. */
    private static void checkNotRetried(LitmusWord word, Call call, Program program) {
        if (!Variant.isRetriedAfterInjectedFailure(program, call)) {
            return;
        }
        // With unchecked=yes, a kernel repeats only fork.
        boolean uncheckedWouldHelp = !Variant.isRetriedAfterInjectedFailure(program.asUnchecked(), call);
        String hint = uncheckedWouldHelp ? " (on a kernel, not with setup unchecked=yes)" : "";
        throw word.unexpected(
                "a fact of a later call: " + call.type().text() + " is repeated if fail-nth has failed it" + hint);
    }
}
