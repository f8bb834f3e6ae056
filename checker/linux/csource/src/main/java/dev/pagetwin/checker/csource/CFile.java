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

/**
 * A minimal parser for kernel-style C, where function braces are in the first column. It lists definitions and removes
 * unused ones.
 */
final class CFile {
    private static final Pattern WORD = Pattern.compile("\\b[A-Za-z_]\\w*\\b");
    private static final Pattern FUNCTION = Pattern.compile("(\\w+)\\s*\\(");
    private static final Pattern MACRO =
            Pattern.compile("^(?:static\\s+)?\\w+\\(\\s*(?:.*,\\s*)?(\\w+)\\s*[,)].*", Pattern.DOTALL);
    private static final Pattern VARIABLE =
            Pattern.compile("(\\w+)\\s*(?:\\[[^\\]]*\\]\\s*)*(?:=.*)?;\\s*$", Pattern.DOTALL);

    private static final Pattern DECLARED =
            Pattern.compile("[\\w *]+ (\\w+) \\( .*|extern [\\w *]+ (\\w+) (?:\\[.*)?;");

    /** The start of a macro, a type, an enumerator or a static definition. */
    private static final Pattern NOT_GLOBAL =
            Pattern.compile("#|typedef |(\\w+ )*static |(struct|union) \\w+ \\{|\\w+( =|$)");

    private final List<String> lines;
    private final SourceFile parsed;
    private final List<Part> parts = new ArrayList<>();

    /** A function or variable definition, with its line range, signature and name. */
    private record Part(int from, int to, String head, String name, boolean function) {}

    CFile(String text) {
        lines = text.lines().toList();
        parsed = SourceFile.of("file.c", text);
        int start = 0;
        for (int i = 0; i < lines.size(); i++) {
            String line = lines.get(i);
            if (line.equals("{")) {
                int end = i;
                while (end < lines.size() - 1 && !lines.get(end).startsWith("}")) {
                    end++;
                }
                add(start, end, i, /* function= */ true);
                i = end;
                start = end + 1;
            } else if (line.isBlank() || line.startsWith("#") || line.endsWith("*/")) {
                start = i + 1;
            } else if (!line.startsWith("\t") && !line.startsWith(" ") && line.endsWith("{") && !line.contains("=")) {
                while (i < lines.size() - 1 && !lines.get(i).startsWith("}")) {
                    i++;
                }
                start = i + 1;
            } else if (line.endsWith(";")
                    || line.endsWith(")")
                            && i + 1 < lines.size()
                            && lines.get(i + 1).isBlank()) {
                add(start, i, i + 1, /* function= */ false);
                start = i + 1;
            }
        }
    }

    private void add(int from, int to, int headEnd, boolean function) {
        String head = Lexer.blank(String.join("\n", lines.subList(from, headEnd)), Lexer.Kind.COMMENT);
        Matcher matcher = function ? FUNCTION.matcher(head) : MACRO.matcher(head);
        if (function ? matcher.find() : matcher.matches()) {
            parts.add(new Part(from, to, head, String.valueOf(matcher.group(1)), function));
        } else if (!function && !head.contains("(")) {
            Matcher variable = VARIABLE.matcher(head);
            if (variable.find()) {
                parts.add(new Part(from, to, head, String.valueOf(variable.group(1)), /* function= */ false));
            }
        }
    }

    /** Maps function names to signatures, which have one space between words. */
    Map<String, String> functions() {
        Map<String, String> heads = new HashMap<>();
        // A stray bracket hides functions from the parser. The layout still shows them, so that clang gets to name the
        // error.
        parts.stream().filter(Part::function).forEach(part -> heads.put(part.name(), spaced(part.head())));
        parsed.functions()
                .forEach(function -> heads.put(
                        function.name(), String.join(" ", function.signature().words())));
        return heads;
    }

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
                names.add(
                        declared.group(1) != null
                                ? String.valueOf(declared.group(1))
                                : String.valueOf(declared.group(2)));
            }
        }
        return names;
    }

    /** All words of the file. */
    Set<String> words() {
        return Set.copyOf(parsed.words());
    }

    /** The words in the bodies of its functions, in the order of their first use. */
    Set<String> wordsOfCode() {
        Set<String> words = new LinkedHashSet<>();
        parsed.functions().forEach(function -> function.body().forEach(unit -> words.addAll(unit.words())));
        return words;
    }

    /** The trimmed text of a line, numbered from 1. */
    String line(int number) {
        return lines.get(number - 1).strip();
    }

    /** The line, from 1, in which the name is first called or used; 0 if in none. */
    int lineOf(String name) {
        Pattern used = Pattern.compile("\\b" + Pattern.quote(name) + "\\b");
        for (int i = 0; i < lines.size(); i++) {
            if (!lines.get(i).startsWith("#") && used.matcher(lines.get(i)).find()) {
                return i + 1;
            }
        }
        return 0;
    }

    /** Keeps only these functions, their dependencies and variables that a header may use. Preserves line numbers. */
    String only(Set<String> functions) {
        Set<Part> kept = new HashSet<>();
        Set<String> wanted = new HashSet<>(functions);
        boolean more = true;
        while (more) {
            more = false;
            for (Part part : parts) {
                boolean shared = !part.function() && !part.head().matches("(?s)\\s*(static\\b|\\w+\\().*");
                if ((shared || wanted.contains(part.name())) && kept.add(part)) {
                    String text = String.join("\n", lines.subList(part.from(), part.to() + 1));
                    WORD.matcher(Lexer.blank(text, Lexer.Kind.COMMENT))
                            .results()
                            .forEach(match -> wanted.add(match.group()));
                    more = true;
                }
            }
        }
        List<String> left = new ArrayList<>(lines);
        parts.stream().filter(part -> !kept.contains(part)).forEach(part -> {
            for (int i = part.from(); i <= part.to(); i++) {
                left.set(i, "");
            }
        });
        return String.join("\n", left) + "\n";
    }

    /** Reads a source file. A byte that is not UTF-8, as in an old comment, is replaced. */
    static String textOf(Path file) throws IOException {
        return new String(Files.readAllBytes(file), StandardCharsets.UTF_8);
    }
}
