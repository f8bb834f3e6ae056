package dev.pagetwin.checker.linux.run;

import dev.pagetwin.checker.common.stop.Stop;
import dev.pagetwin.checker.linux.guest.vm.GuestException;
import dev.pagetwin.checker.linux.oracle.Failure;
import dev.pagetwin.checker.linux.oracle.Runner;
import dev.pagetwin.checker.linux.oracle.finding.Finding;
import dev.pagetwin.checker.linux.triage.Bug;
import dev.pagetwin.checker.linux.triage.Judgement;
import dev.pagetwin.checker.linux.triage.debug.Preemption;
import dev.pagetwin.checker.linux.triage.debug.Recorder;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.util.ArrayList;
import java.util.List;

/** Adds the stack at which each racing call was preempted, since a number of instructions means nothing to a reader. */
final class RaceStacks {
    /** Each stack costs another run. The last races are chosen, because they are nearest to the failure. */
    private static final int MAX_RACES = 3;

    private RaceStacks() {}

    /** Only a confirmed new bug gets stacks, and none after an interrupt. */
    static Bug withStacks(Bug bug, Runner runner, Stop stop) {
        Finding finding = bug.finding();
        List<Integer> races = firstCallsOfLastRaces(finding.program());
        if (!bug.isNew() || races.isEmpty() || stop.shouldStop()) {
            return bug;
        }
        List<String> detail = new ArrayList<>();
        try {
            Recorder recorder = new Recorder(runner);
            for (int call : races) {
                Preemption preemption = recorder.preemption(finding.programs(), call);
                if (preemption == null) {
                    detail.add("Call " + call + " was not seen in the kernel when call " + (call + 1) + " began.");
                } else {
                    detail.addAll(preemption.lines());
                }
            }
        } catch (GuestException | Runner.Crash e) {
            // The failure matters more than its stacks.
            detail.add("No stack for the race: " + e.getMessage());
        }
        Failure failure = finding.failure().withRaceStacks(detail);
        Finding explained = new Finding(finding.earlier(), finding.program(), failure);
        return new Bug(
                bug.signature(),
                new Judgement.New(explained, bug.isNewAndSafeToPublish()),
                bug.count(),
                bug.harmsBase(),
                bug.attempts());
    }

    /** The numbers count from 1. */
    private static List<Integer> firstCallsOfLastRaces(Program program) {
        List<Integer> numbers = new ArrayList<>();
        for (int i = 0; i < program.calls().size(); i++) {
            Call call = program.calls().get(i);
            // A race that begins with a sleep has no kernel work to preempt.
            if (call.has(Arg.RACE) && call.type() != CallType.SLEEP) {
                numbers.add(i + 1);
            }
        }
        return numbers.subList(Math.max(0, numbers.size() - MAX_RACES), numbers.size());
    }
}
