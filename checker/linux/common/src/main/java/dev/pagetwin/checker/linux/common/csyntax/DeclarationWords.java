package dev.pagetwin.checker.linux.common.csyntax;

import java.util.List;
import java.util.Set;

/** Tells the parsers what a piece of C outside a function declares, given the texts of its tokens. */
final class DeclarationWords {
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
