package dev.pagetwin.checker.cli;

import dev.pagetwin.checker.cli.options.Command;
import java.util.List;

/**
 * Subcommands that another module adds under one word, such as {@code linux}. The implementing class is the picocli
 * command for that word. Loaded by {@code ServiceLoader}, so that this module does not depend on it.
 */
public interface CommandGroup {
    /** The classes of the commands, in the order of the help. */
    List<Class<? extends Command>> commands();
}
