package dev.pagetwin.checker.linux.guest.vm;

import dev.pagetwin.checker.linux.guest.vm.Trace.Completion;
import dev.pagetwin.checker.linux.guest.vm.Trace.Cost;
import dev.pagetwin.checker.linux.guest.vm.Trace.End;
import dev.pagetwin.checker.linux.guest.vm.Trace.Point;
import dev.pagetwin.checker.litmus.syscall.Observation;
import dev.pagetwin.checker.litmus.syscall.page.Content;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.LongStream;

/**
 * Decodes and stores what a guest reports in reply to one request, such as running a test program. The reports arrive
 * as messages from pagetwin's QEMU plugin. Some start at the <i>executor</i>, our program in the guest, which makes the
 * test program's system calls and memory accesses (its <i>calls</i>).
 *
 * <p>{@link Trace} is the public, read-only view of these fields. {@link Protocol.Message} describes each message, and
 * {@link ProtocolHeader} declares the payloads as C structs.
 */
final class TraceContents {
    /** Matches a character that is not printable ASCII. A broken kernel can send any bytes. */
    private static final String UNPRINTABLE = "[^ -~]";

    /** A character that is not printable ASCII, a newline or a tab. */
    private static final String UNPRINTABLE_IN_LOG = "[^\n\t -~]";

    // Reports about single calls. The key is the number of the call.

    /** What the call has read from each page, or the fault that it took there. */
    private final Map<Integer, List<Observation.Access>> accesses = new HashMap<>();

    /** The result of each call that has returned. */
    final Map<Integer, Completion> completions = new HashMap<>();

    /** The PTEs of the pages under test, after the call. */
    final Map<Integer, long[]> pageTables = new HashMap<>();

    /** The moments during the call at which a racing call could start. */
    final Map<Integer, List<Point>> preemptionPoints = new HashMap<>();

    /** The number of instructions from the start of the call to its first interrupt. */
    final Map<Integer, Integer> firstInterrupts = new HashMap<>();

    /** The call's accesses to kernel memory. */
    final Map<Integer, Footprint> footprints = new HashMap<>();

    /** One {@code struct page_state} for each page that the call has inspected. */
    final Map<Integer, long[]> pageStates = new HashMap<>();

    /** The numbers of instructions, TLB invalidations and page faults. */
    final Map<Integer, Cost> costs = new HashMap<>();

    /** The contents of the files that were read, or a program's output. */
    final Map<Integer, StringBuilder> texts = new TreeMap<>();

    /** The kernel's frames, swap slots and mappings after the call. */
    final SortedMap<Integer, GuestState> states = new TreeMap<>();

    // Reports about the whole request.

    /** The kernel instructions that ran. */
    final CoverageLog coverage = new CoverageLog();

    /** The kernel's operations on page tables and TLBs. */
    final MmuTrace mmu = new MmuTrace();

    /** The key is the index of a setting, such as a sysctl, that the executor has written at boot. */
    final SortedMap<Integer, Long> errnoByRefusedSetting = new TreeMap<>();

    /** The records of the kernel log. */
    final SortedMap<Long, Hooks.Logged> logBySequenceNumber = new TreeMap<>();

    /** The kernel stacks of calls at the moments when a racing call began. */
    final List<Hooks.InterruptedStack> interruptedStacks = new ArrayList<>();

    /** The failures of the executor's own work. */
    final Set<ExecutorError> errors = new LinkedHashSet<>();

    /** The number of instructions that the guest has run. */
    long instructions;

    /** How often the plugin skipped one of the {@link #states}, because the kernel was busy or the state too large. */
    int skippedStates;

    /** Whether the plugin has installed its fast paths, which speed up QEMU. */
    boolean hasFastPaths;

    // How the request has ended.
    End end = End.DONE;
    long[] stalledStack = {};
    long waitStatus;

    /**
     * Prepares to continue a program that has paused between two calls: copies the results from before the pause. The
     * fields that are not copied start empty.
     */
    void continueFrom(TraceContents beforePause) {
        completions.putAll(beforePause.completions);
        pageTables.putAll(beforePause.pageTables);
        preemptionPoints.putAll(beforePause.preemptionPoints);
        firstInterrupts.putAll(beforePause.firstInterrupts);
        pageStates.putAll(beforePause.pageStates);
        costs.putAll(beforePause.costs);
        texts.putAll(beforePause.texts);
        coverage.continueFrom(beforePause.coverage);
        errnoByRefusedSetting.putAll(beforePause.errnoByRefusedSetting);
        errors.addAll(beforePause.errors);
        instructions = beforePause.instructions;
    }

