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
 * The findings and statistics of a {@link Job}. The result starts {@link #empty}, and the job adds to its lists as it
 * runs. Each kind of job fills only some of them. The <em>base</em> is the kernel without the patch.
 *
 * @param transitions each with the kernel code that its call ran
 * @param pageDifferences the states whose pages differ from those of the base
 * @param randomCalls the calls of random programs. Each has the code that no earlier call of its program ran.
 * @param schedules the races that have passed
 * @param replayed the verdicts on saved counterexamples
 * @param answers the outcomes of a litmus test's runs
 * @param points where the call of a litmus test's race can be preempted
 * @param errors a failure of QEMU that has cut the job short after it had found something
 * @param coverage the instructions that ran on the kernel under test
 * @param branches the outcomes of the branches that the patch has changed; the branches of the base have negative
 * numbers
 */
public record JobResult(
        List<TestedTransition> transitions,
        List<PageDifference> pageDifferences,
        List<RandomCall> randomCalls,
        List<Schedule> schedules,
        List<Replayed> replayed,
        List<Answered> answers,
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

    /** The work that the job has done; see {@link SearchBudget}. */
    public long steps() {
        return statistics.get(Counter.STEPS);
    }

    /** How many tests of a strategy the job has run. */
    public long testsRun(Strategy strategy) {
        return statistics.get(strategy.tests());
    }

    /**
     * A transition that the job has made.
     *
     * @param code the kernel code that its call ran
     * @param key identifies the state after the call; empty unless the pages were compared
     */
    public record TestedTransition(Transition transition, Code code, String key) {}

    /**
     * A state whose pages differ from those of the base, but still had the right contents after a swap-out.
     *
     * @param differing the properties of pages that only one of the kernels has, such as {@code -saved tags}
     * @param ofBase the properties that any page has on the base
     * @param key identifies the VMAs, and the pages of both kernels
     * @param steps what it costs to reach the state
     * @param ranPatch whether the last call ran changed code
     */
    public record PageDifference(
            State after, List<String> differing, List<String> ofBase, String key, int steps, boolean ranPatch) {}

    /** A call of a random program, as the last move of a state, with the kernel code that it ran. */
    public record RandomCall(State after, Code code) {}

    /**
     * A race that has passed.
     *
     * @param points at how many instructions the first call can be interrupted
     */
    public record Schedule(State from, Race race, Reach reach, Code code, int points) {}

    /**
     * A group of {@code count} runs of a litmus test with the same outcome, {@code answer}. The program and the code
     * come from the first run of the group.
     */
    public record Answered(Program program, RunOutcome answer, int count, Code code) {
        public Answered plus(int more) {
            return new Answered(program, answer, count + more, code);
        }
    }

    /**
     * The verdict on a counterexample. Its failures are among those of the job.
     *
     * @param code all kernel code that it ran; empty if there is a patch
     */
    public record Replayed(String name, ReplayEnd end, String message, Code code) {}

    /**
     * A program that has failed on one of the kernels.
     *
     * @param earlier the programs that ran before it
     * @param ours the failures of the kernel under test
     * @param theirs the failure of the base, or null if it has passed or was not asked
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
