package dev.pagetwin.checker.linux.oracle;

/** Reduces the first line of a kernel's report to the part that is the same in every run. */
public final class Headlines {
    /** The part of a headline that varies between runs: from the first process, address or number on. */
    private static final String ARGUMENTS = "( in process| mm:|\\+0x| \\(|[ =:]+(0x)?\\d| \\p{XDigit}{8}).*";

    private Headlines() {}

    public static String subject(String headline) {
        String message = headline.replaceFirst("^\\S+:\\d+: ", "");
        return withoutTask(message).replaceFirst(ARGUMENTS, "").strip();
    }

    /** Removes task, preempt count and CPU from a crash's title. Saved titles pass through here too. */
    public static String withoutTask(String title) {
        if (title.startsWith("WARNING: ")) {
            return title.replaceFirst(" .*/\\d+ still has", " a task still has");
        }
        if (!title.startsWith("BUG: ")) {
            return title;
        }
        // A task is name/pid or name[pid], and its name may have any character.
        return title.replaceFirst("( on| -) CPU#\\d.*", "")
                .replaceFirst("^(BUG: [^:]*): .*[/\\[]\\d+\\b.*", "$1")
                .replaceFirst(" \\[\\p{XDigit}{8}]", "");
    }
}
