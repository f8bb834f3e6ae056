package dev.pagetwin.checker.linux.run;

import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.linux.search.replay.KernelInput;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Consumer;
import org.checkerframework.checker.nullness.qual.Nullable;

/** The debugging aids that the user has asked for. {@code gdb} is null without {@code --gdb}. */
public record DebugRequest(DebugRequest.@Nullable Gdb gdb) {
    public static final DebugRequest NONE = new DebugRequest(null);

    /**
     * @param stopBeforeCall counted from 1; null for the failing call, or else the first
     * @param files get debug information; if empty, the mm files and changed files that the program runs
     */
    public record Gdb(@Nullable Integer stopBeforeCall, List<Path> files, Consumer<String> terminal) {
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
