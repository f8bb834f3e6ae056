package dev.pagetwin.checker.linux.guest.observe;

/** Splits a line of a /proc file, such as {@code VmLck: 4 kB} or {@code pswpin 12}, into its key and its value. */
final class ProcLine {
    private ProcLine() {}

    static String key(String line) {
        int end = 0;
        while (end < line.length() && line.charAt(end) != ':' && line.charAt(end) != ' ') {
            end++;
        }
        return line.substring(0, end);
    }

    static String value(String line) {
        return line.substring(Math.min(line.length(), key(line).length() + 1)).strip();
    }
}
