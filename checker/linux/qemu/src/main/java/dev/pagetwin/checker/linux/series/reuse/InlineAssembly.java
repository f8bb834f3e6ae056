package dev.pagetwin.checker.linux.series.reuse;

import java.util.regex.Pattern;

final class InlineAssembly {
    /** How BUG and WARN put their line into the bug table: {@code 14472b - .; .short 123;}. */
    private static final Pattern BUG_LINE = Pattern.compile("(b - \\.; \\.short )(\\d{1,5});");

    private static final Pattern COUNTER_AS_VALUE = Pattern.compile("\\b(\\d\\w*)?" + Preprocessed.COUNTER);

    private InlineAssembly() {}

    /** At the end of a label, the counter only makes the label unique. */
    static boolean usesCounterAsValue(String assembly) {
        return assembly.contains(Preprocessed.COUNTER)
                && COUNTER_AS_VALUE.matcher(assembly).find();
    }

    /** A function that has only moved then keeps its text, and {@link MovedLines} corrects the number in the object. */
    static String withRelativeBugLine(String assembly, int firstLine) {
        return BUG_LINE.matcher(assembly).replaceAll(match -> {
            int line = Integer.parseInt(String.valueOf(match.group(2)));
            // For example, ".short 123;" becomes ".short +3".
            return "$1+" + (line - firstLine);
        });
    }
}
