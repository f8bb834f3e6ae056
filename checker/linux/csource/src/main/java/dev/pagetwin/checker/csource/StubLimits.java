package dev.pagetwin.checker.csource;

import dev.pagetwin.checker.csource.wasm.SourceException;
import dev.pagetwin.checker.linux.common.csyntax.Token;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Tells a gap in our stub headers from an error in the user's C, by the compiler's first error: the rest may cascade.
 */
final class StubLimits {
    private static final Pattern ERROR = Pattern.compile("(.*):(\\d+):\\d+: (?:fatal )?error: (.*)");
    private static final Pattern MEMBER = Pattern.compile("no member named '\\w+' in '(?:struct |union )?(\\w+)'");
    private static final Pattern CALL = Pattern.compile("\\b\\w+_\\w+(?=\\s*\\()");

    /** The kernel's globals have a capital or an underscore, with few exceptions; other names are local variables. */
    private static final Pattern UNDECLARED =
            Pattern.compile("unknown type name|incomplete (definition|(element |result )?type)|never completed"
                    + "|undeclared identifier '(\\w*[A-Z_]\\w*|current|jiffies)'");

    private StubLimits() {}

    /** Whether a diagnostic is about a type or a global that nothing declares. */
    static boolean isUndeclaredGlobal(String diagnostic) {
        return UNDECLARED.matcher(diagnostic).find();
    }

    /** The diagnostics as a limit of pagetwin. */
    static SourceException limit(List<String> diagnostics) {
        List<String> lines = new ArrayList<>(diagnostics);
        lines.add("INCONCLUSIVE: pagetwin's stub headers lack what this code uses. If it builds in the kernel, this is "
                + "a limit of pagetwin, not an error in your code. Nothing was tested");
        return new SourceException(lines, /* limit= */ true);
    }

    /**
     * The failure as a limit if the stubs explain it, otherwise unchanged.
     *
     * @param file the user's file, as diagnostics name it
     * @param text the contents of that file
     * @param stubs the text of the stub header
     */
    static SourceException classify(SourceException failure, String file, String text, String stubs) {
        Set<String> known = Set.copyOf(Token.scan(stubs, /* assembly= */ false).stream()
                .map(Token::text)
                .toList());
        for (String diagnostic : failure.lines()) {
            Matcher error = ERROR.matcher(diagnostic);
            if (error.matches()) {
                Matcher member = MEMBER.matcher(diagnostic);
                int number = Integer.parseInt(String.valueOf(error.group(2)));
                boolean ours = member.find()
                        ? !Pattern.compile("\\b" + member.group(1) + "\\s*\\{|\\}[ \\t]*" + member.group(1) + ";")
                                .matcher(text)
                                .find()
                        : isUndeclaredGlobal(diagnostic)
                                || file.equals(error.group(1)) && usesUnknownMacro(text, number, known);
                return ours ? limit(List.of(diagnostic)) : failure;
            }
        }
        return failure;
    }

    /** Without its definition, a macro such as a loop header looks like a syntax error. */
    private static boolean usesUnknownMacro(String text, int number, Set<String> known) {
        String line = text.lines().skip(number - 1L).findFirst().orElse("");
        return CALL.matcher(line)
                .results()
                .map(call -> call.group())
                .anyMatch(name -> !known.contains(name)
                        && !Pattern.compile(
                                        "(?m)^(#\\s*define\\s+|(?!static " + name + ")\\w[\\w *]*[ *])" + name + "\\b")
                                .matcher(text)
                                .find());
    }
}
