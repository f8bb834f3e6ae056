package dev.pagetwin.checker.linux.oracle;

/** Reduces the first line of a kernel's report to the part that is the same in every run. */
public final class Headlines {
    /** The first process, address or number. Only arguments of the message follow it. */
    private static final String ARGUMENTS = "( in process| mm:|\\+0x| \\(|[ =:]+(0x)?\\d| \\p{XDigit}{8}).*";

    private Headlines() {}

    /** Returns a headline without its source line, task, CPU, addresses and numbers. */
    static String subject(String headline) {
        String message = headline.replaceFirst("^\\S+:\\d+: ", "");
        return withoutTask(message).replaceFirst(ARGUMENTS, "").strip();
    }

    /**
     * Returns a title without the task, its preempt count and its CPU, and any other text as it is. Baselines and
     * counterexamples may have titles with these, and are read through this method.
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
