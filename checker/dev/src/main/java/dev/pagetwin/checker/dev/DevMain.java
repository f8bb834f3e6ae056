package dev.pagetwin.checker.dev;

import dev.pagetwin.checker.cli.Commands;
import dev.pagetwin.checker.cli.Main;

/** The entry point of {@code pagetwin-dev}: pagetwin with the commands that test pagetwin itself. */
public final class DevMain {
    static final Commands COMMANDS = Commands.USER.with("pagetwin-dev", HuntCommand.class, InjectCommand.class);

    private DevMain() {}

    /** Runs a command and exits with its exit code. */
    public static void main(String[] args) {
        Main.runAndExit(COMMANDS, args);
    }
}
