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
 * An operation as its source file has it. The formatter fixes the layout on which this relies.
 *
 * @param file the name of the top-level class
 * @param comment the record's javadoc as plain text, without its block tags
 * @param code the record, with its guard and step
 */
record RuleSource(String file, String comment, String code) {
    private static final Pattern TOKEN =
            Pattern.compile("(?<comment>/\\*(?s:.*?)\\*/|//.*)|\"[^\"\\n]*\"|\\b(?<type>[A-Z]\\w+)\\.[a-z]\\w*(?=\\()"
                    + "|\\b(?<keyword>if|else|for|return|switch|case|instanceof|record|new|throw)\\b"
                    + "|\\b[a-z]\\w*(?=\\()");
    private static final Pattern DECLARATION = Pattern.compile("\\bstatic [^=(;{]* (\\w+)\\(");

    /**
     * A piece of highlighted code. The fields that do not apply are empty.
     *
     * @param file the source file that declares the method which this piece calls
     * @param anchor that method; without a file, the method that this piece declares
     */
    record Span(String text, String style, String file, String anchor) {
        /** The templates escape a line break, so they get the lines one by one. */
        List<String> textLines() {
            return List.of(text.split("\n", -1));
        }

        static Span plain(String text, String style) {
            return new Span(text, style, "", "");
        }
    }

    static RuleSource of(OpKind operation) {
        String file = operation.type().getNestHost().getSimpleName();
        String source = text(file);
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

    /** The comment and code of a top-level class of the core or a chapter. */
    static String text(String file) {
        String resource = resource(file);
        if (resource == null) {
            throw new IllegalStateException("no chapter has " + file + ".java");
        }
        return Resource.text(RuleSource.class, resource)
                .replaceAll("(?m)^(package|import) .*\\n", "")
                .strip();
    }

    /**
     * The resource with the source of a class, or null unless it belongs to the core, a chapter or the shared rules.
     */
    private static @Nullable String resource(String file) {
        return Stream.concat(Ops.CHAPTERS.stream().map(chapter -> "op/" + chapter), Stream.of("op/shared", "core"))
                .map(directory -> "/spec-site/" + directory + "/" + file + ".java")
                .filter(name -> RuleSource.class.getResource(name) != null)
                .findFirst()
                .orElse(null);
    }

    private static String plainText(String javadoc) {
        return javadoc.replaceAll("(?m)^ *\\*", "")
                .replaceFirst("(?s)\\n *@.*", "")
                .replaceAll("\\{@\\w+\\s+#?([^}]*)}", "$1")
                .replaceAll("</?\\w+>", "")
                .replaceAll("\\s+", " ")
                .strip();
    }

    /** Highlights code from a file, and links its calls of the chapters' static methods. */
    static List<Span> highlight(String file, String code) {
        Map<String, Integer> declaredInCode = declarations(code);
        Map<String, Integer> declaredInFile = declarations(text(file));
        List<Span> spans = new ArrayList<>();
        int done = 0;
        for (Matcher token = TOKEN.matcher(code); token.find(); done = token.end()) {
            spans.add(Span.plain(code.substring(done, token.start()), ""));
            String text = token.group();
            String type = token.group("type");
            if (type != null && resource(type) != null) {
                spans.add(new Span(text, "", type, text.substring(type.length() + 1)));
            } else if (declaredInCode.containsValue(token.start())) {
                spans.add(new Span(text, "", "", text));
            } else if (declaredInFile.containsKey(text) && code.charAt(token.start() - 1) != '.') {
                spans.add(new Span(text, "", file, text));
            } else if (token.group("comment") != null) {
                spans.add(Span.plain(text, "comment"));
            } else {
                spans.add(Span.plain(text, token.group("keyword") == null ? "" : "keyword"));
            }
        }
        spans.add(Span.plain(code.substring(done), ""));
        return spans;
    }

    /** The position of each static method's name; for an overloaded one, the first. */
    private static Map<String, Integer> declarations(String code) {
        Map<String, Integer> positions = new HashMap<>();
        for (Matcher method = DECLARATION.matcher(code); method.find(); ) {
            positions.putIfAbsent(code.substring(method.start(1), method.end(1)), method.start(1));
        }
        return positions;
    }
}
