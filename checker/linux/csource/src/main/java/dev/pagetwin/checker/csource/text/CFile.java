package dev.pagetwin.checker.csource.text;

import dev.pagetwin.checker.linux.common.csyntax.SourceFile;
import dev.pagetwin.checker.linux.common.csyntax.SourceFunction;
import dev.pagetwin.checker.linux.common.csyntax.Unit;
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

/**
 * Lists the names that a C file defines and uses, and can cut the file down to some of its functions.
 *
 * <p>The file is read in two ways. {@link SourceFile} parses it into {@link Unit}s, such as statements and definitions,
 * whose {@code words()} are their tokens. {@link ScannedDefinition#scan} looks only at the layout of the lines. It
 * gives the line range of each function and variable, and still works if the file has a syntax error.
 */
public final class CFile {
    private static final Pattern WORD = Pattern.compile("\\b[A-Za-z_]\\w*\\b");

    /** The parser wants a file name. Any name that ends in ".c" will do. */
    private static final String PLACEHOLDER_NAME = "file.c";

    // The next two patterns match text that has one space between tokens.

    /** Matches a declaration, and captures the declared name. */
    private static final Pattern DECLARED = Pattern.compile(String.join(
            "|",
            "[\\w *]+ (?<function>\\w+) \\( .*", // int f ( void ) ;
            "extern [\\w *]+ (?<variable>\\w+) (?:\\[.*)?;")); // extern int x ;

    /** Matches the start of a definition that the linker does not see. */
    private static final Pattern NOT_GLOBAL = Pattern.compile(String.join(
            "|",
            "#", // a macro
            "typedef ",
            "(\\w+ )*static ", // static, or inline static
            "(struct|union) \\w+ \\{", // the definition of a type
            "\\w+( =|$)")); // an enumerator: RED, or RED = 1

    private final List<String> lines;
    private final SourceFile parsed;
    private final List<ScannedDefinition> scannedDefinitions;

    /** Reads the text of a C file or header. */
    public CFile(String text) {
        lines = text.lines().toList();
        parsed = SourceFile.of(PLACEHOLDER_NAME, text);
        scannedDefinitions = ScannedDefinition.scan(lines);
    }

    /**
     * Reads a source file. A byte that is not UTF-8, as in an old comment, is replaced.
     *
     * @throws IOException if the file cannot be read
     */
    public static String textOf(Path file) throws IOException {
        return new String(Files.readAllBytes(file), StandardCharsets.UTF_8);
    }

    /** Maps function names to signatures, which have one space between words. */
    public Map<String, String> functionSignatures() {
        Map<String, String> signatures = new HashMap<>();
        // A stray bracket hides functions from the parser, but not from the scan, so use the results of both. Otherwise
        // pagetwin would complain that the file has no functions, before clang could report the real error.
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

    /** The tokens of some code, with one space between them. */
    private static String joinTokensWithSpaces(String code) {
        return String.join(" ", SourceFile.of(PLACEHOLDER_NAME, code).words());
    }

    /** The functions, macros, types and variables that the file defines. */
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

    /** The texts of all tokens of the file. */
    public Set<String> tokens() {
        return Set.copyOf(parsed.words());
    }

    /** The tokens in the bodies of the file's functions, in the order of their first use. */
    public Set<String> tokensOfFunctionBodies() {
        Set<String> words = new LinkedHashSet<>();
        parsed.functions().forEach(function -> function.body().forEach(unit -> words.addAll(unit.words())));
        return words;
    }

    /** The trimmed text of a line, numbered from 1. */
    public String line(int number) {
        return lines.get(number - 1).strip();
    }

    /** Returns the number of the first line that mentions this name, or 0 if there is none. Directives are skipped. */
    public int firstLineMentioning(String name) {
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

    /** These functions, the global variables, and every definition that one of them uses, directly or not. */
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
}