    /** Decodes one message of the plugin, and stores its contents. */
    void add(Protocol.Message type, int call, ByteBuffer payload) {
        switch (type) {
            case ACCESS -> addAccess(call, payload);
            case RESULT -> addCompletion(call, payload);
            case PAGE_TABLES -> pageTables.put(call, longs(payload));
            case POINT -> addPreemptionPoint(call, payload);
            case INTERRUPT -> firstInterrupts.put(call, (int) payload.getLong());
            case FOOTPRINT -> footprints.put(call, Footprint.decode(payload));
            // In this message, "call" is the index of the setting.
            case REFUSED_SETTING -> errnoByRefusedSetting.put(call, payload.getLong());
            case ERROR -> addError(payload);
            case WORK -> addInstructionCount(payload);
            case PAGE_STATES -> pageStates.merge(call, longs(payload), TraceContents::concat);
            case COST -> addCost(call, payload);
            case TEXT -> appendText(call, payload);
            case COVERAGE -> coverage.add(call, longs(payload));
            case EVENTS -> mmu.add(call, payload);
            case STATE -> addState(call, payload);
            case LOG -> addLogRecord(call, payload);
            case ENTRY -> addInterruptedStack(call, payload);
            case FAST_PATHS -> hasFastPaths = true;
            // The plugin sends STEP only when the program pauses between two calls.
            case STEP -> end = End.PAUSED;
            // A panic resets the machine.
            case RESET -> end = End.PANICKED;
            case DIED -> {
                waitStatus = payload.getLong();
                end = End.DIED;
            }
            case STALL -> {
                stalledStack = longs(payload);
                end = End.STALLED;
            }
            // These messages never get here. The class Guest handles some of them, and the others go only from the
            // executor to the plugin.
            case READY, FETCH_SETTING, FETCH, BEGIN, LACKING, STOPPED ->
                throw new IllegalArgumentException(type.name());
        }
    }

    /**
     * Decodes what a call has read from one page: a byte for the kind of fault, and then the data and tags. The access
     * is kept until the call returns, and then becomes part of its {@link Completion}.
     */
    private void addAccess(int call, ByteBuffer payload) {
        Observation.Fault fault = Observation.Fault.values()[payload.get()];
        Content content = Content.of(payload.array(), payload.position());
        accesses.computeIfAbsent(call, _ -> new ArrayList<>()).add(new Observation.Access(fault, content));
    }

    /** Decodes a {@code struct result}. */
    private void addCompletion(int call, ByteBuffer payload) {
        Observation seen = new Observation(payload.getLong(), accesses.getOrDefault(call, List.of()));
        long startTime = payload.getLong();
        long endTime = payload.getLong();
        boolean failureInjected = payload.getShort() != 0;
        // A detour is a deviation from making one plain system call, such as a retry. It can hide an error that the
        // kernel has returned. The executor sends that hidden errno as a positive number.
        int hiddenError = -payload.getShort();
        Set<Detour> detours = Detour.inMask(payload.getInt());
        completions.put(call, new Completion(seen, startTime, endTime, failureInjected, detours, hiddenError));
    }

    /** Decodes a {@code struct point}. */
    private void addPreemptionPoint(int call, ByteBuffer payload) {
        List<Point> points = preemptionPoints.computeIfAbsent(call, _ -> new ArrayList<>());
        int instructionsSinceCallStart = payload.getInt();
        int instruction = payload.getInt();
        int stackHash = payload.getInt();
        points.add(new Point(instructionsSinceCallStart, instruction, stackHash));
    }

    private void addInstructionCount(ByteBuffer payload) {
        instructions += payload.getLong();
    }

    private void addCost(int call, ByteBuffer payload) {
        long instructionsOfCall = payload.getLong();
        long invalidations = payload.getLong();
        long faults = payload.getLong();
        long localInvalidations = payload.getLong();
        costs.put(call, new Cost(instructionsOfCall, invalidations, faults, localInvalidations));
    }

    private void appendText(int call, ByteBuffer payload) {
        StringBuilder text = texts.computeIfAbsent(call, _ -> new StringBuilder());
        text.append(new String(payload.array(), StandardCharsets.ISO_8859_1));
    }

    private void addState(int call, ByteBuffer payload) {
        // An empty payload means that the kernel was busy, or that its state was too large to report.
        if (payload.hasRemaining()) {
            states.put(call, GuestState.decode(payload));
        } else {
            skippedStates++;
        }
    }

    /** Decodes the failure of an operation that the executor needed for its own work, such as a mount. */
    private void addError(ByteBuffer payload) {
        long result = payload.getLong();
        String operation = StandardCharsets.ISO_8859_1.decode(payload).toString();
        errors.add(new ExecutorError(operation.replaceAll(UNPRINTABLE, "?"), result));
    }

    private void addLogRecord(int call, ByteBuffer payload) {
        long sequence = payload.getLong();
        String text = StandardCharsets.ISO_8859_1.decode(payload).toString();
        logBySequenceNumber.put(sequence, new Hooks.Logged(call, text.replaceAll(UNPRINTABLE_IN_LOG, "?")));
    }

    private void addInterruptedStack(int call, ByteBuffer payload) {
        int[] frames =
                LongStream.of(longs(payload)).mapToInt(Trace::instructionNumber).toArray();
        interruptedStacks.add(new Hooks.InterruptedStack(call, frames));
    }

    private static long[] concat(long[] first, long[] second) {
        return LongStream.concat(LongStream.of(first), LongStream.of(second)).toArray();
    }

    private static long[] longs(ByteBuffer payload) {
        long[] longs = new long[payload.remaining() / Long.BYTES];
        payload.asLongBuffer().get(longs);
        return longs;
    }
}
