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

/**
 * Saves boots by reusing the VMs of one kernel. A released VM is reset, which makes it as good as a new one, and is
 * handed to the next caller that asks for the same setup. VMs can also be booted in the background before they are
 * needed.
 */
public final class VmPool implements Vm.Image, AutoCloseable {
    /** The setup with default values, for which VMs are booted in the background. */
    private static final Call DEFAULT_SETUP = Call.of(CallType.SETUP);

    private final Vm.Image image;
    /** The VMs that nobody uses, by the setup that they were booted for. */
    private final Map<Call, Deque<Vm>> idleVmsBySetup = new HashMap<>();

    private final Deque<FutureTask<Vm>> backgroundBoots = new ConcurrentLinkedDeque<>();
    private final Map<Class<?>, Record> remembered = new ConcurrentHashMap<>();
    private @Nullable String symbols;
    /** The pool for {@link #recordingFootprints()}; null until it is first needed. */
    private @Nullable VmPool recording;
    /** The pool for {@link #readingState(Supplier)}; null until it is first needed. */
    private @Nullable VmPool readingState;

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

    /**
     * Lets another thread boot a VM with the default setup. If {@link #boot} needs the VM before that thread has begun,
     * it does the boot itself.
     */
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

    /**
     * Finishes a boot that was queued ahead, or returns null if it fails. The caller then boots a VM itself, and gets
     * the exception from that boot.
     */
    private static @Nullable Vm finishBoot(FutureTask<Vm> booting) {
        try {
            // Boots in this thread, unless a helper thread has already begun.
            booting.run();
            return booting.get();
        } catch (ExecutionException failed) {
            return null;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return null;
        }
    }

    private synchronized @Nullable Vm takeIdle(Call setup) {
        Deque<Vm> vms = idleVmsBySetup.computeIfAbsent(setup, unused -> new ArrayDeque<>());
        Vm vm = vms.poll();
        // An idle QEMU is a likely victim of the host's OOM killer.
        while (vm != null && vm.hasEnded()) {
            vm.close();
            vm = vms.poll();
        }
        return vm;
    }

    @Override
    public void release(Call setup, Vm vm) {
        try {
            // Without snapshots a reset is a new boot, so keeping the VM would save nothing.
            if (vm.whyNoSnapshots() == null) {
                vm.reset();
                keep(setup, vm);
                return;
            }
        } catch (GuestException ended) {
            // The reset has failed, so the VM is closed below. The caller is done with it and need not be told.
        }
        vm.close();
    }

    private synchronized void keep(Call setup, Vm vm) {
        idleVmsBySetup.computeIfAbsent(setup, unused -> new ArrayDeque<>()).push(vm);
    }

    /** Returns the kernel's symbols. They are read only once, since that costs as much as a boot. */
    @Override
    public synchronized String symbols(Vm vm) {
        String known = symbols == null ? image.symbols(vm) : symbols;
        symbols = known;
        return known;
    }

    @Override
    public <T extends Record> T remembered(Class<T> type, Supplier<T> compute) {
        return type.cast(remembered.computeIfAbsent(type, unused -> compute.get()));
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
    public synchronized Vm.@Nullable Image recordingFootprints() {
        Vm.Image variant = image.recordingFootprints();
        if (recording == null && variant != null) {
            recording = new VmPool(variant);
        }
        return recording;
    }

    @Override
    public synchronized Vm.Image readingState(Supplier<Layout> stockLayout) {
        VmPool pool = readingState;
        if (pool == null) {
            Vm.Image variant = image.readingState(stockLayout);
            // This pool's own VMs serve the purpose, so no second pool is needed.
            if (variant == image) {
                return this;
            }
            pool = new VmPool(variant);
            readingState = pool;
        }
        return pool;
    }

    @Override
    public boolean reads(Layout.Part part) {
        return image.reads(part);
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
        if (recording != null) {
            recording.close();
        }
        if (readingState != null) {
            readingState.close();
        }
    }
}
