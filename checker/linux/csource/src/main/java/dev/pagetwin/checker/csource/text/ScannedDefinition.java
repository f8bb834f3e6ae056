package dev.pagetwin.checker.csource.text;

import dev.pagetwin.checker.linux.common.csyntax.Lexer;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * A function or variable, found by a scan that relies on the kernel's style, and works after a syntax error. The lines
 * are indexes. {@code head} is a function's signature or a variable's whole text, without comments.
 */
record ScannedDefinition(int firstLine, int lastLine, String head, String name, boolean isFunction) {
    private static final Pattern FUNCTION = Pattern.compile("(\\w+)\\s*\\(");

    /** In {@code static DEFINE_XARRAY(mte_pages);}, the name is taken to be the last argument that is a single word. */
    private static final Pattern VARIABLE_FROM_MACRO =
            Pattern.compile("^(?:static\\s+)?\\w+\\(\\s*(?:.*,\\s*)?(\\w+)\\s*[,)].*", Pattern.DOTALL);

    private static final Pattern VARIABLE =
            Pattern.compile("(\\w+)\\s*(?:\\[[^\\]]*\\]\\s*)*(?:=.*)?;\\s*$", Pattern.DOTALL);

    private static final Pattern STATIC_OR_MACRO = Pattern.compile("(?s)\\s*(static\\b|\\w+\\().*");

    static List<ScannedDefinition> scan(List<String> lines) {
        List<ScannedDefinition> found = new ArrayList<>();
        int start = 0;
        for (int i = 0; i < lines.size(); i++) {
            String line = lines.get(i);
            if (line.equals("{")) {
                int end = i;
                while (end < lines.size() - 1 && !lines.get(end).startsWith("}")) {
                    end++;
                }
                addFunction(found, lines, start, /* braceLine= */ i, end);
                i = end;
                start = end + 1;
            } else if (line.isBlank() || line.startsWith("#") || line.endsWith("*/")) {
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

    private static boolean opensType(String line) {
        boolean isIndented = line.startsWith("\t") || line.startsWith(" ");
        return !isIndented && line.endsWith("{") && !line.contains("=");
    }

    /** A macro call may lack the semicolon, so a closing parenthesis before a blank line counts too. */
    private static boolean endsVariable(List<String> lines, int index) {
        String line = lines.get(index);
        boolean nextIsBlank = index + 1 < lines.size() && lines.get(index + 1).isBlank();
        return line.endsWith(";") || (line.endsWith(")") && nextIsBlank);
    }

    private static void addFunction(
            List<ScannedDefinition> found, List<String> lines, int firstLine, int braceLine, int lastLine) {
        String signature = withoutComments(lines.subList(firstLine, braceLine));
        String name = functionName(signature);
        if (name != null) {
            found.add(new ScannedDefinition(firstLine, lastLine, signature, name, /* isFunction= */ true));
        }
    }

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

    static String withoutComments(List<String> lines) {
        return Lexer.blank(String.join("\n", lines), Lexer.Kind.COMMENT);
    }

    /** A variable that a macro defines does not count. */
    boolean isGlobalVariable() {
        return !isFunction && !STATIC_OR_MACRO.matcher(head).matches();
    }
}
