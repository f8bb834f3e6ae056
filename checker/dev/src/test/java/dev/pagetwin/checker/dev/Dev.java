package dev.pagetwin.checker.dev;

import dev.pagetwin.checker.cli.Ran;

/** Runs {@code pagetwin-dev} in this process. */
public final class Dev {
    private Dev() {}

    public static Ran run(Object... arguments) {
        return Ran.by(DevMain.COMMANDS, false, arguments);
    }
}
