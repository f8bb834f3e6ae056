package dev.pagetwin.checker.linux.guest.vm;

import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;

/**
 * The binary format in which three parties talk to each other:
 *
 * <ul>
 *   <li>Java sends a {@link Request}, such as "run this program", and collects the answers in a {@link Trace}.
 *   <li>The <em>plugin</em> runs inside QEMU. It passes requests on to the guest, observes the kernel from outside, and
 *       sends {@link Message}s to Java.
 *   <li>The <em>executor</em> is the guest's init process. It makes the calls of a program, and reaches the plugin
 *       through the {@link #HYPERCALL} instruction.
 * </ul>
 *
 * <p>The format is defined only here. {@link ProtocolHeader} generates {@code protocol.h} for the two C programs, so
 * each enum constant is sent as its ordinal. All numbers are little-endian.
 *
 * <p>A <em>program</em> is a setup and a list of <em>calls</em>, most of which are one system call. A <em>user's
 * program</em> is instead an ordinary executable that runs in the guest. The <em>initial state</em> is the guest right
 * after its boot. A <em>frame</em> is a physical page. Memory holds data and MTE <em>tags</em>, with one tag for each
 * 16-byte <em>granule</em>.
 */
public final class Protocol {
    /** The most calls in a program, with its setup. */
    public static final int MAX_CALLS = 4096;

    /** Coverage identifies a kernel instruction by its address divided by 4, modulo this number. */
    public static final int TEXT_INSTRUCTIONS = 1 << 24;

    /** A call that runs for this many instructions has stalled. */
    public static final int STALL_INSTRUCTIONS = 250_000_000;

    /** The instruction by which the executor calls the plugin: {@code movz xzr, 0x7e57}, which does nothing. */
    public static final int HYPERCALL = 0xd28fcaff;

    /**
     * The value of every byte of a free page, and of the swap slots on a loop device, in the initial state. A call that
     * reads this value has seen memory that nobody has initialised.
     */
    public static final int STALE_DATA = 99;

    /**
     * The tag of every granule of a free page in the initial state. It serves the same purpose as {@link #STALE_DATA}.
     */
    public static final int STALE_TAG = 9;

    /**
     * The call {@code observe} reports the state of this many pages: the first, a middle and the last page of its
     * range.
     */
    public static final int SAMPLES = 3;

    /** The exit code of a process that cannot go on after an {@link ExecutorError}. */
    public static final int EXIT_AFTER_ERROR = 125;

    /** A pseudo path. Reading it makes the plugin count the kernel's own page tables. */
    public static final String KERNEL_PAGE_TABLES = "/plugin/kernel_page_tables";

    /**
     * A special value for the {@code count} of a {@code struct block}. A block normally reports {@code count} kernel
     * instructions that have run. With this value it reports that a branch in the patch was not taken.
     */
    static final int BRANCH_NOT_TAKEN = 1 << 16;

    /** Like {@link #BRANCH_NOT_TAKEN}, for a branch that was taken. */
    static final int BRANCH_TAKEN = 2 << 16;
    /**
     * The initramfs file with the environment variables, absolute path and arguments of a user's program, each followed
     * by a NUL.
     */
    public static final String COMMAND_FILE = "command";

    /** The most bytes in {@link #COMMAND_FILE}. */
    public static final int COMMAND_SIZE = 2048;

    /** The initramfs file with the start of an ext4 image, which is the working directory of a user's program. */
    public static final String COMMAND_DISK = "work.img";

    /** The full size of the ext4 image of {@link #COMMAND_DISK}. */
    public static final int COMMAND_DISK_MEGABYTES = 512;

    /** The guest time that a user's program may take. */
    public static final int COMMAND_SECONDS = 300;

    /** The size of the swap device for a hibernation image. */
    static final int IMAGE_MEGABYTES = 512;

    /** The number of stack frames in a {@code struct event}. */
    static final int EVENT_FRAMES = 6;
    /** The physical address at which the guest's RAM starts. */
    static final int RAM_BASE = 1 << 30;
    /** Stands for the number of a call where there is none, as for a program that does not pause. */
    static final int NO_CALL = -1;
    /**
     * The most {@link Setting}s of a guest. A setting is a line that the executor writes at boot to a file such as a
     * sysctl.
     */
    public static final int MAX_SETTINGS = 64;

