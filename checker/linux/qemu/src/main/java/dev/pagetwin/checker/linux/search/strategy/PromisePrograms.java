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

/**
 * Runs the fixed test programs of each {@link Promise} once. A promise is a guarantee that the kernel's ABI gives to
 * user space. A change to any code may break a promise, so all promises are tested, whatever the patch changes.
 */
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

    /** Runs the programs of the named promises. */
    record Batch(List<String> names) implements Job {
        @Override
        public void run(Worker worker) {
            for (Promise promise : Promise.ALL) {
                if (names.contains(promise.name())) {
                    promise.programs().forEach(program -> run(worker, promise, program));
                }
            }
        }

        /** Runs one program of a promise, if this kernel can, and counts its calls and failures for the promise. */
        private static void run(Worker worker, Promise promise, Program original) {
            Capabilities kernel = worker.kernels().features();
            Program program = new Program(original.setup().with(Arg.SWAP, kernel.anySwapDevice()), original.calls());
            // Some promises can only be judged by a comparison with the base, the kernel without the patch.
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
            // One program may have several different failures. Each failure gets an outcome and a report of its own.
            for (Outcome failing : BrokenPromises.separate(runner, outcome)) {
                report(worker, failing);
            }
            if (base != null) {
                compareTaggedCall(worker, outcome, base.forgetPrefixAndGetRunner());
            }
            // The kernel must refuse the calls mte.refusal and guest.refusal. No other part of the search makes them,
            // so a program with one is checked for memory leaks here, if it has run changed code.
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

        /**
         * Reports a failure. A failure of the kind BROKEN_PROMISE is also counted for the promise that its subject
         * names, which need not be the one that the program was written for.
         */
        private static void report(Worker worker, Outcome outcome) {
            worker.reportFailures(/* earlier= */ List.of(), outcome, /* theirs= */ null);
            Failure failure = outcome.failure();
            if (failure != null && failure.kind() == Failure.Kind.BROKEN_PROMISE) {
                worker.count(CounterGroup.BROKEN_PROMISE, failure.subject(), 1);
            }
        }

        /**
         * Compares a call on a tagged pointer with the base. If only one of the kernels accepts the pointer, that is
         * reported as a regression.
         */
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
