package dev.pagetwin.checker.model.manager;

import dev.pagetwin.checker.memory.Devices;
import dev.pagetwin.impl.manager.Config;
import dev.pagetwin.impl.manager.Manager;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.memory.ExtendedMemory;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.IntSupplier;

/**
 * The caller of a manager that also has devices. They void the manager's limits, so after {@code NO_MEMORY} they let go
 * and the call is made again. The manager gives every answer.
 */
final class ManagerWithDevices implements ExtendedMemory, Devices {
    private final Manager manager;
    private final DeviceHoldings holdings;

    ManagerWithDevices(Manager manager, Config config) {
        this.manager = manager;
        holdings = new DeviceHoldings(manager, config);
    }

    @Override
    public void act(int pid, int page, int pages, Action action) {
        holdings.act(pid, page, pages, action);
    }

    boolean hasDevicesAtWork() {
        return !holdings.isEmpty();
    }

    private int ask(IntSupplier call) {
        try {
            return call.getAsInt();
        } catch (Refused refused) {
            if (refused.reason() != Reason.NO_MEMORY || holdings.isEmpty()) {
                throw refused;
            }
            holdings.verify();
            holdings.releaseAll();
            return call.getAsInt();
        } finally {
            holdings.verify();
        }
    }

    private void run(Runnable call) {
        ask(() -> {
            call.run();
            return 0;
        });
    }

    @Override
    public OptionalLong inUse() {
        holdings.releaseIfNothingIsMapped();
        return manager.inUse();
    }

    @Override
    public void fork(int pid, int child) {
        run(() -> manager.fork(pid, child));
    }

    @Override
    public void mmap(int pid, int page, int pages, Prot prot, boolean tagged) {
        run(() -> {
            manager.mmap(pid, page, pages, prot, tagged);
            holdings.noteUnmapped(pid, page, pages);
        });
    }

    @Override
    public void mmap(int pid, int page, int pages, Prot prot, boolean tagged, Set<MapFlag> flags) {
        run(() -> {
            manager.mmap(pid, page, pages, prot, tagged, flags);
            holdings.noteUnmapped(pid, page, pages);
        });
    }

    @Override
    public void advise(int pid, int page, int pages, ForkAdvice advice) {
        run(() -> manager.advise(pid, page, pages, advice));
    }

    @Override
    public void munmap(int pid, int page, int pages) {
        run(() -> {
            manager.munmap(pid, page, pages);
            holdings.noteUnmapped(pid, page, pages);
        });
    }

    @Override
    public void dontNeed(int pid, int page, int pages) {
        run(() -> {
            manager.dontNeed(pid, page, pages);
            holdings.noteUnmapped(pid, page, pages);
        });
    }

    @Override
    public void mremap(int pid, int page, int pages, int to, int newPages) {
        run(() -> {
            manager.mremap(pid, page, pages, to, newPages);
            noteRemapped(pid, page, pages, to, newPages);
        });
    }

    @Override
    public boolean mremapMayMove(int pid, int page, int pages, int to, int newPages) {
        int moves = ask(() -> {
            boolean hasMoved = manager.mremapMayMove(pid, page, pages, to, newPages);
            noteRemapped(pid, page, pages, hasMoved ? to : page, newPages);
            return hasMoved ? 1 : 0;
        });
        return moves == 1;
    }

    private void noteRemapped(int pid, int page, int pages, int to, int newPages) {
        int kept = to == page ? Math.min(pages, newPages) : 0;
        holdings.noteUnmapped(pid, page + kept, pages - kept);
        holdings.noteUnmapped(pid, to + kept, newPages - kept);
    }

    @Override
    public void exit(int pid) {
        run(() -> {
            manager.exit(pid);
            holdings.noteExit(pid);
        });
    }

    @Override
    public void mprotect(int pid, int page, int pages, Prot prot, boolean tagged) {
        run(() -> manager.mprotect(pid, page, pages, prot, tagged));
    }

    @Override
    public void pageOut(int pid, int page, int pages) {
        run(() -> manager.pageOut(pid, page, pages));
    }

    @Override
    public void store(int pid, long pointer, byte value) {
        run(() -> manager.store(pid, pointer, value));
    }

    @Override
    public void stg(int pid, long pointer) {
        run(() -> manager.stg(pid, pointer));
    }

    @Override
    public void loadRange(int pid, long pointer, byte[] bytes) {
        run(() -> manager.loadRange(pid, pointer, bytes));
    }

    @Override
    public void storeRange(int pid, long pointer, byte[] bytes) {
        run(() -> manager.storeRange(pid, pointer, bytes));
    }

    @Override
    public void ldgRange(int pid, long pointer, byte[] tags) {
        run(() -> manager.ldgRange(pid, pointer, tags));
    }

    @Override
    public void stgRange(int pid, long pointer, byte[] tags) {
        run(() -> manager.stgRange(pid, pointer, tags));
    }

    @Override
    public void swapon() {
        run(manager::swapon);
    }

    @Override
    public void swapoff() {
        run(manager::swapoff);
    }

    @Override
    public byte load(int pid, long pointer) {
        return (byte) ask(() -> manager.load(pid, pointer));
    }

    @Override
    public int ldg(int pid, long pointer) {
        return ask(() -> manager.ldg(pid, pointer));
    }

    @Override
    public Limits limits() {
        return manager.limits();
    }

    @Override
    public Set<Feature> lacks() {
        return manager.lacks();
    }

    @Override
    public int contPtes() {
        return manager.contPtes();
    }

    @Override
    public OptionalInt contiguousFrame(int pid, int page) {
        return manager.contiguousFrame(pid, page);
    }
}
