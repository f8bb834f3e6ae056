package dev.pagetwin.checker.linux.search.strategy;

import dev.pagetwin.checker.linux.calls.Capabilities;
import dev.pagetwin.checker.linux.calls.Promise;
import dev.pagetwin.checker.linux.oracle.Outcome;
import dev.pagetwin.checker.linux.search.CounterGroup;
import dev.pagetwin.checker.linux.search.Job;
import dev.pagetwin.checker.linux.search.LeakCheck;
import dev.pagetwin.checker.linux.search.Source;
import dev.pagetwin.checker.linux.search.Worker;
import dev.pagetwin.spec.syscall.Arg;
import dev.pagetwin.spec.syscall.Program;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Runs the programs of the ABI's promises, each once. Any code may break a promise, so none is left out for a patch. */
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
    public Map<String, Long> leftOut() {
        return Map.of("promises of the ABI for which the budget did not suffice", (long) waiting.size());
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

        private static void run(Worker worker, Promise promise, Program written) {
            Capabilities kernel = worker.kernels().features();
            Program program = new Program(written.setup().with(Arg.SWAP, kernel.anySwapDevice()), written.calls());
            if (kernel.lacks(program) == null && !program.uses(Arg.RAM) && !worker.requested()) {
                Outcome outcome = worker.tested().runner().run(program);
                worker.result().branches().addAll(outcome.trace().branches());
                worker.report(List.of(), outcome, null);
                worker.count(CounterGroup.PROMISE, promise.name(), outcome.judged());
                // No other strategy takes the error paths of a refusal, or looks for what they leak.
                boolean refused =
                        program.calls().stream().anyMatch(call -> call.type().refusal());
                if (refused
                        && !outcome.trace()
                                .code()
                                .within(worker.kernels().patch().changed())
                                .isEmpty()) {
                    LeakCheck.test(worker, List.of(program));
                }
            }
        }
    }
}
