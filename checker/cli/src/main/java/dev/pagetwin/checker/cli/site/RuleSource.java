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
 * The source code of one operation of the specification, as the web site and the command {@code list ops} quote it.
 * Each operation is a Java record. {@link #of} cuts that record out of its file, and {@link #highlight} splits code
 * into pieces with styles and links.
 *
 * <p>The build copies the specification's sources into the jar, where this class reads them. It parses them with
 * regular expressions, which rely on the layout that the code formatter enforces.
 *
 * @param file the name of the source file, without {@code .java}
 * @param comment the record's javadoc as plain text, without its block tags
 * @param code the text of the record, with the operation's precondition and effect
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
            // A chapter is a package of the specification's operations, such as op/swap.
            throw new IllegalStateException("no chapter has " + file + ".java");
        }
        return Resource.text(RuleSource.class, resource)
                .replaceAll("(?m)^(package|import) .*\\n", "")
                .strip();
    }

    /**
     * Returns the name of the resource with a class's source, or null if there is none. Looks in each package of
     * operations ({@code op/swap} and so on), in {@code op/shared} and in {@code core}.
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

    /**
     * Splits code into spans. A call of a static method of the specification becomes a link to that method.
     *
     * @param file the name of the source file from which the code comes
     * @param code the whole file, or a part of it
     */
    static List<Span> highlight(String file, String code) {
        Map<String, Integer> declaredInCode = staticMethodPositions(code);
        Map<String, Integer> declaredInFile = staticMethodPositions(fileText(file));
        List<Span> spans = new ArrayList<>();
        int previousEnd = 0;
        Matcher token = TOKEN.matcher(code);
        while (token.find()) {
            // The text between two tokens is plain.
            spans.add(Span.unlinked(code.substring(previousEnd, token.start()), NO_STYLE));
            previousEnd = token.end();
            String text = token.group();
            String type = token.group("type");
            if (type != null && findResource(type) != null) {
                // A call "Type.method" into another file of the specification.
                String method = text.substring(type.length() + 1);
                spans.add(new Span(text, NO_STYLE, /* file= */ type, /* anchor= */ method));
            } else if (declaredInCode.containsValue(token.start())) {
                // A declaration, which links can point to.
                spans.add(new Span(text, NO_STYLE, /* file= */ "", /* anchor= */ text));
            } else if (declaredInFile.containsKey(text) && code.charAt(token.start() - 1) != '.') {
                // A call of a static method in the same file. After a dot, the name would be another object's method.
                spans.add(new Span(text, NO_STYLE, file, /* anchor= */ text));
            } else if (token.group("comment") != null) {
                spans.add(Span.unlinked(text, "comment"));
            } else {
                spans.add(Span.unlinked(text, token.group("keyword") == null ? NO_STYLE : "keyword"));
            }
        }
        spans.add(Span.unlinked(code.substring(previousEnd), NO_STYLE));
        return spans;
    }

    /** Maps the name of each static method to the offset of that name in its first declaration in the code. */
    private static Map<String, Integer> staticMethodPositions(String code) {
        Map<String, Integer> positions = new HashMap<>();
        for (Matcher method = DECLARATION.matcher(code); method.find(); ) {
            positions.putIfAbsent(code.substring(method.start(1), method.end(1)), method.start(1));
        }
        return positions;
    }
}
