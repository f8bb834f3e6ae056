package dev.pagetwin.checker.litmus;

import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.UnaryOperator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Parses the assertions ({@link Claim}s) of a litmus test, and its {@code show} lines, which name values to print.
 *
 * <p>A litmus test is a file with a short list of system calls. It has one <em>case</em>, a concrete program, for each
 * combination of values of its variables. A {@link Fact} is something that a call reports: {@code 5:tag} is the tag
 * that call 5 reads. A <em>measure</em> is a fact that is a cost or a counter, such as {@code 5:faults}.
 *
 * <p>The claim {@code forbid n=1..3 5:tag=0} says that call 5 never reads tag 0 if the variable {@code n} is 1 to 3.
 * The word {@code n=1..3} selects cases. The word {@code 5:tag=0} is a <em>term</em>.
 *
 * <p>A term that could never match would make a {@code forbid} pass silently. So the parser checks that the call
 * reports the fact, and that the fact can have the value. Each text that is passed to {@code rejectUnless} or
 * {@code unexpected} completes the message "found WORD, expected ...".
 *
 * @param variables the values of each variable
 * @param labels the name of each call, by default its number
 * @param anyLines the indexes of the lines {@code any}, which stand for arbitrary calls
 * @param cases the test's cases, before calls are chosen for {@code any}
 * @param sizes computes symbolic sizes such as {@code 2*cont}, where {@code cont} is the pages in a contpte block
 */
