package dev.pagetwin.checker.linux.oracle.wording;

/** Reduces the first line of a kernel's report to the part that is the same in every run. */
public final class Headlines {
    /** Matches from the first process, address or number to the end of a headline. That part varies from run to run. */
    private static final String ARGUMENTS = "( in process| mm:|\\+0x| \\(|[ =:]+(0x)?\\d| \\p{XDigit}{8}).*";

    private Headlines() {}

    /** Returns a headline without its source line, task, CPU, addresses and numbers. */
    public static String subject(String headline) {
        String message = headline.replaceFirst("^\\S+:\\d+: ", "");
        return withoutTask(message).replaceFirst(ARGUMENTS, "").strip();
    }

    /**
     * Removes the task, its preempt count and its CPU from the title of a crash. For example,
     * {@code BUG: scheduling while atomic: sh/81/0x00000002} becomes {@code BUG: scheduling while atomic}. Any other
     * text stays as it is. Titles from baselines and counterexample files pass through here too.
     */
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
