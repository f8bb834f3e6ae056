package dev.pagetwin.checker.csource;

import dev.pagetwin.checker.csource.wasm.SourceException;
import dev.pagetwin.checker.linux.common.csyntax.Token;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Tells whether a compiler error is the user's, or a stub limit: something that the stub headers lack, which is
 * INCONCLUSIVE. Only the first error is judged, since the others may follow from it.
 */
final class StubLimits {
    private static final Pattern ERROR = Pattern.compile("(.*):(\\d+):\\d+: (?:fatal )?error: (.*)");

    private static final Pattern MEMBER = Pattern.compile("no member named '\\w+' in '(?:struct |union )?(\\w+)'");

    /**
     * The name in a call such as {@code for_each_page(}. The name must have an underscore, which rules out keywords.
     */
    private static final Pattern CALL = Pattern.compile("\\b\\w+_\\w+(?=\\s*\\()");

    /**
     * An identifier is taken for a global if it has a capital or an underscore, or is {@code current} or
     * {@code jiffies}.
     */
    private static final Pattern UNDECLARED =
            Pattern.compile("unknown type name|incomplete (definition|(element |result )?type)|never completed"
                    + "|undeclared identifier '(\\w*[A-Z_]\\w*|current|jiffies)'");

    private StubLimits() {}

    static boolean isUndeclaredGlobal(String diagnostic) {
        return UNDECLARED.matcher(diagnostic).find();
    }

    static SourceException limitException(List<String> diagnostics) {
        List<String> lines = new ArrayList<>(diagnostics);
        lines.add("INCONCLUSIVE: pagetwin's stub headers lack what this code uses. If it builds in the kernel, this is "
                + "a limit of pagetwin, not an error in your code. Nothing was tested");
        return new SourceException(lines, /* limit= */ true);
    }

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
        String returnType = notJustStatic + "\\w[\\w *]*[ *]";
        return Pattern.compile("(?m)^(" + macro + "|" + returnType + ")" + name + "\\b")
                .matcher(text)
                .find();
    }

    /**
     * For an unknown loop macro, such as {@code for_each_page(p)}, clang reports only a syntax error, and not the name.
     */
    private static boolean callsUnknownName(String text, int lineNumber, Set<String> namesInStubs) {
        String line = text.lines().skip(lineNumber - 1L).findFirst().orElse("");
        return CALL.matcher(line)
                .results()
                .map(call -> call.group())
                .anyMatch(name -> !namesInStubs.contains(name) && !definesMacroOrFunction(text, name));
    }
}
