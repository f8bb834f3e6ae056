package dev.pagetwin.checker.linux.guest.vm;

import dev.pagetwin.checker.litmus.syscall.CallType;
import dev.pagetwin.checker.litmus.syscall.Errno;
import dev.pagetwin.checker.litmus.syscall.Observation;
import java.nio.ByteBuffer;
import java.util.BitSet;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.StringJoiner;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * All that a guest has reported in reply to one request. Calls count from 1, and call 0 is the setup. The trace of a
 * continued program includes the earlier results, except in methods that say "since the last pause".
 */
public final class Trace {
    public static final int NO_INTERRUPT = -1;

    private final TraceContents contents = new TraceContents();
    private final @Nullable Trace beforePause;
    private final long instructionsBeforePause;
    private final int firstCall;
    private String console = "";

    Trace() {
        beforePause = null;
        instructionsBeforePause = 0;
        firstCall = 0;
    }

    Trace(Trace beforePause) {
        this.beforePause = beforePause;
        contents.continueFrom(beforePause.contents);
        instructionsBeforePause = contents.instructions;
        // The setup is call 0, so after 4 completions the next call is call 4.
        firstCall = contents.completions.size();
        console = beforePause.console;
    }

    void add(Protocol.Message type, int call, ByteBuffer payload) {
        contents.add(type, call, payload);
    }

    void finish(End end, String console) {
        contents.end = end;
        this.console += console;
    }

    /** Identifies the kernel instruction at an address, for example as a bit in {@link #coverage()}. */
    public static int instructionNumber(long address) {
        return (int) ((address >>> 2) % Protocol.TEXT_INSTRUCTIONS);
    }

    // The results of single calls.

    public @Nullable Completion completion(int call) {
        return contents.completions.get(call);
    }

    /** The calling process's raw entry for each base page, after the call or its race; null if not reported. */
    public long @Nullable [] pageTables(int call) {
        return contents.pageTables.get(call);
    }

    /** A {@code struct page_state} for each page of an {@code observe} call; null if it has reported none. */
    public long @Nullable [] pageStates(int call) {
        return contents.pageStates.get(call);
    }

    public String observedText(int call) {
        return String.valueOf(contents.texts.getOrDefault(call, new StringBuilder()));
    }

    /** Null for the setup, if the call has not returned, or if a racing call began during it. */
    public @Nullable Cost cost(int call) {
        return contents.costs.get(call);
    }

    /** Empty unless the program was profiled. */
    public List<Point> preemptionPoints(int call) {
        return contents.preemptionPoints.getOrDefault(call, List.of());
    }

    /**
     * In instructions, or {@link #NO_INTERRUPT}. The plugin looks only in a profiled program, and only until the
     * executor's next message.
     */
    public int firstInterruptDelay(int call) {
        return contents.firstInterrupts.getOrDefault(call, NO_INTERRUPT);
    }

    /** Empty before the last pause, and unless the program was profiled in {@link Vm.Image#withFootprints}. */
    public Footprint footprint(int call) {
        return contents.footprints.getOrDefault(call, Footprint.NONE);
    }

    // The kernel's state and page tables.

    /** The kernel's operations on user page tables and TLBs since the last pause. */
    public MmuTrace mmu() {
        return contents.mmu;
    }

    /**
     * The state after each call since the last pause; that of a race is under its first call. A VM with two CPUs, with
     * footprints or without a {@link Layout} reports none.
     */
    public SortedMap<Integer, GuestState> states() {
        return contents.states;
    }

    /** The plugin skips a state if the kernel is busy or the state too large. */
    public int skippedStateCount() {
        return contents.skippedStates;
    }

    // Coverage.

    public BitSet coverage() {
        return contents.coverage.allInstructions();
    }

    /** Returns whether the set has grown. */
    public boolean addCoverageSincePauseTo(BitSet executed) {
        return contents.coverage.markExecutedSincePause(executed);
    }

    public Code immutableCoverage() {
        return Code.of(coverage());
    }

    /** Since the last pause. The plugin reports code only once, so a function may be listed only for its first call. */
    public Code coverageOfCalls(int first, int last) {
        return contents.coverage.instructionsOfCalls(first, last);
    }

