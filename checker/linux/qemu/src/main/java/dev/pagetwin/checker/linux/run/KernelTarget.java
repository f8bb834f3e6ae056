package dev.pagetwin.checker.linux.run;

import dev.pagetwin.checker.common.result.RunContext;
import dev.pagetwin.checker.common.result.RunResult;
import dev.pagetwin.checker.linux.guest.vm.VmConfig;
import dev.pagetwin.checker.linux.report.KernelReport;
import dev.pagetwin.checker.linux.report.KernelSummary;
import dev.pagetwin.checker.linux.search.replay.KernelInput;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Consumer;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * A kernel image to test under QEMU, with the user's options. Each command boots it through {@link KernelBoot}, does
 * its work, and returns the report. For a source tree, the package {@code tree} builds the images and then describes
 * them with this record too.
 *
 * @param vm the guest of the kernel under test
 * @param base the guest of the kernel without the patch under test, or null; a failure that the base has too is not new
 * @param replayOptions the options that select this kernel, for the replay command
 * @param knownFailureFiles the files that list this kernel's known failures, used unless the user gives
 *     {@code --baseline}
 * @param counterexampleFiles the counterexamples that a check replays first
 * @param failFast whether the search ends at the first new failure that is confirmed
 */
public record KernelTarget(
        VmConfig vm,
        @Nullable VmConfig base,
        String replayOptions,
        List<Path> knownFailureFiles,
        SearchSettings search,
        List<Path> counterexampleFiles,
        boolean verbose,
        boolean failFast)
        implements WholeKernel {
    /** Where possible security bugs go, unless the patch under test is shown to cause them. */
    Path privateDirectory() {
        return search.cache().privateDirectory();
    }

    @Override
    public RunResult check(UserTests tests, RunContext context) {
        Consumer<KernelRun> command = run ->
                tests.runThenSearch(run, /* treeContext= */ null, () -> new KernelSearch(run).check(/* tree= */ null));
        return runInNewGuests(context, command, /* passMessage= */ "").writeFileAndSummarise(context, verbose);
    }

    @Override
    public OpenKernel open() {
        Guests guests = new Guests();
        return new OpenKernel() {
            @Override
            public RunResult run(UserTests tests, RunContext context) {
                return runOn(
                                guests,
                                context,
                                run -> tests.run(run, /* treeContext= */ null, /* progressShare= */ 1),
                                UserTests.PASSED)
                        .resultWithMajorNotes();
            }

            @Override
            public void close() {
                guests.close();
            }
        };
    }

    @Override
    public RunResult explore(ExploreRequest request, RunContext context) {

        Consumer<KernelRun> command = run -> new KernelSearch(run).explore(request, ChangeResults.Policy.LENIENT);
        return runInNewGuests(context, command, /* passMessage= */ "").writeFileAndSummarise(context, verbose);
    }

    @Override
    public RunResult replay(List<Path> files, DebugRequest debug, RunContext context) {
        List<KernelInput> inputs = files.stream().map(KernelInputs::read).toList();
        debug.check(inputs);
        Consumer<KernelRun> command = run -> new KernelReplay(run)
                .replay(inputs, /* noFunctionalChange= */ false, new Debugger(run, debug, /* built= */ null));
        return runInNewGuests(context, command, /* passMessage= */ "").resultWithAllNotes();
    }

    @Override
    public RunResult shrink(Path file, RunContext context) {
        KernelInput.Calls calls = KernelInputs.readCalls(file);
        return runInNewGuests(context, run -> new KernelShrink(run).shrink(calls, file), KernelShrink.SHRUNK)
                .resultWithAllNotes();
    }

    /** Runs a command in guests that are shut down afterwards. */
    private KernelReport runInNewGuests(RunContext context, Consumer<KernelRun> command, String passMessage) {
        try (Guests guests = new Guests()) {
            return runOn(guests, context, command, passMessage);
        }
    }

    /**
     * Runs a command in the given guests, which stay booted.
     *
     * @param passMessage the message of a PASS; if empty, the report says how much was tested
     */
    private KernelReport runOn(Guests guests, RunContext context, Consumer<KernelRun> command, String passMessage) {
        KernelSummary summary = new KernelSummary();
        try {
            KernelBoot.bootAndRun(this, guests.runner(vm), /* base= */ null, context, summary, command);
        } finally {
            guests.release();
        }
        return summary.report(summary.tests(), context, passMessage);
    }
}
