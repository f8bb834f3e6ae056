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
 * A kernel image to test, with the user's options. The package {@code tree} uses it only to pass these on.
 *
 * @param base null unless a patch to a source tree is tested
 * @param replayOptions select this kernel in a counterexample's replay command
 * @param knownFailureFiles used unless the user gives {@code --baseline}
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
    /** For files that may reveal a security bug of a released kernel. Only the user can read it. */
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

    private KernelReport runInNewGuests(RunContext context, Consumer<KernelRun> command, String passMessage) {
        try (Guests guests = new Guests()) {
            return runOn(guests, context, command, passMessage);
        }
    }

    /** The guests stay booted. With an empty {@code passMessage}, a PASS says how much was tested. */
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
