package dev.pagetwin.checker.linux.guest.vm;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;

/**
 * The binary format in which pagetwin talks to a kernel that runs in QEMU. There are three parties:
 *
 * <ul>
 *   <li>Java sends a {@link Request}, such as "run this test program", and collects the answers in a {@link Trace}.
 *   <li>The <em>plugin</em> runs inside QEMU. It passes requests on to the guest, observes the kernel from outside, and
 *       sends {@link Message}s to Java.
 *   <li>The <em>executor</em> is the guest's init process. It runs the test program, and reaches the plugin through the
 *       {@link #HYPERCALL} instruction.
 * </ul>
 *
 * <p>A <em>test program</em> is a list of calls, which are system calls or memory accesses. Call 0 is the setup, which
 * configures the guest. To run one, Java sends {@link Request#RUN}. For each call it gets a {@link Message#RESULT}, and
 * further reports such as {@link Message#COVERAGE}. The answer normally ends with {@link Message#READY}.
 *
 * <p>Instead of a test program, the guest can run a <em>command</em>: an ordinary executable that the user supplies.
 *
 * <p>{@link ProtocolHeader} turns this class into {@code protocol.h} for the two C programs, and declares the structs
 * that the comments below name. Each enum constant is sent as its ordinal, and all numbers are little-endian.
 */
public final class Protocol {
    /**
     * What Java asks of the guest. Below, "the argument" means the field {@code argument} of {@code struct request}.
     */
    enum Request {
        /** Runs a test program, or continues a paused one. The argument is the number of the call to pause before. */
        RUN,
        /** Lets the kernel finish deferred work. See {@link Vm#settle}. */
        SETTLE,
        /** Reads a file. */
        READ,
        /**
         * Overwrites recently freed pages, so that a later use of their old contents shows. If the argument is 1, their
         * tags are overwritten too.
         */
        SCRIBBLE,
        /**
         * Appends to a file, or makes a directory. The argument is the number of bytes to append. These bytes follow
         * the request.
         */
        WRITE,
        /** Starts a command. See {@link Vm#startExecutable}. */
        EXECUTE,
        /** Lets the command run a little further. See {@link Vm#continueExecutable}. */
        PROCEED,
        /** Saves the {@link Snapshot} that the argument names. There is no answer. */
        SAVE,
        /**
         * Restores a {@link Snapshot}, without an answer. After a panic or a stall, this is the only request allowed.
         */
        RESTORE,
        /**
         * Installs {@link Hooks} for the next request. A hook is an action that the plugin takes when the kernel
         * reaches a given instruction. There is no answer.
         */
        HOOKS
    }

    /** The two snapshots of the guest that the plugin keeps. */
    enum Snapshot {
        /** The state after the boot and the warm-up. */
        INITIAL,
        /** The save point: the state that {@link Vm#save} has saved last. Unrelated to {@link Message#POINT}. */
        POINT
    }

    /**
     * The types of messages. A message goes to Java, unless its comment says "executor to plugin". It starts either in
     * the plugin, or in the executor, whose messages the plugin passes on. On the way to Java, a message consists of
     * its type, the index of its call, the size of its payload, and the payload. {@link TraceContents} decodes the
     * payloads.
     */
    enum Message {
        /** The executor waits for a request. Carries the page size. */
        READY,
        /** Executor to plugin: asks for a {@link Setting}. */
        FETCH_SETTING,
        /** The kernel has refused a setting. */
        REFUSED_SETTING,
        /**
         * The executor is between two steps of a test program. A step is one call, together with any calls that race
         * with it in other threads. Java gets this message only if the program pauses there.
         */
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
        /** A {@link Footprint}: the kernel memory that a call has accessed. */
        FOOTPRINT,
        /** A piece of a file that was read, or of a program's output. */
        TEXT,
        /** Blocks of kernel code that have run. */
        COVERAGE,
        /** Operations on page tables and TLBs; see {@link MmuEventDecoder}. */
        EVENTS,
        /**
         * The kernel's frames, swap slots and mappings after a step: a {@link GuestState}. Empty if the kernel was
         * still changing user memory, or if there was too much to report.
         */
        STATE,
        /**
         * A number of instructions that the guest has run, which Java adds to the total of the trace. Also executor to
         * plugin, to ask for the current count.
         */
        WORK,
        /** One of the processes that run the test program has ended early. Carries its wait status. */
        DIED,
        /** The kernel makes no progress. Carries its stack if it spins, and nothing if a call sleeps forever. */
        STALL,
        /** The machine has reset itself, as it does after a panic. */
        RESET,
        /** This QEMU cannot take snapshots. Carries the name of the missing feature. */
        LACKING,
        /** The plugin has installed the fast paths of {@code fastpath.c}, which speed up QEMU. */
        FAST_PATHS,
        /** The sequence number of a record of the kernel log, and its text so far. */
        LOG,
        /** A racing call begins. Carries the kernel stack of the other call: a {@link Hooks.InterruptedStack}. */
        ENTRY,
        /** The guest waits for gdb. */
        STOPPED,
        /** An operation that the executor needs for its own work has failed: an {@link ExecutorError}. */
        ERROR
    }

