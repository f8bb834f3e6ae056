package dev.pagetwin.checker.linux.search.strategy;

import dev.pagetwin.checker.linux.guest.calls.Capabilities;
import dev.pagetwin.checker.linux.guest.calls.Promise;
import dev.pagetwin.checker.linux.guest.calls.TaggedCalls;
import dev.pagetwin.checker.linux.oracle.BrokenPromises;
import dev.pagetwin.checker.linux.oracle.Failure;
import dev.pagetwin.checker.linux.oracle.Outcome;
import dev.pagetwin.checker.linux.oracle.Regression;
import dev.pagetwin.checker.linux.oracle.Runner;
import dev.pagetwin.checker.linux.search.CounterGroup;
import dev.pagetwin.checker.linux.search.Job;
import dev.pagetwin.checker.linux.search.LeakCheck;
import dev.pagetwin.checker.linux.search.MeteredKernel;
import dev.pagetwin.checker.linux.search.Source;
import dev.pagetwin.checker.linux.search.Worker;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Runs the programs of every {@link Promise} once, whatever the patch changes: a change to any code may break one. */
final class PromisePrograms implements Source {
    private static final int PROMISES_PER_JOB = 7;

    private final Deque<Promise> waiting;

    PromisePrograms(List<Promise> promises) {
        this.waiting = new ArrayDeque<>(promises);
        this.waiting.removeIf(promise -> promise.programs().isEmpty());
    }

    @Override
    public @Nullable Job next() {
        List<String> names = new ArrayList<>();
        while (names.size() < PROMISES_PER_JOB && !waiting.isEmpty()) {
            names.add(waiting.remove().name());
        }
        return names.isEmpty() ? null : new Batch(names);
    }

    @Override
    public Map<String, Long> testsLeftOut() {
        return Map.of("promises of the ABI that the search did not get to", (long) waiting.size());
    }

    record Batch(List<String> names) implements Job {
        @Override
        public void run(Worker worker) {
            for (Promise promise : Promise.ALL) {
                if (names.contains(promise.name())) {
                    promise.programs().forEach(program -> run(worker, promise, program));
                }
            }
        }

        private static void run(Worker worker, Promise promise, Program original) {
            Capabilities kernel = worker.kernels().features();
            Program program = new Program(original.setup().with(Arg.SWAP, kernel.anySwapDevice()), original.calls());
            MeteredKernel base = promise.needsBase() ? worker.base() : null;
            // Programs that need a guest with more RAM are left to the class SlowPaths.
            boolean needsLargerGuest = program.uses(Arg.RAM);
            boolean lacksBase = promise.needsBase() && base == null;
            boolean lacksFeature = kernel.missingFeatureFor(program) != null;
            if (lacksFeature || needsLargerGuest || lacksBase || worker.shouldStop()) {
                return;
            }
            int earlierFailures = worker.result().failures().size();
            Runner runner = worker.tested().forgetPrefixAndGetRunner();
            Outcome outcome = runner.run(program);
            worker.result().branches().addAll(outcome.trace().branchesSincePause());
            for (Outcome failing : BrokenPromises.separate(runner, outcome)) {
                report(worker, failing);
            }
            if (base != null) {
                compareTaggedCall(worker, outcome, base.forgetPrefixAndGetRunner());
            }
            // No other part of the search makes the calls that the kernel must refuse, so check them for leaks here.
            boolean hasCallToRefuse =
                    program.calls().stream().anyMatch(call -> call.type().testsRefusal());
            if (hasCallToRefuse
                    && worker.kernels().patch().isRunBy(outcome.trace().immutableCoverage())) {
                LeakCheck.runAndCheck(worker, List.of(program));
            }
            worker.count(CounterGroup.PROMISE, promise.name(), outcome.judgedCalls());
            worker.count(
                    CounterGroup.BROKEN_PROMISE,
                    promise.name(),
                    worker.result().failures().size() - earlierFailures);
        }

        /** A BROKEN_PROMISE counts for the promise that it names, which need not be the program's own. */
        private static void report(Worker worker, Outcome outcome) {
            worker.reportFailures(/* earlier= */ List.of(), outcome, /* theirs= */ null);
            Failure failure = outcome.failure();
            if (failure != null && failure.kind() == Failure.Kind.BROKEN_PROMISE) {
                worker.count(CounterGroup.BROKEN_PROMISE, failure.subject(), 1);
            }
        }

        private static void compareTaggedCall(Worker worker, Outcome patched, Runner base) {
            Outcome unpatched = base.run(patched.program());
            boolean seemsToRegress = Regression.findBetween(unpatched, patched) != null;
            // If the call fails on the base even with an untagged pointer, the patch has added the call. The difference
            // is then no regression.
            boolean isNewCall =
                    seemsToRegress && !Regression.allCallsSucceed(base.run(TaggedCalls.untagged(patched.program())));
            if (!isNewCall) {
                worker.checkForRegression(patched, unpatched);
            }
        }
    }
}