record ClaimParser(
        Map<String, List<String>> variables,
        List<String> labels,
        Set<Integer> anyLines,
        List<Litmus.Case> cases,
        Sizes sizes) {
    /**
     * A term: {@code CALL:FACT}, {@code CALL:!FACT}, or either with a relation and values, as in {@code 5:faults<=2}.
     * As the name of a fact, {@code cont} is not a size, but the contiguous bit of a PTE.
     */
    private static final Pattern TERM =
            Pattern.compile("(?<call>\\w+):(?<not>!)?(?<fact>[\\w.-]+)((?<relation>=|[<>]=?)(?<values>.+))?");

    /** Parses the words of a line, the first of which names its kind. Throws {@link BadInput} at the first mistake. */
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
        // A claim needs at least one term. The error is reported at the end of the line.
        LitmusWord.wordOrEndOfLine(words, words.size()).rejectUnless(!termWords.isEmpty(), "CALL:FACT such as 5:tag=1");

        List<Litmus.Case> selectedCases = cases.stream()
                .filter(testCase -> testCase.hasValuesAmong(selectedValues))
                .toList();
        List<Claim.Term> terms =
                termWords.stream().map(word -> parseTerm(word, selectedCases)).toList();
        LitmusWord line = LitmusWord.join(words);
        return new Claim(line.line(), line.text(), kind, selectedValues, terms);
    }

    /** Parses a word such as {@code n=1..3}, which restricts the claim to some values of a variable. */
    private void addSelection(LitmusWord word, Map<String, List<String>> selectedValues) {
        String[] sides = word.text().split("=", 2);
        String variable = sides[0];
        List<String> declared = variables.get(variable);
        if (sides.length < 2 || declared == null || selectedValues.containsKey(variable)) {
            throw word.unexpected("CALL:FACT such as 5:tag=1, or VARIABLE=VALUES");
        }
        List<String> chosen = new ArrayList<>();
        for (String value : word.withErrorsHere(() -> Ranges.expand(sizes.withNumericRanges(sides[1])))) {
            // The value must be spelled as in the variable's "for" line. The range of "for n in 1..cont" was expanded
            // to plain numbers. So for "n=cont" to match, cont has to be converted to a number too.
            String spelling =
                    declared.contains(value) ? value : word.withErrorsHere(() -> sizes.evaluateAsPages(value));
            word.rejectUnless(declared.contains(spelling), "values among " + Ranges.text(declared));
            chosen.add(spelling);
        }
        selectedValues.put(variable, chosen);
    }

    /**
     * Parses a word of a {@code show} line. For example, {@code 5:tag,data} names two facts of call 5. Throws
     * {@link BadInput} at a mistake.
     */
    List<Fact> parseShow(LitmusWord word) {
        String[] sides = word.text().split(":", 2);
        word.rejectUnless(sides.length == 2, "CALL:FACT such as 5:faults or 5:order,cont");
        return Stream.of(sides[1].split(",", -1))
                .map(name -> parseFact(word, sides[0], name, cases))
                .toList();
    }

    /** Parses a term. Its values may contain variables, so they are computed for each selected case. */
    private Claim.Term parseTerm(LitmusWord word, List<Litmus.Case> selectedCases) {
        Matcher parts = TERM.matcher(word.text());
        word.rejectUnless(parts.matches(), "CALL:FACT such as 5:tag=1, 5:!cont or 5:faults<=2");
        Fact fact = parseFact(
                word, String.valueOf(parts.group("call")), String.valueOf(parts.group("fact")), selectedCases);
        boolean negated = parts.group("not") != null;
        Claim.Relation relation = Claim.Relation.of(Objects.requireNonNullElse(parts.group("relation"), "="));
        word.rejectUnless(
                relation == Claim.Relation.EQUAL || fact.type().isNumeric(),
                "=, since " + fact.name() + " is no number");
        // A bare fact, such as 5:cont, means 5:cont=yes.
        String operand = Objects.requireNonNullElse(parts.group("values"), RunOutcome.YES);
        boolean isOperandAFact = operand.contains(":"); // as in 5:tag=3:tag
        if (isOperandAFact) {
            return new Claim.Term(
                    fact,
                    negated,
                    relation,
                    /* valuesByVariables= */ Map.of(),
                    parseComparedFact(word, fact, operand, selectedCases));
        }
        // Many cases have the same operand after their variables are replaced. This cache parses each text only once.
        Map<String, List<String>> valuesByText = new HashMap<>();
        // The term's values in each case. A case is identified by the values of its variables.
        Map<Map<String, String>, List<String>> byCase = new HashMap<>();
        for (Litmus.Case testCase : selectedCases) {
            String text = withVariablesReplaced(word, operand, testCase);
            List<String> values = valuesByText.computeIfAbsent(text, absent -> parseValues(word, fact, relation, text));
            byCase.put(testCase.valueByVariable(), values);
        }
        return new Claim.Term(fact, negated, relation, byCase, /* comparedFact= */ null);
    }

    private static String withVariablesReplaced(LitmusWord word, String operand, Litmus.Case testCase) {
        return CallLineParser.VARIABLE.matcher(operand).replaceAll(found -> {
            String value = testCase.valueByVariable().get(found.group().substring(1));
            if (value == null) {
                throw word.unexpected("a variable of a for line");
            }
            return Sizes.asOperand(value);
        });
    }

    /** Parses the right side of a term, such as {@code 1,3..5} or {@code cont}, and checks that it suits the fact. */
    private List<String> parseValues(LitmusWord word, Fact fact, Claim.Relation relation, String operand) {
        // Turn sizes such as cont into numbers (a folio order or a count of pages), and then expand the ranges.
        UnaryOperator<String> evaluateSize =
                fact.type() == Fact.Type.ORDER ? sizes::evaluateAsOrder : sizes::evaluateAsPages;
        List<String> values = word.withErrorsHere(() -> Ranges.expand(Sizes.mapValues(operand, evaluateSize)));
        if (relation == Claim.Relation.EQUAL) {
            word.rejectUnless(
                    fact.type().allows(values), fact.name() + "=" + fact.type().expected());
        } else {
            word.rejectUnless(
                    values.size() == 1 && Fact.isNumber(values.get(0)), "one number or CALL:FACT to compare with");
        }
        return values;
    }

    /** Parses the right side of a term that compares two facts, such as {@code 5:tag=3:tag}. */
    private Fact parseComparedFact(LitmusWord word, Fact left, String text, List<Litmus.Case> selectedCases) {
        String[] sides = text.split(":", 2);
        Fact right = parseFact(word, sides[0], sides[1], selectedCases);
        word.rejectUnless(left.type() == right.type(), "two facts of one kind");
        // A call has a single result, and a single value of each measure. Other facts have a value for each page. They
        // are compared page by page, so the two calls must have the same type and length.
        boolean perPage = left.type() != Fact.Type.MEASURE && left.type() != Fact.Type.RESULT;
        for (Litmus.Case testCase : selectedCases) {
            Call first = testCase.program().calls().get(left.call());
            Call second = testCase.program().calls().get(right.call());
            word.rejectUnless(
                    !perPage || (first.type() == second.type() && first.len() == second.len()),
                    "two calls of one type and length");
        }
        return right;
    }

    /** Finds the call with this label, and checks that it reports the named fact in each of the cases. */
    private Fact parseFact(LitmusWord word, String label, String name, List<Litmus.Case> selectedCases) {
        int call = labels.indexOf(label);
        word.rejectUnless(call >= 0, "one of the calls " + Ranges.text(labels));
        word.rejectUnless(!anyLines.contains(call), "a call other than any, such as an observe after it");
        Fact fact = new Fact(call, name);
        selectedCases.forEach(testCase -> checkReported(word, fact, testCase.program()));
        return fact;
    }

    /** Throws {@link BadInput} unless the fact's call reports that fact in this program. */
    private static void checkReported(LitmusWord word, Fact fact, Program program) {
        Call call = program.calls().get(fact.call());
        // Every call reports at least its result, unless it gets SIGKILL.
        List<String> reported = RunOutcome.factNamesShownBy(call);
        word.rejectUnless(!reported.isEmpty(), "a call that is not killed");
        CallMeasure measure = CallMeasure.named(fact.name());
        if (measure != null) {
            measure.requireMeasurable(word, program, fact.call());
            return;
        }
        word.rejectUnless(
                reported.contains(fact.name()),
                "a fact of " + call.type().text() + ": " + String.join(", ", reported) + "; or a measure: "
                        + CallMeasure.NAMES);
        // The argument fail-nth makes an allocation of the call fail. Some calls are then repeated, and so have no
        // single result to check.
        if (fact.type() == Fact.Type.RESULT && Variant.isRetriedAfterInjectedFailure(program, call)) {
            // On a kernel, the setting unchecked=yes prevents the repetition of most calls. If it would here, say so.
            String onKernels = Variant.isRetriedAfterInjectedFailure(program.asUnchecked(), call)
                    ? ""
                    : " (on a kernel, not with setup unchecked=yes)";
            throw word.unexpected("a fact of a later call: " + call.type().text()
                    + " is repeated if fail-nth has failed it" + onKernels);
        }
    }
}
