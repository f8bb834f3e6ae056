package dev.pagetwin.checker.cli;

import dev.pagetwin.checker.cli.options.Command;
import java.util.List;

/**
 * A set of subcommands that another module adds under one word, such as {@code pagetwin linux ...}. {@link Commands}
 * finds the groups with {@code ServiceLoader}, so that this module does not depend on them. The implementing class is
 * itself the picocli command for that word.
 */
public interface CommandGroup {
    /** The classes of the commands, in the order of the help. */
    List<Class<? extends Command>> commands();
}
