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

/**
 * Collects everything that keeps the user's C files from building against pagetwin's stub headers, so that one error
 * message can list it all. {@link UnlinkedNameSearch} feeds it the output of clang, and {@link ModuleLinker} that
 * of the linker.
 */
final class MissingNames {
    /** An error about an unknown type or identifier. The group is that name. */
    private static final Pattern NAMED = Pattern.compile("error: (?:unknown type name|use of undeclared identifier"
            + "|[^']*(?:incomplete|never completed)[^']*|tentative definition has type) '(?:const )?([\\w ]+?)[ *]*'");

    private static final Pattern UNDECLARED = Pattern.compile("error: use of undeclared identifier '(\\w+)'");
    private static final Pattern MEMBER = Pattern.compile("error: no member named '(\\w+)' in '([\\w ]+)'");
    /** A warning about an undeclared function. The groups are {@code FILE:LINE} and the function's name. */
    private static final Pattern IMPLICIT =
            Pattern.compile("(.*:\\d+):\\d+: warning: call to undeclared \\w* ?function '(\\w+)'.*");

    /** Maps each missing name to the first message about it. The user can define these names in a header. */
    private final Map<String, String> names = new LinkedHashMap<>();

    /** The messages about problems that no header can fix, such as a missing member of a struct. */
    private final Set<String> unfixableLines = new LinkedHashSet<>();

    /**
     * Records a missing name.
     *
     * @param location such as {@code mteswap.c:57: }, or empty
     * @param verb what the code does with the name: "calls" or "uses"
     */
    void add(String name, String location, String verb) {
        names.putIfAbsent(
                name, location + verb + " " + name + ", which neither pagetwin's stubs nor the given files define");
    }

    void addUnfixableProblem(String line) {
        unfixableLines.add(line);
    }

    /**
     * Records and returns the undeclared identifiers that are really types. An identifier is a type if a declaration in
     * {@code text} begins with it, as with {@code foo_t} in {@code foo_t *x}.
     */
    Set<String> addTypes(List<String> diagnostics, String text) {
        Set<String> types = new LinkedHashSet<>();
        for (String line : diagnostics) {
            Matcher undeclared = UNDECLARED.matcher(line);
            if (undeclared.find() && StubLimits.isUndeclaredGlobal(line)) {
                String name = String.valueOf(undeclared.group(1));
                Pattern declaration = Pattern.compile("[;{}/]\\s*" + name + "\\s+\\**\\w");
                if (declaration.matcher(text).find()) {
                    names.putIfAbsent(name, line);
                    types.add(name);
                }
            }
        }
        return types;
    }

    /**
     * Records the missing names that the compiler's errors and warnings mention.
     *
     * @param file the user's file. Undeclared calls count only there, since the tree's headers have many undeclared
     *     calls in functions that are never used
     * @param defined the functions that the linker will find
     */
    void addDiagnostics(List<String> diagnostics, String file, Set<String> defined) {
        for (String line : diagnostics) {
            Matcher named = NAMED.matcher(line);
            Matcher implicit = IMPLICIT.matcher(line);
            if (named.find() && StubLimits.isUndeclaredGlobal(line)) {
                names.putIfAbsent(String.valueOf(named.group(1)), line);
            } else if (MEMBER.matcher(line).find()) {
                unfixableLines.add(line);
            } else if (implicit.matches() && line.startsWith(file + ":")) {
                String name = String.valueOf(implicit.group(2));
                if (!defined.contains(name)) {
                    add(name, implicit.group(1) + ": ", "calls");
                }
            }
        }
    }

    boolean isEmpty() {
        return names.isEmpty() && unfixableLines.isEmpty();
    }

    /**
     * Returns the exception that lists all the problems. It reports them as a limit of pagetwin, not as the user's bug.
     */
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
