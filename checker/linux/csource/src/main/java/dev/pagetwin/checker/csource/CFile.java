package dev.pagetwin.checker.csource;

import dev.pagetwin.checker.linux.common.csyntax.Lexer;
import dev.pagetwin.checker.linux.common.csyntax.SourceFile;
import dev.pagetwin.checker.linux.common.csyntax.Unit;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Lists the names that a C file defines and uses, and can cut the file down to some of its functions.
 *
 * <p>The file is read in two ways. {@link SourceFile} parses its tokens. The constructor also scans its lines, relying
 * on the kernel's style, where the braces of a function are in the first column. That scan gives the line range of each
 * definition, and still works if the file has a syntax error.
 */
final class CFile {
    private static final Pattern WORD = Pattern.compile("\\b[A-Za-z_]\\w*\\b");
    /** Matches a name before a parenthesis. The first match in a signature is the function's name. */
    private static final Pattern FUNCTION = Pattern.compile("(\\w+)\\s*\\(");
    /** A variable that a macro defines, such as {@code static DEFINE_XARRAY(mte_pages);}. The group is its name. */
    private static final Pattern VARIABLE_FROM_MACRO =
            Pattern.compile("^(?:static\\s+)?\\w+\\(\\s*(?:.*,\\s*)?(\\w+)\\s*[,)].*", Pattern.DOTALL);
    /** A plain variable, such as {@code int counts[4] = ...;}. The group is its name. */
    private static final Pattern VARIABLE =
            Pattern.compile("(\\w+)\\s*(?:\\[[^\\]]*\\]\\s*)*(?:=.*)?;\\s*$", Pattern.DOTALL);

    /**
     * Matches a prototype such as {@code int f ( void ) ;} (name in group 1), or a variable such as
     * {@code extern int x ;} (name in group 2). The text must have one space between tokens.
     */
    private static final Pattern DECLARED =
            Pattern.compile("[\\w *]+ (\\w+) \\( .*|extern [\\w *]+ (\\w+) (?:\\[.*)?;");

    /**
     * Matches the start of a definition that the linker does not see. The alternatives are a macro, a typedef, a static
     * definition, a struct or union, and an enumerator. The text must have one space between tokens.
     */
    private static final Pattern NOT_GLOBAL =
            Pattern.compile("#|typedef |(\\w+ )*static |(struct|union) \\w+ \\{|\\w+( =|$)");

    /**
     * Matches a variable's definition that starts with {@code static} or with a macro call. {@link #only} does not
     * treat such a variable as global.
     */
    private static final Pattern STATIC_OR_MACRO = Pattern.compile("(?s)\\s*(static\\b|\\w+\\().*");

    private final List<String> lines;
    private final SourceFile parsed;
    /** The definitions that the scan of lines has found. */
    private final List<Part> parts = new ArrayList<>();

    /**
     * A function or variable definition.
     *
     * @param from the index of its first line
     * @param to the index of its last line
     * @param head the signature of a function, or the whole text of a variable, without comments
     */
    private record Part(int from, int to, String head, String name, boolean function) {}

