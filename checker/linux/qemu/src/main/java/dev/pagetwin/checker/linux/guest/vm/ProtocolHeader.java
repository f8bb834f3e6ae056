package dev.pagetwin.checker.linux.guest.vm;

import dev.pagetwin.checker.linux.guest.vm.Protocol.Message;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.CallType;
import dev.pagetwin.checker.litmus.syscall.Memory;
import dev.pagetwin.checker.litmus.syscall.Observation;
import dev.pagetwin.checker.litmus.syscall.ThreadAbi;
import dev.pagetwin.checker.litmus.syscall.page.Content;
import dev.pagetwin.spec.monitor.ContpteRule;
import java.util.Locale;
import java.util.StringJoiner;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Generates {@code protocol.h}, the C side of the {@link Protocol} by which Java talks to a QEMU guest. Two C programs
 * include the header: pagetwin's QEMU plugin, and the <em>executor</em>, which is the guest's init process. The
 * executor runs test programs, which are lists of <em>calls</em>: system calls and memory accesses.
 *
 * <p>Java constants become C constants of the same name, and are documented where Java declares them. A Java enum
 * becomes a C enum with the same order and a prefix, so {@code Request.RUN} is {@code REQUEST_RUN}.
 */
final class ProtocolHeader {
    private static final String TYPEDEFS = """
            typedef unsigned char u8;
            typedef unsigned short u16;
            typedef unsigned int u32;
            typedef unsigned long u64;


            """;

    /**
     * What Java sends to the guest, as {@link RequestEncoder} writes it. In a request, {@code calls} counts the calls
     * that follow, {@code races} says whether any of them race, and {@code profile} asks the plugin to record their
     * timing.
     */
    private static final String REQUEST_STRUCTS = """
            struct request { int type, calls, races, profile, argument; char path[PATH_SIZE]; };
            struct setting { char path[SETTING_PATH_SIZE], line[SETTING_LINE_SIZE]; };
            """;

    /**
     * What the executor reports about a call. Each struct is the payload of the {@link Message} with its name, except
     * that {@code range} belongs to {@link Message#BEGIN}. {@link Trace.Completion} explains the fields of a result.
     */
    private static final String EXECUTOR_REPORT_STRUCTS = """
            struct access { u8 fault, data[GRANULES], tags[GRANULES]; };
            struct result { long value, start, end; u16 injected, hidden_error; u32 detours; };
            struct error { long value; char request[SETTING_LINE_SIZE]; };
            struct range { u64 address, size; };
            """;

    /**
     * What the plugin sees the kernel do.
     *
     * <ul>
     *   <li>{@code block}: consecutive instructions that have run, for {@link Message#COVERAGE}.
     *   <li>{@code point}: a {@link Trace.Point}, where {@code mark} is called {@code instruction}.
     *   <li>{@code touch}: a {@link Footprint.Touch}, which is an access to kernel memory.
     *   <li>{@code cost}: a {@link Trace.Cost}.
     *   <li>{@code event}: an operation on a page table or a TLB; see {@link MmuEventDecoder}.
     * </ul>
     */
    private static final String PLUGIN_REPORT_STRUCTS = """
            struct block { u32 first, count; };
            struct point { u32 delay, mark, context; };
            struct touch { int time, section, instruction; };
            struct cost { u64 instructions, invalidations, faults, local_invalidations; };
            struct event {
            \tu8 type, shift, cpu, cpus, atomic, bbm_level, page_bits, unused;
            \tu64 asid, thread, address, was, now, stack[EVENT_FRAMES];
            };
            """;

    /**
     * The state of memory. The first three structs become the records of the same names in {@link GuestState}, which
     * explain the fields. The last one is for {@link Message#PAGE_STATES}.
     */
    private static final String STATE_STRUCTS = """
            struct frame { u64 pfn, flags, mapcount, references, slot; };
            struct slot { u64 entry, use, count, saved_tags; };
            struct mapping { u64 process, address, descriptor, pfn, slot, exclusive, block_folios; };
            struct page_state { long pagemap, flags, count, resident, node, order; };

            """;

