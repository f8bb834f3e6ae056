package dev.pagetwin.checker.csource.text;

import dev.pagetwin.checker.linux.common.csyntax.Lexer;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * A function or variable of a {@link CFile}, as found by a scan of the file's lines. The scan relies on the kernel's
 * style, where the braces of a function are in the first column. Unlike a parser, it still works after a syntax error.
 *
 * @param firstLine the index of its first line
 * @param lastLine the index of its last line
 * @param head the signature of a function, or the whole text of a variable, without comments
 */
record ScannedDefinition(int firstLine, int lastLine, String head, String name, boolean isFunction) {
    /** Matches a name before a parenthesis. The first match in a signature is the function's name. */
    private static final Pattern FUNCTION = Pattern.compile("(\\w+)\\s*\\(");

    /**
     * A variable that a macro defines, such as {@code static DEFINE_XARRAY(mte_pages);}. The group is the variable's
     * name. It is taken to be the macro's last argument that is a single word.
     */
    private static final Pattern VARIABLE_FROM_MACRO =
            Pattern.compile("^(?:static\\s+)?\\w+\\(\\s*(?:.*,\\s*)?(\\w+)\\s*[,)].*", Pattern.DOTALL);

    /** A plain variable, such as {@code int counts[4] = ...;}. The group is its name. */
    private static final Pattern VARIABLE =
            Pattern.compile("(\\w+)\\s*(?:\\[[^\\]]*\\]\\s*)*(?:=.*)?;\\s*$", Pattern.DOTALL);

    /** Matches a definition that starts with {@code static}, or with a macro call such as {@code DEFINE_MUTEX(}. */
    private static final Pattern STATIC_OR_MACRO = Pattern.compile("(?s)\\s*(static\\b|\\w+\\().*");

    /** Finds the definitions in the lines of a file. */
    static List<ScannedDefinition> scan(List<String> lines) {
        List<ScannedDefinition> found = new ArrayList<>();
        // The first line of the definition that is being read.
        int start = 0;
        for (int i = 0; i < lines.size(); i++) {
            String line = lines.get(i);
            if (line.equals("{")) {
                // The body of a function. Its head is the lines from start to this brace. Skip to its end.
                int end = i;
                while (end < lines.size() - 1 && !lines.get(end).startsWith("}")) {
                    end++;
                }
                addFunction(found, lines, start, /* braceLine= */ i, end);
                i = end;
                start = end + 1;
            } else if (line.isBlank() || line.startsWith("#") || line.endsWith("*/")) {
                // A blank line, a directive or the end of a comment: the next definition starts after it.
                start = i + 1;
            } else if (opensType(line)) {
                // Types are not recorded, so skip to the closing brace.
                while (i < lines.size() - 1 && !lines.get(i).startsWith("}")) {
                    i++;
                }
                start = i + 1;
            } else if (endsVariable(lines, i)) {
                addVariable(found, lines, start, i);
                start = i + 1;
            }
        }
        return found;
    }

    /** Whether a line opens the body of a struct, union or enum. */
    private static boolean opensType(String line) {
        boolean isIndented = line.startsWith("\t") || line.startsWith(" ");
        return !isIndented && line.endsWith("{") && !line.contains("=");
    }

    /**
     * Whether a line ends the definition of a variable. Usually such a line ends in a semicolon. But a macro call may
     * lack the semicolon, so a closing parenthesis counts too, if a blank line follows.
     */
    private static boolean endsVariable(List<String> lines, int index) {
        String line = lines.get(index);
        boolean nextIsBlank = index + 1 < lines.size() && lines.get(index + 1).isBlank();
        return line.endsWith(";") || (line.endsWith(")") && nextIsBlank);
    }

    /** Adds a function whose body opens at {@code braceLine}, if its signature has a name. */
    private static void addFunction(
            List<ScannedDefinition> found, List<String> lines, int firstLine, int braceLine, int lastLine) {
        String signature = withoutComments(lines.subList(firstLine, braceLine));
        String name = functionName(signature);
        if (name != null) {
            found.add(new ScannedDefinition(firstLine, lastLine, signature, name, /* isFunction= */ true));
        }
    }

    /** Adds a variable, if these lines define one. */
    private static void addVariable(List<ScannedDefinition> found, List<String> lines, int firstLine, int lastLine) {
        String text = withoutComments(lines.subList(firstLine, lastLine + 1));
        String name = variableName(text);
        if (name != null) {
            found.add(new ScannedDefinition(firstLine, lastLine, text, name, /* isFunction= */ false));
        }
    }

    private static @Nullable String functionName(String signature) {
        Matcher function = FUNCTION.matcher(signature);
        return function.find() ? function.group(1) : null;
    }

    private static @Nullable String variableName(String definition) {
        Matcher macro = VARIABLE_FROM_MACRO.matcher(definition);
        if (macro.matches()) {
            return macro.group(1);
        }
        Matcher variable = VARIABLE.matcher(definition);
        // Text with a parenthesis is taken for a function prototype, and not for a variable.
        return !definition.contains("(") && variable.find() ? variable.group(1) : null;
    }

    /** Joins the lines, and replaces their comments with spaces. */
    static String withoutComments(List<String> lines) {
        return Lexer.blank(String.join("\n", lines), Lexer.Kind.COMMENT);
    }

    /** Whether this is a variable that other files can see. A variable that a macro defines does not count. */
    boolean isGlobalVariable() {
        return !isFunction && !STATIC_OR_MACRO.matcher(head).matches();
    }
}
