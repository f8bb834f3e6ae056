package dev.pagetwin.checker.memory.runner;

import dev.pagetwin.checker.memory.MemoryCall;
import dev.pagetwin.checker.memory.MemoryCall.Exit;
import dev.pagetwin.checker.memory.MemoryCall.Fork;
import java.util.BitSet;
import java.util.HashMap;
import java.util.Map;
import org.checkerframework.checker.nullness.qual.Nullable;

/** The processes of a chain so far. It needs no answer to know them, since a refused fork is a failure. */
final class ProcessTree {
    private final BitSet children = new BitSet();
    private final Map<Integer, Integer> parents = new HashMap<>();

    void follow(MemoryCall call) {
        if (call instanceof Fork(int pid, int child)) {
            children.set(child);
            parents.put(child, pid);
        } else if (call instanceof Exit(int pid)) {
            children.clear(pid);
            parents.values().removeIf(parent -> parent == pid);
        }
    }

    boolean has(int pid) {
        return pid == 0 || pid > 0 && children.get(pid);
    }

    /** Null for an orphan. */
    @Nullable
    Integer parentOf(int pid) {
        return parents.get(pid);
    }
}
