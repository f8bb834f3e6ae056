package dev.pagetwin.checker.linux.litmus;

import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.linux.observe.Answer;
import dev.pagetwin.spec.syscall.Call;
import dev.pagetwin.spec.syscall.Program;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Parses the claims of a litmus test. A term that could never match would make a claim pass, so facts and values are checked.
 *
 * @param variables the values of each variable
 * @param labels the name of each call
 */
record ClaimParser(Map<String, List<String>> variables, List<String> labels, List<Litmus.Case> cases) {
    private static final Pattern TERM = Pattern.compile("(?<call>\\w+):(?<not>!)?(?<fact>[\\w-]+)(=(?<values>.+))?");

    /** Parses the words of a line, the first of which names its kind. Throws {@link BadInput} at the first mistake. */
    Claim parse(Claim.Kind kind, List<LitmusWord> words) {
        Map<String, List<String>> limits = new HashMap<>();
        List<LitmusWord> termWords = new ArrayList<>();
        for (LitmusWord word : words.subList(1, words.size())) {
            if (word.text().contains(":")) {
                termWords.add(word);
            } else {
                addLimit(word, limits);
            }
        }
        LitmusWord.at(words, words.size()).expect(!termWords.isEmpty(), "CALL:FACT such as 5:tag=1");

        List<Litmus.Case> covered =
                cases.stream().filter(testCase -> testCase.isWithin(limits)).toList();
        List<Claim.Term> terms =
                termWords.stream().map(word -> term(word, covered)).toList();
        LitmusWord line = LitmusWord.join(words);
        return new Claim(line.line(), line.text(), kind, limits, terms);
    }

    private void addLimit(LitmusWord word, Map<String, List<String>> limits) {
        String[] sides = word.text().split("=", 2);
        String variable = sides[0];
        List<String> declared = variables.get(variable);
        if (sides.length < 2 || declared == null || limits.containsKey(variable)) {
            throw word.unexpected("CALL:FACT such as 5:tag=1, or VARIABLE=VALUES");
        }
        List<String> chosen = word.parse(() -> Ranges.expand(sides[1]));
        word.expect(declared.containsAll(chosen), "values among " + Ranges.text(declared));
        limits.put(variable, chosen);
    }

    private Claim.Term term(LitmusWord word, List<Litmus.Case> covered) {
        Matcher parts = TERM.matcher(word.text());
        word.expect(parts.matches(), "CALL:FACT such as 5:tag=1 or 5:!cont");
        int call = labels.indexOf(String.valueOf(parts.group("call")));
        word.expect(call >= 0, "one of the calls " + Ranges.text(labels));
        Fact fact = new Fact(call, String.valueOf(parts.group("fact")));
        covered.forEach(testCase -> checkShown(word, fact, testCase.program()));

        String list = Objects.requireNonNullElse(parts.group("values"), Answer.YES);
        List<String> values = word.parse(() -> Ranges.expand(list));
        word.expect(fact.type().allows(values), fact.name() + "=" + fact.type().expected());
        return new Claim.Term(fact, parts.group("not") != null, values);
    }

    private static void checkShown(LitmusWord word, Fact fact, Program program) {
        Call call = program.calls().get(fact.call());
        List<String> shown = Answer.names(call);
        word.expect(!shown.isEmpty(), "a call that is not killed");
        word.expect(shown.contains(fact.name()), "a fact of " + call.type().text() + ": " + String.join(", ", shown));
        if (fact.type() == Fact.Type.RESULT && Variant.repeats(program, call)) {
            throw word.unexpected("setup unchecked=yes: otherwise a call that fail-nth has failed is repeated");
        }
    }
}
