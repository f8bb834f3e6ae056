package dev.pagetwin.checker.linux.series.kbuild;

import java.util.List;

/**
 * The result of a compile test after a patch that is not the last of its series.
 *
 * @param number counts from 1
 * @param files the number of files that the compiler's front end accepted; 0 unless the status is {@code COMPILES}
 * @param output the errors, or the reason why there was no test
 */
public record MiddlePatch(int number, Status status, int files, List<String> output) {
    /** {@code UNTESTED} if the test could not be made, for example because Kconfig drops a required option. */
    public enum Status {
        COMPILES,
        BROKEN,
        UNTESTED
    }

    String text() {
        return status + "\n" + files + "\n" + String.join("\n", output);
    }

    static MiddlePatch parse(int number, String text) {
        List<String> lines = text.lines().toList();
        return new MiddlePatch(
                number, Status.valueOf(lines.get(0)), Integer.parseInt(lines.get(1)), lines.subList(2, lines.size()));
    }
}
