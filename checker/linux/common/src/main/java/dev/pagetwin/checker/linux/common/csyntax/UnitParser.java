package dev.pagetwin.checker.linux.common.csyntax;

import dev.pagetwin.checker.linux.common.csyntax.Unit.Kind;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Set;

/** Splits source in the kernel's style into units, without preprocessing it. */
final class UnitParser {
    private static final Set<String> CONTROL = Set.of("if", "for", "while", "switch");
    private static final Set<String> ANNOTATIONS = Set.of("__attribute__", "__printf", "__aligned", "__section");

    private final List<Unit> units = new ArrayList<>();

    /** The tokens of the unit that has not ended yet. */
    private final List<Token> pending = new ArrayList<>();

    /** The depth of each open block. */
    private final Deque<Integer> blocks = new ArrayDeque<>();
    /** The nesting of blocks and control statements; 0 outside a function. */
    private int depth;

    /** The open brackets among the pending tokens. */
    private int brackets;

    /** The assembler macro that is being defined, or empty. */
    private String macro = "";

    private UnitParser() {}

    static List<Unit> parse(List<Token> tokens, boolean assembly) {
        UnitParser parser = new UnitParser();
        List<Token> line = new ArrayList<>();
        for (int i = 0; i < tokens.size(); i++) {
            Token token = tokens.get(i);
            if (!token.directive() && !assembly) {
                parser.accept(token, i + 1 < tokens.size() ? tokens.get(i + 1).text() : ";");
                continue;
            }
            line.add(token);
            if (token.text().equals(Token.END)) {
                parser.units.add(token.directive() ? directive(line) : parser.assembly(line));
                line.clear();
            }
        }
        parser.end(Kind.STATEMENT, "");
        return parser.units;
    }

    private static Unit directive(List<Token> line) {
        String word = line.get(1).text();
        return word.equals("define")
                ? Unit.of(Kind.DEFINITION, line.get(2).text(), 0, line)
                : Unit.of(word.matches("if.*|el.*|endif") ? Kind.CONDITIONAL : Kind.DECLARATION, "", 0, line);
    }

    private Unit assembly(List<Token> line) {
        String start = line.get(0).text() + line.get(1).text();
        if (start.equals(".macro")) {
            macro = line.get(2).text();
        }
        String name =
                start.matches("\\.(equ|set)") && macro.isEmpty() ? line.get(2).text() : macro;
        if (start.equals(".endm")) {
            macro = "";
        }
        if (!name.isEmpty()) {
            return Unit.of(Kind.DEFINITION, name, 0, line);
        }
        if (line.get(line.size() - 2).text().equals(":")) {
            return Unit.of(Kind.LABEL, "", 1, line);
        }
        boolean declares = start.matches("(\\.(?!inst|L)|SYM_|EXPORT_).*");
        return Unit.of(declares ? Kind.DECLARATION : Kind.STATEMENT, "", 1, line);
    }

    private void accept(Token token, String next) {
        String text = token.text();
        if (text.equals("}") && depth > 0 && (brackets == 0 || token.firstColumn())) {
            close(token);
        } else if (text.equals("{") && brackets == 0 && opensBlock()) {
            end(depth == 0 ? Kind.SIGNATURE : Kind.STATEMENT, depth == 0 ? functionName() : "");
            boolean controlled = !units.isEmpty() && units.get(units.size() - 1).is(Kind.CONTROL);
            depth += controlled ? 0 : 1;
            blocks.push(depth);
            units.add(Unit.of(Kind.OPEN, "", depth, List.of(token)));
        } else {
            pending.add(token);
            if ("([{".contains(text)) {
                brackets++;
            } else if (")]}".contains(text) && brackets > 0) {
                brackets--;
            }
            if (brackets == 0 && depth > 0) {
                statement(text, next);
            } else if (brackets == 0 && (text.equals(";") || text.equals(")") && next.equals("static"))) {
                declaration();
            }
        }
    }

