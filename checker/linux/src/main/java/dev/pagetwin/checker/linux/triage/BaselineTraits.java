package dev.pagetwin.checker.linux.triage;

import dev.pagetwin.checker.common.result.Output;
import dev.pagetwin.checker.common.text.Suggestion;
import dev.pagetwin.checker.linux.oracle.Headlines;
import dev.pagetwin.checker.linux.oracle.finding.Signature;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Finds misspelt traits in a baseline. An entry with such a trait would never cover a failure. */
public final class BaselineTraits {
    /**
     * A {@link Signature} with traits: a wrong value, a leak, a death or an invariant. The title of a crash or of a
     * user's test is free text, in which "with" means nothing.
     */
    private static final Pattern WITH_TRAITS = Pattern.compile(
            "(?:(?:lost|wrong|leaked) [^:]+?|process died|(?:\\w+ )?page not \\w+|(?:[A-Z][a-z0-9]+){2,}) with (.+?)(?: with .+=.*)?");

    private BaselineTraits() {}

    /**
     * Checks one line of a baseline.
     *
     * @return the signature, without the task and CPU that the title of a crash may have
     * @throws IllegalArgumentException if the line has a trait that no program can have
     */
    public static String check(String line) {
        checkTraits(line);
        return Headlines.withoutTask(line);
    }

    private static void checkTraits(String line) {
        Matcher signature = WITH_TRAITS.matcher(line);
        if (!signature.matches()) {
            return;
        }
        String traits = String.valueOf(signature.group(1));
        List<String> known = knownTraits();
        if (isKnobAssignment(traits, known)) {
            return;
        }
        for (String trait : traits.split(", ")) {
            if (!known.contains(trait)) {
                String similar = Suggestion.of(trait, known);
                throw new IllegalArgumentException("found '" + Output.oneLine(trait) + "', expected a trait such as "
                        + (similar == null ? "fork or large-folios" : similar));
            }
        }
    }

    /** Returns whether a text starts with NAME=VALUE for a knob of a series, unlike a trait such as {@code prot=ro}. */
    private static boolean isKnobAssignment(String text, List<String> knownTraits) {
        String name = text.substring(0, text.indexOf('=') + 1);
        return name.matches("\\S+=") && knownTraits.stream().noneMatch(trait -> trait.startsWith(name));
    }

    /** Collects the traits of every call, with every named value of each argument. */
    private static List<String> knownTraits() {
        Set<String> traits = new TreeSet<>();
        for (CallType type : CallType.values()) {
            Call call = Call.of(type);
            traits.addAll(Signature.traits(call));
            for (Arg arg : type.args()) {
                traits.addAll(Signature.traits(call.with(arg, arg.max())));
                for (String word : arg.words()) {
                    traits.addAll(Signature.traits(call.with(arg, word)));
                }
            }
        }
        return List.copyOf(traits);
    }
}
