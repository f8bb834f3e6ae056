package dev.pagetwin.checker.cli.site;

import dev.pagetwin.checker.common.host.Resource;
import dev.pagetwin.spec.op.catalog.OpKind;
import dev.pagetwin.spec.op.catalog.Ops;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The source code of one operation of the specification, as the web site and {@code list ops} quote it. The build
 * copies the specification's sources into the jar, and this class cuts them up with regular expressions. The
 * expressions rely on the layout that the code formatter enforces.
 *
 * @param file the name of the top-level class
 * @param comment the record's javadoc as plain text, without its block tags
 * @param code the operation's record, with its guard (precondition) and its step (effect)
 */
record RuleSource(String file, String comment, String code) {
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
     * A piece of highlighted code. The fields that do not apply are empty.
     *
     * @param file the source file that declares the method which this piece calls
     * @param anchor the name of the called method. If {@code file} is empty, the name of the method that this piece
     *     declares
     */
    record Span(String text, String style, String file, String anchor) {
        /** The templates escape a line break, so they get the lines one by one. */
        List<String> textLines() {
            return List.of(text.split("\n", -1));
        }

        static Span unlinked(String text, String style) {
            return new Span(text, style, /* file= */ "", /* anchor= */ "");
        }
    }

    static RuleSource of(OpKind operation) {
        String file = operation.type().getNestHost().getSimpleName();
        String source = fileText(file);
        // The record ends at the first closing brace that has the same indentation as its first line.
        Matcher record = Pattern.compile(
                        "(?ms)^( *)public record " + operation.type().getSimpleName() + "\\(.*?^\\1}")
                .matcher(source);
        if (!record.find()) {
            throw new IllegalStateException(file + ".java has no record for " + operation);
        }
        int javadoc = source.lastIndexOf("/**", record.start());
        String comment = source.substring(javadoc + "/**".length(), source.indexOf("*/", javadoc));
        return new RuleSource(file, plainText(comment), record.group().stripIndent());
    }

    /** The source of one of the specification's top-level classes, without its package and imports. */
    static String fileText(String file) {
        String resource = findResource(file);
        if (resource == null) {
            throw new IllegalStateException("no chapter has " + file + ".java");
        }
        return Resource.text(RuleSource.class, resource)
                .replaceAll("(?m)^(package|import) .*\\n", "")
                .strip();
    }

    /**
     * Finds a class's source among the resources. Returns null unless the class is in {@code core} or below {@code op},
     * whose packages are the specification's chapters.
     */
    private static @Nullable String findResource(String file) {
        return Stream.concat(Ops.CHAPTERS.stream().map(chapter -> "op/" + chapter), Stream.of("op/shared", "core"))
                .map(directory -> "/spec-site/" + directory + "/" + file + ".java")
                .filter(name -> RuleSource.class.getResource(name) != null)
                .findFirst()
                .orElse(null);
    }

    private static String plainText(String javadoc) {
        String withoutStars = javadoc.replaceAll("(?m)^ *\\*", "");
        String withoutBlockTags = withoutStars.replaceFirst("(?s)\\n *@.*", "");
        String withoutInlineTags = withoutBlockTags.replaceAll("\\{@\\w+\\s+#?([^}]*)}", "$1");
        String withoutHtml = withoutInlineTags.replaceAll("</?\\w+>", "");
        return withoutHtml.replaceAll("\\s+", " ").strip();
    }

    /** Highlights code from a file, and links its calls of the chapters' static methods. */
    static List<Span> highlight(String file, String code) {
        Map<String, Integer> declaredInCode = staticMethodPositions(code);
        Map<String, Integer> declaredInFile = staticMethodPositions(fileText(file));
        List<Span> spans = new ArrayList<>();
        int previousEnd = 0;
        for (Matcher token = TOKEN.matcher(code); token.find(); previousEnd = token.end()) {
            spans.add(Span.unlinked(code.substring(previousEnd, token.start()), NO_STYLE));
            String text = token.group();
            String type = token.group("type");
            if (type != null && findResource(type) != null) {
                // A call into another file of the specification.
                spans.add(new Span(text, NO_STYLE, type, text.substring(type.length() + 1)));
            } else if (declaredInCode.containsValue(token.start())) {
                // A declaration, which links can point to.
                spans.add(new Span(text, NO_STYLE, /* file= */ "", /* anchor= */ text));
            } else if (declaredInFile.containsKey(text) && code.charAt(token.start() - 1) != '.') {
                // A call of a static method in the same file.
                spans.add(new Span(text, NO_STYLE, file, text));
            } else if (token.group("comment") != null) {
                spans.add(Span.unlinked(text, "comment"));
            } else {
                spans.add(Span.unlinked(text, token.group("keyword") == null ? NO_STYLE : "keyword"));
            }
        }
        spans.add(Span.unlinked(code.substring(previousEnd), NO_STYLE));
        return spans;
    }

    /** The position of each static method's name; for an overloaded method, the first position. */
    private static Map<String, Integer> staticMethodPositions(String code) {
        Map<String, Integer> positions = new HashMap<>();
        for (Matcher method = DECLARATION.matcher(code); method.find(); ) {
            positions.putIfAbsent(code.substring(method.start(1), method.end(1)), method.start(1));
        }
        return positions;
    }
}
