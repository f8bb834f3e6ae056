package dev.pagetwin.checker.linux.search.strategy;

import dev.pagetwin.checker.linux.guest.vm.Code;
import dev.pagetwin.checker.linux.oracle.ReplayEnd;
import dev.pagetwin.checker.linux.search.Counter;
import dev.pagetwin.checker.linux.search.Job;
import dev.pagetwin.checker.linux.search.JobResult;
import dev.pagetwin.checker.linux.search.MeteredKernel;
import dev.pagetwin.checker.linux.search.Source;
import dev.pagetwin.checker.linux.search.Worker;
import dev.pagetwin.checker.linux.search.replay.KernelInput;
import dev.pagetwin.checker.linux.search.replay.Replayer;
import dev.pagetwin.checker.linux.search.state.Dice;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Replays each saved counterexample once. */
public final class SavedPrograms implements Source {
    private static final int FILES_PER_JOB = 6;

    private final List<KernelInput> inputs;
    private final int totalFiles;
    private int sent;

    /**
     * The files run in a random order, since neighbours in a directory are alike. The {@code redundant} ones take no
     * path of their own through the changed functions, and are left out.
     */
    public SavedPrograms(List<KernelInput> counterexamples, Set<String> redundant, Dice dice) {
        this.inputs = dice.shuffled(counterexamples.stream()
                .filter(input -> !redundant.contains(input.name()))
                .toList());
        this.totalFiles = counterexamples.size();
    }

    @Override
    public @Nullable Job next() {
        List<KernelInput> batch = inputs.subList(sent, Math.min(inputs.size(), sent + FILES_PER_JOB));
        sent += batch.size();
        return batch.isEmpty() ? null : new Batch(List.copyOf(batch));
    }

    record Batch(List<KernelInput> inputs) implements Job {
        @Override
        public void run(Worker worker) {
            MeteredKernel base = worker.base();
            Replayer replayer = new Replayer(
                    worker.tested().forgetPrefixAndGetRunner(),
                    base == null ? null : base.forgetPrefixAndGetRunner(),
                    worker.kernels().features());
            BitSet executed = replayer.runner().coverage();
            // Boot the guest now, so that the code of the boot is not attributed to the first file.
            replayer.runner().reset(Call.of(CallType.SETUP));
            for (int i = 0; i < inputs.size() && !worker.shouldStop(); i++) {
                // Move the coverage so far into the job's result, so that the set then holds only this file's code.
                worker.result().coverage().or(executed);
                executed.clear();
                Replayer.Result result =
                        replayer.replay(inputs.get(i), worker.kernels().patch().functions());
                // A file's code is kept only if there is no patch, for the index of which files reach which functions.
                Code code = worker.kernels().hasChangedCode() ? Code.NONE : Code.of(executed);
                String name = inputs.get(i).name();
                worker.result().replayed().add(new JobResult.Replayed(name, result.end(), result.message(), code));
                result.failures().forEach(finding -> worker.result().failures().add(new JobResult.Failed(finding)));
                worker.count(Counter.REPLAYED, result.end() == ReplayEnd.NOT_APPLICABLE ? 0 : 1);
            }
        }
    }

    @Override
    public long possibleTests() {
        return totalFiles;
    }

    @Override
    public Map<String, Long> testsLeftOut() {
        return new TreeMap<>(Map.of(
                "counterexamples with no path of their own through the changed functions",
                (long) totalFiles - inputs.size(),
                "counterexamples that the search did not get to",
                (long) inputs.size() - sent));
    }
}
