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
 * Parses one line of a litmus test into a {@link Call}, for {@link CaseBuilder}. A litmus test is a file with a short
 * list of system calls. Its {@code setup} line, which has the kernel's settings, is parsed as a call too.
 *
 * <p>A line may use variables, such as {@code $n}, and each parser has one fixed value for each variable. A line may
 * also use symbolic sizes, such as {@code cont}, the number of pages in a contpte block. For example, with {@code n=2}
 * and blocks of 16 pages, the line {@code mmap len=$n*cont} gives the call {@code mmap len=32}.
 *
 * <p>A mistake is reported as {@link BadInput}, with the line and column of the wrong word.
 */
final class CallLineParser {
    /** The use of a variable, such as {@code $n}. */
    static final Pattern VARIABLE = Pattern.compile("\\$\\w*");

    private static final List<String> CALL_NAMES =
            Stream.of(CallType.values()).map(CallType::text).toList();

    /**
     * Matches {@code delay=*} and {@code fail-nth=*}. The star means that the test runs many times, each time with
     * another value of this argument. Group 1 is the name of the argument.
     */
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
            // The last argument is the command that lists the valid names.
            throw BadInput.unknown(words.get(0).place(), name, "a call", CALL_NAMES, "linux list calls");
        }
        StringBuilder text = new StringBuilder(name);
        for (LitmusWord word : words.subList(1, words.size())) {
            String argument = word.parseOrReject(() -> withComputedSize(withVariablesReplaced(word)));
            // A "*" is parsed as 1 for now. Each run sets its real value.
            text.append(" " + argument.replaceFirst(STARRED_ARGUMENT, "$1=1"));
            // Parse the text so far, and discard the result. If that fails, this word is the wrong one.
            word.parseOrReject(() -> Call.parse(text.toString()));
        }
        Call call = Call.parse(text.toString());
        // The call "observe" reports the state of pages, but by default of only three pages. The test may make
        // assertions about any page, so ask for all of them with view=each.
        boolean observesOnlySomePages = call.type() == CallType.OBSERVE && !call.has(Arg.VIEW);
        return observesOnlySomePages ? call.with(Arg.VIEW, "each") : call;
    }

    /**
     * Replaces a symbolic size in an argument with its number. For example, {@code len=2*cont} becomes {@code len=32}
     * if a contpte block has 16 pages. In {@code order=} and {@code hugetlb=}, the size becomes a folio order instead.
     */
    private String withComputedSize(String argument) {
        String prefix = argument.substring(0, argument.indexOf('=') + 1); // such as "len=", or empty without a "="
        String value = argument.substring(prefix.length());
        String computed = switch (prefix) {
            case "" -> value;
            case "order=", "hugetlb=" -> sizes.evaluateAsOrder(value);
            default -> sizes.evaluateAsPages(value);
        };
        return prefix + computed;
    }

    /** A word's text with each variable replaced by its value. Records the variables as used. */
    String withVariablesReplaced(LitmusWord word) {
        return VARIABLE.matcher(word.text()).replaceAll(found -> {
            String variable = found.group().substring(1);
            String value = valueByVariable.get(variable);
            if (value == null) {
                throw word.withTextAt(found.start(), found.group()).unexpected("a variable of a for line");
            }
            usedVariables.add(variable);
            return Sizes.bracketIfNeeded(value); // puts brackets around an expression such as cont-1
        });
    }

    /** The variables that have occurred in the lines parsed so far. */
    Set<String> usedVariables() {
        return usedVariables;
    }
}