    /**
     * The buffer that the executor passes to the plugin. The plugin sets {@code done} once it has handled the message.
     * The struct has 1024 bytes: 16 for the four numbers, and 1008 for the payload.
     */
    private static final String MESSAGE_STRUCT = """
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

    private ProtocolHeader() {}

    /** The text of {@code protocol.h}. */
    static String text() {
        StringBuilder text = new StringBuilder("/* Generated by Protocol.java. */\n#pragma once\n");
        appendMacros(text);
        appendConstants(text);
        appendEnums(text);
        appendCall(text);
        return text.append(TYPEDEFS)
                .append(REQUEST_STRUCTS)
                .append(EXECUTOR_REPORT_STRUCTS)
                .append(PLUGIN_REPORT_STRUCTS)
                .append(STATE_STRUCTS)
                .append(MESSAGE_STRUCT)
                .toString();
    }

    private static void appendMacros(StringBuilder text) {
        text.append("#define HYPERCALL 0x" + Integer.toHexString(Protocol.HYPERCALL) + "\n");
        text.append("#define COMMAND_DISK \"" + Protocol.COMMAND_DISK + "\"\n");
        text.append("#define COMMAND_FILE \"" + Protocol.COMMAND_FILE + "\"\n");
        text.append("#define KERNEL_PAGE_TABLES \"" + Protocol.KERNEL_PAGE_TABLES + "\"\n");
        text.append("#define CONT_PTES(page_bits) ("
                + "(page_bits) == 12 ? " + ptesPerContpteBlock(12) + " : "
                + "(page_bits) == 14 ? " + ptesPerContpteBlock(14) + " : "
                + "(page_bits) == 16 ? " + ptesPerContpteBlock(16) + " : "
                + "0)\n");
    }

    private static int ptesPerContpteBlock(int pageBits) {
        return ContpteRule.blockSize(pageBits, /* shift= */ pageBits);
    }

    /** Appends the numbers that Java and C share. Each has an explicit value, so their order means nothing. */
    private static void appendConstants(StringBuilder text) {
        text.append(enumeration(
                /* prefix= */ "",
                Stream.of(
                        "MAX_CALLS = " + Protocol.MAX_CALLS,
                        "TEXT_INSTRUCTIONS = " + Protocol.TEXT_INSTRUCTIONS,
                        "STALL_INSTRUCTIONS = " + Protocol.STALL_INSTRUCTIONS,
                        "STALE_DATA = " + Protocol.STALE_DATA,
                        "STALE_TAG = " + Protocol.STALE_TAG,
                        "SAMPLES = " + Protocol.SAMPLES,
                        "COMMAND_DISK_MEGABYTES = " + Protocol.COMMAND_DISK_MEGABYTES,
                        "COMMAND_SIZE = " + Protocol.COMMAND_SIZE,
                        "COMMAND_SECONDS = " + Protocol.COMMAND_SECONDS,
                        "BRANCH_NOT_TAKEN = " + Protocol.BRANCH_NOT_TAKEN,
                        "BRANCH_TAKEN = " + Protocol.BRANCH_TAKEN,
                        "IMAGE_MEGABYTES = " + Protocol.IMAGE_MEGABYTES,
                        "EVENT_FRAMES = " + Protocol.EVENT_FRAMES,
                        "RAM_BASE = " + Protocol.RAM_BASE,
                        "MAX_TOUCHES = " + Footprint.MAX_TOUCHES,
                        "NO_TIME = " + Footprint.NO_TIME,
                        "NO_CALL = " + Protocol.NO_CALL,
                        "EXIT_AFTER_ERROR = " + Protocol.EXIT_AFTER_ERROR,
                        "SNAPSHOTS = " + Protocol.Snapshot.values().length,
                        "NODES = " + Protocol.NODES,
                        "END_OF_CONSOLE = " + Protocol.END_OF_CONSOLE,
                        "PATH_SIZE = " + Protocol.PATH_SIZE,
                        "MAX_SETTINGS = " + Protocol.MAX_SETTINGS,
                        "SETTING_PATH_SIZE = " + Protocol.SETTING_PATH_SIZE,
                        "SETTING_LINE_SIZE = " + Protocol.SETTING_LINE_SIZE,
                        "PROCESSES = " + Memory.PROCESSES,
                        "GRANULES = " + Content.GRANULES,
                        "TAGS = " + Content.TAGS,
                        "MEMORY_TAG = " + ThreadAbi.MEMORY_TAG,
                        "SHORT_BUFFER = " + ThreadAbi.SHORT_BUFFER,
                        "TORN = " + Content.TORN,
                        "COPIED = " + Content.COPIED,
                        "NOISE = " + Content.NOISE,
                        "CALL_TYPES = " + CallType.values().length,
                        "FIRST_INVISIBLE_CALL = " + firstInvisibleCall())));
    }

    /**
     * The ordinal of the first type of call that is invisible, which means that it changes nothing a program can read.
     * The executor takes {@code type < FIRST_INVISIBLE_CALL} to mean visible, so it relies on the order of
     * {@link CallType}.
     */
    private static long firstInvisibleCall() {
        return Stream.of(CallType.values())
                .takeWhile(type -> !type.isInvisibleToProcess())
                .count();
    }

    private static void appendEnums(StringBuilder text) {
        text.append(enumeration("CALL_", Stream.of(CallType.values())));
        text.append(enumeration("FAULT_", Stream.of(Observation.Fault.values())));
        text.append(enumeration("DETOUR_", Stream.of(Detour.values())));
        text.append(enumeration("EFFECT_", Stream.of(ThreadAbi.Effect.values())));
        text.append(enumeration("REQUEST_", Stream.of(Protocol.Request.values())));
        text.append(enumeration("SNAPSHOT_", Stream.of(Protocol.Snapshot.values())));
        text.append(enumeration("MESSAGE_", Stream.of(Protocol.Message.values())));
        text.append(enumeration("HOOK_", Stream.of(Hooks.Kind.values())));
        text.append(enumeration("EVENT_", Stream.of(MmuEventDecoder.Event.values())));
        // The extra constant at the end, LAYOUT_VALUES, equals the number of names.
        text.append(enumeration("LAYOUT_", Stream.concat(Layout.names(), Stream.of("VALUES"))));
        text.append(enumeration("FRAME_", Stream.of(GuestState.Flag.values())));
        text.append(enumeration("SLOT_", Stream.of(GuestState.Use.values())));
    }

    /**
     * Appends {@code struct call}, which has the call's type and an {@code int} field for each {@link Arg}. If the
     * values of an argument have names, an enum with constants of the form {@code ARG_<ARGUMENT>_<VALUE>} precedes the
     * struct.
     */
    private static void appendCall(StringBuilder text) {
        StringJoiner struct = new StringJoiner(", ", "struct call { int type, ", "; };\n");
        for (Arg arg : Arg.values()) {
            struct.add(arg.name().toLowerCase(Locale.ROOT));
            if (!arg.words().isEmpty()) {
                Stream<String> valueNames = arg.words().stream().map(word -> word.replaceAll("\\W", "_"));
                text.append(enumeration("ARG_" + arg + "_", valueNames));
            }
        }
        text.append(struct);
    }

    /** Returns a C enum such as <code>enum { HOOK_NONE, HOOK_STOP };</code>. */
    private static String enumeration(String prefix, Stream<?> names) {
        return names.map(name -> prefix + String.valueOf(name).toUpperCase(Locale.ROOT))
                .collect(Collectors.joining(", ", "enum { ", " };\n"));
    }
}
