package dev.pagetwin.checker.linux.guest.vm;

import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import java.util.ArrayDeque;
import java.util.BitSet;
import java.util.Deque;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CancellationException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.FutureTask;
import java.util.function.Supplier;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Avoids boots by reusing VMs for the same setup, and by booting them in the background. */
public final class VmPool implements Vm.Image, AutoCloseable {
    private static final Call DEFAULT_SETUP = Call.of(CallType.SETUP);

    private final Vm.Image image;

    private final Map<Call, Deque<Vm>> idleVmsBySetup = new HashMap<>();

    /** The boots whose VMs nobody has taken yet. */
    private final Deque<FutureTask<Vm>> backgroundBoots = new ConcurrentLinkedDeque<>();

    private final Map<Class<?>, Record> perKernelCache = new ConcurrentHashMap<>();

    private @Nullable String symbols;

    private @Nullable VmPool footprintPool;

    private @Nullable VmPool stateReadingPool;

    private volatile boolean closed;

    public VmPool(Vm.Image image) {
        this.image = image;
    }

    @Override
    public Vm boot(Call setup) {
        Vm vm = takeIdle(setup);
        if (vm == null && setup.equals(DEFAULT_SETUP)) {
            FutureTask<Vm> booting = backgroundBoots.poll();
            if (booting != null) {
                vm = finishBoot(booting);
            }
        }
        return vm == null ? image.boot(setup) : vm;
    }

    /** If {@link #boot} needs the VM before the helper has begun, its caller boots it in its own thread. */
    public void bootAhead(Executor helpers) {
        FutureTask<Vm> booting = new FutureTask<>(() -> {
            if (closed) {
                throw new CancellationException();
            }
            return image.boot(DEFAULT_SETUP);
        });
        backgroundBoots.add(booting);
        helpers.execute(booting);
    }

    /** Null if the boot has failed. {@link #boot} then boots another VM, whose exception reaches its caller. */
    private static @Nullable Vm finishBoot(FutureTask<Vm> booting) {
        try {
            // Boots in this thread, unless a helper thread has already begun.
            booting.run();
            return booting.get();
        } catch (ExecutionException failed) {
            return null;
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
            return null;
        }
    }

    private synchronized @Nullable Vm takeIdle(Call setup) {
        Deque<Vm> vms = idleVmsBySetup.computeIfAbsent(setup, _ -> new ArrayDeque<>());
        Vm vm = vms.poll();
        // The host's OOM killer may have killed an idle QEMU.
        while (vm != null && vm.hasEnded()) {
            vm.close();
            vm = vms.poll();
        }
        return vm;
    }

    @Override
    public void release(Call setup, Vm vm) {
        if (resetForReuse(vm)) {
            keep(setup, vm);
        } else {
            vm.close();
        }
    }

    private static boolean resetForReuse(Vm vm) {
        try {
            // Without snapshots a reset is a new boot, so keeping the VM would save nothing.
            if (vm.whyNoSnapshots() != null) {
                return false;
            }
            vm.reset();
            return true;
        } catch (GuestException resetFailed) {
            // The caller is done with this VM, and need not be told.
            return false;
        }
    }

    private synchronized void keep(Call setup, Vm vm) {
        idleVmsBySetup.computeIfAbsent(setup, _ -> new ArrayDeque<>()).push(vm);
    }

    /** Read only once, since that costs as much as a boot. */
    @Override
    public synchronized String symbols(Vm vm) {
        if (symbols == null) {
            symbols = image.symbols(vm);
        }
        return symbols;
    }

    @Override
    public <T extends Record> T cachedPerKernel(Class<T> type, Supplier<T> compute) {
        return type.cast(perKernelCache.computeIfAbsent(type, _ -> compute.get()));
    }

    @Override
    public BitSet changedCode() {
        return image.changedCode();
    }

    @Override
    public @Nullable String whyOnlyOneCpu() {
        return image.whyOnlyOneCpu();
    }

    @Override
    public synchronized Vm.@Nullable Image withFootprints() {
        Vm.Image variant = image.withFootprints();
        if (footprintPool == null && variant != null) {
            footprintPool = new VmPool(variant);
        }
        return footprintPool;
    }

    @Override
    public synchronized Vm.Image withStateReports(Supplier<Layout> fallbackLayout) {
        VmPool pool = stateReadingPool;
        if (pool == null) {
            Vm.Image variant = image.withStateReports(fallbackLayout);
            // If the image needs no change, this pool's own VMs will do.
            if (variant == image) {
                return this;
            }
            pool = new VmPool(variant);
            stateReadingPool = pool;
        }
        return pool;
    }

    @Override
    public boolean reportsStatePart(Layout.Part part) {
        return image.reportsStatePart(part);
    }

    /** Ends the VMs that nobody uses. */
    @Override
    public synchronized void close() {
        closed = true;
        for (FutureTask<Vm> booting : backgroundBoots) {
            Vm vm = finishBoot(booting);
            if (vm != null) {
                vm.close();
            }
        }
        backgroundBoots.clear();
        idleVmsBySetup.values().forEach(vms -> vms.forEach(Vm::close));
        idleVmsBySetup.clear();
        if (footprintPool != null) {
            footprintPool.close();
        }
        if (stateReadingPool != null) {
            stateReadingPool.close();
        }
    }
}