    private void close(Token brace) {
        end(Kind.STATEMENT, "");
        // The arms of an #ifdef may each open a block, so the first column decides where a function ends.
        units.add(Unit.of(Kind.CLOSE, "", brace.firstColumn() ? 1 : blocks.element(), List.of(brace)));
        blocks.pop();
        if (brace.firstColumn()) {
            blocks.clear();
        }
        depth = blocks.isEmpty() ? 0 : blocks.element();
        brackets = 0;
    }

    /** Whether a brace after the pending tokens starts code, and not an initialiser or a type. */
    private boolean opensBlock() {
        List<String> words = words();
        return words.isEmpty()
                || !words.contains("=")
                        && !words.contains("return")
                        && words.get(words.size() - 1).equals(")");
    }

    /**
     * Inside a function, ends the pending unit if its last token completes a statement, a label or the head of a loop
     * or branch.
     */
    private void statement(String text, String next) {
        String first = pending.get(0).text();
        // A call without a semicolon is a loop macro, such as for_each_vma().
        boolean iterator = pending.size() > 2
                && pending.get(1).text().equals("(")
                && Token.isName(first)
                && !first.equals("return")
                && !first.contains("typeof")
                && (next.equals("{") || Token.isName(next));
        if (text.equals(";")) {
            end(Kind.STATEMENT, "");
            depth = blocks.element();
        } else if (text.equals(":") && (first.equals("case") || pending.size() == 2)) {
            end(Kind.LABEL, "");
        } else if (text.equals("do")
                || text.equals("else")
                || text.equals(")") && !next.equals(";") && (CONTROL.contains(first) || iterator)) {
            end(Kind.CONTROL, "");
            depth++;
        }
    }

    /**
     * Outside a function, ends the pending unit as an enum, a DEFINE_ macro, a mere declaration, or a variable or type.
     */
    private void declaration() {
        List<String> words = words();
        int brace = words.indexOf("{");
        if (brace > 0 && words.subList(Math.max(0, brace - 2), brace).contains("enum")) {
            enumerators(brace);
        } else if (words.stream().limit(2).anyMatch(word -> word.startsWith("DEFINE_")) && words.contains("(")) {
            end(Kind.DEFINITION, words.get(words.indexOf("(") + 1));
        } else if (brace < 0
                && !words.contains("=")
                && (words.contains("(") || words.contains("extern") || words.size() == 3 && words.contains("struct"))) {
            end(Kind.DECLARATION, "");
        } else {
            List<String> names = (words.contains("typedef")
                            ? words.stream()
                            : words.stream().takeWhile(word -> !"=[{)".contains(word)))
                    .filter(Token::isName)
                    .filter(word -> !word.matches(
                            "__+(read_mostly|ro_after_init|.*init(data|const)|.*aligned.*|.*used|packed)"))
                    .toList();
            end(Kind.DEFINITION, names.isEmpty() ? "" : names.get(names.size() - 1));
        }
    }

    private void enumerators(int brace) {
        int start = brace + 1;
        for (int i = start; i < pending.size(); i++) {
            if (",}".contains(pending.get(i).text())) {
                if (Token.isName(pending.get(start).text())) {
                    units.add(Unit.of(Kind.DEFINITION, pending.get(start).text(), 0, pending.subList(start, i)));
                }
                start = i + 1;
            }
        }
        pending.clear();
    }

    /** The first name before a parenthesis that is not an annotation or inside one. */
    private String functionName() {
        List<String> words = words();
        for (int i = 0; i + 1 < words.size(); i++) {
            boolean nested = i > 0 && words.get(i - 1).equals("(");
            String word = words.get(i);
            if (words.get(i + 1).equals("(") && Token.isName(word) && !nested && !ANNOTATIONS.contains(word)) {
                return word;
            }
        }
        return "";
    }

    private List<String> words() {
        return pending.stream().map(Token::text).toList();
    }

    private void end(Kind kind, String name) {
        if (!pending.isEmpty()) {
            units.add(Unit.of(kind, name, depth, pending));
            pending.clear();
        }
    }
}