    // Test programs.

    /** The maximum number of calls in a test program, including its setup. */
    public static final int MAX_CALLS = 4096;

    /** The call number that means "no call". A request gives it as the place to pause if there is to be no pause. */
    static final int NO_CALL = -1;

    /** A call that runs for this many instructions has stalled. Hibernation may take several times as long. */
    public static final int STALL_INSTRUCTIONS = 250_000_000;

    /** By default, {@code observe} reports on this many pages of its range: the first, a middle, the last. */
    public static final int SAMPLES = 3;

    /** The exit code of a guest process that gives up because the executor's own work has failed. */
    public static final int EXIT_AFTER_ERROR = 125;

    // The guest.

    /** The physical address at which the guest's RAM starts. */
    static final int RAM_BASE = 1 << 30;

    /** The number of NUMA nodes. */
    static final int NODES = 2;

    /** The size of the swap device to which the guest hibernates. */
    static final int IMAGE_MEGABYTES = 512;

    /**
     * The byte that marks uninitialised memory. It fills RAM before the boot, and 8 MB of recently freed pages after
     * the boot. It also fills the unwritten swap slots on a loop device.
     */
    public static final int STALE_DATA = 99;

    /** Like {@link #STALE_DATA}, for the MTE tags of free pages. If QEMU cannot take snapshots, only 8 MB get it. */
    public static final int STALE_TAG = 9;

    /** The instruction by which the executor calls the plugin: {@code movz xzr, 0x7e57}, which does nothing. */
    public static final int HYPERCALL = 0xd28fcaff;

    /**
     * The path of a file that does not exist. When asked to read it, the plugin counts the kernel's own page tables.
     */
    public static final String KERNEL_PAGE_TABLES = "/plugin/kernel_page_tables";

    /** The character that ends the console output of one request. */
    static final int END_OF_CONSOLE = 0x1e;

    /** The size of the field {@code path} of {@code struct request}. */
    static final int PATH_SIZE = 112;

    // Coverage and events.

    /**
     * The number of kernel instructions that coverage can tell apart: 64 MB of kernel text. Coverage identifies an
     * instruction by its address divided by 4, modulo this number.
     */
    public static final int TEXT_INSTRUCTIONS = 1 << 24;

    /**
     * A special value for the field {@code count} of {@code struct block}. That struct normally reports {@code count}
     * consecutive kernel instructions that have run. With this value, it reports that a conditional branch in the patch
     * under test was not taken.
     */
    static final int BRANCH_NOT_TAKEN = 1 << 16;

    /** Like {@link #BRANCH_NOT_TAKEN}, for a branch that was taken. */
    static final int BRANCH_TAKEN = 2 << 16;

    /** The number of stack frames in a {@code struct event}. */
    static final int EVENT_FRAMES = 6;

    // Settings: lines that the executor writes at boot to files such as sysctls.

    /** The maximum number of {@link Setting}s of a guest. */
    public static final int MAX_SETTINGS = 64;

    /** The bytes for the path of a setting's file. */
    static final int SETTING_PATH_SIZE = 200;
    /** The bytes for the line that a setting writes. The text of a {@code struct error} has the same size. */
    static final int SETTING_LINE_SIZE = 800;

    // Commands: ordinary executables that run in place of a test program.

    /** The initramfs file with a command's environment variables, absolute path and arguments. A NUL ends each. */
    public static final String COMMAND_FILE = "command";

    /** The maximum size of {@link #COMMAND_FILE} in bytes. */
    public static final int COMMAND_SIZE = 2048;

    /** The initramfs file with the first part of an ext4 image. The image is a command's working directory. */
    public static final String COMMAND_DISK = "work.img";

    /** The full size of the ext4 image of {@link #COMMAND_DISK}. */
    public static final int COMMAND_DISK_MEGABYTES = 512;

    /** The guest time that a command may take. */
    public static final int COMMAND_SECONDS = 300;

    private Protocol() {}

    /** Wraps the bytes of a request or a message in a buffer with the protocol's byte order. */
    static ByteBuffer buffer(byte[] bytes) {
        return ByteBuffer.wrap(bytes).order(ByteOrder.LITTLE_ENDIAN);
    }
}
