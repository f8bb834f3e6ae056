package dev.pagetwin.checker.linux.run;

import dev.pagetwin.checker.linux.guest.vm.VmConfig;
import dev.pagetwin.checker.linux.guest.vm.VmPool;
import dev.pagetwin.checker.linux.oracle.Runner;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;

/** Makes runners whose guests stay booted until {@link #close}. */
public final class Guests implements AutoCloseable {
    private final Map<VmConfig, VmPool> poolsByConfig = new HashMap<>();
    private final Map<Runner, VmPool> pools = new HashMap<>();
    private final ExecutorService background = Executors.newSingleThreadExecutor();

    /** A new runner, which takes an idle guest or boots one when it is first used. */
    public Runner runner(VmConfig vm) {
        VmPool pool = poolsByConfig.computeIfAbsent(vm, VmPool::new);
        Runner runner = new Runner(pool);
        pools.put(runner, pool);
        return runner;
    }

    /** Boots guests for one of these runners on another thread. */
    public void bootAhead(Runner runner, int count) {
        VmPool pool = pools.get(runner);
        if (pool == null) {
            throw new IllegalArgumentException("the runner belongs to other guests");
        }
        for (int i = 0; i < count; i++) {
            pool.bootAhead(background);
        }
    }

    /** Takes the guests back from all runners, so that the next run can use them. */
    public void release() {
        pools.keySet().forEach(Runner::close);
        pools.clear();
    }

    @Override
    public void close() {
        background.shutdown();
        release();
        poolsByConfig.values().forEach(VmPool::close);
    }
}
