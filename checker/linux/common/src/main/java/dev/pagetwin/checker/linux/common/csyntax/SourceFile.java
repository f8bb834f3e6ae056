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

/** A C or assembly file, parsed without preprocessing. A word is the text of a token. Lines count from 1. */
public record SourceFile(String path, List<Token> tokens, List<Unit> units, List<SourceFunction> functions) {
    private static final Pattern ASSEMBLER_MACRO = Pattern.compile("\n[ \t]*\\.macro\\s");

    public static SourceFile of(String path, String text) {
        // A .h file is assembly if it has a ".macro", and no line begins with a function's opening brace.
        boolean isAssemblyHeader = ASSEMBLER_MACRO.matcher(text).find() && !text.contains("\n{");
        boolean assembly = path.endsWith(".S") || isAssemblyHeader;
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
            String firstWord = unit.words().get(0);
            // SYM_FUNC_START and SYM_FUNC_END enclose a function in assembly.
            if (unit.is(Unit.Kind.SIGNATURE) || firstWord.startsWith("SYM_FUNC_START")) {
                start = i;
            } else if (start >= 0 && (closesFunction(unit) || firstWord.equals("SYM_FUNC_END"))) {
                functions.add(new SourceFunction(path, name(units.get(start)), units.subList(start, i + 1)));
                start = -1;
            }
        }
        return functions;
    }

    private static boolean closesFunction(Unit unit) {
        return unit.is(Unit.Kind.CLOSE) && unit.depth() == 1;
    }

    /**
     * {@code SYM_FUNC_START(copy_page)} gives {@code copy_page}, and {@code SYSCALL_DEFINE1(brk, ...)} gives
     * {@code sys_brk}.
     */
    private static String name(Unit firstUnit) {
        String firstArgument = wordAfterParenthesis(firstUnit.words());
        if (firstUnit.name().contains("SYSCALL_DEFINE")) {
            return "sys_" + firstArgument;
        }
        boolean isCFunction = firstUnit.is(Unit.Kind.SIGNATURE);
        return isCFunction ? firstUnit.name() : firstArgument;
    }

    private static String wordAfterParenthesis(List<String> words) {
        int afterParenthesis = words.indexOf("(") + 1;
        return words.get(Math.min(afterParenthesis, words.size() - 1));
    }

    /** The words of a function, and then those of this file's macros that it uses. Comments and layout do not count. */
    public List<String> wordsWithMacros(SourceFunction function) {
        Map<String, List<Unit>> macrosNotYetAdded = units.stream()
                .filter(SourceFile::definesMacro)
                .collect(Collectors.groupingBy(Unit::name, HashMap::new, Collectors.toList()));
        List<String> words = new ArrayList<>();
        function.units().forEach(unit -> words.addAll(unit.words()));
        // The list grows during this loop, so a macro that another macro uses is added too.
        for (int i = 0; i < words.size(); i++) {
            List<Unit> definitions = macrosNotYetAdded.remove(words.get(i));
            if (definitions != null) {
                definitions.forEach(unit -> words.addAll(unit.words()));
            }
        }
        return words;
    }

    private static boolean definesMacro(Unit unit) {
        // Variables, types and enumerators have definitions too, but only "#define" begins with "#".
        return unit.is(Unit.Kind.DEFINITION) && unit.words().get(0).equals("#");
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

    public IntStream unitIndexesOnLines(int first, int last) {
        return IntStream.range(0, units.size()).filter(i -> units.get(i).overlaps(first, last));
    }

    public boolean hasOnlyStructuralUnits(int first, int last) {
        return unitIndexesOnLines(first, last).allMatch(i -> units.get(i).isStructural());
    }

    /** Empty if the unit is outside any function. */
    public List<Unit> functionAroundUnit(int index) {
        int start = index;
        while (start >= 0 && !units.get(start).is(Unit.Kind.SIGNATURE)) {
            start--;
        }
        if (start < 0) {
            return List.of();
        }
        for (int end = start; end < units.size(); end++) {
            if (closesFunction(units.get(end))) {
                boolean endsBeforeUnit = end < index;
                return endsBeforeUnit ? List.of() : units.subList(start, end + 1);
            }
        }
        return List.of();
    }

    /** The words of each static function's body, by name, if that name does not occur in the version {@code other}. */
    public Map<String, List<String>> functionsMissingFrom(SourceFile other) {
        Set<String> wordsOfOther = new HashSet<>(other.words());
        Map<String, List<String>> bodies = new HashMap<>();
        for (int i = 0; i < units.size(); i++) {
            Unit unit = units.get(i);
            if (unit.is(Unit.Kind.SIGNATURE)
                    && unit.words().contains("static")
                    && !wordsOfOther.contains(unit.name())) {
                List<String> body = functionAroundUnit(i).stream()
                        .skip(1)
                        .flatMap(bodyUnit -> bodyUnit.words().stream())
                        .toList();
                bodies.put(unit.name(), body);
            }
        }
        return bodies;
    }
}