    public List<Branch> branchesSincePause() {
        return branchesOfCalls(Integer.MIN_VALUE, Integer.MAX_VALUE);
    }

    /**
     * Like {@link #branchesSincePause()}, but only the outcomes that first occurred in the calls {@code first} to
     * {@code last}.
     */
    public List<Branch> branchesOfCalls(int first, int last) {
        return contents.coverage.branchesOfCalls(first, last);
    }

    // The request as a whole.

    public End end() {
        return contents.end;
    }

    public @Nullable Trace beforePause() {
        return beforePause;
    }

    public int firstCall() {
        return firstCall;
    }

    public long instructionCount() {
        return contents.instructions;
    }

    public long instructionCountSincePause() {
        return contents.instructions - instructionsBeforePause;
    }

    /** All text that the guest has sent, such as a file's contents or the kernel stack of a process that hangs. */
    public String allText() {
        return String.join("", contents.texts.values());
    }

    /** The PC and the kernel's return addresses after a stall in which it spins; otherwise empty. */
    public long[] stalledStack() {
        return contents.stalledStack.clone();
    }

    /** As from wait(2), of the process that has ended early. */
    public long waitStatus() {
        return contents.waitStatus;
    }

    /** The failures of the executor's own work, in order and without repetitions. */
    public List<ExecutorError> executorErrors() {
        return List.copyOf(contents.errors);
    }

    /** The negative errno by the index of the setting. */
    public SortedMap<Integer, Long> refusedSettings() {
        return contents.errnoByRefusedSetting;
    }

    boolean hasFastPaths() {
        return contents.hasFastPaths;
    }

    public String console() {
        return console;
    }

    /** Messages of every level. Empty unless the program ran with the {@link Hooks} for printk. */
    public List<Hooks.Logged> kernelLog() {
        return List.copyOf(contents.logBySequenceNumber.values());
    }

    /** Empty unless the request had a {@link Hooks.Kind#INTERRUPT} hook. */
    public List<Hooks.InterruptedStack> interruptedStacks() {
        return contents.interruptedStacks;
    }

    /** After a stall or a panic the guest must be reset or restored. */
    public enum End {
        DONE,
        PAUSED,
        DIED,
        STALLED,
        PANICKED
    }

    /**
     * A moment at which to start a racing call: the kernel drops a lock or runs the patch's code, or, with two CPUs,
     * makes an atomic exchange or a TLB invalidation.
     *
     * @param delay in instructions from the start of the call
     * @param instruction the {@link Trace#instructionNumber} of the patch's code, or 0 for any other moment
     * @param context a hash of the innermost frames of the stack
     */
    public record Point(int delay, int instruction, int context) {
        public boolean inPatch() {
            return instruction != 0;
        }
    }

    /**
     * @param start guest time in nanoseconds. Like {@code end}, 0 for the setup, a call that ends its process, and a
     *     user's executable
     * @param injected whether the kernel's fault injection ({@code fail-nth}) made something fail in this call
     * @param hiddenError the first negative errno that a detour has hidden; 0 if there is none
     */
    public record Completion(
            Observation seen, long start, long end, boolean injected, Set<Detour> detours, int hiddenError) {
        /** Null if the result is simply that of one system call. */
        public @Nullable String describeDetours(CallType type) {
            StringJoiner text = new StringJoiner("; ");
            detours.forEach(detour -> text.add(detour.text()));
            // Say which of several system calls an error belongs to. With NOT_MADE, the executor has made it up.
            if (type.isSeveralSystemCalls() && seen.result() < 0 && !detours.contains(Detour.NOT_MADE)) {
                text.add("the result is the first error of several system calls");
            }
            if (text.length() == 0) {
                return null;
            }
            String hidden = hiddenError == 0 ? "" : " (Linux returned " + Errno.text(hiddenError) + ")";
            return type.text() + ": " + text + hidden;
        }

        public boolean wasRunningAtStartOf(Completion other) {
            return start < other.start && other.start < end;
        }
    }

    /**
     * The CPUs' work during a call. {@code invalidations} counts TLBIs, and the local ones were not broadcast.
     * {@code faults} counts only those on the call's pages.
     */
    public record Cost(long instructions, long invalidations, long faults, long localInvalidations) {}

    public record Branch(int instruction, boolean taken) {}
}
