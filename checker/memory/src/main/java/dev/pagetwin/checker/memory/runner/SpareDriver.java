package dev.pagetwin.checker.memory.runner;

import dev.pagetwin.checker.memory.Answer;
import dev.pagetwin.checker.memory.KindSearch;
import dev.pagetwin.checker.memory.MemoryCall;
import java.util.List;

/** The driver under a further instance of the runner. If that does not start, the first instance does its work. */
final class SpareDriver implements KindSearch.Kernel, AutoCloseable {
    private final Driver first;
    private final Driver own;
    private volatile boolean starts = true;

    SpareDriver(Driver first) {
        this.first = first;
        own = new Driver(first);
    }

    @Override
    public List<MemoryCall> possible(List<MemoryCall> calls) {
        return first.possible(calls);
    }

    @Override
    public List<Answer> answersTo(List<MemoryCall> calls, KindSearch.Purpose purpose) {
        if (starts) {
            try {
                return own.answersTo(calls, purpose);
            } catch (Driver.NoStart _) {
                starts = false;
            }
        }
        return first.answersTo(calls, purpose);
    }

    @Override
    public void close() {
        own.close();
    }
}
