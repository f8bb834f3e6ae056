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
 * What a {@link Job} has found. The names of all components in this file are keys in the saved and sent JSON.
 *
 * @param answers the runs of a litmus test, grouped by their outcome
 * @param points the moments at which a racing call of a litmus test can be preempted
 * @param errors QEMU's error, if it failed after the job had found a failure
 * @param branches in the changed code. The instruction numbers of the base are negative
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

    public long steps() {
        return statistics.get(Counter.STEPS);
    }

    public long testsRun(Strategy strategy) {
        return statistics.get(strategy.tests());
    }

    /** {@code key} is a digest that identifies the state after the call; empty without a full comparison. */
    public record TestedTransition(Transition transition, Code code, String key) {}

    /**
     * A state whose pages differ from the base, but still had the right contents after a swap-out.
     *
     * @param differing the facts of only one kernel; {@code -saved tags} is only on the base
     * @param ofBase all facts of the pages on the base
     * @param key a digest of the VMAs and of the pages on both kernels
     */
    public record PageDifference(
            State after, List<String> differing, List<String> ofBase, String key, int steps, boolean ranPatch) {}

    /** {@code code} is what no earlier call of the program had run; with a patch, only in changed functions. */
    public record RandomCall(State after, Code code) {}

    /**
     * A race that has passed with one particular timing.
     *
     * @param code in the changed functions; all code if there is no patch
     * @param points the length of the first call, in instructions
     */
    public record PassedRace(State from, Race race, Reach reach, Code code, int points) {}

    /** The program and the code are those of the first run. A run that has failed or ended early has a count of 0. */
    public record RunsWithOutcome(Program program, RunOutcome answer, int count, Code code) {
        public RunsWithOutcome plus(int more) {
            return new RunsWithOutcome(program, answer, count + more, code);
        }
    }

    /** Any failures are in {@link JobResult#failures}. {@code code} is empty if the search tests a patch. */
    public record Replayed(String name, ReplayEnd end, String message, Code code) {}

    /**
     * {@code ours} are on the tested kernel. {@code theirs} is null if the program has passed on the base, or did not
     * run there.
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
