package dev.pagetwin.checker.linux.run;

import dev.pagetwin.checker.linux.guest.vm.VmConfig;
import dev.pagetwin.checker.linux.guest.vm.VmPool;
import dev.pagetwin.checker.linux.oracle.Runner;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;

/**
 * Owns the QEMU guests of a command. It keeps a pool of guests for each VM config, and hands out {@link Runner}s that
 * borrow from it. Booting is slow, so the guests stay booted until {@link #close}.
 */
public final class Guests implements AutoCloseable {
    private final Map<VmConfig, VmPool> poolsByConfig = new HashMap<>();
    private final Map<Runner, VmPool> poolsByRunner = new HashMap<>();
    private final ExecutorService background = Executors.newSingleThreadExecutor();

    /** A new runner, which takes an idle guest or boots one when it is first used. */
    public Runner runner(VmConfig vm) {
        VmPool pool = poolsByConfig.computeIfAbsent(vm, VmPool::new);
        Runner runner = new Runner(pool);
        poolsByRunner.put(runner, pool);
        return runner;
    }

    /**
     * Boots {@code count} guests on another thread, for a runner that {@link #runner} has returned.
     *
     * @throws IllegalArgumentException if the runner is not from this object
     */
    public void bootAhead(Runner runner, int count) {
        VmPool pool = poolsByRunner.get(runner);
        if (pool == null) {
            throw new IllegalArgumentException("the runner belongs to other guests");
        }
        for (int i = 0; i < count; i++) {
            pool.bootAhead(background);
        }
    }

    /** Takes the guests back from all runners, so that the next run can use them. */
    public void release() {
        poolsByRunner.keySet().forEach(Runner::close);
        poolsByRunner.clear();
    }

    @Override
    public void close() {
        background.shutdown();
        release();
        poolsByConfig.values().forEach(VmPool::close);
    }
}
