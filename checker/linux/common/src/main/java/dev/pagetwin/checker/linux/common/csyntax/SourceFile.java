package dev.pagetwin.checker.linux.common.csyntax;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * A C or assembly file, parsed without preprocessing. It is available at three levels: as {@link Token}s, as
 * {@link Unit}s (statements, declarations, directives and braces), and as functions. A <em>word</em> is the text of a
 * token, and lines count from 1.
 */
public record SourceFile(String path, List<Token> tokens, List<Unit> units, List<SourceFunction> functions) {
    private static final Pattern ASSEMBLER_MACRO = Pattern.compile("\n[ \t]*\\.macro\\s");

    public static SourceFile of(String path, String text) {
        // A header may hold assembly too. It then has assembler macros, and no C function body.
        boolean assembly = path.endsWith(".S") || (ASSEMBLER_MACRO.matcher(text).find() && !text.contains("\n{"));
        List<Token> tokens = Token.scan(text, assembly);
        List<Unit> units = UnitParser.parse(tokens, assembly);
        return new SourceFile(path, tokens, units, functions(path, units));
    }

    private static List<SourceFunction> functions(String path, List<Unit> units) {
        List<SourceFunction> functions = new ArrayList<>();
        // The index of the current function's first unit, or -1 between functions.
        int start = -1;
        for (int i = 0; i < units.size(); i++) {
            Unit unit = units.get(i);
            String word = unit.words().get(0);
            if (unit.is(Unit.Kind.SIGNATURE) || word.startsWith("SYM_FUNC_START")) {
                start = i;
            } else if (start >= 0 && (closesFunction(unit) || word.equals("SYM_FUNC_END"))) {
                functions.add(new SourceFunction(path, name(units.get(start)), units.subList(start, i + 1)));
                start = -1;
            }
        }
        return functions;
    }

    private static boolean closesFunction(Unit unit) {
        return unit.is(Unit.Kind.CLOSE) && unit.depth() == 1;
    }

    /** Assembly functions and system calls have their name in a macro's argument. */
    private static String name(Unit signature) {
        List<String> words = signature.words();
        String argument = words.get(Math.min(words.indexOf("(") + 1, words.size() - 1));
        if (signature.name().contains("SYSCALL_DEFINE")) {
            return "sys_" + argument;
        }
        return signature.is(Unit.Kind.SIGNATURE) ? signature.name() : argument;
    }

    /**
     * Returns the words of a function, followed by the words of each macro that it uses and that this file defines. The
     * result does not depend on comments or layout.
     */
    public List<String> withMacros(SourceFunction function) {
        Map<String, List<Unit>> macrosNotYetAdded = units.stream()
                .filter(unit ->
                        unit.is(Unit.Kind.DEFINITION) && unit.words().get(0).equals("#"))
                .collect(Collectors.groupingBy(Unit::name, HashMap::new, Collectors.toList()));
        List<String> words = new ArrayList<>();
        function.units().forEach(unit -> words.addAll(unit.words()));
        // The list grows during this loop, so a macro that is used by another macro is added too. Each is added once.
        for (int i = 0; i < words.size(); i++) {
            List<Unit> definitions = macrosNotYetAdded.remove(words.get(i));
            if (definitions != null) {
                definitions.forEach(unit -> words.addAll(unit.words()));
            }
        }
        return words;
    }

    public Optional<SourceFunction> functionAt(int line) {
        return functions.stream()
                .filter(function -> function.first() <= line && line <= function.last())
                .findFirst();
    }

    /** Whether a path names C or assembly source, and not a linker script. */
    public static boolean isSource(String path) {
        return path.matches(".*\\.[chS]") && !path.contains(".lds.");
    }

    /** The words on the lines {@code first} to {@code last}. */
    public List<String> words(int first, int last) {
        return tokens.stream()
                .dropWhile(token -> token.line() < first)
                .takeWhile(token -> token.line() <= last)
                .map(Token::text)
                .toList();
    }

    public List<String> words() {
        return words(1, Integer.MAX_VALUE);
    }

    /** The indexes of the units on these lines. */
    public IntStream unitIndexesOnLines(int first, int last) {
        return IntStream.range(0, units.size()).filter(i -> units.get(i).overlaps(first, last));
    }

    /** Whether all units on these lines are {@link Unit#isStructural}, and so have no code of their own. */
    public boolean hasOnlyStructuralUnits(int first, int last) {
        return unitIndexesOnLines(first, last).allMatch(i -> units.get(i).isStructural());
    }

    /** The function around a unit, from its signature to its closing brace; empty outside functions. */
    public List<Unit> functionAroundUnit(int index) {
        int start = index;
        while (start >= 0 && !units.get(start).is(Unit.Kind.SIGNATURE)) {
            start--;
        }
        // start is -1 if no signature precedes the unit. If end < index, the function closed before the unit.
        for (int end = start; start >= 0 && end < units.size(); end++) {
            if (closesFunction(units.get(end))) {
                return end < index ? List.of() : units.subList(start, end + 1);
            }
        }
        return List.of();
    }

    /**
     * Finds the static functions whose names do not occur in {@code other}, another version of this file. Maps each
     * name to the words of the function's body.
     */
    public Map<String, List<String>> functionsMissingFrom(SourceFile other) {
        Set<String> wordsOfOther = new HashSet<>(other.words());
        Map<String, List<String>> bodies = new HashMap<>();
        for (int i = 0; i < units.size(); i++) {
            Unit unit = units.get(i);
            if (unit.is(Unit.Kind.SIGNATURE)
                    && unit.words().contains("static")
                    && !wordsOfOther.contains(unit.name())) {
                bodies.put(
                        unit.name(),
                        functionAroundUnit(i).stream()
                                .skip(1)
                                .flatMap(part -> part.words().stream())
                                .toList());
            }
        }
        return bodies;
    }
}
