package dev.pagetwin.checker.csource;

import dev.pagetwin.checker.csource.wasm.SourceException;
import dev.pagetwin.checker.linux.common.csyntax.Token;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Decides who is to blame for a compiler error in the user's kernel C file: the user, or pagetwin.
 *
 * <p>pagetwin compiles the file against small stub headers, in place of the kernel's. If the stubs lack something that
 * the file uses, the error is a <em>stub limit</em>: the verdict is then INCONCLUSIVE. Only the first error is judged,
 * since the others may follow from it. These errors count as stub limits:
 *
 * <ul>
 *   <li>a missing member of a struct that the user's file does not define;
 *   <li>an undeclared type or global;
 *   <li>any error in a line that calls a function or macro that neither the stubs nor the file define.
 * </ul>
 */
final class StubLimits {
    /** A line of clang's output. The groups are the file, the line number and the message. */
    private static final Pattern ERROR = Pattern.compile("(.*):(\\d+):\\d+: (?:fatal )?error: (.*)");

    /** An error about a missing member. The group is the name of the struct or union. */
    private static final Pattern MEMBER = Pattern.compile("no member named '\\w+' in '(?:struct |union )?(\\w+)'");

    /**
     * The name in a call such as {@code for_each_page(}. The name must have an underscore, which rules out keywords.
     */
    private static final Pattern CALL = Pattern.compile("\\b\\w+_\\w+(?=\\s*\\()");

    /**
     * An error about an undeclared type or global. An identifier counts as a global if it has a capital letter or an
     * underscore, or is {@code current} or {@code jiffies}. Any other identifier is taken for a local variable.
     */
    private static final Pattern UNDECLARED =
            Pattern.compile("unknown type name|incomplete (definition|(element |result )?type)|never completed"
                    + "|undeclared identifier '(\\w*[A-Z_]\\w*|current|jiffies)'");

    private StubLimits() {}

    /** Whether a diagnostic is about a type or a global that nothing declares. */
    static boolean isUndeclaredGlobal(String diagnostic) {
        return UNDECLARED.matcher(diagnostic).find();
    }

    /** Returns an exception that reports these diagnostics as a stub limit. */
    static SourceException limitException(List<String> diagnostics) {
        List<String> lines = new ArrayList<>(diagnostics);
        lines.add("INCONCLUSIVE: pagetwin's stub headers lack what this code uses. If it builds in the kernel, this is "
                + "a limit of pagetwin, not an error in your code. Nothing was tested");
        return new SourceException(lines, /* limit= */ true);
    }

    /**
     * Returns the failure marked as a stub limit if the stubs are to blame. Otherwise returns it unchanged.
     *
     * @param file the user's file, as diagnostics name it
     * @param text the contents of that file
     * @param stubs the text of the stub header
     */
    static SourceException markIfStubLimit(SourceException failure, String file, String text, String stubs) {
        Set<String> namesInStubs = Set.copyOf(Token.scan(stubs, /* assembly= */ false).stream()
                .map(Token::text)
                .toList());
        for (String diagnostic : failure.lines()) {
            Matcher error = ERROR.matcher(diagnostic);
            if (error.matches()) {
                Matcher member = MEMBER.matcher(diagnostic);
                int lineNumber = Integer.parseInt(String.valueOf(error.group(2)));
                boolean isStubLimit;
                if (member.find()) {
                    isStubLimit = !definesStruct(text, String.valueOf(member.group(1)));
                } else {
                    boolean inUsersFile = file.equals(error.group(1));
                    isStubLimit = isUndeclaredGlobal(diagnostic)
                            || (inUsersFile && callsUnknownName(text, lineNumber, namesInStubs));
                }
                return isStubLimit ? limitException(List.of(diagnostic)) : failure;
            }
        }
        return failure;
    }

    /** Whether the text has <code>name {</code>, as in a struct, or <code>} name;</code>, as in a typedef. */
    private static boolean definesStruct(String text, String name) {
        return Pattern.compile("\\b" + name + "\\s*\\{|\\}[ \\t]*" + name + ";")
                .matcher(text)
                .find();
    }

    /** Whether a line of the text starts like {@code #define name} or like {@code static int *name}. */
    private static boolean definesMacroOrFunction(String text, String name) {
        String macro = "#\\s*define\\s+";
        // "static" alone is not a return type: "static DEFINE_MUTEX(lock)" calls a macro, and does not define it.
        String notJustStatic = "(?!static " + name + ")";
        String returnType = notJustStatic + "\\w[\\w *]*[ *]"; // words, spaces and asterisks
        return Pattern.compile("(?m)^(" + macro + "|" + returnType + ")" + name + "\\b")
                .matcher(text)
                .find();
    }

    /**
     * Whether a line calls a name that neither the stubs nor the file define. The name may be a loop macro, as in
     * <code>for_each_page(p) {</code>. clang then reports only a syntax error, and not the missing name.
     */
    private static boolean callsUnknownName(String text, int lineNumber, Set<String> namesInStubs) {
        String line = text.lines().skip(lineNumber - 1L).findFirst().orElse("");
        return CALL.matcher(line)
                .results()
                .map(call -> call.group())
                .anyMatch(name -> !namesInStubs.contains(name) && !definesMacroOrFunction(text, name));
    }
}
