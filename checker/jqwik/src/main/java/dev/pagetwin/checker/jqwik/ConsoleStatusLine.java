package dev.pagetwin.checker.jqwik;

/**
 * The one line that a test prints. Its name and seed come before the test runs, so that a killed run can be repeated.
 * Its progress and its verdict follow on the same line. jqwik runs one test at a time.
 */
public final class ConsoleStatusLine {
    private static boolean isOpen;

    private ConsoleStatusLine() {}

    /** Begins the line, unless the running test has done so. */
    static synchronized void begin(String test) {
        if (!isOpen) {
            isOpen = true;
            add("pagetwin: " + test + ":");
        }
    }

    /** Adds to the line of the running test, if it has begun one. */
    static synchronized void progress(String status) {
        if (isOpen) {
            add(" [" + status + "]");
        }
    }

    private static void add(String text) {
        System.out.print(text);
        System.out.flush();
    }

    /** Ends the line with a verdict, and begins it first if need be. */
    public static synchronized void finish(String test, String verdict) {
        begin(test);
        end(verdict);
    }

    /** Ends the line of the running test, if it has begun one. */
    static synchronized void end(String verdict) {
        if (isOpen) {
            System.out.println(" " + verdict);
            isOpen = false;
        }
    }

    /** Ends the line if no verdict has ended it. The build tool prints the failure itself. */
    static void endWithoutPass() {
        end("did not pass");
    }
}
