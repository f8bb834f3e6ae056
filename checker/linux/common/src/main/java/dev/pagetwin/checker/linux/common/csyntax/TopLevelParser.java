package dev.pagetwin.checker.linux.common.csyntax;

import dev.pagetwin.checker.linux.common.csyntax.Unit.Kind;
import java.util.ArrayList;
import java.util.List;

final class TopLevelParser {
    private TopLevelParser() {}

    /** Returns one unit of these tokens, or for an enum one unit for each enumerator. */
    static List<Unit> parse(List<Token> tokens) {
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
}
