package dev.pagetwin.checker.linux.common.csyntax;

import dev.pagetwin.checker.linux.common.csyntax.Unit.Kind;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Set;

/**
 * Groups tokens into {@link Unit}s. It does not preprocess, and so relies on the kernel's coding style. A unit does not
 * end while a bracket is open, so an initialiser or a struct's body stays in one unit.
 */
final class UnitParser {
    private static final Set<String> CONTROL_KEYWORDS = Set.of("if", "for", "while", "switch");
    private static final Set<String> OPENING_BRACKETS = Set.of("(", "[", "{");
    private static final Set<String> CLOSING_BRACKETS = Set.of(")", "]", "}");

    private final List<Unit> units = new ArrayList<>();

    private final List<Token> pending = new ArrayList<>();

    private int openBrackets;

    private final BlockNesting nesting = new BlockNesting();

    private UnitParser() {}

    static List<Unit> parse(List<Token> tokens, boolean assembly) {
        UnitParser parser = new UnitParser();
        LineParser lineParser = new LineParser();
        List<Token> line = new ArrayList<>();
        for (int i = 0; i < tokens.size(); i++) {
            Token token = tokens.get(i);
            if (!token.directive() && !assembly) {
                // The last token of the file is treated as if a semicolon followed.
                String next = i + 1 < tokens.size() ? tokens.get(i + 1).text() : ";";
                parser.accept(token, next);
                continue;
            }
            line.add(token);
            if (token.text().equals(Token.END)) {
                parser.units.add(token.directive() ? LineParser.directive(line) : lineParser.assemblyLine(line));
                line.clear();
            }
        }
        parser.endUnit(Kind.STATEMENT);
        return parser.units;
    }

    private void accept(Token token, String next) {
        String text = token.text();
        if (text.equals("}") && braceClosesBlock(token)) {
            closeBlock(token);
        } else if (text.equals("{") && openBrackets == 0 && braceOpensCode()) {
            openBlock(token);
        } else {
            addPending(token, next);
        }
    }

    private boolean braceClosesBlock(Token brace) {
        // Both arms of an #ifdef may open the same bracket, so trust a brace at the left margin over the count.
        boolean isAtLeftMargin = brace.firstColumn();
        return nesting.isInFunction() && (openBrackets == 0 || isAtLeftMargin);
    }

    private boolean braceOpensCode() {
        List<String> words = pendingWords();
        if (words.isEmpty()) {
            return true;
        }
        // Code follows a parenthesis, as in "int f(void) {", and a type does not: "struct s {". The exception is a
        // value such as "x = (struct s) {".
        boolean isValue = words.contains("=") || words.contains("return");
        return !isValue && words.getLast().equals(")");
    }

    private void openBlock(Token brace) {
        if (nesting.isInFunction()) {
            endUnit(Kind.STATEMENT);
        } else {
            endUnit(Kind.SIGNATURE, DeclarationWords.functionName(pendingWords()));
        }
        boolean isBodyOfBranchOrLoop = !units.isEmpty() && units.getLast().is(Kind.CONTROL);
        nesting.enterBlock(isBodyOfBranchOrLoop);
        units.add(Unit.of(Kind.OPEN, /* name= */ "", nesting.depth(), List.of(brace)));
    }

    private void closeBlock(Token brace) {
        endUnit(Kind.STATEMENT);
        int depthInside = nesting.leaveBlock(brace);
        units.add(Unit.of(Kind.CLOSE, /* name= */ "", depthInside, List.of(brace)));
        openBrackets = 0;
    }

    private void addPending(Token token, String next) {
        String text = token.text();
        pending.add(token);
        if (OPENING_BRACKETS.contains(text)) {
            openBrackets++;
        } else if (CLOSING_BRACKETS.contains(text) && openBrackets > 0) {
            openBrackets--;
        }
        if (openBrackets > 0) {
            return;
        }
        if (nesting.isInFunction()) {
            endIfCompleteInFunction(text, next);
        } else {
            endIfCompleteAtTopLevel(text, next);
        }
    }

