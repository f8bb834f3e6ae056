package dev.pagetwin.checker.linux.guest.vm;

import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.util.BitSet;
import java.util.function.Supplier;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * A booted kernel that runs test programs, and can return to an earlier state. It is deterministic: its answers depend
 * only on the requests since its initial state.
 *
 * <p>A {@link Program} is a list of calls, such as mmap or a store, after a <em>setup</em> call that configures the
 * guest. Each request returns a {@link Trace}. Not thread-safe. Every method may throw {@link GuestException}.
 */
public interface Vm extends AutoCloseable {
    /** A kernel that can be booted. */
    interface Image {
        /** Boots with those settings of a program's setup that are decided at boot. See {@link Vm#bootTrace()}. */
        Vm boot(Call setup);

        /**
         * Returns the text of {@code /proc/kallsyms}. The given VM is in its initial state, and may be used to read it.
         */
        default String symbols(Vm vm) {
            return vm.read("/proc/kallsyms").text();
        }

        /** Computes something that depends only on this kernel. An image may remember one value of each type. */
        default <T extends Record> T remembered(Class<T> type, Supplier<T> compute) {
            return compute.get();
        }

        /** Takes back a VM that was booted for this setup. */
        default void release(Call setup, Vm vm) {
            vm.close();
        }

        /**
         * The instructions that a patch has changed. For the unpatched kernel, these are the instructions that the
         * patch will change or delete. Empty if unknown.
         */
        default BitSet changedCode() {
            return new BitSet();
        }

        /**
         * The same kernel in slower VMs, whose profiled runs record a {@link Footprint}. Null if the kernel's
         * {@link Layout} does not allow that.
         */
        default @Nullable Image recordingFootprints() {
            return null;
        }

        /**
         * The same kernel in VMs whose traces have a {@link GuestState} after each step.
         *
         * @param stockLayout supplies the layout of a distribution's kernel, and is used only if this image has none.
         *     An image may remember the answer
         */
        default Image readingState(Supplier<Layout> stockLayout) {
            return this;
        }

        /** Whether the {@link GuestState}s of this image include the given part of the kernel's state. */
        default boolean reads(Layout.Part part) {
            return true;
        }

        /**
         * Why this image is limited to one CPU: its runs on two CPUs would not be deterministic. Null if two CPUs work.
         */
        default @Nullable String whyOnlyOneCpu() {
            return null;
        }
    }

    /** The trace of the boot, which may end in a crash. */
    Trace bootTrace();

    /** The kernel's page size in bytes. */
    int pageSize();

    /** Returns to the initial state, and forgets the saved state. This also works after a panic or a stall. */
    void reset();

    /** Saves the present state, replacing any state that was saved before. */
    void save();

    /**
     * Returns to the state that {@link #save} has saved, or to the initial state if none is saved. This also works
     * after a panic or a stall.
     */
    void restore();

    /** Runs a program; with {@code profile} it also records the preemption points of each call. */
    Trace run(Program program, boolean profile);

    /** Runs a whole program with hooks. By default the hooks are ignored, which suits a VM that runs no real kernel. */
    default Trace run(Program program, Hooks hooks) {
        return run(program, /* profile= */ false);
    }

    /**
     * Runs a program's setup and its first calls, and pauses it. The trace then ends in {@link Trace.End#PAUSED}.
     *
     * <p>A paused program can be saved and restored. This method and {@link #run} continue it, and their traces begin
     * with what it has done so far. They accept any program that has the same calls up to the pause, provided that
     * either both programs have a race or neither has.
     *
     * @param calls how many calls of the program have been made when it pauses; it cannot pause within a race
     */
    Trace runTo(Program program, int calls, boolean profile);

    /** Adds a new executable file to the guest's root file system. A path that ends in "/" is a directory. */
    void write(String path, byte[] content);

    /** Starts the user's program that {@link Protocol#COMMAND_FILE} names, after {@code delay} microseconds. */
    Trace execute(int delay);

    /**
     * Lets the user's program run for some million instructions. The trace's text is its output. When the program has
     * ended, the trace has a completion of call 0, whose result is the program's wait status. The result is negative if
     * the program has exceeded {@link Protocol#COMMAND_SECONDS}.
     */
    Trace proceed();

    /** Lets the kernel finish deferred work and drain its caches. */
    Trace settle();

    /** Reads a file of the guest; its text is empty if there is none. */
    Trace read(String path);

    /** Whether the VM is dead, so that not even a reset helps. That is the case after QEMU was killed. */
    default boolean hasEnded() {
        return false;
    }

    /** Why returning to an earlier state needs a new boot, or null if snapshots work. */
    @Nullable
    String whyNoSnapshots();

    @Override
    void close();
}
