package dev.pagetwin.checker.model.report;

import dev.pagetwin.spec.state.MmId;
import java.util.regex.Pattern;

/**
 * Rewords messages of {@code impl}, which numbers what a report calls A, v0, p0 and s0. Counterexample files and
 * baselines hold the messages as they are.
 */
final class ImplMessages {
    private static final Pattern NUMBERED = Pattern.compile("\\b(mm|va|pfn|slot) ([0-9]{1,6})\\b");

    private static final Pattern DESCRIPTOR = Pattern.compile("descriptor [0-9]+ of mm [0-9]+(: 1 users)?");

    private static final int LETTERS = 26;

    private ImplMessages() {}

    static String withSymbols(String message) {
        return NUMBERED.matcher(message).replaceAll(match -> {
            int number = Integer.parseInt(String.valueOf(match.group(2)));
            return switch (String.valueOf(match.group(1))) {
                case "mm" -> number < LETTERS ? "process " + MmId.of(number) : match.group();
                case "va" -> "v" + number;
                case "pfn" -> "p" + number;
                default -> "slot s" + number;
            };
        });
    }

    /** Any other leak may be in a user's own words. */
    static String ofLeak(String leak) {
        return DESCRIPTOR
                .matcher(leak)
                .replaceAll(match -> withSymbols(match.group()).replace("1 users", "1 user"));
    }
}
