package dev.pagetwin.checker.linux.run;

import dev.pagetwin.checker.linux.guest.vm.VmConfig;
import dev.pagetwin.checker.linux.guest.vm.VmPool;
import dev.pagetwin.checker.linux.oracle.Runner;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;

/** Owns a command's guests, in a pool for each VM config. Booting is slow, so they stay booted until {@link #close}. */
public final class Guests implements AutoCloseable {
    private final Map<VmConfig, VmPool> poolsByConfig = new HashMap<>();
    private final Map<Runner, VmPool> poolsByRunner = new HashMap<>();
    private final ExecutorService background = Executors.newSingleThreadExecutor();

    public Runner runner(VmConfig vm) {
        VmPool pool = poolsByConfig.computeIfAbsent(vm, VmPool::new);
        Runner runner = new Runner(pool);
        poolsByRunner.put(runner, pool);
        return runner;
    }

    /**
     * Boots on another thread, for a runner from {@link #runner}.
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
