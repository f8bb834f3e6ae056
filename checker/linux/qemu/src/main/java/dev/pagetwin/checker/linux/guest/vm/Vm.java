package dev.pagetwin.checker.linux.guest.vm;

import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.util.BitSet;
import java.util.function.Supplier;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * A booted kernel that runs test programs or a user's executable. It is deterministic: its answers depend only on the
 * requests since its initial state, right after the boot. Not thread-safe. Every method may throw
 * {@link GuestException}.
 */
public interface Vm extends AutoCloseable {
    /** Boots the VMs of one kernel, and answers questions about that kernel. */
    interface Image {
        /** Uses only those settings of the setup that are fixed at boot, such as the number of CPUs. */
        Vm boot(Call setup);

        /** The text of {@code /proc/kallsyms}. The VM is in its initial state, and may be used to read it. */
        default String symbols(Vm vm) {
            return vm.read("/proc/kallsyms").allText();
        }

        /** For a value that depends only on this kernel. An image may cache it by its type. */
        default <T extends Record> T cachedPerKernel(Class<T> type, Supplier<T> compute) {
            return compute.get();
        }

        /** An image may keep the VM for reuse with this setup. */
        default void release(Call setup, Vm vm) {
            vm.close();
        }

        /** The instructions that the patch changes; in the base, those it will change or delete. Empty if unknown. */
        default BitSet changedCode() {
            return new BitSet();
        }

        /** An image whose slower VMs record each {@link Footprint}; null if the {@link Layout} lacks too much. */
        default @Nullable Image withFootprints() {
            return null;
        }

        /**
         * An image whose VMs report a {@link GuestState} after each call, unless they have two CPUs.
         *
         * @param fallbackLayout called only for a kernel that came without a {@link Layout}
         */
        default Image withStateReports(Supplier<Layout> fallbackLayout) {
            return this;
        }

        default boolean reportsStatePart(Layout.Part part) {
            return true;
        }

        /** Why runs on two CPUs would not be deterministic; null if they are. */
        default @Nullable String whyOnlyOneCpu() {
            return null;
        }
    }

    /** The trace of the boot, which may end in a crash. */
    Trace bootTrace();

    /** The kernel's page size in bytes. */
    int pageSize();

    /** Returns to the initial state, and forgets the saved one. Also works after a panic or a stall. */
    void reset();

    void save();

    /** Returns to the saved state, or to the initial one if there is none. Also works after a panic or a stall. */
    void restore();

    /** {@code profile} records the moments in each call at which a racing call could start. */
    Trace run(Program program, boolean profile);

    /** By default the hooks are ignored, which suits a VM that runs no real kernel. */
    default Trace run(Program program, Hooks hooks) {
        return run(program, /* profile= */ false);
    }

    /**
     * Pauses a program after its setup and {@code callsBeforePause} calls, but not within a race. It can then be saved
     * and restored. To continue, call this method or {@link #run} with a program that is the same up to the pause. Both
     * programs must have a race or neither, since the executor is told that at the start.
     */
    Trace runTo(Program program, int callsBeforePause, boolean profile);

    /** Adds a new executable file, or a directory if the path ends in "/". */
    void write(String path, byte[] content);

    /** Starts what {@link Protocol#COMMAND_FILE} names, after {@code delay} microseconds. */
    Trace startExecutable(int delay);

    /**
     * Runs a few million more instructions; {@link Trace#allText()} is the new output. At the end,
     * {@code trace.completion(0)} has the wait status, or a negative result after {@link Protocol#COMMAND_SECONDS}.
     */
    Trace continueExecutable();

    /** Lets the kernel finish deferred work and drain its caches. */
    Trace settle();

    /** Reads a file into {@link Trace#allText()}, which is empty if the file does not exist. */
    Trace read(String path);

    /** Whether not even a reset helps, as after QEMU was killed. */
    default boolean hasEnded() {
        return false;
    }

    /** Why returning to an earlier state needs a new boot, or null if snapshots work. */
    @Nullable
    String whyNoSnapshots();

    @Override
    void close();
}