    /** The bytes for the path of a setting's file. */
    static final int SETTING_PATH_SIZE = 200;
    /** The bytes for the line that a setting writes. The text of a {@code struct error} has the same size. */
    static final int SETTING_LINE_SIZE = 800;
    /** The number of NUMA nodes. */
    static final int NODES = 2;
    /** The character that ends the console output of one request. */
    static final int END_OF_CONSOLE = 0x1e;

    /** The size of the field {@code path} of {@code struct request}. */
    static final int PATH_SIZE = 112;

    /** The number of {@code int} fields at the start of {@code struct request}. */
    private static final int REQUEST_INTS = 5;

    private static final Arg[] ARGS = Arg.values();
    /** The size of an encoded call: its type, and a value for every {@link Arg}. */
    private static final int CALL_BYTES = Integer.BYTES * (1 + ARGS.length);

    /**
     * The payloads of requests and messages, as C declares them. This text is copied into {@code protocol.h}, which
     * also defines the constants in it and {@code struct call}.
     *
     * <ul>
     *   <li>{@code request}, {@code setting} and {@code call} go from Java to the guest.
     *   <li>{@code access}, {@code result}, {@code error}, {@code point}, {@code cost} and {@code page_state} are the
     *       payloads of the {@link Message}s with these names.
     *   <li>{@code range} is the payload of {@link Message#BEGIN}, {@code block} of {@link Message#COVERAGE},
     *       {@code touch} of {@link Message#FOOTPRINT}, and {@code event} of {@link Message#EVENTS}.
     *   <li>{@code frame}, {@code slot} (a swap slot) and {@code mapping} make up a {@link Message#STATE}.
     *   <li>{@code message} is the buffer that the executor passes to the plugin in a hypercall.
     * </ul>
     */
    static final String STRUCTS = """
            typedef unsigned char u8;
            typedef unsigned short u16;
            typedef unsigned int u32;
            typedef unsigned long u64;


            struct request { int type, calls, races, profile, argument; char path[PATH_SIZE]; };
            struct setting { char path[SETTING_PATH_SIZE], line[SETTING_LINE_SIZE]; };
            struct access { u8 fault, data[GRANULES], tags[GRANULES]; };
            struct result { long value, start, end; u16 injected, hidden_error; u32 detours; };
            struct error { long value; char request[SETTING_LINE_SIZE]; };
            struct range { u64 address, size; };
            struct block { u32 first, count; };
            struct point { u32 delay, mark, context; };
            struct touch { int time, section, instruction; };
            struct cost { u64 instructions, invalidations, faults, local_invalidations; };
            struct event {
            \tu8 type, shift, cpu, cpus, atomic, bbm_level, page_bits, unused;
            \tu64 asid, thread, address, was, now, stack[EVENT_FRAMES];
            };
            struct frame { u64 pfn, flags, mapcount, references, slot; };
            struct slot { u64 entry, use, count, saved_tags; };
            struct mapping { u64 process, address, descriptor, pfn, slot, exclusive, block_folios; };
            struct page_state { long pagemap, flags, count, resident, node, order; };

            /* Aligned to its size, so that it lies in one page. */
            struct message {
            \tu32 type, index, size, done;
            \tunion {
            \t\tstruct request request;
            \t\tstruct setting setting;
            \t\tstruct call call;
            \t\tstruct access access;
            \t\tstruct result result;
            \t\tstruct error error;
            \t\tstruct range range;
            \t\tstruct page_state pages[SAMPLES];
            \t\tchar text[1008];
            \t};
            } __attribute__((aligned(1024)));
            """;

    /**
     * What Java asks of the guest. Below, "the argument" means the field {@code argument} of {@code struct request}.
     */
    enum Request {
        /** Runs a program, or continues a paused one. Pauses before the call whose number is the argument. */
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
         * Appends to a file, or makes a directory. The bytes follow the request, where {@link #RUN} has its calls. The
         * argument is the number of bytes.
         */
        WRITE,
        /** Starts the user's program. See {@link Vm#execute}. */
        EXECUTE,
        /** Lets the user's program run a little further. See {@link Vm#proceed}. */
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
        /** The state after the boot. */
        INITIAL,
        /** The state that {@link Vm#save} has saved last. */
        POINT
    }

