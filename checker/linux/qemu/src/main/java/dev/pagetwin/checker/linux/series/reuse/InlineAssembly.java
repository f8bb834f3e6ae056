package dev.pagetwin.checker.linux.series.reuse;

import java.util.regex.Pattern;

/** Inspects the text of an {@code asm} statement for a {@link DeclarationBuilder}. */
final class InlineAssembly {
    /**
     * The assembly with which BUG and WARN put their line number into the bug table, such as
     * {@code 14472b - .; .short 123;}. The second group is the line number.
     */
    private static final Pattern BUG_LINE = Pattern.compile("(b - \\.; \\.short )(\\d{1,5});");

    /** Matches the word for {@code __COUNTER__} on its own or in a number, but not at the end of a name. */
    private static final Pattern COUNTER_AS_VALUE = Pattern.compile("\\b(\\d\\w*)?" + Preprocessed.COUNTER);

    private InlineAssembly() {}

    /** Whether assembly uses {@code __COUNTER__} as a value. At the end of a label it only makes the label unique. */
    static boolean usesCounterAsValue(String assembly) {
        return assembly.contains(Preprocessed.COUNTER)
                && COUNTER_AS_VALUE.matcher(assembly).find();
    }

    /**
     * Makes the line number in a bug table entry relative to the declaration's first line. A function that has only
     * moved then keeps its text, and {@link MovedLines} corrects the number in the object.
     */
    static String withRelativeBugLine(String assembly, int firstLine) {
        return BUG_LINE.matcher(assembly).replaceAll(match -> {
            int line = Integer.parseInt(String.valueOf(match.group(2)));
            // $1 keeps the text before the number. For example, ".short 123;" becomes ".short +3".
            return "$1+" + (line - firstLine);
        });
    }
}
