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

/** Keeps the VMs of one kernel for their next user. A VM that is reset is as good as a new one, and spares a boot. */
public final class VmPool implements Vm.Image, AutoCloseable {
    private static final Call PLAIN = Call.of(CallType.SETUP);

    private final Vm.Image image;
    private final Map<Call, Deque<Vm>> idle = new HashMap<>();

    private final Deque<FutureTask<Vm>> ahead = new ConcurrentLinkedDeque<>();
    private final Map<Class<?>, Record> remembered = new ConcurrentHashMap<>();
    private @Nullable String symbols;
    private @Nullable VmPool recording;
    private @Nullable VmPool readingState;
    private volatile boolean closed;

    public VmPool(Vm.Image image) {
        this.image = image;
    }

    @Override
    public Vm boot(Call setup) {
        Vm vm = take(setup);
        if (vm == null && setup.equals(PLAIN)) {
            FutureTask<Vm> booting = ahead.poll();
            if (booting != null) {
                vm = booted(booting);
            }
        }
        return vm == null ? image.boot(setup) : vm;
    }

    /** Lets another thread boot a VM of the plain setup. Whoever needs it before that has begun boots it itself. */
    public void bootAhead(Executor helpers) {
        FutureTask<Vm> booting = new FutureTask<>(() -> {
            if (closed) {
                throw new CancellationException();
            }
            return image.boot(PLAIN);
        });
        ahead.add(booting);
        helpers.execute(booting);
    }

    /** Finishes a boot that was queued ahead, or returns null if it fails. The caller's own boot then shows why. */
    private static @Nullable Vm booted(FutureTask<Vm> booting) {
        try {
            booting.run();
            return booting.get();
        } catch (ExecutionException failed) {
            return null;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return null;
        }
    }

    private synchronized @Nullable Vm take(Call setup) {
        Deque<Vm> vms = idle.computeIfAbsent(setup, unused -> new ArrayDeque<>());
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
            if (vm.slowBecause() == null) {
                vm.reset();
                keep(setup, vm);
                return;
            }
        } catch (GuestException ended) {
            // The VM's user has met this failure already, or does not need the VM any more.
        }
        vm.close();
    }

    private synchronized void keep(Call setup, Vm vm) {
        idle.computeIfAbsent(setup, unused -> new ArrayDeque<>()).push(vm);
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
    public @Nullable String oneCpuBecause() {
        return image.oneCpuBecause();
    }

    @Override
    public synchronized Vm.@Nullable Image recording() {
        Vm.Image slower = image.recording();
        if (recording == null && slower != null) {
            recording = new VmPool(slower);
        }
        return recording;
    }

    @Override
    public synchronized Vm.Image readingState(Supplier<Layout> stockLayout) {
        VmPool pool = readingState;
        if (pool == null) {
            Vm.Image reading = image.readingState(stockLayout);
            if (reading == image) {
                return this;
            }
            pool = new VmPool(reading);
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
        for (FutureTask<Vm> booting : ahead) {
            Vm vm = booted(booting);
            if (vm != null) {
                vm.close();
            }
        }
        ahead.clear();
        idle.values().forEach(vms -> vms.forEach(Vm::close));
        idle.clear();
        VmPool recordingPool = recording;
        if (recordingPool != null) {
            recordingPool.close();
        }
        VmPool readingPool = readingState;
        if (readingPool != null) {
            readingPool.close();
        }
    }
}
