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
import java.util.BitSet;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.LongStream;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Decodes and stores the messages of one request. {@link Trace} is its read-only view. */
final class TraceContents {
    /** A broken kernel can send any bytes. */
    private static final String UNPRINTABLE = "[^ -~]";

    private static final String UNPRINTABLE_IN_LOG = "[^\n\t -~]";

    // Reports about single calls, by call number.

    private final Map<Integer, List<Observation.Access>> accesses = new HashMap<>();

    final Map<Integer, Completion> completions = new HashMap<>();

    final Map<Integer, long[]> pageTables = new HashMap<>();

    final Map<Integer, List<Point>> preemptionPoints = new HashMap<>();

    final Map<Integer, Integer> firstInterrupts = new HashMap<>();

    final Map<Integer, Footprint> footprints = new HashMap<>();

    final Map<Integer, long[]> pageStates = new HashMap<>();

    final Map<Integer, Cost> costs = new HashMap<>();

    final Map<Integer, StringBuilder> texts = new TreeMap<>();

    final SortedMap<Integer, GuestState> states = new TreeMap<>();

    // Reports about the whole request.

    final CoverageLog coverage = new CoverageLog();

    final MmuTrace mmu = new MmuTrace();

    final SortedMap<Integer, Long> errnoByRefusedSetting = new TreeMap<>();

    final SortedMap<Long, Hooks.Logged> logBySequenceNumber = new TreeMap<>();

    final List<Hooks.InterruptedStack> interruptedStacks = new ArrayList<>();

    final Set<ExecutorError> errors = new LinkedHashSet<>();

    long instructions;

    /** The plugin skips a state if the kernel is busy or the state too large. */
    int skippedStates;

    boolean hasFastPaths;

    // How the request has ended.
    End end = End.DONE;
    long[] stalledStack = {};
    long waitStatus;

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
            // Guest handles some of these, and the others go only from the executor to the plugin.
            case READY, FETCH_SETTING, FETCH, BEGIN, LACKING, STOPPED ->
                throw new IllegalArgumentException(type.name());
        }
    }

    /** The payload has a byte for the kind of fault, and then the data and tags. */
    private void addAccess(int call, ByteBuffer payload) {
        Observation.Fault fault = Observation.Fault.values()[payload.get()];
        Content content = Content.of(payload.array(), payload.position());
        accesses.computeIfAbsent(call, _ -> new ArrayList<>()).add(new Observation.Access(fault, content));
    }

    private void addCompletion(int call, ByteBuffer payload) {
        Observation seen = new Observation(payload.getLong(), accesses.getOrDefault(call, List.of()));
        long startTime = payload.getLong();
        long endTime = payload.getLong();
        boolean failureInjected = payload.getShort() != 0;
        // The executor sends the hidden errno as a positive number.
        int hiddenError = -payload.getShort();
        Set<Detour> detours = Detour.inMask(payload.getInt());
        completions.put(call, new Completion(seen, startTime, endTime, failureInjected, detours, hiddenError));
    }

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

    /**
     * The kernel instructions that each call has run, and the outcomes of the patch's branches.
     *
     * <p>Except for {@link #allInstructions}, the queries cover only the part since the last pause.
     *
     * <p>The plugin reports a block of instructions only the first time that it runs after a start or a pause. Each
     * block or branch outcome is one {@code long}:
     *
     * <pre>
     *                   bits 0 to 31              bits 32 to 63
     * a block           its first instruction     its length, from 1 to 65535
     * a branch outcome  the branch's instruction  Protocol.BRANCH_TAKEN or BRANCH_NOT_TAKEN, whose low 16 bits are 0
     * </pre>
     *
     * <p>So a branch outcome reads as a block of length 0, which covers no instruction.
     */
    static final class CoverageLog {
        private static final int LENGTH_MASK = 0xffff;

        /** {@code call} is the next to return after the blocks ran, if any. */
        private record CoverageBatch(int call, long[] blocks) {}

        private final List<CoverageBatch> batches = new ArrayList<>();
        private int batchesBeforePause;
        private @Nullable BitSet cachedInstructions;

        void continueFrom(CoverageLog beforePause) {
            batches.addAll(beforePause.batches);
            batchesBeforePause = batches.size();
        }

        void add(int call, long[] packedBlocks) {
            batches.add(new CoverageBatch(call, packedBlocks));
        }

        BitSet allInstructions() {
            BitSet executed = cachedInstructions;
            if (executed == null) {
                executed = new BitSet();
                markExecuted(batches, executed);
                cachedInstructions = executed;
            }
            return executed;
        }

        /** Returns whether the set has grown. */
        boolean markExecutedSincePause(BitSet executed) {
            return markExecuted(batchesSincePause(), executed);
        }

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

        /** {@code last} is inclusive. */
        Code instructionsOfCalls(int first, int last) {
            return Code.of(batchesSincePause(first, last).stream()
                    .flatMapToLong(batch -> LongStream.of(batch.blocks()))
                    .map(CoverageLog::rangeOf)
                    .toArray());
        }

        /** {@code last} is inclusive. */
        List<Trace.Branch> branchesOfCalls(int first, int last) {
            List<Trace.Branch> branches = new ArrayList<>();
            for (CoverageBatch batch : batchesSincePause(first, last)) {
                for (long block : batch.blocks()) {
                    boolean isBranchOutcome = blockLength(block) == 0;
                    if (isBranchOutcome) {
                        boolean taken = (block >>> Integer.SIZE) == Protocol.BRANCH_TAKEN;
                        branches.add(new Trace.Branch(blockStart(block), taken));
                    }
                }
            }
            return branches;
        }

        private List<CoverageBatch> batchesSincePause() {
            return batches.subList(batchesBeforePause, batches.size());
        }

        private List<CoverageBatch> batchesSincePause(int first, int last) {
            return batchesSincePause().stream()
                    .filter(batch -> first <= batch.call() && batch.call() <= last)
                    .toList();
        }

        private static long rangeOf(long block) {
            return ((long) blockStart(block) << Integer.SIZE) | blockEnd(block);
        }

        /** The mask keeps the number in range even if the message is corrupt. */
        private static int blockStart(long block) {
            return (int) block & (Protocol.TEXT_INSTRUCTIONS - 1);
        }

        private static int blockEnd(long block) {
            return blockStart(block) + blockLength(block);
        }

        private static int blockLength(long block) {
            return (int) (block >>> Integer.SIZE) & LENGTH_MASK;
        }
    }
}
