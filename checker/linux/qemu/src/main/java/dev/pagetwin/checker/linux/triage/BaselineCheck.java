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

/**
 * Checks the lines of a baseline, the file of known bugs, for misspelt prerequisites. A line such as
 * {@code lost data with frok} would silently match no failure. See {@link Signature}.
 */
public final class BaselineCheck {
    /**
     * Matches the signatures that have prerequisites, which are group 1. The titles are those of a wrong value or leak,
     * a dead process, a paging rule, and an invariant in CamelCase. The title of a crash or of a user's test is free
     * text, in which "with" means nothing.
     */
    private static final Pattern WITH_PREREQUISITES = Pattern.compile(
            "(?:(?:lost|wrong|leaked) [^:]+?|process died|(?:\\w+ )?page not \\w+|(?:[A-Z][a-z0-9]+){2,}) with (.+)");

    private BaselineCheck() {}

    /**
     * Checks one line of a baseline.
     *
     * @return the signature, without the task and CPU that the title of a crash may have
     * @throws IllegalArgumentException if the line has a prerequisite that no program can have
     */
    public static String check(String line) {
        checkPrerequisites(line);
        return Headlines.withoutTask(line);
    }

    private static void checkPrerequisites(String line) {
        Matcher signature = WITH_PREREQUISITES.matcher(line);
        if (!signature.matches()) {
            return;
        }
        String prerequisites = String.valueOf(signature.group(1));
        List<String> known = knownPrerequisites();
        for (String prerequisite : prerequisites.split(", ")) {
            if (!known.contains(prerequisite)) {
                String similar = Suggestion.closestName(prerequisite, known);
                throw new IllegalArgumentException("found '" + Output.oneLine(prerequisite)
                        + "', expected a prerequisite such as " + (similar == null ? "fork or large-folios" : similar));
            }
        }
    }

    /** Collects the prerequisites of every call, with every named value of each argument. */
    private static List<String> knownPrerequisites() {
        Set<String> prerequisites = new TreeSet<>();
        for (CallType type : CallType.values()) {
            Call call = Call.of(type);
            prerequisites.addAll(Signature.prerequisites(call));
            for (Arg arg : type.args()) {
                prerequisites.addAll(Signature.prerequisites(call.with(arg, arg.max())));
                for (String word : arg.words()) {
                    prerequisites.addAll(Signature.prerequisites(call.with(arg, word)));
                }
            }
        }
        return List.copyOf(prerequisites);
    }
}
