package dev.pagetwin.checker.linux.search.strategy;

import dev.pagetwin.checker.common.result.Verdict;
import dev.pagetwin.checker.linux.calls.Capabilities;
import dev.pagetwin.checker.linux.calls.Promise;
import dev.pagetwin.checker.linux.oracle.Outcome;
import dev.pagetwin.checker.linux.replay.KernelInput;
import dev.pagetwin.checker.linux.replay.Replayer;
import dev.pagetwin.checker.linux.search.Job;
import dev.pagetwin.checker.linux.search.JobResult;
import dev.pagetwin.checker.linux.search.LeakCheck;
import dev.pagetwin.checker.linux.search.Statistics;
import dev.pagetwin.checker.linux.search.Strategy;
import dev.pagetwin.checker.linux.search.Subject;
import dev.pagetwin.checker.linux.search.Worker;
import dev.pagetwin.checker.linux.state.Dice;
import dev.pagetwin.checker.linux.vm.Code;
import dev.pagetwin.spec.syscall.Arg;
import dev.pagetwin.spec.syscall.Call;
import dev.pagetwin.spec.syscall.CallType;
import dev.pagetwin.spec.syscall.Program;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Replays saved counterexamples, and runs the programs of the ABI's promises, each once. */
public final class SavedPrograms implements Strategy {
    private static final int FILES_PER_JOB = 6, PROMISES_PER_JOB = 7;

    private final List<KernelInput> inputs;
    private final int possible;
    private int sent;
    private List<Promise> promises = List.of();
    private int turn;

    /** Their order is drawn, since neighbours in a directory are alike. The {@code redundant} ones are left out. */
    public SavedPrograms(List<KernelInput> all, Set<String> redundant, Dice dice) {
        this.inputs = dice.shuffled(
                all.stream().filter(input -> !redundant.contains(input.name())).toList());
        this.possible = all.size();
    }

    /** Adds promises, whose jobs take turns with the others. Any code may break one, so none is redundant. */
    public SavedPrograms with(List<Promise> all) {
        promises = all.stream().filter(one -> !one.programs().isEmpty()).toList();
        return this;
    }

    @Override
    public @Nullable Job next() {
        if (!promises.isEmpty() && (turn++ % 2 == 1 || sent == inputs.size())) {
            List<String> names =
                    promises.stream().limit(PROMISES_PER_JOB).map(Promise::name).toList();
            promises = promises.subList(names.size(), promises.size());
            return new Promises(names);
        }
        List<KernelInput> some = inputs.subList(sent, Math.min(inputs.size(), sent + FILES_PER_JOB));
        sent += some.size();
        return some.isEmpty() ? null : new Batch(List.copyOf(some));
    }

    record Promises(List<String> names) implements Job {
        @Override
        public void run(Worker worker) {
            Promise.ALL.stream()
                    .filter(promise -> names.contains(promise.name()))
                    .forEach(promise -> promise.programs().forEach(program -> run(worker, promise, program)));
        }

        private static void run(Worker worker, Promise promise, Program written) {
            Capabilities kernel = worker.kernels().features();
            Program program = new Program(written.setup().with(Arg.SWAP, kernel.anySwapDevice()), written.calls());
            if (kernel.lacks(program) == null && !program.uses(Arg.RAM) && !worker.requested()) {
                Outcome outcome = worker.tested().runner().run(program);
                worker.result().branches().addAll(outcome.trace().branches());
                worker.report(List.of(), outcome, null);
                worker.count(Statistics.PROMISE + promise.name(), outcome.judged());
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

    record Batch(List<KernelInput> inputs) implements Job {
        @Override
        public void run(Worker worker) {
            Subject base = worker.base();
            Replayer replayer = new Replayer(
                    worker.tested().runner(),
                    base == null ? null : base.runner(),
                    worker.kernels().features());
            BitSet ran = replayer.runner().coverage();
            // The code of the boot belongs to no file.
            replayer.runner().reset(Call.of(CallType.SETUP));
            for (int i = 0; i < inputs.size() && !worker.requested(); i++) {
                worker.result().coverage().or(ran);
                ran.clear();
                Replayer.Result result =
                        replayer.replay(inputs.get(i), worker.kernels().patch().functions());
                Code code = worker.kernels().directed() ? Code.NONE : Code.of(ran);
                String name = inputs.get(i).name();
                worker.result().replayed().add(new JobResult.Replayed(name, result.verdict(), result.message(), code));
                result.failures().forEach(finding -> worker.result().failures().add(new JobResult.Failed(finding)));
                worker.count(Statistics.REPLAYED, result.verdict() == Verdict.SKIP ? 0 : 1);
            }
        }
    }

    @Override
    public long possible() {
        return possible;
    }

    @Override
    public Map<String, Long> leftOut() {
        return new TreeMap<>(Map.of(
                "counterexamples with no path of their own through the changed functions",
                (long) possible - inputs.size(),
                "counterexamples for which the budget did not suffice",
                (long) inputs.size() - sent,
                "promises of the ABI for which the budget did not suffice",
                (long) promises.size()));
    }
}