    private void endIfCompleteInFunction(String last, String next) {
        if (last.equals(";")) {
            endUnit(Kind.STATEMENT);
            nesting.leaveBodiesWithoutBraces();
        } else if (last.equals(":") && (pending.get(0).text().equals("case") || pending.size() == 2)) {
            // Either "case X:", or a name and a colon. Any other colon belongs to an expression.
            endUnit(Kind.LABEL);
        } else if (last.equals("do") || last.equals("else") || (last.equals(")") && isHeadOfBranchOrLoop(next))) {
            endUnit(Kind.CONTROL);
            nesting.enterBranchOrLoop();
        }
    }

    private boolean isHeadOfBranchOrLoop(String next) {
        String first = pending.get(0).text();
        // A loop macro, such as for_each_vma(), is a call that a brace or a name follows. "return (x) y" and "typeof(x)
        // y" also fit that pattern.
        boolean isLoopMacro = pending.size() > 2
                && pending.get(1).text().equals("(")
                && Token.isName(first)
                && !first.equals("return")
                && !first.contains("typeof")
                && (next.equals("{") || Token.isName(next));
        return !next.equals(";") && (CONTROL_KEYWORDS.contains(first) || isLoopMacro);
    }

    /** A macro call may lack its semicolon, so a closing parenthesis ends the unit too if {@code static} follows. */
    private void endIfCompleteAtTopLevel(String last, String next) {
        if (last.equals(";") || (last.equals(")") && next.equals("static"))) {
            units.addAll(parseTopLevel(pending));
            pending.clear();
        }
    }

    private List<String> pendingWords() {
        return pending.stream().map(Token::text).toList();
    }

    private void endUnit(Kind kind) {
        endUnit(kind, /* name= */ "");
    }

    private void endUnit(Kind kind, String name) {
        if (!pending.isEmpty()) {
            units.add(Unit.of(kind, name, nesting.depth(), pending));
            pending.clear();
        }
    }

    /** Returns one unit of these tokens, or for an enum one unit for each enumerator. */
    private static List<Unit> parseTopLevel(List<Token> tokens) {
        List<String> words = tokens.stream().map(Token::text).toList();
        int brace = words.indexOf("{");
        // In "enum {" and "enum name {", the keyword is one of the two words before the brace.
        boolean isEnum =
                brace > 0 && words.subList(Math.max(0, brace - 2), brace).contains("enum");
        boolean isDefineMacro =
                words.stream().limit(2).anyMatch(word -> word.startsWith("DEFINE_")) && words.contains("(");
        if (isEnum) {
            return enumerators(tokens, brace);
        }
        if (isDefineMacro) {
            // "DEFINE_MUTEX(lock)" and "static DEFINE_MUTEX(lock)" define the name "lock".
            return List.of(definition(words.get(words.indexOf("(") + 1), tokens));
        }
        if (brace < 0 && DeclarationWords.onlyDeclares(words)) {
            return List.of(Unit.of(Kind.DECLARATION, /* name= */ "", /* depth= */ 0, tokens));
        }
        return List.of(definition(DeclarationWords.definedName(words), tokens));
    }

    private static List<Unit> enumerators(List<Token> tokens, int brace) {
        List<Unit> enumerators = new ArrayList<>();
        int start = brace + 1;
        for (int i = start; i < tokens.size(); i++) {
            if (",}".contains(tokens.get(i).text())) {
                String name = tokens.get(start).text();
                if (Token.isName(name)) {
                    enumerators.add(definition(name, tokens.subList(start, i)));
                }
                start = i + 1;
            }
        }
        return enumerators;
    }

    private static Unit definition(String name, List<Token> tokens) {
        return Unit.of(Kind.DEFINITION, name, /* depth= */ 0, tokens);
    }

    /**
     * The depth is 0 outside a function and 1 in its body. Each block, branch or loop adds 1, with or without braces.
     */
    private static final class BlockNesting {
        private final Deque<Integer> openBlocks = new ArrayDeque<>();

        private int depth;

        int depth() {
            return depth;
        }

        boolean isInFunction() {
            return depth > 0;
        }

        /** Call after a head such as {@code if (a)} or {@code else}. */
        void enterBranchOrLoop() {
            depth++;
        }

        /** Call after a semicolon, which ends the body of any branch or loop without braces. */
        void leaveBodiesWithoutBraces() {
            depth = openBlocks.element();
        }

