package dev.pagetwin.checker.linux.triage.repro;

import dev.pagetwin.checker.common.host.Directories;
import dev.pagetwin.checker.common.host.SetupException;
import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.stop.Stop;
import dev.pagetwin.checker.common.stop.Unsupported;
import dev.pagetwin.checker.linux.guest.setup.Cpio;
import dev.pagetwin.checker.linux.guest.vm.GuestException;
import dev.pagetwin.checker.linux.guest.vm.Trace;
import dev.pagetwin.checker.linux.guest.vm.Vm;
import dev.pagetwin.checker.linux.oracle.Failure;
import dev.pagetwin.checker.linux.oracle.Runner;
import dev.pagetwin.checker.linux.search.replay.KernelCex;
import dev.pagetwin.checker.linux.series.kbuild.program.ProgramBuilder;
import dev.pagetwin.checker.linux.series.kbuild.program.UserProgram;
import dev.pagetwin.checker.linux.triage.TestOutput.KtapResult;
import dev.pagetwin.checker.linux.triage.cex.CReproducer;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.io.ByteArrayOutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/**
 * Makes a C program that reproduces a failure: a {@link ShortReproducer} if it fails with the patch and passes on the
 * base, or else the long {@link CReproducer}. An error here never changes whether the patch is blamed.
 */
public record Reproducers(ProgramBuilder builder, Path scratch, Stop stop) {
    /** A time slice has about four million instructions. */
    private static final int MAX_FURTHER_SLICES = 100;

    /** {@code note} says how a short program was confirmed, or why the long one is given. */
    public record Reproducer(String source, String note) {}

    public Reproducer of(KernelCex cex, Runner patched, Runner base) {
        try {
            return confirmedShortReproducer(cex, patched, base);
        } catch (NoShortReproducer e) {
            return longReproducer(cex, "There is no short one: ", e);
        } catch (BadInput | Unsupported | SetupException | GuestException | Runner.Crash e) {
            // The guests may be broken now, but are still needed for the next failure's reproducer. After close(), a
            // runner gets a guest in its initial state when it is next used.
            patched.close();
            base.close();
            return longReproducer(cex, "A short one could not be tried: ", e);
        }
    }

    private Reproducer confirmedShortReproducer(KernelCex cex, Runner patched, Runner base) throws NoShortReproducer {
        ShortReproducer reproducer = ShortReproducer.of(cex, patched);
        Call setup = cex.finding().program().setup();
        List<String> arguments = reproducer.argumentsWith(findSwapDevice(patched, setup));
        Map<String, byte[]> files = compile("reproducer.c", reproducer.source(), arguments);

        String output = run(patched, files, setup);
        boolean kernelHasStopped = hasStoppedKernel(cex.finding().failure(), output);
        if (!kernelHasStopped) {
            requireResult(KtapResult.NOT_OK, output, "with the patch");
        }
        requireResult(KtapResult.OK, run(base, files, setup), "on the base");

        // A program that stops the kernel never gets to print that it has failed.
        String outcomeWithPatch = kernelHasStopped ? "does not end" : "fails";
        String note = "It has " + reproducer.source().lines().count() + " lines, " + outcomeWithPatch
                + " with the patch and passes on the base.";
        if (!arguments.isEmpty()) {
            note += "\nIts arguments in the guest: " + String.join(" ", arguments);
        }
        return new Reproducer(reproducer.source(), note);
    }

    private static String findSwapDevice(Runner runner, Call setup) {
        enableSwapDevice(runner, setup);
        String swaps = runner.vm().read("/proc/swaps").allText();
        // The file's heading has no slash, so the first slash starts the first path.
        return swaps.replaceFirst("(?s)[^/]*(?<path>\\S*).*", "${path}");
    }

    /** After a crash other than a warning, a missing result counts as reproducing the failure. */
    static boolean hasStoppedKernel(Failure failure, String output) {
        return failure.source() == Failure.Source.CRASH
                && failure.kind() != Failure.Kind.WARNING
                && !output.contains("ok 1 ");
    }

    private static Reproducer longReproducer(KernelCex cex, String why, Exception e) {
        return new Reproducer(CReproducer.of(cex), "It runs as init of a VM. " + why + e.getMessage() + ".");
    }

    /** @throws NoShortReproducer unless the result is the wanted one */
    static void requireResult(KtapResult wanted, String output, String where) throws NoShortReproducer {
        String result = output.lines()
                .filter(line -> line.matches("(not )?ok 1 .*"))
                .findFirst()
                .orElse("");
        if (result.isEmpty()) {
            throw unconfirmed("gives no result", where);
        }
        KtapResult found = result.startsWith("not") ? KtapResult.NOT_OK : KtapResult.OK;
        if (found == KtapResult.OK && result.contains("# SKIP")) {
            throw unconfirmed(result.replaceFirst(".*# SKIP (.*)", "is skipped ($1)"), where);
        }
        if (found != wanted) {
            throw unconfirmed(found == KtapResult.NOT_OK ? "fails" : "passes", where);
        }
    }

    private static NoShortReproducer unconfirmed(String outcome, String where) {
        return new NoShortReproducer("an ordinary program " + outcome + " " + where);
    }

    /** Only the swap device: the reproducer has to make every other setting itself. */
    private static void enableSwapDevice(Runner runner, Call setup) {
        Call onlySwap = Call.of(CallType.SETUP).with(Arg.SWAP, setup.get(Arg.SWAP));
        runner.run(new Program(onlySwap, List.of()));
    }

    Map<String, byte[]> compile(String name, String source, List<String> arguments) {
        ByteArrayOutputStream archive = new ByteArrayOutputStream();
        Directories.withTemporary(
                scratch,
                work -> archive.write(builder.build(
                        new UserProgram(Files.writeString(work.resolve(name), source), arguments, /* tree= */ null))));
        return Cpio.members(archive.toByteArray());
    }

    /** pagetwin's own checks are off, since they could end the run before the program has seen the failure. */
    String run(Runner runner, Map<String, byte[]> files, Call setup) {
        builder.progress().at("confirming the C reproducer", /* steps= */ 0, /* max= */ 0);
        enableSwapDevice(runner, setup);
        files.forEach(runner.vm()::write);
        return execute(runner.vm());
    }

    private String execute(Vm vm) {
        // Each request to the VM runs one slice.
        Trace slice = vm.startExecutable(/* delay= */ 0);
        StringBuilder output = new StringBuilder(slice.allText());
        for (int i = 0; i < MAX_FURTHER_SLICES && isRunning(slice) && !stop.shouldStop(); i++) {
            slice = vm.continueExecutable();
            output.append(slice.allText());
        }
        return output.toString();
    }

    private static boolean isRunning(Trace slice) {
        // The whole program counts as call 0, which is complete once the program has exited.
        boolean hasExited = slice.completion(0) != null;
        // DONE means that the slice has ended normally, and the guest can go on.
        return !hasExited && slice.end() == Trace.End.DONE;
    }
}
