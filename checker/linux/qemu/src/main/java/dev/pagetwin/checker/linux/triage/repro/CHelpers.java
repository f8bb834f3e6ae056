package dev.pagetwin.checker.linux.triage.repro;

import dev.pagetwin.checker.common.host.Resource;
import dev.pagetwin.checker.linux.common.csyntax.Lexer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Picks the includes, macros and functions that the C code of a {@link ShortReproducer} needs. They are in the resource
 * {@code helpers.txt}, in blocks such as this:
 *
 * <pre>
 * == open fcntl
 * #include &lt;fcntl.h&gt;
 * </pre>
 *
 * <p>A program gets a block if it uses one of the names in the heading. A heading may end with a condition,
 * {@code if NAME} or {@code unless NAME}. The name is that of a flag from {@link Placeholders}, which is 0 or 1.
 */
final class CHelpers {
    /** The blocks. The text before the first heading describes the format, and is skipped. */
    private static final List<Helper> HELPERS = Stream.of(
                    Resource.text(CHelpers.class, "helpers.txt").split("\n== "))
            .skip(1)
            .map(Helper::parse)
            .toList();

    /**
     * A block of helpers.txt.
     *
     * @param namePattern matches the identifiers that make a program need this code, such as {@code open|fcntl}
     * @param flag the name after "if" or "unless" in the heading; empty if the block has no condition
     * @param needsFlagSet true for "if", and false for "unless"
     */
    private record Helper(String namePattern, String flag, boolean needsFlagSet, String code) {
        static Helper parse(String block) {
            String[] headingAndCode = block.split("\n", 2);
            String heading = headingAndCode[0];
            String[] namesAndCondition = heading.split(" (if|unless) ");
            return new Helper(
                    /* namePattern= */ namesAndCondition[0].replace(' ', '|'),
                    /* flag= */ namesAndCondition.length > 1 ? namesAndCondition[1] : "",
                    /* needsFlagSet= */ heading.contains(" if "),
                    /* code= */ headingAndCode[1]);
        }

        boolean meetsCondition(Map<String, Object> values) {
            if (flag.isEmpty()) {
                return true;
            }
            boolean isSet = String.valueOf(values.get(flag)).equals("1");
            return isSet == needsFlagSet;
        }
    }

    private CHelpers() {}

    /** Returns the blocks that some code needs, in the order of the file and with their placeholders filled in. */
    static List<String> neededBy(String code, Map<String, Object> values) {
        List<String> needed = new ArrayList<>();
        // A block may use earlier blocks, so choose from the last to the first.
        for (int i = HELPERS.size() - 1; i >= 0; i--) {
            Helper helper = HELPERS.get(i);
            // The list's toString() is good enough here, since the text is only searched for identifiers.
            String codeAndChosenHelpers = code + needed;
            if (helper.meetsCondition(values) && usesIdentifier(codeAndChosenHelpers, helper.namePattern())) {
                needed.add(0, CTemplates.fill(helper.code(), values) + "\n");
            }
        }
        return needed;
    }

    /** Whether code has an identifier that matches a pattern, outside its strings and comments. */
    static boolean usesIdentifier(String code, String namePattern) {
        // A helper's lines that start with "-- " are not C. They go into the comment at the top of the reproducer.
        String withoutNotes = code.replaceAll("(?m)^-- .*", "");
        return Pattern.compile("\\b(" + namePattern + ")\\b")
                .matcher(Lexer.blank(withoutNotes, Lexer.Kind.COMMENT, Lexer.Kind.LITERAL))
                .find();
    }
}
