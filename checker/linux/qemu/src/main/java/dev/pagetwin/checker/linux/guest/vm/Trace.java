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
 * <em>Changed</em> code is the code that the patch under test changes. Kernel instructions are identified by a number
 * (see {@link #instruction(long)}). The {@code struct}s that the comments name are the C payloads of the messages,
 * which {@link Protocol} declares.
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
        /** The program has paused between two steps, and can be continued. */
        PAUSED,
        /** A process of the program ended before its time; see {@link Trace#waitStatus()}. */
        DIED,
        /** The kernel has stopped making progress; see {@link Trace#stack()}. */
        STALLED,
        PANICKED
    }

    /**
     * A preemption point: a moment during a call at which a lock was dropped or changed code ran. Races are started at
     * such moments.
     *
     * @param delay the number of instructions from the start of the call to this point
     * @param instruction the number of the changed instruction that ran here, or 0 if a lock was dropped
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
     * <p>A call is normally exactly one system call. A <em>detour</em> is any way in which the executor has departed
     * from that, for example by not making the system call because its preparation failed.
     *
     * @param seen the call's result, and what it has read from memory
     * @param detours the detours of this call; usually empty
     * @param hiddenError the first negative errno that the kernel returned, but that {@code seen} does not show because
     *     of a detour; 0 if there is none
     * @param start the guest's time in nanoseconds when the call began
     * @param end the guest's time in nanoseconds when the call returned
     * @param injected whether the kernel's fault injection ({@code fail-nth}) made something fail in this call
     */
    public record Completion(
            Observation seen, long start, long end, boolean injected, Set<Detour> detours, int hiddenError) {
        /** Explains why the result is not simply the result of one system call. Returns null if it is. */
        public @Nullable String describeDetours(CallType type) {
            StringJoiner text = new StringJoiner("; ");
            detours.forEach(detour -> text.add(detour.text()));
            // Some types of call always consist of several system calls. With NOT_MADE no system call ran, and the
            // error is pagetwin's own.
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
     * @param invalidations the number of TLB invalidation (TLBI) instructions
     * @param faults the number of page faults on the pages that the call works on
     * @param localInvalidations the number of TLBI instructions that were not broadcast to other CPUs
     */
    public record Cost(long instructions, long invalidations, long faults, long localInvalidations) {}

    /** One outcome of a conditional branch among the changed instructions. */
    public record Branch(int instruction, boolean taken) {}

    /**
     * The blocks of kernel code that ran during a call for the first time in this request. A <em>block</em> is a run of
     * consecutive instructions. Each block is packed into one {@code long}:
     *
     * <ul>
     *   <li>bits 0 to 31: the number of the first instruction;
     *   <li>bits 32 to 47: the length, in instructions;
     *   <li>bits 48 and above: normally 0.
     * </ul>
     *
     * <p>An element of length 0 is not a block, but reports the outcome of a changed branch. Its lower half is the
     * branch instruction, and its upper half is {@link Protocol#BRANCH_TAKEN} if the branch was taken.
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

    /** See {@link #entries()}. */
    private final List<Hooks.Entry> interruptedStacks = new ArrayList<>();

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

    /**
     * Starts the trace that continues a paused program. It copies the results of the earlier calls. The data that is
     * not copied, such as {@link #mmu} and {@link #states}, covers only the time since the pause.
     */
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

    /**
     * Returns the number that identifies the kernel instruction at an address, for example as a bit in
     * {@link #coverage()}. The number is the address divided by 4, the size of an instruction, and cut to 24 bits.
     */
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

    /**
     * The states of the pages that an {@code observe} call has looked at, or null if the call reported none. The call
     * {@code observe} inspects the state of pages and of the kernel. For each page, the array has the fields of
     * {@code struct page_state}.
     */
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
     * {@link #NO_INTERRUPT}. The recording of interrupts and of preemption points stops when the call reports what it
     * has read from a page, or when a racing call begins.
     */
    public int interrupt(int call) {
        return interrupts.getOrDefault(call, NO_INTERRUPT);
    }

    /**
     * Returns the call's footprint, which lists its accesses to kernel memory. The footprint is empty unless the call
     * was profiled since the last pause, on one of the slower VMs that {@link Vm.Image#recording} provides.
     */
    public Footprint footprint(int call) {
        return footprints.getOrDefault(call, Footprint.NONE);
    }

    /**
     * Returns the settings, such as sysctls, that the kernel refused when the executor wrote them at boot. The key is
     * the index of the setting, and the value is the negative errno.
     */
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

    /**
     * The number of steps that are missing from {@link #states()}. The plugin does not read the kernel's state while
     * the kernel is still at work on user memory.
     */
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
                // An element of length 0 stands for a branch, and its upper half is the outcome. See CoverageBatch.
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

    /**
     * The operations that the executor needed for its own work, and that have failed. They are in order, without
     * repetitions. The program's calls are not among them.
     */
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

    /**
     * The messages of the kernel log, of every level. Empty unless the request had {@link Hooks}, by which the plugin
     * copies each message from printk.
     */
    public List<Hooks.Logged> log() {
        return List.copyOf(log.values());
    }

    /**
     * The kernel stack of a call at the moment when a racing call began. Empty unless the request had a
     * {@link Hooks.Kind#INTERRUPT} hook, which records that stack.
     */
    public List<Hooks.Entry> entries() {
        return interruptedStacks;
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
                        .add(new Point(
                                /* delay= */ payload.getInt(),
                                /* instruction= */ payload.getInt(),
                                /* context= */ payload.getInt()));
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
            case ENTRY -> addInterruptedStack(call, payload);
            case FAST_PATHS -> fastPaths = true;
            // The plugin sends STEP only if the program pauses there, and RESET when a panic resets the machine.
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
            // These messages never reach a trace: Guest handles some itself, and the others go only from the executor
            // to the plugin.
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
        accesses.computeIfAbsent(call, unused -> new ArrayList<>()).add(new Observation.Access(fault, content));
    }

    /** Decodes a {@code struct result}. */
    private void addCompletion(int call, ByteBuffer payload) {
        Observation seen = new Observation(payload.getLong(), accesses.getOrDefault(call, List.of()));
        long startTime = payload.getLong();
        long endTime = payload.getLong();
        boolean injected = payload.getShort() != 0;
        // The executor sends the errno as a positive number.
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

    private void addInterruptedStack(int call, ByteBuffer payload) {
        int[] frames =
                LongStream.of(longs(payload)).mapToInt(Trace::instruction).toArray();
        interruptedStacks.add(new Hooks.Entry(call, frames));
    }

    private static long[] concat(long[] first, long[] second) {
        return LongStream.concat(LongStream.of(first), LongStream.of(second)).toArray();
    }

    /** The first instruction of a block. The mask keeps the number in range, whatever the guest has sent. */
    private static int blockStart(long block) {
        return (int) block & (Protocol.TEXT_INSTRUCTIONS - 1);
    }

    /** Repacks a block into the form that {@link Code} takes: the start in the upper half, and the end in the lower. */
    private static long rangeOf(long block) {
        return ((long) blockStart(block) << Integer.SIZE) | blockEnd(block);
    }

    /** The instruction after the last instruction of a block. */
    private static int blockEnd(long block) {
        return blockStart(block) + blockLength(block);
    }

    /** The number of instructions in a block, from bits 32 to 47. */
    private static int blockLength(long block) {
        return (int) (block >>> Integer.SIZE) & 0xffff;
    }

    private static long[] longs(ByteBuffer payload) {
        long[] longs = new long[payload.remaining() / Long.BYTES];
        payload.asLongBuffer().get(longs);
        return longs;
    }
}
