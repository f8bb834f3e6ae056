package dev.pagetwin.checker.linux.triage.repro;

import dev.pagetwin.checker.common.host.Resource;
import dev.pagetwin.checker.linux.common.csyntax.Lexer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Picks the blocks of {@code helpers.txt} that a {@link ShortReproducer} needs: those with a heading, such as {@code ==
 * open fcntl}, of which it uses a name. A heading may end with {@code if FLAG} or {@code unless FLAG}, for a flag of
 * {@link Placeholders}.
 */
final class CHelpers {
    /** The text before the first heading describes the format, and is skipped. */
    private static final List<Helper> HELPERS = Stream.of(
                    Resource.text(CHelpers.class, "helpers.txt").split("\n== "))
            .skip(1)
            .map(Helper::parse)
            .toList();

    /**
     * {@code flag} is empty if the block has no condition. {@code needsFlagSet} is true for "if", and false for
     * "unless".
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

    static boolean usesIdentifier(String code, String namePattern) {
        // A helper's lines that start with "-- " are not C.
        String withoutNotes = code.replaceAll("(?m)^-- .*", "");
        return Pattern.compile("\\b(" + namePattern + ")\\b")
                .matcher(Lexer.blank(withoutNotes, Lexer.Kind.COMMENT, Lexer.Kind.LITERAL))
                .find();
    }
}
