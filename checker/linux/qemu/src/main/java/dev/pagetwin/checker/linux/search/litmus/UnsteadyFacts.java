package dev.pagetwin.checker.linux.search.litmus;

import dev.pagetwin.checker.common.stop.Stop;
import dev.pagetwin.checker.linux.guest.observe.KernelAnswer;
import dev.pagetwin.checker.linux.oracle.Outcome;
import dev.pagetwin.checker.linux.oracle.Runner;
import dev.pagetwin.checker.linux.oracle.finding.Disturbance;
import dev.pagetwin.checker.linux.oracle.finding.Noise;
import dev.pagetwin.checker.litmus.AnyChoice;
import dev.pagetwin.checker.litmus.Fact;
import dev.pagetwin.checker.litmus.Litmus;
import dev.pagetwin.checker.litmus.RunOutcome;
import dev.pagetwin.checker.litmus.Variant;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.IntStream;

/**
 * Repeats a litmus program with {@link Disturbance}s. A fact that varies on one kernel is unsteady, and two kernels
 * that agree in all other facts differ only by noise.
 */
final class UnsteadyFacts {
    private record KernelOutcomes(Runner runner, List<RunOutcome> outcomes) {}

    private final Program program;

    /** Maps the calls of {@link #program} to the lines of the test's file, where one line may stand for several. */
    private final AnyChoice choice;

    private final List<KernelOutcomes> kernels;
    private final Set<Fact> unsteadyFacts = new HashSet<>();

    UnsteadyFacts(Litmus.Case testCase, Runner patched, Runner base) {
        // A disturbance would change where a race or an injected allocation failure (FAIL_NTH) hits, so remove both.
        this.program = Variant.withoutRaces(testCase.program().map(call -> call.with(Arg.FAIL_NTH, 0)));
        this.choice = testCase.anyChoice();
        this.kernels =
                List.of(new KernelOutcomes(patched, new ArrayList<>()), new KernelOutcomes(base, new ArrayList<>()));
    }

    /** Returns true as well if {@code stop} ends the runs before that is decided. */
    boolean isOnlyNoise(List<RunOutcome> patched, List<RunOutcome> base, Stop stop) {
        kernels.forEach(kernel -> recordOutcome(kernel, kernel.runner.run(program)));
        // Each disturbance may reveal more unsteady facts, so the kernels are compared again after each.
        Function<Disturbance, Noise.Sighting> disturbAndCompare = disturbance -> {
            runDisturbed(disturbance);
            boolean kernelsAgree = withoutUnsteadyFacts(patched).equals(withoutUnsteadyFacts(base));
            return Noise.Sighting.of(kernelsAgree);
        };
        return !Noise.decide(Disturbance.FEW.stream(), disturbAndCompare, stop).isReal();
    }

    private void runDisturbed(Disturbance disturbance) {
        // An earlier program allocates and frees pages, so that ours gets other frames.
        List<Program> earlier = List.of(disturbance.allocatingProgram(program.setup()));
        for (KernelOutcomes kernel : kernels) {
            recordOutcome(kernel, kernel.runner.run(earlier, disturbance.delay(program), /* profile= */ false));
        }
    }

    /** Ignores an unfinished run. */
    private void recordOutcome(KernelOutcomes kernel, Outcome run) {
        if (run.failure() != null || run.whyAbandoned() != null) {
            return;
        }
        // A disturbed program starts with an extra sleep, so our own calls are the last ones.
        int lastOwnCall = run.program().calls().size();
        int firstOwnCall = lastOwnCall - program.calls().size() + 1;
        List<Integer> ownCallNumbers =
                IntStream.rangeClosed(firstOwnCall, lastOwnCall).boxed().toList();
        RunOutcome outcome = KernelAnswer.of(run.program(), run.trace(), ownCallNumbers);
        kernel.outcomes.add(choice.renumberedAsInFile(outcome));
        for (Fact fact : Fact.allIn(kernel.outcomes)) {
            if (fact.variesAmong(kernel.outcomes)) {
                unsteadyFacts.add(fact);
            }
        }
    }

    private Set<Map<Fact, List<String>>> withoutUnsteadyFacts(List<RunOutcome> outcomes) {
        Set<Map<Fact, List<String>>> steadyOutcomes = new HashSet<>();
        for (RunOutcome outcome : outcomes) {
            Map<Fact, List<String>> steady = new HashMap<>();
            for (Fact fact : Fact.allIn(List.of(outcome))) {
                if (!unsteadyFacts.contains(fact)) {
                    steady.put(fact, fact.valuesIn(outcome));
                }
            }
            steadyOutcomes.add(steady);
        }
        return steadyOutcomes;
    }
}
