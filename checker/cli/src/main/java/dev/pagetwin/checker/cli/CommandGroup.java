package dev.pagetwin.checker.cli;

import dev.pagetwin.checker.cli.options.Command;
import java.util.List;

/**
 * A further program, whose commands share a first word. It is found as a service, so that this module need not know it.
 * An implementation is itself the picocli command of that word.
 */
public interface CommandGroup {
    /** The classes of the commands, in the order of the help. */
    List<Class<? extends Command>> commands();
}