    /**
     * The types of messages from the executor to the plugin, and from the plugin to Java. On the way to Java, a message
     * consists of its type, the index of its call, the size of its payload, and the payload. {@link Trace#add} decodes
     * the payloads.
     */
    enum Message {
        /** The executor waits for a request. Carries the page size. */
        READY,
        /** The executor asks the plugin for a {@link Setting}. */
        FETCH_SETTING,
        /** The kernel has refused a setting. */
        REFUSED_SETTING,
        /**
         * The executor is between two steps. A step is one call, together with any calls that race with it. Java gets
         * this message only if the program pauses there.
         */
        STEP,
        /** The executor asks the plugin for a call of the program. */
        FETCH,
        /** The executor tells the plugin that a call begins, and on which addresses. */
        BEGIN,
        /** What a call has read from one page, or the fault that it took. */
        ACCESS,
        /** A call has returned: a {@link Trace.Completion}. */
        RESULT,
        /** The page table entries of the pages under test, after a step. */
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
        /** Operations on page tables and TLBs; see {@link Event}. */
        EVENTS,
        /**
         * The kernel's frames, swap slots and mappings after a step: a {@link GuestState}. Empty if the kernel was
         * still at work on user memory.
         */
        STATE,
        /** A number of instructions that the guest has run. */
        WORK,
        /** A process of the program has ended early. Carries its wait status. */
        DIED,
        /** The kernel makes no progress. Carries its stack. */
        STALL,
        /** The machine has reset itself, as it does after a panic. */
        RESET,
        /** This QEMU cannot take snapshots. Carries what it lacks. */
        LACKING,
        /** The plugin has installed the fast paths of {@code fastpath.c}, which speed up QEMU. */
        FAST_PATHS,
        /** The sequence number of a record of the kernel log, and its text so far. */
        LOG,
        /** The kernel stack of a call at the moment when a racing call begins: a {@link Hooks.Entry}. */
        ENTRY,
        /** The guest waits for gdb. */
        STOPPED,
        /** An operation that the executor needs for its own work has failed: an {@link ExecutorError}. */
        ERROR
    }

    /**
     * The types of {@code struct event}, which {@link MmuTrace} decodes. The plugin reports these events so that Java
     * can check the kernel's handling of page tables and TLBs. The fields {@code was}, {@code now} and {@code atomic}
     * are named after their use in a {@link #STORE}, and other types reuse them. For a TLBI or a DSB, {@code was} has
     * the instruction and {@code now} has its operand.
     */
    enum Event {
        /** A page table entry was changed from {@code was} to {@code now}. */
        STORE,
        /** An invalid PTE was set to another invalid value, {@code now}, such as a swap entry. */
        PLACEHOLDER,
        /** A TLB invalidation instruction. */
        TLBI,
        /** A data synchronisation barrier, which waits for earlier TLBIs. */
        DSB,
        /**
         * A call is about to revoke access to a range. {@code now} has the length of the range in bytes, and
         * {@code atomic} says whether reads are revoked too.
         */
        REVOKE,
        /** A thread has returned to user space. {@code now} is 1 if the result is an error. */
        RETURN,
        /** No thread could run. */
        IDLE,
        /** A frame was cleared, or a page was copied into it. */
        FILL,
        /** Tags of a frame were written. */
        TAG_FILL,
        /** An instruction that orders earlier stores before later ones: a DMB or a store-release. */
        ORDER,
        /**
         * A frame was mapped by a page table entry without the dirty bit, and the frame's folio is not dirty either.
         */
        CLEAN_FOLIO,
        /** A thread has dropped a spinlock. */
        UNLOCK,
        /**
         * Frames went to or came from the page allocator. {@code now} has their order, that is log2 of their number.
         */
        RECYCLE,
        /** An address space has ended. */
        END
    }

    private Protocol() {}

    /**
     * Encodes the plugin's first input. It has two parts, each preceded by its size in bytes: the bitmap of the
     * instructions that the patch changes, and the settings.
     */
    static byte[] boot(BitSet changedCode, List<Setting> settings) {
        byte[] bits = changedCode.toByteArray();
        int settingsSize = settings.size() * (SETTING_PATH_SIZE + SETTING_LINE_SIZE);
        ByteBuffer bytes = buffer(new byte[2 * Integer.BYTES + bits.length + settingsSize]);
        bytes.putInt(bits.length).put(bits).putInt(settingsSize);
        for (Setting setting : settings) {
            bytes.put(padded(setting.path(), SETTING_PATH_SIZE)).put(padded(setting.line(), SETTING_LINE_SIZE));
        }
        return bytes.array();
    }

