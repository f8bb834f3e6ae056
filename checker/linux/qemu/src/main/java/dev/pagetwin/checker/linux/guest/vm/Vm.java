package dev.pagetwin.checker.linux.guest.vm;

import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.util.BitSet;
import java.util.function.Supplier;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * A booted kernel that runs test programs, and can return to an earlier state. Its <em>initial state</em> is the state
 * right after the boot. It is deterministic: its answers depend only on the requests since that state.
 *
 * <p>A VM runs two kinds of program:
 *
 * <ul>
 *   <li>A test {@link Program} is a list of calls, such as mmap or a store, after a <em>setup</em> call that
 *       configures the guest. See {@link #run} and {@link #runTo}.
 *   <li>An <em>executable</em> is an ordinary Linux program that the user supplies. See {@link #startExecutable} and
 *       {@link #continueExecutable}.
 * </ul>
 *
 * <p>Each request returns a {@link Trace} of what the guest has done. Not thread-safe. Every method may throw {@link
 * GuestException}.
 */
public interface Vm extends AutoCloseable {
    /**
     * Boots the VMs of one kernel, and answers questions about that kernel. {@link VmConfig} starts a QEMU for each VM,
     * and {@link VmPool} wraps another image to reuse its VMs. Only {@link #boot} must be implemented.
     */
    interface Image {
        /** Boots a VM. Uses only those settings of the setup that are fixed at boot, such as the number of CPUs. */
        Vm boot(Call setup);

        /**
         * Returns the text of {@code /proc/kallsyms}. The given VM is in its initial state, and may be used to read it.
         */
        default String symbols(Vm vm) {
            return vm.read("/proc/kallsyms").allText();
        }

        /**
         * Returns a value that depends only on this kernel. An image may cache it, with the type as the key. By
         * default, the value is computed each time.
         */
        default <T extends Record> T cachedPerKernel(Class<T> type, Supplier<T> compute) {
            return compute.get();
        }

        /** Takes back a VM that was booted for this setup. An image may keep the VM for reuse. */
        default void release(Call setup, Vm vm) {
            vm.close();
        }

        /**
         * The instructions that a patch has changed, with one bit for each kernel instruction. For the unpatched
         * kernel, these are the instructions that the patch will change or delete. Empty if unknown.
         */
        default BitSet changedCode() {
            return new BitSet();
        }

        /**
         * Returns an image of the same kernel whose VMs can record each call's accesses to kernel memory (its
         * {@link Footprint}), and are slower. Returns null if we do not know enough about where this kernel keeps its
         * data (its {@link Layout}).
         */
        default @Nullable Image withFootprints() {
            return null;
        }

        /**
         * Returns an image of the same kernel whose VMs report the kernel's frames, swap slots and mappings (a
         * {@link GuestState}) after each call. A VM with two CPUs reports none.
         *
         * @param fallbackLayout supplies the {@link Layout} for a kernel that came without one, such as a
         *     distribution's kernel. It is not called for other kernels
         */
        default Image withStateReports(Supplier<Layout> fallbackLayout) {
            return this;
        }

        /** Whether the {@link GuestState}s of this image include the given part of the kernel's state. */
        default boolean reportsStatePart(Layout.Part part) {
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

    /**
     * Runs a test program to its end.
     *
     * @param profile whether to record the moments in each call at which a racing call could start
     */
    Trace run(Program program, boolean profile);

    /**
     * Runs a test program to its end with hooks, which are actions at the entry of certain kernel functions, such as
     * stopping for gdb. By default the hooks are ignored, which suits a VM that runs no real kernel.
     */
    default Trace run(Program program, Hooks hooks) {
        return run(program, /* profile= */ false);
    }

    /**
     * Runs a program's setup and its first calls, and pauses it. The trace then ends in {@link Trace.End#PAUSED}.
     *
     * <p>A paused program can be saved and restored. To continue it, call this method or {@link #run} with any program
     * that has the same setup and calls up to the pause. The new trace also includes the results from before the pause.
     *
     * <p>Calls that run concurrently form a <em>race</em>. A program cannot pause within a race. The executor is told
     * at the start whether the program has any race. So either both programs must have one, or neither.
     *
     * @param callsBeforePause for example, 2 pauses the program after the setup and calls 1 and 2
     */
    Trace runTo(Program program, int callsBeforePause, boolean profile);

    /** Adds a new executable file to the guest's root file system. A path that ends in "/" is a directory. */
    void write(String path, byte[] content);

    /**
     * Starts the executable that {@link Protocol#COMMAND_FILE} names, after {@code delay} microseconds. Then call
     * {@link #continueExecutable} until it has ended.
     */
    Trace startExecutable(int delay);

    /**
     * Lets the executable run for a few million more instructions. {@link Trace#allText()} is then its new output.
     *
     * <p>The executable has ended once {@code trace.completion(0)} is not null. The result in that completion is the
     * wait status, or negative if the executable has run for longer than {@link Protocol#COMMAND_SECONDS}.
     */
    Trace continueExecutable();

    /** Lets the kernel finish deferred work and drain its caches. */
    Trace settle();

    /** Reads a file of the guest into {@link Trace#allText()}. The text is empty if the file does not exist. */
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
