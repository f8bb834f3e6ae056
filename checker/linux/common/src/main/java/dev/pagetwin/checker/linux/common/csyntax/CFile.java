package dev.pagetwin.checker.linux.common.csyntax;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.checkerframework.checker.nullness.qual.Nullable;

/** The names that a C file defines and uses. It is both parsed and scanned, since a scan survives a syntax error. */
public final class CFile {
    private static final Pattern WORD = Pattern.compile("\\b[A-Za-z_]\\w*\\b");

    /** The parser wants a file name, and any that ends in ".c" will do. */
    private static final String PLACEHOLDER_NAME = "file.c";

    // The next two patterns match text that has one space between tokens.

    private static final Pattern DECLARED = Pattern.compile(String.join(
            "|",
            "[\\w *]+ (?<function>\\w+) \\( .*", // int f ( void ) ;
            "extern [\\w *]+ (?<variable>\\w+) (?:\\[.*)?;")); // extern int x ;

    /** Matches the start of a definition that the linker does not see. */
    private static final Pattern NOT_GLOBAL = Pattern.compile(String.join(
            "|",
            "#",
            "typedef ",
            "(\\w+ )*static ",
            "(struct|union) \\w+ \\{",
            "\\w+( =|$)")); // an enumerator: RED, or RED = 1

    private final List<String> lines;
    private final SourceFile parsed;
    private final List<ScannedDefinition> scannedDefinitions;

    public CFile(String text) {
        lines = text.lines().toList();
        parsed = SourceFile.of(PLACEHOLDER_NAME, text);
        scannedDefinitions = ScannedDefinition.scan(lines);
    }

    /**
     * A byte that is not UTF-8, as in an old comment, is replaced.
     *
     * @throws IOException if the file cannot be read
     */
    public static String textOf(Path file) throws IOException {
        return new String(Files.readAllBytes(file), StandardCharsets.UTF_8);
    }

    /** Maps function names to signatures, which have one space between words. */
    public Map<String, String> functionSignatures() {
        Map<String, String> signatures = new HashMap<>();
        // A stray bracket hides functions from the parser. Without the scan, pagetwin would complain that the file has
        // no functions, before clang could report the real error.
        for (ScannedDefinition definition : scannedDefinitions) {
            if (definition.isFunction()) {
                String signature = definition.head();
                signatures.put(definition.name(), joinTokensWithSpaces(signature));
            }
        }
        for (SourceFunction function : parsed.functions()) {
            signatures.put(
                    function.name(), String.join(" ", function.signature().words()));
        }
        return signatures;
    }

    private static String joinTokensWithSpaces(String code) {
        return String.join(" ", SourceFile.of(PLACEHOLDER_NAME, code).words());
    }

    public Set<String> definedNames() {
        Set<String> names = new HashSet<>(functionSignatures().keySet());
        parsed.units().stream().filter(unit -> unit.is(Unit.Kind.DEFINITION)).forEach(unit -> names.add(unit.name()));
        return names;
    }

    /** The functions and variables that the file defines for the linker. */
    public List<String> globalNames() {
        return parsed.units().stream()
                .filter(unit -> unit.is(Unit.Kind.SIGNATURE, Unit.Kind.DEFINITION))
                .filter(unit ->
                        !NOT_GLOBAL.matcher(String.join(" ", unit.words())).lookingAt())
                .map(Unit::name)
                .toList();
    }

    /** The names of the file's prototypes and {@code extern} variables. */
    public Set<String> declaredNames() {
        Set<String> names = new HashSet<>();
        for (Unit unit : parsed.units()) {
            Matcher declared = DECLARED.matcher(String.join(" ", unit.words()));
            if (unit.is(Unit.Kind.DECLARATION) && declared.matches()) {
                String function = declared.group("function");
                names.add(function != null ? function : String.valueOf(declared.group("variable")));
            }
        }
        return names;
    }

    public Set<String> tokens() {
        return Set.copyOf(parsed.words());
    }

    public Set<String> tokensOfFunctionBodies() {
        Set<String> words = new LinkedHashSet<>();
        parsed.functions().forEach(function -> function.body().forEach(unit -> words.addAll(unit.words())));
        return words;
    }

    /** The trimmed text of a line, numbered from 1. */
    public String line(int number) {
        return lines.get(number - 1).strip();
    }

    /** Skips directives. Returns 0 if there is none. */
    public int firstLineMentioning(String name) {
        Pattern used = Pattern.compile("\\b" + Pattern.quote(name) + "\\b");
        for (int i = 0; i < lines.size(); i++) {
            if (!lines.get(i).startsWith("#") && used.matcher(lines.get(i)).find()) {
                return i + 1;
            }
        }
        return 0;
    }

    /** Blanks the definitions that these functions do not need, so line numbers stay. Globals stay for the headers. */
    public String excerptWith(Set<String> functions) {
        Set<ScannedDefinition> kept = definitionsNeededBy(functions);
        List<String> keptLines = new ArrayList<>(lines);
        for (ScannedDefinition definition : scannedDefinitions) {
            if (!kept.contains(definition)) {
                Collections.fill(keptLines.subList(definition.firstLine(), definition.lastLine() + 1), "");
            }
        }
        return String.join("\n", keptLines) + "\n";
    }

    private Set<ScannedDefinition> definitionsNeededBy(Set<String> functions) {
        Set<ScannedDefinition> needed = new HashSet<>();
        Set<String> usedNames = new HashSet<>(functions);
        boolean foundMore = true;
        while (foundMore) {
            foundMore = false;
            for (ScannedDefinition definition : scannedDefinitions) {
                boolean isNeeded = definition.isGlobalVariable() || usedNames.contains(definition.name());
                if (isNeeded && needed.add(definition)) {
                    usedNames.addAll(identifiersIn(definition));
                    foundMore = true;
                }
            }
        }
        return needed;
    }

    private List<String> identifiersIn(ScannedDefinition definition) {
        String code =
                ScannedDefinition.withoutComments(lines.subList(definition.firstLine(), definition.lastLine() + 1));
        return WORD.matcher(code).results().map(MatchResult::group).toList();
    }

    /**
     * A function or variable, found by a scan that relies on the kernel's style, and works after a syntax error. The
     * lines are indexes. {@code head} is a function's signature or a variable's whole text, without comments.
     */
    private record ScannedDefinition(int firstLine, int lastLine, String head, String name, boolean isFunction) {
        private static final Pattern FUNCTION = Pattern.compile("(\\w+)\\s*\\(");

        /**
         * In {@code static DEFINE_XARRAY(mte_pages);}, the name is taken to be the last argument that is a single word.
         */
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
            boolean nextIsBlank =
                    index + 1 < lines.size() && lines.get(index + 1).isBlank();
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

        private static void addVariable(
                List<ScannedDefinition> found, List<String> lines, int firstLine, int lastLine) {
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
}
