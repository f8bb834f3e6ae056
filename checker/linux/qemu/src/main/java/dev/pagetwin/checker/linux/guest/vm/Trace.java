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
 * Everything that a QEMU guest has reported in reply to one request. A {@link Vm} returns a trace, and pagetwin reads
 * it to judge the kernel and to choose further tests.
 *
 * <p>Most requests run a test program, which is a list of <em>calls</em>: system calls or memory accesses. Calls count
 * from 1, and call 0 is the setup, which configures the guest. The reports come from the <em>executor</em>, the guest
 * process that makes the calls, and from pagetwin's QEMU plugin, which watches the kernel from outside.
 *
 * <p>A program can pause between calls (see {@link Vm#runTo}). Suppose that it pauses after call 3, and is then
 * continued to call 5. The second trace has the results of all five calls. But the methods that say "since the last
 * pause" cover only calls 4 and 5.
 *
 * <p>The methods are independent queries, in four groups: single calls, the kernel's state, coverage, and the request
 * as a whole. {@link TraceContents} decodes and stores the data.
 */
public final class Trace {
    /** The {@link #firstInterruptDelay} of a call during which no interrupt was taken. */
    public static final int NO_INTERRUPT = -1;

    private final TraceContents contents = new TraceContents();
    private final @Nullable Trace beforePause;
    private final long instructionsBeforePause;
    private final int firstCall;
    private String console = "";

    /** Starts the trace of a request that continues no paused program. */
    Trace() {
        beforePause = null;
        instructionsBeforePause = 0;
        firstCall = 0;
    }

    /** Starts the trace that continues a paused program, with a copy of the results of the earlier calls. */
    Trace(Trace beforePause) {
        this.beforePause = beforePause;
        contents.continueFrom(beforePause.contents);
        instructionsBeforePause = contents.instructions;
        // Calls count from 0, which is the setup. So after 4 completions, the next call is call 4.
        firstCall = contents.completions.size();
        console = beforePause.console;
    }

    /** Decodes one message of the plugin, and stores its contents. */
    void add(Protocol.Message type, int call, ByteBuffer payload) {
        contents.add(type, call, payload);
    }

    /** Records how the request ended, and appends the console output during it. */
    void finish(End end, String console) {
        contents.end = end;
        this.console += console;
    }

    /**
     * Returns the number that identifies the kernel instruction at an address, for example as a bit in
     * {@link #coverage()}. The number is the address divided by 4, the size of an instruction, and cut to 24 bits.
     */
    public static int instructionNumber(long address) {
        return (int) ((address >>> 2) % Protocol.TEXT_INSTRUCTIONS);
    }

    // The results of single calls.

    /** Returns the result of a call, or null if it has not returned. */
    public @Nullable Completion completion(int call) {
        return contents.completions.get(call);
    }

    /**
     * The raw page table entries of the calling process, after this call and any calls that race with it. There is one
     * entry for each base page of the memory that the program works on. Null if they were not reported.
     */
    public long @Nullable [] pageTables(int call) {
        return contents.pageTables.get(call);
    }

    /**
     * The result of an {@code observe} call, which asks the kernel about a few pages. For each page, the array has the
     * fields of {@code struct page_state}: pagemap, flags, count, resident, node and order. Null if the call has
     * reported on no page.
     */
    public long @Nullable [] pageStates(int call) {
        return contents.pageStates.get(call);
    }

    /** The contents of the files that an {@code observe} call has read. */
    public String observedText(int call) {
        return String.valueOf(contents.texts.getOrDefault(call, new StringBuilder()));
    }

    /** The cost of a call. Null for the setup, if the call has not returned, or if a racing call began during it. */
    public @Nullable Cost cost(int call) {
        return contents.costs.get(call);
    }

    /** Returns the preemption points of a call. Empty unless {@link Vm#run} was asked to profile the program. */
    public List<Point> preemptionPoints(int call) {
        return contents.preemptionPoints.getOrDefault(call, List.of());
    }

    /**
     * Returns the number of instructions from the start of a call to its first interrupt, or {@link #NO_INTERRUPT}.
     * The plugin looks for that interrupt only in a profiled program, and only until the executor sends its next
     * message, for example to announce a racing call.
     */
    public int firstInterruptDelay(int call) {
        return contents.firstInterrupts.getOrDefault(call, NO_INTERRUPT);
    }

    /**
     * Returns the call's footprint, which lists its accesses to kernel memory. Only the slower VMs from
     * {@link Vm.Image#withFootprints} record footprints, and only in a profiled program. The footprint is empty
     * otherwise, and also for a call before the last pause.
     */
    public Footprint footprint(int call) {
        return contents.footprints.getOrDefault(call, Footprint.NONE);
    }

    // The kernel's state and page tables.

    /** The kernel's operations on user page tables and TLBs since the last pause. */
    public MmuTrace mmu() {
        return contents.mmu;
    }

    /**
     * The kernel's state after each call since the last pause, by call number. Calls that race with each other share
     * one state, which is stored under the number of the first of them. A VM with two CPUs, with footprints or without
     * a {@link Layout} reports no states.
     */
    public SortedMap<Integer, GuestState> states() {
        return contents.states;
    }

    /** How many {@link #states()} the plugin had to skip, because the kernel was busy or the state too large. */
    public int skippedStateCount() {
        return contents.skippedStates;
    }

    // Coverage.

    /** The kernel instructions that ran. */
    public BitSet coverage() {
        return contents.coverage.allInstructions();
    }

    /** Adds the kernel instructions that ran since the last pause to a set. Returns whether the set has grown. */
    public boolean addCoverageSincePauseTo(BitSet executed) {
        return contents.coverage.markExecutedSincePause(executed);
    }

    /** The same instructions as {@link #coverage}, as an immutable set. */
    public Code immutableCoverage() {
        return Code.of(coverage());
    }

    /**
     * The instructions that the calls {@code first} to {@code last} ran since the last pause. The plugin reports
     * code only the first time that it runs. So if calls 1 and 2 both run a function, it may be listed only for call 1.
     */
    public Code coverageOfCalls(int first, int last) {
        return contents.coverage.instructionsOfCalls(first, last);
    }

    /** The outcomes of the patch's branches since the last pause. */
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

    /** The trace up to the last pause, or null if the program has not paused before. */
    public @Nullable Trace beforePause() {
        return beforePause;
    }

    /** The number of the first call since the last pause. */
    public int firstCall() {
        return firstCall;
    }

    /** The number of instructions that the guest ran. */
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

    /** The status, as from wait(2), of the process that has ended early. See {@link End#DIED}. */
    public long waitStatus() {
        return contents.waitStatus;
    }

    /**
     * The failures of the executor's own work, in order and without repetitions. A call of the test program that
     * returns an error is not such a failure.
     */
    public List<ExecutorError> executorErrors() {
        return List.copyOf(contents.errors);
    }

    /**
     * Returns the settings, such as sysctls, that the kernel refused when the executor wrote them at boot. The key is
     * the index of the setting, and the value is the negative errno.
     */
    public SortedMap<Integer, Long> refusedSettings() {
        return contents.errnoByRefusedSetting;
    }

    /** Returns whether the plugin has installed its fast paths, which speed up QEMU's translator, during this boot. */
    boolean hasFastPaths() {
        return contents.hasFastPaths;
    }

    /** The kernel's console output. */
    public String console() {
        return console;
    }

    /**
     * The messages of the kernel log, of every level. Empty unless the program ran with {@link Hooks} that make the
     * plugin copy each message from printk.
     */
    public List<Hooks.Logged> kernelLog() {
        return List.copyOf(contents.logBySequenceNumber.values());
    }

    /**
     * The kernel stack of a call at the moment when a racing call began. Empty unless the request had a
     * {@link Hooks.Kind#INTERRUPT} hook, which records that stack.
     */
    public List<Hooks.InterruptedStack> interruptedStacks() {
        return contents.interruptedStacks;
    }

    // The types that the queries return.

    /** How a request ended. After a stall or a panic the guest must be reset or restored. */
    public enum End {
        DONE,
        /** The program has paused between two calls, and can be continued. */
        PAUSED,
        /** A process of the program ended before its time; see {@link Trace#waitStatus()}. */
        DIED,
        /** The kernel has stopped making progress; see {@link Trace#stalledStack()}. */
        STALLED,
        PANICKED
    }

    /**
     * A moment during a call at which it is worth starting a second call, the <em>racing call</em>, to test a race.
     * At such a moment the kernel drops a lock, or runs code of the patch under test. With two CPUs, an atomic exchange
     * or a TLB invalidation counts too.
     *
     * @param delay how many instructions after the start of the call the moment comes
     * @param instruction the {@link Trace#instructionNumber} of the patch's code, or 0 for any other moment
     * @param context tells how the kernel got here: a hash of the innermost frames of its stack
     */
    public record Point(int delay, int instruction, int context) {
        /** Whether code of the patch ran at this point. */
        public boolean inPatch() {
            return instruction != 0;
        }
    }

    /**
     * A call that has returned.
     *
     * <p>Usually the executor makes one system call, and reports its result. Anything else is a <em>detour</em>. For
     * example, the kernel returns EINVAL, and the executor counts that as success. Then {@code seen} has the result 0,
     * {@code detours} has {@link Detour#ERROR_IGNORED}, and {@code hiddenError} is -EINVAL.
     *
     * @param seen what the process has observed: the call's result, and what it has read from memory
     * @param start the guest's time in nanoseconds when the call began. Like {@code end}, it is 0 for the setup, for a
     *     call that ends its process, and for a user's executable
     * @param end the guest's time in nanoseconds when the call returned
     * @param injected whether the kernel's fault injection ({@code fail-nth}) made something fail in this call
     * @param detours usually empty
     * @param hiddenError the first negative errno that a detour has hidden; 0 if there is none
     */
    public record Completion(
            Observation seen, long start, long end, boolean injected, Set<Detour> detours, int hiddenError) {
        /** Explains why the result is not simply the result of one system call. Returns null if it is. */
        public @Nullable String describeDetours(CallType type) {
            StringJoiner text = new StringJoiner("; ");
            detours.forEach(detour -> text.add(detour.text()));
            // Some types of call always consist of several system calls, so say which of them an error belongs to. The
            // exception is NOT_MADE: the executor has skipped the call, and has made up the error itself.
            if (type.isSeveralSystemCalls() && seen.result() < 0 && !detours.contains(Detour.NOT_MADE)) {
                text.add("the result is the first error of several system calls");
            }
            if (text.length() == 0) {
                return null;
            }
            String hidden = hiddenError == 0 ? "" : " (Linux returned " + Errno.text(hiddenError) + ")";
            return type.text() + ": " + text + hidden;
        }

        /** Whether the other call began after the start of this call, and before its end. */
        public boolean wasRunningAtStartOf(Completion other) {
            return start < other.start && other.start < end;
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

    /** One outcome of a conditional branch in the code that the patch changes. */
    public record Branch(int instruction, boolean taken) {}
}
