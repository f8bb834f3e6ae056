package dev.pagetwin.checker.linux.run;

import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.linux.search.replay.KernelInput;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Consumer;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The debugging aids that the user has asked for, besides the kernel log.
 *
 * @param gdb null without {@code --gdb}
 */
public record DebugRequest(DebugRequest.@Nullable Gdb gdb) {
    public static final DebugRequest NONE = new DebugRequest(null);

    /**
     * The option {@code --gdb}: stop the guest before a call, so that the user can attach gdb.
     *
     * @param stopBeforeCall the number of that call, counted from 1; null for the failing call, or else the first
     * @param files the source files and directories that are compiled with debug information. If empty, these are the
     *     mm files and changed files whose code the program runs
     * @param terminal prints a line at once
     */
    public record Gdb(@Nullable Integer stopBeforeCall, List<Path> files, Consumer<String> terminal) {
        /** Throws {@link BadInput} if {@code --before} names a call that a program of this length does not have. */
        void requireCallExists(int calls) {
            if (stopBeforeCall != null && (stopBeforeCall < 1 || stopBeforeCall > calls)) {
                throw new BadInput("--before: found " + stopBeforeCall + ", expected a call from 1 to " + calls);
            }
        }
    }

    /** Rejects what does not suit these inputs, before anything is built. */
    public void check(List<KernelInput> inputs) {
        Gdb stop = gdb;
        if (stop != null && inputs.size() != 1) {
            throw new BadInput("--gdb: takes one counterexample, not " + inputs.size());
        }
        if (stop != null && inputs.get(0) instanceof KernelInput.Calls calls) {
            stop.requireCallExists(calls.cex().finding().program().calls().size());
        }
    }
}
