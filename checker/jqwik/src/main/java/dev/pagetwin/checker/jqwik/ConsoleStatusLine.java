package dev.pagetwin.checker.jqwik;

/**
 * The one line that a test prints. Its name and seed come before the test runs, so that a killed run can be repeated.
 * Its progress and its verdict follow on the same line. jqwik runs one test at a time.
 */
public final class ConsoleStatusLine {
    private static boolean isOpen;

    private ConsoleStatusLine() {}

    static synchronized void begin(String test) {
        if (!isOpen) {
            isOpen = true;
            add("pagetwin: " + test + ":");
        }
    }

    static synchronized void progress(String status) {
        if (isOpen) {
            add(" [" + status + "]");
        }
    }

    private static void add(String text) {
        System.out.print(text);
        System.out.flush();
    }

    public static synchronized void finish(String test, String verdict) {
        begin(test);
        end(verdict);
    }

    static synchronized void end(String verdict) {
        if (isOpen) {
            System.out.println(" " + verdict);
            isOpen = false;
        }
    }

    /** The build tool prints the failure itself. */
    static void endWithoutPass() {
        end("did not pass");
    }
}
