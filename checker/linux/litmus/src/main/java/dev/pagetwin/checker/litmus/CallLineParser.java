package dev.pagetwin.checker.litmus;

import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Parses a litmus test's call or {@code setup} line, for one value of each variable. With {@code n=2} and contpte
 * blocks of 16 pages, {@code mmap len=$n*cont} gives {@code mmap len=32}.
 */
final class CallLineParser {
    static final Pattern VARIABLE = Pattern.compile("\\$\\w*");

    private static final List<String> CALL_NAMES =
            Stream.of(CallType.values()).map(CallType::text).toList();

    /** A star means that the test runs once for each value of the argument. */
    private static final String STARRED_ARGUMENT = "^(delay|fail-nth)=\\*$";

    private final Map<String, String> valueByVariable;
    private final Sizes sizes;
    private final Set<String> usedVariables = new HashSet<>();

    CallLineParser(Map<String, String> valueByVariable, Sizes sizes) {
        this.valueByVariable = valueByVariable;
        this.sizes = sizes;
    }

    /** Parses a call word by word, so that an error message can point to the wrong word. */
    Call parseCall(List<LitmusWord> words) {
        String name = withVariablesReplaced(words.get(0));
        if (!CALL_NAMES.contains(name)) {
            throw BadInput.unknown(words.get(0).place(), name, "a call", CALL_NAMES, "linux list calls");
        }
        StringBuilder text = new StringBuilder(name);
        for (LitmusWord word : words.subList(1, words.size())) {
            String argument = word.parseOrReject(() -> withComputedSize(withVariablesReplaced(word)));
            // A "*" is parsed as 1. Each run sets its real value.
            text.append(" " + argument.replaceFirst(STARRED_ARGUMENT, "$1=1"));
            // If the text so far does not parse, this word is the wrong one.
            word.parseOrReject(() -> Call.parse(text.toString()));
        }
        Call call = Call.parse(text.toString());
        // "observe" reports only three pages by default, but a claim may be about any.
        boolean observesOnlySomePages = call.type() == CallType.OBSERVE && !call.has(Arg.VIEW);
        return observesOnlySomePages ? call.with(Arg.VIEW, "each") : call;
    }

    /**
     * In {@code order=} and {@code hugetlb=}, a symbolic size becomes a folio order, and elsewhere a number of pages.
     */
    private String withComputedSize(String argument) {
        String prefix = argument.substring(0, argument.indexOf('=') + 1);
        String value = argument.substring(prefix.length());
        String computed = switch (prefix) {
            case "" -> value;
            case "order=", "hugetlb=" -> sizes.evaluateAsOrder(value);
            default -> sizes.evaluateAsPages(value);
        };
        return prefix + computed;
    }

    String withVariablesReplaced(LitmusWord word) {
        return VARIABLE.matcher(word.text()).replaceAll(found -> {
            String variable = found.group().substring(1);
            String value = valueByVariable.get(variable);
            if (value == null) {
                throw word.withTextAt(found.start(), found.group()).unexpected("a variable of a for line");
            }
            usedVariables.add(variable);
            return Sizes.bracketIfNeeded(value);
        });
    }

    Set<String> usedVariables() {
        return usedVariables;
    }
}
