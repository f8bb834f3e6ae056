package dev.pagetwin.checker.cli.options;

import java.io.Console;

/** Terminal detection. */
public final class Terminal {
    private static final boolean PRESENT = isPresent();

    private Terminal() {}

    /** Whether the program talks to a terminal. */
    public static boolean present() {
        return PRESENT;
    }

    /** Whether to use colours; honours NO_COLOR. */
    public static boolean usesColours() {
        String noColor = System.getenv("NO_COLOR");
        return PRESENT && (noColor == null || noColor.isEmpty()) && !"dumb".equals(System.getenv("TERM"));
    }

    /**
     * Whether there is a terminal. Since Java 22 a console may exist without one, so this asks {@code isTerminal()}.
     */
    private static boolean isPresent() {
        Console console = System.console();
        if (console == null) {
            return false;
        }
        try {
            Object answer = Console.class.getMethod("isTerminal").invoke(console);
            return Boolean.TRUE.equals(answer);
        } catch (NoSuchMethodException e) {
            return true;
        } catch (ReflectiveOperationException e) {
            return false;
        }
    }
}
