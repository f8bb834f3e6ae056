package dev.pagetwin.checker.kernel.vm;

import dev.pagetwin.spec.syscall.Call;
import java.util.ArrayDeque;
import java.util.BitSet;
import java.util.Deque;
import java.util.HashMap;
import java.util.Map;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Keeps the VMs of one kernel for their next user. A VM that is reset is as good as a new one, and spares a boot. */
public final class VmPool implements Vm.Image, AutoCloseable {
    private final Vm.Image image;
    private final Map<Call, Deque<Vm>> idle = new HashMap<>();

    private @Nullable String symbols;
    private @Nullable VmPool recording;

    public VmPool(Vm.Image image) {
        this.image = image;
    }

    @Override
    public Vm boot(Call setup) {
        Vm vm = take(setup);
        return vm == null ? image.boot(setup) : vm;
    }

    private synchronized @Nullable Vm take(Call setup) {
        return idle.computeIfAbsent(setup, any -> new ArrayDeque<>()).poll();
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
            // Its user has met this failure already, or does not need the VM any more.
        }
        vm.close();
    }

    private synchronized void keep(Call setup, Vm vm) {
        idle.computeIfAbsent(setup, any -> new ArrayDeque<>()).push(vm);
    }

    /** Reading them costs as much as a boot. */
    @Override
    public synchronized String symbols(Vm vm) {
        String known = symbols == null ? image.symbols(vm) : symbols;
        symbols = known;
        return known;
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
        recording = recording == null && slower != null ? new VmPool(slower) : recording;
        return recording;
    }

    /** Ends the VMs that nobody uses. */
    @Override
    public synchronized void close() {
        idle.values().forEach(vms -> vms.forEach(Vm::close));
        idle.clear();
        Stream.ofNullable(recording).forEach(VmPool::close);
    }
}