        void enterBlock(boolean isBodyOfBranchOrLoop) {
            if (!isBodyOfBranchOrLoop) {
                depth++;
            }
            openBlocks.push(depth);
        }

        int leaveBlock(Token closingBrace) {
            int depthInside = openBlocks.pop();
            // Both arms of an #ifdef may open the same block, so a closing brace in the first column ends the function.
            if (closingBrace.firstColumn()) {
                depthInside = 1;
                openBlocks.clear();
            }
            depth = openBlocks.isEmpty() ? 0 : openBlocks.element();
            return depthInside;
        }
    }

    /** Makes one {@link Unit} of a preprocessor directive or of a line of assembly, for {@link UnitParser}. */
    private static final class LineParser {
        /** The assembler macro that is being defined, or empty. */
        private String macro = "";

        static Unit directive(List<Token> line) {
            String word = line.get(1).text();
            if (word.equals("define")) {
                return Unit.of(Kind.DEFINITION, line.get(2).text(), /* depth= */ 0, line);
            }
            boolean isConditional = word.matches("if.*|el.*|endif");
            return Unit.of(isConditional ? Kind.IF_DIRECTIVE : Kind.DECLARATION, /* name= */ "", /* depth= */ 0, line);
        }

        /** Each line of an assembler macro counts as a definition of that macro. */
        Unit assemblyLine(List<Token> line) {
            // The dot of an assembler directive is a token of its own.
            String start = line.get(0).text() + line.get(1).text();
            if (start.equals(".macro")) {
                macro = line.get(2).text();
            }
            boolean definesConstant = start.matches("\\.(equ|set)") && macro.isEmpty();
            String name = definesConstant ? line.get(2).text() : macro;
            if (start.equals(".endm")) {
                macro = "";
            }
            if (!name.isEmpty()) {
                return Unit.of(Kind.DEFINITION, name, /* depth= */ 0, line);
            }
            // The last token is the end-of-line marker, so a label's colon is the token before it.
            if (line.get(line.size() - 2).text().equals(":")) {
                return Unit.of(Kind.LABEL, /* name= */ "", /* depth= */ 1, line);
            }
            // Directives and the SYM_ and EXPORT_ macros declare. But .inst is an instruction, and .L a local label.
            boolean declares = start.matches("(\\.(?!inst|L)|SYM_|EXPORT_).*");
            return Unit.of(declares ? Kind.DECLARATION : Kind.STATEMENT, /* name= */ "", /* depth= */ 1, line);
        }
    }

    /** Tells the parsers what a piece of C outside a function declares, given the texts of its tokens. */
    private static final class DeclarationWords {
        private static final Set<String> ANNOTATIONS = Set.of("__attribute__", "__printf", "__aligned", "__section");

        private static final String VARIABLE_ATTRIBUTES =
                "__+(read_mostly|ro_after_init|.*init(data|const)|.*aligned.*|.*used|packed)";

        private DeclarationWords() {}

        static boolean onlyDeclares(List<String> words) {
            boolean isForwardDeclaration = words.size() == 3 && words.contains("struct");
            return !words.contains("=") && (words.contains("(") || words.contains("extern") || isForwardDeclaration);
        }

        /** A typedef's last name, or else the last before an initialiser, array size, body or closing parenthesis. */
        static String definedName(List<String> words) {
            boolean isTypedef = words.contains("typedef");
            String name = "";
            for (String word : words) {
                if (!isTypedef && "=[{)".contains(word)) {
                    break;
                }
                if (Token.isName(word) && !word.matches(VARIABLE_ATTRIBUTES)) {
                    name = word;
                }
            }
            return name;
        }

        /** The first name before a parenthesis, apart from annotations and names right after an opening parenthesis. */
        static String functionName(List<String> words) {
            for (int i = 0; i + 1 < words.size(); i++) {
                boolean nested = i > 0 && words.get(i - 1).equals("(");
                String word = words.get(i);
                if (words.get(i + 1).equals("(") && Token.isName(word) && !nested && !ANNOTATIONS.contains(word)) {
                    return word;
                }
            }
            return "";
        }
    }
}
