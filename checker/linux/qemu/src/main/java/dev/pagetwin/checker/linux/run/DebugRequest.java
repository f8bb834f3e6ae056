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
 * @param gdb null for no stop
 */
public record DebugRequest(DebugRequest.@Nullable Gdb gdb) {
    public static final DebugRequest NONE = new DebugRequest(null);

    /**
     * A stop for gdb.
     *
     * @param before a call, counted from 1; null for the failing one
     * @param files the files and directories of the tree that get types and variables; empty for the mm files and
     *     changed files that the program runs
     * @param terminal prints a line at once
     */
    public record Gdb(@Nullable Integer before, List<Path> files, Consumer<String> terminal) {
        /** Throws {@link BadInput} unless a program of so many calls has the one to stop before. */
        void check(int calls) {
            if (before != null && (before < 1 || before > calls)) {
                throw new BadInput("--before: found " + before + ", expected a call from 1 to " + calls);
            }
        }
    }

    /** Rejects what does not suit these inputs, before anything is built. */
    public void check(List<KernelInput> inputs) {
        Gdb stop = gdb;
        if (stop != null && inputs.get(0) instanceof KernelInput.Calls calls) {
            stop.check(calls.cex().finding().program().calls().size());
        }
    }
}
