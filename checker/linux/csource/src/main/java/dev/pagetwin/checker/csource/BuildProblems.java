package dev.pagetwin.checker.csource;

import dev.pagetwin.checker.csource.wasm.SourceException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Collects the reasons why the user's C files do not build against the stubs, for one error message. */
final class BuildProblems {
    /**
     * The group is the quoted name, without {@code const} and asterisks: {@code 'const struct foo *'} gives
     * {@code struct foo}.
     */
    private static final Pattern UNKNOWN_NAME = Pattern.compile("error: (?:unknown type name"
            + "|use of undeclared identifier"
            + "|[^']*(?:incomplete|never completed)[^']*"
            + "|tentative definition has type) '(?:const )?([\\w ]+?)[ *]*'");

    private static final Pattern UNDECLARED_IDENTIFIER =
            Pattern.compile("error: use of undeclared identifier '(\\w+)'");
    private static final Pattern MISSING_MEMBER = Pattern.compile("error: no member named '(\\w+)' in '([\\w ]+)'");
    private static final Pattern UNDECLARED_CALL =
            Pattern.compile("(.*:\\d+):\\d+: warning: call to undeclared \\w* ?function '(\\w+)'.*");

    /** The first message about each missing name. The user can define these in a header. */
    private final Map<String, String> names = new LinkedHashMap<>();

    private final Set<String> unfixableLines = new LinkedHashSet<>();

    /** {@code location} is such as {@code mteswap.c:57: }, or empty. {@code verb} is "calls" or "uses". */
    void addMissingName(String name, String location, String verb) {
        names.putIfAbsent(
                name, location + verb + " " + name + ", which neither pagetwin's stubs nor the given files define");
    }

    void addOtherProblem(String line) {
        unfixableLines.add(line);
    }

    /** An undeclared identifier is taken for a type if a declaration begins with it, as in {@code foo_t *x}. */
    Set<String> addTypes(List<String> diagnostics, String source) {
        Set<String> types = new LinkedHashSet<>();
        for (String line : diagnostics) {
            Matcher undeclared = UNDECLARED_IDENTIFIER.matcher(line);
            if (undeclared.find() && StubLimits.isUndeclaredGlobal(line)) {
                String name = String.valueOf(undeclared.group(1));
                // The end of a statement, a brace or the end of a comment; then the name, any asterisks, and a
                // variable.
                Pattern declaration = Pattern.compile("[;{}/]\\s*" + name + "\\s+\\**\\w");
                if (declaration.matcher(source).find()) {
                    names.putIfAbsent(name, line);
                    types.add(name);
                }
            }
        }
        return types;
    }

    /** An undeclared call counts only in the user's {@code file}: the tree's headers have many, in unused functions. */
    void addDiagnostics(List<String> diagnostics, String file, Set<String> defined) {
        for (String line : diagnostics) {
            Matcher unknownName = UNKNOWN_NAME.matcher(line);
            Matcher undeclaredCall = UNDECLARED_CALL.matcher(line);
            // Only a type or a global can be missing from the stubs, so skip names that look like local variables.
            if (unknownName.find() && StubLimits.isUndeclaredGlobal(line)) {
                names.putIfAbsent(String.valueOf(unknownName.group(1)), line);
            } else if (MISSING_MEMBER.matcher(line).find()) {
                unfixableLines.add(line);
            } else if (undeclaredCall.matches() && line.startsWith(file + ":")) {
                String name = String.valueOf(undeclaredCall.group(2));
                if (!defined.contains(name)) {
                    addMissingName(name, /* location= */ undeclaredCall.group(1) + ": ", "calls");
                }
            }
        }
    }

    boolean isEmpty() {
        return names.isEmpty() && unfixableLines.isEmpty();
    }

    /** Reports the problems as a limit of pagetwin, not as the user's bug. */
    SourceException toException() {
        List<String> lines = new ArrayList<>(names.values());
        lines.addAll(unfixableLines);
        if (!names.isEmpty()) {
            lines.add(
                    "missing: " + String.join(", ", names.keySet())
                            + ". Add their C file to --source, or define them in a header of your own and pass it with --include FILE");
        }
        return StubLimits.limitException(lines);
    }
}
