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

/** Styles and links the specification's code, with regular expressions that rely on the formatter's layout. */
final class CodeHighlighter {
    private static final String NO_STYLE = "";
    private static final String COMMENT = "(?<comment>/\\*(?s:.*?)\\*/|//.*)";
    private static final String STRING_LITERAL = "\"[^\"\\n]*\"";

    private static final String STATIC_CALL = "\\b(?<type>[A-Z]\\w+)\\.[a-z]\\w*(?=\\()";

    private static final String KEYWORD =
            "\\b(?<keyword>if|else|for|return|switch|case|instanceof|record|new|throw)\\b";

    private static final String METHOD_NAME = "\\b[a-z]\\w*(?=\\()";

    private static final Pattern TOKEN =
            Pattern.compile(String.join("|", COMMENT, STRING_LITERAL, STATIC_CALL, KEYWORD, METHOD_NAME));

    private static final Pattern DECLARATION = Pattern.compile("\\bstatic [^=(;{]* (\\w+)\\(");

    /**
     * A call of a static method links to {@code anchor} in {@code file}, and its declaration has only an
     * {@code anchor}. {@code style} is "comment" or "keyword". Whatever does not apply is empty.
     */
    record Span(String text, String style, String file, String anchor) {
        /** Split, since the HTML templates would escape a line break inside a value. */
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

    private final Set<String> staticMethodsOfFile;

    private CodeHighlighter(String file, String code) {
        this.file = file;
        this.code = code;
        this.declarationOffsets = staticMethodOffsets(code).values();
        this.staticMethodsOfFile =
                new HashSet<>(staticMethodOffsets(RuleSource.fileText(file)).keySet());
    }

    static List<Span> highlight(String file, String code) {
        CodeHighlighter highlighter = new CodeHighlighter(file, code);
        List<Span> spans = new ArrayList<>();
        int previousEnd = 0;
        Matcher token = TOKEN.matcher(code);
        while (token.find()) {
            spans.add(Span.unlinked(code.substring(previousEnd, token.start()), NO_STYLE));
            spans.add(highlighter.spanOf(token));
            previousEnd = token.end();
        }
        spans.add(Span.unlinked(code.substring(previousEnd), NO_STYLE));
        return spans;
    }

    private Span spanOf(Matcher token) {
        String text = token.group();
        String type = token.group("type");
        if (type != null && RuleSource.hasFile(type)) {
            String method = text.substring(type.length() + 1);
            return new Span(text, NO_STYLE, /* file= */ type, /* anchor= */ method);
        }
        if (declarationOffsets.contains(token.start())) {
            return new Span(text, NO_STYLE, /* file= */ "", /* anchor= */ text);
        }
        if (staticMethodsOfFile.contains(text) && code.charAt(token.start() - 1) != '.') {
            // After a dot, the name would be another object's method.
            return new Span(text, NO_STYLE, file, /* anchor= */ text);
        }
        if (token.group("comment") != null) {
            return Span.unlinked(text, "comment");
        }
        return Span.unlinked(text, token.group("keyword") == null ? NO_STYLE : "keyword");
    }

    private static Map<String, Integer> staticMethodOffsets(String code) {
        Map<String, Integer> offsets = new HashMap<>();
        for (Matcher method = DECLARATION.matcher(code); method.find(); ) {
            offsets.putIfAbsent(code.substring(method.start(1), method.end(1)), method.start(1));
        }
        return offsets;
    }
}
