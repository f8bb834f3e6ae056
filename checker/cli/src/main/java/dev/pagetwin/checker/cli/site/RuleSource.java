package dev.pagetwin.checker.cli.site;

import dev.pagetwin.checker.common.host.Resource;
import dev.pagetwin.spec.op.catalog.OpKind;
import dev.pagetwin.spec.op.catalog.Ops;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The source of one operation, cut from the copy in the jar with regular expressions that rely on the formatter's
 * layout. {@code file} has no {@code .java}, and {@code comment} is the javadoc as plain text.
 */
record RuleSource(String file, String comment, String code) {
    /** The highlighter asks for a file at each call in the code, and a search of the class path is slow. */
    private static final Map<String, Optional<String>> TEXTS = new ConcurrentHashMap<>();

    /** The kernel's names are in snake case, and the specification's own are not. */
    private static final Pattern KERNEL_NAME = Pattern.compile("\\b_*[a-z][a-z0-9]*_\\w+");

    static RuleSource of(OpKind operation) {
        String file = operation.type().getNestHost().getSimpleName();
        String source = fileText(file);
        // The record ends at the first closing brace that has the same indentation (group 1) as its first line.
        String firstLine = "^( *)public record " + operation.type().getSimpleName() + "\\(";
        String upToClosingBrace = ".*?^\\1}";
        Matcher record = Pattern.compile("(?ms)" + firstLine + upToClosingBrace).matcher(source);
        if (!record.find()) {
            throw new IllegalStateException(file + ".java has no record for " + operation);
        }
        int javadoc = source.lastIndexOf("/**", record.start());
        String comment = source.substring(javadoc + "/**".length(), source.indexOf("*/", javadoc));
        return new RuleSource(file, plainText(comment), record.group().stripIndent());
    }

    static String fileText(String file) {
        return findText(file).orElseThrow(() -> new IllegalStateException("no chapter has " + file + ".java"));
    }

    static List<String> kernelNamesIn(String file) {
        return KERNEL_NAME
                .matcher(fileText(file))
                .results()
                .map(MatchResult::group)
                .distinct()
                .toList();
    }

    static boolean hasFile(String file) {
        return findText(file).isPresent();
    }

    private static Optional<String> findText(String file) {
        return TEXTS.computeIfAbsent(file, RuleSource::read);
    }

    private static Optional<String> read(String file) {
        return Stream.concat(Ops.CHAPTERS.stream().map(chapter -> "op/" + chapter), Stream.of("op/shared", "core"))
                .map(directory -> "/spec-site/" + directory + "/" + file + ".java")
                .filter(name -> RuleSource.class.getResource(name) != null)
                .findFirst()
                .map(name -> Resource.text(RuleSource.class, name)
                        .replaceAll("(?m)^(package|import) .*\\n", "")
                        .strip());
    }

    private static String plainText(String javadoc) {
        String withoutStars = javadoc.replaceAll("(?m)^ *\\*", "");
        String withoutBlockTags = withoutStars.replaceFirst("(?s)\\n *@.*", "");
        String withoutInlineTags = withoutBlockTags.replaceAll("\\{@\\w+\\s+#?([^}]*)}", "$1");
        String withoutHtml = withoutInlineTags.replaceAll("</?\\w+>", "");
        return withoutHtml.replaceAll("\\s+", " ").strip();
    }
}
