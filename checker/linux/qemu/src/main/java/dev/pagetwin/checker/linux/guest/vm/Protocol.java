package dev.pagetwin.checker.linux.guest.vm;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;

/**
 * The binary format between Java, the plugin inside QEMU, and the executor, which is the guest's init process. Java
 * sends a {@link Request}. The plugin passes it on, observes the kernel, and sends {@link Message}s back. The executor
 * runs a test program or a command (a user's executable), and reaches the plugin through {@link #HYPERCALL}. Enum
 * constants are sent as ordinals, and numbers are little-endian. {@link ProtocolHeader} declares the structs.
 */
public final class Protocol {
    enum Request {
        /** Runs or continues a program. The argument is the number of the call to pause before. */
        RUN,
        SETTLE,
        READ,
        /** Overwrites recently freed pages, so that a later use shows. With the argument 1, their tags too. */
        SCRIBBLE,
        /** Appends to a file, or makes a directory. The argument counts the bytes that follow the request. */
        WRITE,
        EXECUTE,
        PROCEED,
        /** Saves the {@link Snapshot} that the argument names. There is no answer. */
        SAVE,
        /** Restores a {@link Snapshot}, without an answer. The only request allowed after a panic or a stall. */
        RESTORE,
        /** Installs {@link Hooks} for the next request. There is no answer. */
        HOOKS
    }

    enum Snapshot {
        /** The state after the boot and the warm-up. */
        INITIAL,
        /** What {@link Vm#save} has saved last. Unrelated to {@link Message#POINT}. */
        POINT
    }

    /** A message goes to Java unless noted, as its type, the index of its call, its payload's size and the payload. */
    enum Message {
        /** The executor waits for a request. Carries the page size. */
        READY,
        /** Executor to plugin: asks for a {@link Setting}. */
        FETCH_SETTING,
        REFUSED_SETTING,
        /** The executor is between two calls or races. Java gets this only if the program pauses there. */
        STEP,
        /** Executor to plugin: asks for a call of the test program. */
        FETCH,
        /** Executor to plugin: a call begins. Carries the addresses that it works on. */
        BEGIN,
        /** What a call has read from one page, or the fault that it took. */
        ACCESS,
        /** A call has returned: a {@link Trace.Completion}. */
        RESULT,
        /** The page table entries of the memory that the test program works on, after a step. */
        PAGE_TABLES,
        /** The states of the pages that an {@code observe} call has looked at. */
        PAGE_STATES,
        /** The instructions, TLB invalidations and page faults of a call: a {@link Trace.Cost}. */
        COST,
        /** A moment in a call at which a racing call could start: a {@link Trace.Point}. */
        POINT,
        /** The moment at which a CPU first took an interrupt during a call. */
        INTERRUPT,
        FOOTPRINT,
        /** A piece of a file that was read, or of a program's output. */
        TEXT,
        COVERAGE,
        EVENTS,
        /**
         * A {@link GuestState}. Empty if the kernel was still changing user memory, or there was too much to report.
         */
        STATE,
        /** Instructions to add to the trace's total. Also executor to plugin, to ask for the current count. */
        WORK,
        /** A process of the program has ended early. Carries its wait status. */
        DIED,
        /** Carries the kernel's stack if it spins, and nothing if a call sleeps forever. */
        STALL,
        /** The machine has reset itself, as it does after a panic. */
        RESET,
        /** This QEMU cannot take snapshots. Carries the name of the missing feature. */
        LACKING,
        /** The plugin has installed the fast paths of {@code fastpath.c}, which speed up QEMU. */
        FAST_PATHS,
        /** The sequence number of a record of the kernel log, and its text so far. */
        LOG,
        /** A racing call begins. Carries the other call's {@link Hooks.InterruptedStack}. */
        ENTRY,
        STOPPED,
        /** An operation that the executor needs for its own work has failed: an {@link ExecutorError}. */
        ERROR
    }

    // Test programs.

    /** Includes the setup. */
    public static final int MAX_CALLS = 4096;

    /** As the place to pause, this means no pause. */
    static final int NO_CALL = -1;

    /** A call that runs for this long has stalled. Hibernation may take several times as long. */
    public static final int STALL_INSTRUCTIONS = 250_000_000;

    /** By default, {@code observe} reports on this many pages of its range: the first, a middle, the last. */
    public static final int SAMPLES = 3;

    /** The exit code of a guest process that gives up because the executor's own work has failed. */
    public static final int EXIT_AFTER_ERROR = 125;

    // The guest.

    /** The physical address at which the guest's RAM starts. */
    static final int RAM_BASE = 1 << 30;

    static final int NODES = 2;

    /** The size of the swap device to which the guest hibernates. */
    static final int IMAGE_MEGABYTES = 512;

    /** Fills RAM before the boot, 8 MB of recently freed pages after it, and unwritten slots on a loop device. */
    public static final int STALE_DATA = 99;

    /** Like {@link #STALE_DATA}, for the tags of free pages. Without snapshots, only 8 MB get it. */
    public static final int STALE_TAG = 9;

    /** The instruction by which the executor calls the plugin: {@code movz xzr, 0x7e57}, which does nothing. */
    public static final int HYPERCALL = 0xd28fcaff;

    /** No real file: when asked to read it, the plugin counts the kernel's own page tables. */
    public static final String KERNEL_PAGE_TABLES = "/plugin/kernel_page_tables";

    static final int END_OF_CONSOLE = 0x1e;

    static final int PATH_SIZE = 112;

    // Coverage and events.

    /** 64 MB of text. Coverage identifies an instruction by its address divided by 4, modulo this number. */
    public static final int TEXT_INSTRUCTIONS = 1 << 24;

    /** As the {@code count} of a {@code struct block}, says that a branch of the patch was not taken. */
    static final int BRANCH_NOT_TAKEN = 1 << 16;

    static final int BRANCH_TAKEN = 2 << 16;

    static final int EVENT_FRAMES = 6;

    // Settings: lines that the executor writes at boot to files such as sysctls.

    public static final int MAX_SETTINGS = 64;

    static final int SETTING_PATH_SIZE = 200;
    /** The text of a {@code struct error} has the same size. */
    static final int SETTING_LINE_SIZE = 800;

    // Commands: ordinary executables that run in place of a test program.

    /** The initramfs file with a command's environment, absolute path and arguments. A NUL ends each. */
    public static final String COMMAND_FILE = "command";

    /** The maximum size of {@link #COMMAND_FILE} in bytes. */
    public static final int COMMAND_SIZE = 2048;

    /** The initramfs file with the first part of the ext4 image that is a command's working directory. */
    public static final String COMMAND_DISK = "work.img";

    public static final int COMMAND_DISK_MEGABYTES = 512;

    /** The guest time that a command may take. */
    public static final int COMMAND_SECONDS = 300;

    private Protocol() {}

    static ByteBuffer buffer(byte[] bytes) {
        return ByteBuffer.wrap(bytes).order(ByteOrder.LITTLE_ENDIAN);
    }
}