    CFile(String text) {
        lines = text.lines().toList();
        parsed = SourceFile.of("file.c", text);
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
                addPart(start, end, /* headEnd= */ i, /* function= */ true);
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
                addPart(start, i, /* headEnd= */ i + 1, /* function= */ false);
                start = i + 1;
            }
        }
    }

    /** Whether a line opens the body of a struct, union or enum. */
    private static boolean opensType(String line) {
        boolean isIndented = line.startsWith("\t") || line.startsWith(" ");
        return !isIndented && line.endsWith("{") && !line.contains("=");
    }

    /**
     * Whether a line ends the definition of a variable. A semicolon does that. A macro call may lack its semicolon, so
     * a closing parenthesis also does if a blank line follows.
     */
    private static boolean endsVariable(List<String> lines, int index) {
        String line = lines.get(index);
        boolean nextIsBlank = index + 1 < lines.size() && lines.get(index + 1).isBlank();
        return line.endsWith(";") || (line.endsWith(")") && nextIsBlank);
    }

    /** Records a definition, if a name can be found in its lines before {@code headEnd}. */
    private void addPart(int from, int to, int headEnd, boolean function) {
        // blank() replaces the comments with spaces.
        String head = Lexer.blank(String.join("\n", lines.subList(from, headEnd)), Lexer.Kind.COMMENT);
        String name = function ? functionName(head) : variableName(head);
        if (name != null) {
            parts.add(new Part(from, to, head, name, function));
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
        // A definition with a parenthesis is taken for a prototype.
        return !definition.contains("(") && variable.find() ? variable.group(1) : null;
    }

    /** Maps function names to signatures, which have one space between words. */
    Map<String, String> functions() {
        Map<String, String> heads = new HashMap<>();
        // Start with the functions that the scan of lines has found, and then let the token parser's results replace
        // them. A stray bracket hides functions from the token parser, but not from the scan. Such a file then still
        // reaches clang, which reports the real error.
        parts.stream().filter(Part::function).forEach(part -> heads.put(part.name(), spaced(part.head())));
        parsed.functions()
                .forEach(function -> heads.put(
                        function.name(), String.join(" ", function.signature().words())));
        return heads;
    }

    /** The tokens of some code, with one space between them. */
    private static String spaced(String code) {
        return String.join(" ", SourceFile.of("file.c", code).words());
    }

    /** The functions, macros, types and variables that the file defines. */
    Set<String> definedNames() {
        Set<String> names = new HashSet<>(functions().keySet());
        parsed.units().stream().filter(unit -> unit.is(Unit.Kind.DEFINITION)).forEach(unit -> names.add(unit.name()));
        return names;
    }

    /** The functions and variables that the file defines for the linker. */
    List<String> globalNames() {
        return parsed.units().stream()
                .filter(unit -> unit.is(Unit.Kind.SIGNATURE, Unit.Kind.DEFINITION))
                .filter(unit ->
                        !NOT_GLOBAL.matcher(String.join(" ", unit.words())).lookingAt())
                .map(Unit::name)
                .toList();
    }

    /** The names of the file's prototypes and {@code extern} variables. */
    Set<String> declaredNames() {
        Set<String> names = new HashSet<>();
        for (Unit unit : parsed.units()) {
            Matcher declared = DECLARED.matcher(String.join(" ", unit.words()));
            if (unit.is(Unit.Kind.DECLARATION) && declared.matches()) {
                String function = declared.group(1);
                names.add(function != null ? function : String.valueOf(declared.group(2)));
            }
        }
        return names;
    }

    /** The texts of all tokens of the file. */
    Set<String> words() {
        return Set.copyOf(parsed.words());
    }

    /** The tokens in the bodies of the file's functions, in the order of their first use. */
    Set<String> wordsOfCode() {
        Set<String> words = new LinkedHashSet<>();
        parsed.functions().forEach(function -> function.body().forEach(unit -> words.addAll(unit.words())));
        return words;
    }

    /** The trimmed text of a line, numbered from 1. */
    String line(int number) {
        return lines.get(number - 1).strip();
    }

    /** Returns the number of the first line that mentions this name, or 0 if there is none. Directives are skipped. */
    int lineOf(String name) {
        Pattern used = Pattern.compile("\\b" + Pattern.quote(name) + "\\b");
        for (int i = 0; i < lines.size(); i++) {
            if (!lines.get(i).startsWith("#") && used.matcher(lines.get(i)).find()) {
                return i + 1;
            }
        }
        return 0;
    }

    /**
     * Returns the text of the file, cut down to these functions and every definition that they use. Global variables
     * are kept too, because a header may use them. The lines of other definitions are left blank, so line numbers stay
     * the same.
     */
    String only(Set<String> functions) {
        Set<Part> kept = new HashSet<>();
        Set<String> wanted = new HashSet<>(functions);
        // When a definition is kept, the names that it uses become wanted too. Repeat until that adds nothing.
        boolean keptMore = true;
        while (keptMore) {
            keptMore = false;
            for (Part part : parts) {
                boolean isGlobalVariable = !part.function()
                        && !STATIC_OR_MACRO.matcher(part.head()).matches();
                if ((isGlobalVariable || wanted.contains(part.name())) && kept.add(part)) {
                    String text = String.join("\n", lines.subList(part.from(), part.to() + 1));
                    WORD.matcher(Lexer.blank(text, Lexer.Kind.COMMENT))
                            .results()
                            .forEach(match -> wanted.add(match.group()));
                    keptMore = true;
                }
            }
        }
        List<String> keptLines = new ArrayList<>(lines);
        parts.stream().filter(part -> !kept.contains(part)).forEach(part -> {
            for (int i = part.from(); i <= part.to(); i++) {
                keptLines.set(i, "");
            }
        });
        return String.join("\n", keptLines) + "\n";
    }

    /** Reads a source file. A byte that is not UTF-8, as in an old comment, is replaced. */
    static String textOf(Path file) throws IOException {
        return new String(Files.readAllBytes(file), StandardCharsets.UTF_8);
    }
}
