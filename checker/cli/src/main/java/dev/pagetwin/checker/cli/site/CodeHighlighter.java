package dev.pagetwin.checker.cli.site;

import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Splits the specification's Java code into pieces with styles and links, for the web site. Comments and keywords get a
 * style, and a call of one of the specification's static methods becomes a link to that method. The code is matched
 * with regular expressions, which rely on the layout that the code formatter enforces.
 */
final class CodeHighlighter {
    private static final String NO_STYLE = "";
    private static final String COMMENT = "(?<comment>/\\*(?s:.*?)\\*/|//.*)";
    private static final String STRING_LITERAL = "\"[^\"\\n]*\"";

    /** Matches {@code Type.method} before an opening parenthesis. */
    private static final String STATIC_CALL = "\\b(?<type>[A-Z]\\w+)\\.[a-z]\\w*(?=\\()";

    private static final String KEYWORD =
            "\\b(?<keyword>if|else|for|return|switch|case|instanceof|record|new|throw)\\b";

    /** Matches the name in any other call or declaration of a method. */
    private static final String METHOD_NAME = "\\b[a-z]\\w*(?=\\()";

    /** The pieces of code that may get a style or a link. */
    private static final Pattern TOKEN =
            Pattern.compile(String.join("|", COMMENT, STRING_LITERAL, STATIC_CALL, KEYWORD, METHOD_NAME));

    /** The declaration of a static method, with its name in group 1. */
    private static final Pattern DECLARATION = Pattern.compile("\\bstatic [^=(;{]* (\\w+)\\(");

    /**
     * A piece of highlighted code. A call of a static method is a link to {@code anchor} in {@code file}. The
     * declaration of a static method is the target of such links, and has only an {@code anchor}.
     *
     * @param style "comment", "keyword", or empty
     * @param file for a call, the source file that declares the method; otherwise empty
     * @param anchor for a call or a declaration, the name of the method; otherwise empty
     */
    record Span(String text, String style, String file, String anchor) {
        /** The text as lines, for the HTML templates. They would escape a line break inside a value. */
        List<String> textLines() {
            return List.of(text.split("\n", -1));
        }

        static Span unlinked(String text, String style) {
            return new Span(text, style, /* file= */ "", /* anchor= */ "");
        }
    }

    private final String file;
    private final String code;

    /** The offsets in {@link #code} at which the name of a static method is first declared. */
    private final Collection<Integer> declarationOffsets;

    /** The names of the static methods in the whole file. */
    private final Set<String> staticMethodsOfFile;

    private CodeHighlighter(String file, String code) {
        this.file = file;
        this.code = code;
        this.declarationOffsets = staticMethodOffsets(code).values();
        this.staticMethodsOfFile =
                new HashSet<>(staticMethodOffsets(RuleSource.fileText(file)).keySet());
    }

    /**
     * Splits code into spans.
     *
     * @param file the name of the source file from which the code comes
     * @param code the whole file, or a part of it
     */
    static List<Span> highlight(String file, String code) {
        CodeHighlighter highlighter = new CodeHighlighter(file, code);
        List<Span> spans = new ArrayList<>();
        int previousEnd = 0;
        Matcher token = TOKEN.matcher(code);
        while (token.find()) {
            // The text between two tokens is plain.
            spans.add(Span.unlinked(code.substring(previousEnd, token.start()), NO_STYLE));
            spans.add(highlighter.spanOf(token));
            previousEnd = token.end();
        }
        spans.add(Span.unlinked(code.substring(previousEnd), NO_STYLE));
        return spans;
    }

    /** The span for the current match of {@link #TOKEN}. */
    private Span spanOf(Matcher token) {
        String text = token.group();
        String type = token.group("type");
        if (type != null && RuleSource.hasFile(type)) {
            // A call "Type.method" into another file of the specification.
            String method = text.substring(type.length() + 1);
            return new Span(text, NO_STYLE, /* file= */ type, /* anchor= */ method);
        }
        if (declarationOffsets.contains(token.start())) {
            // A declaration, which links can point to.
            return new Span(text, NO_STYLE, /* file= */ "", /* anchor= */ text);
        }
        if (staticMethodsOfFile.contains(text) && code.charAt(token.start() - 1) != '.') {
            // A call of a static method in the same file. After a dot, the name would be another object's method.
            return new Span(text, NO_STYLE, file, /* anchor= */ text);
        }
        if (token.group("comment") != null) {
            return Span.unlinked(text, "comment");
        }
        return Span.unlinked(text, token.group("keyword") == null ? NO_STYLE : "keyword");
    }

    /** Maps the name of each static method to the offset of that name in its first declaration in the code. */
    private static Map<String, Integer> staticMethodOffsets(String code) {
        Map<String, Integer> offsets = new HashMap<>();
        for (Matcher method = DECLARATION.matcher(code); method.find(); ) {
            offsets.putIfAbsent(code.substring(method.start(1), method.end(1)), method.start(1));
        }
        return offsets;
    }
}