    /** Returns text as a C string field of {@code size} bytes, filled up with NULs. */
    private static byte[] padded(String text, int size) {
        return Arrays.copyOf(text.getBytes(StandardCharsets.US_ASCII), size);
    }

    /** Encodes a request that has no calls and no path. */
    static byte[] request(Request type, int argument) {
        return request(type, /* calls= */ 0, /* races= */ false, /* profile= */ false, argument, /* path= */ "")
                .array();
    }

    /**
     * Encodes {@link Request#HOOKS}. The request is followed by the number of hooks, and then by two integers for each
     * hook: its instruction and its kind.
     */
    static byte[] hooks(Hooks hooks) {
        byte[] request = request(Request.HOOKS, hooks.call());
        int hookBytes = Integer.BYTES * (1 + 2 * hooks.points().size());
        ByteBuffer bytes = buffer(new byte[request.length + hookBytes]);
        bytes.put(request).putInt(hooks.points().size());
        hooks.points().forEach((instruction, kind) -> bytes.putInt(instruction).putInt(kind.ordinal()));
        return bytes.array();
    }

    /** Encodes the request to read a file of the guest. */
    static byte[] read(String path) {
        return request(Request.READ, /* calls= */ 0, /* races= */ false, /* profile= */ false, /* argument= */ 0, path)
                .array();
    }

    /**
     * Encodes the requests that write a file, with one request for each piece that fits. An empty file takes one
     * request too. A path that ends in "/" is a directory.
     */
    static List<byte[]> write(String path, byte[] content) {
        List<byte[]> requests = new ArrayList<>();
        int sent = 0;
        do {
            int size = Math.min(content.length - sent, MAX_CALLS * CALL_BYTES);
            // The bytes are sent in the place where other requests have their calls, so their size is rounded up to
            // whole calls.
            int calls = (size + CALL_BYTES - 1) / CALL_BYTES;
            requests.add(request(Request.WRITE, calls, /* races= */ false, /* profile= */ false, size, path)
                    .put(content, sent, size)
                    .array());
            sent += size;
        } while (sent < content.length);
        return requests;
    }

    /**
     * Encodes the request to run a program.
     *
     * @param profile whether the plugin records the timing of each call
     * @param pause the number of the call before which the program pauses, or {@link #NO_CALL}
     * @throws GuestException if the program is too long for the executor
     */
    static byte[] run(Program program, boolean profile, int pause) {
        if (program.calls().size() >= MAX_CALLS) {
            throw new GuestException(
                    "found " + program.calls().size() + " calls, the executor takes fewer than " + MAX_CALLS);
        }
        int callsWithSetup = 1 + program.calls().size();
        boolean hasRaces = program.uses(Arg.RACE);
        ByteBuffer bytes = request(Request.RUN, callsWithSetup, hasRaces, profile, pause, /* path= */ "");
        put(bytes, program.setup());
        program.calls().forEach(call -> put(bytes, call));
        return bytes.array();
    }

    /** Encodes a {@code struct request}, in a buffer with room for the calls that the caller appends. */
    private static ByteBuffer request(
            Request type, int calls, boolean races, boolean profile, int argument, String path) {
        return buffer(new byte[Integer.BYTES * REQUEST_INTS + PATH_SIZE + calls * CALL_BYTES])
                .putInt(type.ordinal())
                .putInt(calls)
                .putInt(races ? 1 : 0)
                .putInt(profile ? 1 : 0)
                .putInt(argument)
                .put(padded(path, PATH_SIZE));
    }

    /** Appends a {@code struct call}: the type, and a value for every {@link Arg}, whether or not this type uses it. */
    private static void put(ByteBuffer bytes, Call call) {
        bytes.putInt(call.type().ordinal());
        for (Arg arg : ARGS) {
            bytes.putInt(call.get(arg));
        }
    }

    static ByteBuffer buffer(byte[] bytes) {
        return ByteBuffer.wrap(bytes).order(ByteOrder.LITTLE_ENDIAN);
    }
}
