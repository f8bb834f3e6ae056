package dev.pagetwin.checker.linux.search;

import dev.pagetwin.checker.linux.guest.vm.Code;
import dev.pagetwin.checker.linux.guest.vm.Trace;
import dev.pagetwin.checker.linux.oracle.Failure;
import dev.pagetwin.checker.linux.oracle.ReplayEnd;
import dev.pagetwin.checker.linux.oracle.finding.Finding;
import dev.pagetwin.checker.linux.search.state.Race;
import dev.pagetwin.checker.linux.search.state.State;
import dev.pagetwin.checker.litmus.RunOutcome;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The findings and statistics of a {@link Job}, which is a batch of tests on a real kernel. The result starts
 * {@link #empty}, and the job adds to its lists as it runs. Each kind of job fills only some of them. The <em>base</em>
 * is the kernel without the patch. The names of all components in this file are keys in the JSON that is saved to disk
 * and sent to a cluster.
 *
 * @param transitions the tests of a single call in a given state of memory
 * @param pageDifferences the states of memory whose pages differ from those on the base
 * @param randomCalls the calls of random programs
 * @param schedules the races that have passed, once for each timing
 * @param replayed the verdicts on saved counterexamples
 * @param answers the runs of a litmus test, which is a short hand-written program, grouped by their outcome
 * @param points the moments at which a racing call of a litmus test can be preempted
 * @param failures the programs that have failed
 * @param errors the message of QEMU's error, if QEMU failed after the job had found a failure of the kernel
 * @param coverage the instructions that ran on the kernel under test
 * @param branches which way the branches in the changed code went. To tell the kernels apart, the instruction numbers
 *     of the base are negative
 */
public record JobResult(
        List<TestedTransition> transitions,
        List<PageDifference> pageDifferences,
        List<RandomCall> randomCalls,
        List<PassedRace> schedules,
        List<Replayed> replayed,
        List<RunsWithOutcome> answers,
        List<PreemptionPoints> points,
        List<Failed> failures,
        List<String> errors,
        BitSet coverage,
        Set<Trace.Branch> branches,
        Statistics statistics) {

    public static JobResult empty() {
        return new JobResult(
                /* transitions= */ new ArrayList<>(),
                /* pageDifferences= */ new ArrayList<>(),
                /* randomCalls= */ new ArrayList<>(),
                /* schedules= */ new ArrayList<>(),
                /* replayed= */ new ArrayList<>(),
                /* answers= */ new ArrayList<>(),
                /* points= */ new ArrayList<>(),
                /* failures= */ new ArrayList<>(),
                /* errors= */ new ArrayList<>(),
                /* coverage= */ new BitSet(),
                /* branches= */ new LinkedHashSet<>(),
                new Statistics());
    }

    /** The work that the job has done, in the steps of the {@link SearchBudget}. A step is about one system call. */
    public long steps() {
        return statistics.get(Counter.STEPS);
    }

    /** How many tests of one kind the job has run. */
    public long testsRun(Strategy strategy) {
        return statistics.get(strategy.tests());
    }

    /**
     * One call that the job has tested in a given state of memory.
     *
     * @param code the kernel code that the call ran
     * @param key a digest by which equal states after the call are recognised; empty unless the test asked for a full
     *     comparison of the kernels
     */
    public record TestedTransition(Transition transition, Code code, String key) {}

    /**
     * A state whose pages differ from those on the base. The difference has done no harm yet: the pages still had the
     * right contents after a swap-out.
     *
     * @param after the state after the last call
     * @param differing the properties of pages that only one of the kernels has. For example, {@code -saved tags} means
     *     that only the base has saved tags
     * @param ofBase all properties that pages have on the base, whether they differ or not
     * @param key a digest of the VMAs, and of the pages on both kernels, by which equal states are recognised
     * @param steps the cost of reaching the state
     * @param ranPatch whether the last call ran changed code
     */
    public record PageDifference(
            State after, List<String> differing, List<String> ofBase, String key, int steps, boolean ranPatch) {}

    /**
     * One call of a random program.
     *
     * @param after the state after the call, which also lists the calls so far
     * @param code the kernel code that this call ran, and that no earlier call of the program had run. If there is a
     *     patch, only the code in changed functions
     */
    public record RandomCall(State after, Code code) {}

    /**
     * A race that has passed with one particular timing.
     *
     * @param from the state before the race
     * @param reach the part of the patch that the race ran
     * @param code the code that the race ran in the changed functions; all code that it ran if there is no patch
     * @param points the length of the first call: the number of instructions at which it can be interrupted
     */
    public record PassedRace(State from, Race race, Reach reach, Code code, int points) {}

    /**
     * A group of {@code count} runs of a litmus test with the same outcome, {@code answer}. The program and the code
     * come from the first run of the group. A run that has failed or ended early is a group with a count of 0.
     */
    public record RunsWithOutcome(Program program, RunOutcome answer, int count, Code code) {
        public RunsWithOutcome plus(int more) {
            return new RunsWithOutcome(program, answer, count + more, code);
        }
    }

    /**
     * The verdict on a saved counterexample. If it has failed, its failures are in {@link JobResult#failures}.
     *
     * @param code all kernel code that it ran; not recorded, and so empty, if the search tests a patch
     */
    public record Replayed(String name, ReplayEnd end, String message, Code code) {}

    /**
     * A program that has failed on one of the kernels.
     *
     * @param earlier the programs that ran before it in the same boot
     * @param ours the failures on the kernel under test
     * @param theirs the failure on the base, or null if the program has passed there or did not run there
     */
    public record Failed(
            List<Program> earlier,
            Program program,
            List<Failure> ours,
            @Nullable Finding theirs) {
        public Failed(Finding finding) {
            this(finding.earlier(), finding.program(), List.of(finding.failure()), /* theirs= */ null);
        }
    }
}
