package dev.pagetwin.checker.linux.guest.vm;

import dev.pagetwin.checker.litmus.syscall.CallType;
import dev.pagetwin.checker.litmus.syscall.Errno;
import dev.pagetwin.checker.litmus.syscall.Observation;
import dev.pagetwin.checker.litmus.syscall.page.Content;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.StringJoiner;
import java.util.TreeMap;
import java.util.stream.LongStream;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Everything that a guest has reported in reply to one request, such as running a program: the result of each call, the
 * page tables, the kernel code that ran, and the console output.
 *
 * <p>The <em>executor</em> is pagetwin's program in the guest, which makes the calls. The <em>plugin</em> is pagetwin's
 * code in QEMU, which watches the kernel from outside.
 *
 * <p>{@link Guest} fills a trace by passing each message of the QEMU plugin to {@link #add}. Most data is kept by the
 * number of its call. Calls count from 1, and call 0 is the program's setup. A <em>step</em> is one call together with
 * the calls that race with it. A <em>profiled</em> run also records the moments at which each call could be preempted.
 * <em>Changed</em> code is the code that the patch under test changes.
 *
 * <p>A program can pause between steps (see {@link Vm#runTo}). The trace of its continuation starts with a copy of the
 * results so far. Methods that say "since the last pause" cover only the new part.
 */
public final class Trace {
    /** See {@link #interrupt}. */
    public static final int NO_INTERRUPT = -1;

    /** Matches a character that is not printable ASCII. A broken kernel can send any bytes. */
    private static final String UNPRINTABLE = "[^ -~]";

    /** A character that is not printable ASCII, a newline or a tab. */
    private static final String UNPRINTABLE_IN_LOG = "[^\n\t -~]";

    /** How a request ended. After a stall or a panic the guest must be reset or restored. */
    public enum End {
        DONE,
        /** See {@link Vm#runTo}. */
        PAUSED,
        /** A process of the program ended before its time; see {@link Trace#waitStatus()}. */
        DIED,
        STALLED,
        PANICKED
    }

    /**
     * A preemption point: a moment during a call at which a lock was dropped or changed code ran. Races are started at
     * such moments.
     *
     * @param delay in instructions from the start of the call
     * @param instruction the changed instruction, or 0
     * @param context a hash of the innermost frames of the kernel stack
     */
    public record Point(int delay, int instruction, int context) {
        /** Whether changed code ran at this point. */
        public boolean inPatch() {
            return instruction != 0;
        }
    }

    /**
     * A call that has returned.
     *
     * @param seen the call's result, and what it has read from memory
     * @param detours what the executor did other than making exactly one system call
     * @param hiddenError the first negative errno that the kernel returned, but that {@code seen} does not show because
     *     of a detour; 0 if there is none
     * @param start guest time in nanoseconds
     * @param injected whether {@code fail-nth} made something fail
     */
    public record Completion(
            Observation seen, long start, long end, boolean injected, Set<Detour> detours, int hiddenError) {
        /** Explains why the result is not simply the result of one system call. Returns null if it is. */
        public @Nullable String describeDetours(CallType type) {
            StringJoiner text = new StringJoiner("; ");
            detours.forEach(detour -> text.add(detour.text()));
            if (type.isSeveralSystemCalls() && seen.result() < 0 && !detours.contains(Detour.NOT_MADE)) {
                text.add("the result is the first error of several system calls");
            }
            if (text.length() == 0) {
                return null;
            }
            String hidden = hiddenError == 0 ? "" : " (Linux returned " + Errno.text(hiddenError) + ")";
            return type.text() + ": " + text + hidden;
        }

        /** Whether another call began during this one. */
        public boolean overlaps(Completion later) {
            return start < later.start && later.start < end;
        }
    }

    /**
     * The CPUs' work from the start of a call to its end.
     *
     * @param invalidations TLBI instructions
     * @param faults the aborts that a CPU took at the pages of the call
     * @param localInvalidations the TLBI instructions that are not broadcast
     */
    public record Cost(long instructions, long invalidations, long faults, long localInvalidations) {}

    /** One outcome of a conditional branch among the changed instructions. */
    public record Branch(int instruction, boolean taken) {}

    /**
     * The blocks of kernel code that ran during a call for the first time in this request.
     *
     * <p>Each element is a {@code struct block}: the first instruction in the lower half, and the number of
     * instructions in the upper. A block of length 0 reports the outcome of a changed branch instead: see
     * {@link Protocol#BRANCH_TAKEN}.
     */
    private record CoverageBatch(int call, long[] blocks) {}

    // What the guest has reported about each call, by the call's number. The accessors below describe each map.
    private final Map<Integer, List<Observation.Access>> accesses = new HashMap<>();
    private final Map<Integer, Completion> completions = new HashMap<>();
    private final Map<Integer, long[]> pageTables = new HashMap<>();
    private final Map<Integer, List<Point>> points = new HashMap<>();
    private final Map<Integer, Integer> interrupts = new HashMap<>();
    private final Map<Integer, Footprint> footprints = new HashMap<>();
    private final Map<Integer, long[]> pageStates = new HashMap<>();
    private final Map<Integer, Cost> costs = new HashMap<>();
    private final Map<Integer, StringBuilder> texts = new TreeMap<>();

    private final List<CoverageBatch> coverageBatches = new ArrayList<>();
    private final SortedMap<Integer, Long> refusedSettings = new TreeMap<>();
    private final SortedMap<Integer, GuestState> states = new TreeMap<>();
    /** The records of the kernel log, by their sequence numbers. */
    private final SortedMap<Long, Hooks.Logged> log = new TreeMap<>();

    private final List<Hooks.Entry> entries = new ArrayList<>();
    private final Set<ExecutorError> errors = new LinkedHashSet<>();
    private final MmuTrace mmu = new MmuTrace();
    /** The trace that this one continues; null if the program has not paused. */
    private @Nullable Trace earlier;
    /** The cached result of {@link #coverage()}. */
    private @Nullable BitSet coverage;

    private long[] stack = {};
    private long waitStatus;
    private long instructions;
    private long instructionsBeforePause;
    /** How many of {@link #coverageBatches} were copied from {@link #earlier}. */
    private int batchesBeforePause;

    private int firstCall;
    private int busyStates;
    private boolean fastPaths;
    private End end = End.DONE;
    private String console = "";

    Trace() {}

    /** A trace that continues an earlier one, at the end of a step. */
    Trace(Trace earlier) {
        this.earlier = earlier;
        completions.putAll(earlier.completions);
        pageTables.putAll(earlier.pageTables);
        points.putAll(earlier.points);
        interrupts.putAll(earlier.interrupts);
        pageStates.putAll(earlier.pageStates);
        costs.putAll(earlier.costs);
        texts.putAll(earlier.texts);
        coverageBatches.addAll(earlier.coverageBatches);
        refusedSettings.putAll(earlier.refusedSettings);
        errors.addAll(earlier.errors);
        instructions = earlier.instructions;
        instructionsBeforePause = instructions;
        batchesBeforePause = coverageBatches.size();
        // The completions include the setup as call 0, so their number is the number of the next call.
        firstCall = completions.size();
        console = earlier.console;
    }

    /** The number that coverage gives to the kernel instruction at an address. An instruction has four bytes. */
    public static int instruction(long address) {
        return (int) ((address >>> 2) % Protocol.TEXT_INSTRUCTIONS);
    }

    /** The trace up to the last pause, or null. */
    public @Nullable Trace earlier() {
        return earlier;
    }

    /** The number of the first call since the last pause. */
    public int firstCall() {
        return firstCall;
    }

    /** Returns the result of a call, or null if it has not returned. Calls count from 1, and call 0 is the setup. */
    public @Nullable Completion completion(int call) {
        return completions.get(call);
    }

    /**
     * The calling process's last-level page table entries after the step that this call starts, one for each base page
     * under test. Null if they were not reported.
     */
    public long @Nullable [] pageTables(int call) {
        return pageTables.get(call);
    }

    /** The pages that {@code observe} has reported: for each, the words of {@code struct page_state}. */
    public long @Nullable [] pageStates(int call) {
        return pageStates.get(call);
    }

    /** Returns the cost of a call, or null if it has not returned or a racing call began after it. */
    public @Nullable Cost cost(int call) {
        return costs.get(call);
    }

    /** Returns the preemption points of a call, which only a profiled program has. */
    public List<Point> points(int call) {
        return points.getOrDefault(call, List.of());
    }

    /**
     * Returns when a CPU first took an interrupt during a profiled call, in instructions from the start of the call, or
     * {@link #NO_INTERRUPT}. Like preemption points, interrupts are recorded only until the call reports an access or a
     * racing call begins.
     */
    public int interrupt(int call) {
        return interrupts.getOrDefault(call, NO_INTERRUPT);
    }

    /**
     * Returns the kernel memory that a call has accessed. The footprint is empty unless the call was profiled since the
     * last pause, on a VM of {@link Vm.Image#recording}.
     */
    public Footprint footprint(int call) {
        return footprints.getOrDefault(call, Footprint.NONE);
    }

    /** Returns the negative errno of each setting that a boot could not write, by the setting's index. */
    public SortedMap<Integer, Long> refusedSettings() {
        return refusedSettings;
    }

    /** Returns whether the plugin has installed its fast paths, which speed up QEMU's translator, during this boot. */
    boolean fastPaths() {
        return fastPaths;
    }

    /** The kernel's operations on user page tables and TLBs since the last pause. */
    public MmuTrace mmu() {
        return mmu;
    }

    /** The kernel's state after each step since the last pause, by the number of the step's first call. */
    public SortedMap<Integer, GuestState> states() {
        return states;
    }

    /** The number of states that were not read, because the kernel was still at work on user memory. */
    public int busyStates() {
        return busyStates;
    }

    /** The kernel instructions that ran. */
    public BitSet coverage() {
        BitSet executed = coverage;
        if (executed == null) {
            executed = new BitSet();
            markExecuted(coverageBatches, executed);
            coverage = executed;
        }
        return executed;
    }

    /** Adds the kernel instructions that ran since the last pause to a set. Returns whether the set has grown. */
    public boolean addCoverageTo(BitSet executed) {
        return markExecuted(batchesSincePause(), executed);
    }

    /** Sets the bits of all instructions in the batches. Returns whether one of them was not set before. */
    private static boolean markExecuted(List<CoverageBatch> batches, BitSet executed) {
        boolean added = false;
        for (CoverageBatch batch : batches) {
            for (long block : batch.blocks()) {
                boolean hasNewInstruction = executed.nextClearBit(blockStart(block)) < blockEnd(block);
                if (hasNewInstruction) {
                    executed.set(blockStart(block), blockEnd(block));
                    added = true;
                }
            }
        }
        return added;
    }

    private List<CoverageBatch> batchesSincePause() {
        return coverageBatches.subList(batchesBeforePause, coverageBatches.size());
    }

    /** The outcomes of changed branches since the last pause. */
    public List<Branch> branches() {
        return branches(Integer.MIN_VALUE, Integer.MAX_VALUE);
    }

    /** Returns the outcomes of changed branches that first occurred in the calls {@code first} to {@code last}. */
    public List<Branch> branches(int first, int last) {
        List<Branch> branches = new ArrayList<>();
        for (CoverageBatch batch : batchesSincePause(first, last)) {
            for (long block : batch.blocks()) {
                // A block without instructions stands for a branch. Its count field holds the branch's outcome.
                if (blockLength(block) == 0) {
                    boolean taken = (block >>> Integer.SIZE) == Protocol.BRANCH_TAKEN;
                    branches.add(new Branch(blockStart(block), taken));
                }
            }
        }
        return branches;
    }

    /** The same instructions as {@link #coverage}, as an immutable set. */
    public Code code() {
        return Code.of(coverage());
    }

    /**
     * The instructions that the calls {@code first} to {@code last} ran. An instruction that an earlier call has run
     * since the last pause may be left out.
     */
    public Code code(int first, int last) {
        return Code.of(batchesSincePause(first, last).stream()
                .flatMapToLong(batch -> LongStream.of(batch.blocks()))
                .map(Trace::rangeOf)
                .toArray());
    }

    private List<CoverageBatch> batchesSincePause(int first, int last) {
        return batchesSincePause().stream()
                .filter(batch -> first <= batch.call() && batch.call() <= last)
                .toList();
    }

    /** The contents of the files that an {@code observe} call has read. */
    public String text(int call) {
        return String.valueOf(texts.getOrDefault(call, new StringBuilder()));
    }

    /** All text that the guest has sent, such as a file's contents or the kernel stack of a process that hangs. */
    public String text() {
        return String.join("", texts.values());
    }

    /** The return addresses on the kernel's stack after a stall; otherwise empty. */
    public long[] stack() {
        return stack.clone();
    }

    /** The number of instructions that the guest ran. */
    public long instructions() {
        return instructions;
    }

    public long instructionsSincePause() {
        return instructions - instructionsBeforePause;
    }

    /** The executor's own requests that have failed, in order and without repetitions. */
    public List<ExecutorError> errors() {
        return List.copyOf(errors);
    }

    /** The status, as from wait(2), of the process that has ended early. See {@link End#DIED}. */
    public long waitStatus() {
        return waitStatus;
    }

    public End end() {
        return end;
    }

    /** The kernel's console output. */
    public String console() {
        return console;
    }

    /** The kernel log of every level, if {@link Hooks} have read it. */
    public List<Hooks.Logged> log() {
        return List.copyOf(log.values());
    }

    /** The stacks that {@link Hooks.Kind#INTERRUPT} has recorded. */
    public List<Hooks.Entry> entries() {
        return entries;
    }

    /** Records how the request ended, and appends the console output during it. */
    void finish(End end, String console) {
        this.end = end;
        this.console += console;
    }

    /** Decodes one message of the plugin, and stores its contents. */
    void add(Protocol.Message type, int call, ByteBuffer payload) {
        switch (type) {
            case ACCESS -> addAccess(call, payload);
            case RESULT -> addCompletion(call, payload);
            case PAGE_TABLES -> pageTables.put(call, longs(payload));
            case POINT ->
                points.computeIfAbsent(call, unused -> new ArrayList<>())
                        .add(new Point(payload.getInt(), payload.getInt(), payload.getInt()));
            case INTERRUPT -> interrupts.put(call, (int) payload.getLong());
            case FOOTPRINT -> footprints.put(call, Footprint.decode(payload));
            // Here "call" is the index of the setting.
            case REFUSED_SETTING -> refusedSettings.put(call, payload.getLong());
            case ERROR -> addError(payload);
            case WORK -> instructions += payload.getLong();
            case PAGE_STATES -> pageStates.merge(call, longs(payload), Trace::concat);
            case COST ->
                costs.put(call, new Cost(payload.getLong(), payload.getLong(), payload.getLong(), payload.getLong()));
            case TEXT ->
                texts.computeIfAbsent(call, unused -> new StringBuilder())
                        .append(new String(payload.array(), StandardCharsets.ISO_8859_1));
            case COVERAGE -> coverageBatches.add(new CoverageBatch(call, longs(payload)));
            case EVENTS -> mmu.add(call, payload);
            case STATE -> {
                // An empty payload means that the kernel was busy, so the plugin has not read its state.
                if (payload.hasRemaining()) {
                    states.put(call, GuestState.decode(payload));
                } else {
                    busyStates++;
                }
            }
            case LOG -> addLogRecord(call, payload);
            case ENTRY -> addEntry(call, payload);
            case FAST_PATHS -> fastPaths = true;
            case STEP -> end = End.PAUSED;
            case RESET -> end = End.PANICKED;
            case DIED -> {
                waitStatus = payload.getLong();
                end = End.DIED;
            }
            case STALL -> {
                stack = longs(payload);
                end = End.STALLED;
            }
            // The class Guest handles some of these messages. The others never leave QEMU.
            case READY, FETCH_SETTING, FETCH, BEGIN, LACKING, STOPPED ->
                throw new IllegalArgumentException(type.name());
        }
    }

    /** Decodes a {@code struct access}, and keeps it until its call returns. */
    private void addAccess(int call, ByteBuffer payload) {
        Observation.Fault fault = Observation.Fault.values()[payload.get()];
        Content content = Content.of(payload.array(), payload.position());
        accesses.computeIfAbsent(call, unused -> new ArrayList<>()).add(new Observation.Access(fault, content));
    }

    /** Decodes a {@code struct result}. */
    private void addCompletion(int call, ByteBuffer payload) {
        Observation seen = new Observation(payload.getLong(), accesses.getOrDefault(call, List.of()));
        long startTime = payload.getLong();
        long endTime = payload.getLong();
        boolean injected = payload.getShort() != 0;
        int hiddenError = -payload.getShort();
        Set<Detour> detours = Detour.inMask(payload.getInt());
        completions.put(call, new Completion(seen, startTime, endTime, injected, detours, hiddenError));
    }

    private void addError(ByteBuffer payload) {
        long result = payload.getLong();
        String request = StandardCharsets.ISO_8859_1.decode(payload).toString();
        errors.add(new ExecutorError(request.replaceAll(UNPRINTABLE, "?"), result));
    }

    private void addLogRecord(int call, ByteBuffer payload) {
        long sequence = payload.getLong();
        String text = StandardCharsets.ISO_8859_1.decode(payload).toString();
        log.put(sequence, new Hooks.Logged(call, text.replaceAll(UNPRINTABLE_IN_LOG, "?")));
    }

    private void addEntry(int call, ByteBuffer payload) {
        int[] frames =
                LongStream.of(longs(payload)).mapToInt(Trace::instruction).toArray();
        entries.add(new Hooks.Entry(call, frames));
    }

    private static long[] concat(long[] first, long[] second) {
        return LongStream.concat(LongStream.of(first), LongStream.of(second)).toArray();
    }

    /** The first instruction of a {@code struct block}. */
    private static int blockStart(long block) {
        return (int) block & (Protocol.TEXT_INSTRUCTIONS - 1);
    }

    /** A block in the form that {@link Code} takes: its start in the upper half, and its end in the lower. */
    private static long rangeOf(long block) {
        return ((long) blockStart(block) << Integer.SIZE) | blockEnd(block);
    }

    private static int blockEnd(long block) {
        return blockStart(block) + blockLength(block);
    }

    /** The low 16 bits of the block's count. The higher bits mark the outcome of a branch. */
    private static int blockLength(long block) {
        return (int) (block >>> Integer.SIZE) & 0xffff;
    }

    private static long[] longs(ByteBuffer payload) {
        long[] longs = new long[payload.remaining() / Long.BYTES];
        payload.asLongBuffer().get(longs);
        return longs;
    }
}
