package dev.pagetwin.checker.linux.coverage;

import dev.pagetwin.checker.common.result.Output;
import java.util.List;
import java.util.stream.IntStream;

/**
 * A changed line with code. Until the base is measured, the line before a deletion stands in for it.
 *
 * @param function empty outside functions
 * @param reason why it is not built or not counted; otherwise {@link Reason#NONE}
 * @param deleted whether it is a line of the base, and numbered as there
 */
public record ChangedLine(String path, int number, String function, Status status, Reason reason, boolean deleted) {
    /** Worst first. */
    public enum Status {
        NEVER_RAN,
        /** Left out by the config or the compiler. It counts as a line that did not run. */
        NOT_BUILT,
        /** Its condition ran, but it has no instruction of its own to show that it did. It is not counted. */
        FOLDED,
        /** This guest cannot run it, whatever the program. It is not counted. */
        EXEMPT,
        RAN;

        public String text() {
            return Output.lower(this).replace('_', ' ');
        }
    }

    public boolean ran() {
        return status == Status.RAN;
    }

    /** The same line, which did not run. */
    ChangedLine because(Reason why) {
        return new ChangedLine(path, number, function, why.status(), why, deleted);
    }

    ChangedLine asDeleted() {
        return new ChangedLine(path, number, function, status, reason, true);
    }

    /** The path, marked if the line is one of the base. */
    String file() {
        return (deleted ? "deleted " : "") + path;
    }

    public boolean counts() {
        return status != Status.FOLDED && status != Status.EXEMPT;
    }

    /** Lines of one file in ascending order, such as {@code mm/a.c:1-3,7}. */
    static String location(List<ChangedLine> lines) {
        List<Integer> numbers = lines.stream().map(ChangedLine::number).toList();
        List<String> ranges = numbers.stream()
                .filter(number -> !numbers.contains(number - 1))
                .distinct()
                .map(first -> {
                    int count = (int) IntStream.iterate(first, numbers::contains, next -> next + 1)
                            .count();
                    return first + (count > 1 ? "-" + (first + count - 1) : "");
                })
                .toList();
        return lines.get(0).file() + ":" + String.join(",", ranges);
    }
}
