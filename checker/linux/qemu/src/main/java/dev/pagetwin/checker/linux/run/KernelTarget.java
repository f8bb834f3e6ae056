package dev.pagetwin.checker.linux.run;

import dev.pagetwin.checker.common.result.RunContext;
import dev.pagetwin.checker.common.result.RunResult;
import dev.pagetwin.checker.linux.guest.vm.VmConfig;
import dev.pagetwin.checker.linux.report.KernelReport;
import dev.pagetwin.checker.linux.report.KernelSummary;
import dev.pagetwin.checker.linux.search.replay.KernelInput;
import dev.pagetwin.checker.model.check.UnrunFiles;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Consumer;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * A kernel image to test under QEMU, with the user's options. There is a method for each command, such as {@code check}
 * or {@code replay}. Each boots the image through {@link KernelBoot}, does its work, and returns the report.
 *
 * <p>If the user gives a source tree and a patch, the package {@code tree} builds the images and runs the commands. It
 * uses this record only to pass on the images and the options.
 *
 * @param vm the VM configuration for the kernel under test
 * @param base the VM configuration for the kernel without the patch; null unless a patch to a source tree is tested
 * @param replayOptions the command line options that select this kernel. A counterexample file quotes them in the
 *     command that replays it
 * @param knownFailureFiles the files that list this kernel's known failures, used unless the user gives
 *     {@code --baseline}
 * @param counterexampleFiles the counterexamples that a check replays as part of its search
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
    /** The directory for files that may reveal a security bug of a released kernel. Only the user can read it. */
    Path privateDirectory() {
        return search.cache().privateDirectory();
    }

    @Override
    public RunResult check(UserTests tests, RunContext context) {
        Consumer<KernelRun> command = run ->
                tests.runThenSearch(run, /* treeContext= */ null, () -> new KernelSearch(run).check(/* tree= */ null));
        return runInNewGuests(context, command, /* passMessage= */ "").writeFileAndSummarise(context, verbose);
    }

    /** Returns a session that runs the user's tests any number of times, and keeps the guests booted in between. */
    @Override
    public OpenKernel open() {
        Guests guests = new Guests();
        return new OpenKernel() {
            @Override
            public RunResult run(UserTests tests, RunContext context) {
                Consumer<KernelRun> command = run -> tests.run(run, /* treeContext= */ null, /* progressShare= */ 1);
                return runOn(guests, context, command, UserTests.PASSED).resultWithBriefNotes();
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
        UnrunFiles unrun = new UnrunFiles();
        List<KernelInput> inputs = KernelInputs.readAll(files, unrun);
        debug.check(inputs);
        Consumer<KernelRun> command = run -> new KernelReplay(run)
                .replay(inputs, /* noFunctionalChange= */ false, new Debugger(run, debug, /* built= */ null));
        return unrun.addTo(
                runInNewGuests(context, command, /* passMessage= */ "").resultWithCompleteNotes(), context);
    }

    @Override
    public RunResult shrink(Path file, RunContext context) {
        KernelInput.Calls calls = KernelInputs.readCalls(file);
        return runInNewGuests(context, run -> new KernelShrink(run).shrink(calls, file), KernelShrink.SHRUNK)
                .resultWithCompleteNotes();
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
