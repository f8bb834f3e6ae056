package dev.pagetwin.checker.linux.triage.repro;

import dev.pagetwin.checker.linux.guest.vm.Trace;
import dev.pagetwin.checker.linux.oracle.Failure;
import dev.pagetwin.checker.linux.oracle.Regression;
import dev.pagetwin.checker.linux.oracle.Runner;
import dev.pagetwin.checker.linux.oracle.finding.Finding;
import dev.pagetwin.checker.linux.search.replay.KernelCex;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.Observation;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.util.ArrayList;
import java.util.List;

/**
 * A counterexample as a short, ordinary C program. Like a selftest, it prints KTAP, and exits with 0 (pass), 1 (fail)
 * or 4 (skip). In {@code arguments}, {@link #DEVICE} stands for the path of the swap device.
 */
record ShortReproducer(String source, List<String> arguments) {
    private static final String DEVICE = "SWAP_DEVICE";

    /**
     * {@code runner} has the failing kernel, and shows which of the calls succeed there.
     *
     * @throws NoShortReproducer if an ordinary program cannot cause or see the failure
     */
    static ShortReproducer of(KernelCex found, Runner runner) throws NoShortReproducer {
        rejectIfBeyondOrdinaryProgram(found.finding());
        KernelCex cex = VisibleDamage.extendUntilVisible(found, runner);
        Program program = cex.finding().program();
        List<String> callStatements = new MainFunction(cex).statements(observations(runner, program));
        List<String> parentStatements = parentStatements(cex);
        String helpers = helpersFor(cex, parentStatements, callStatements);
        List<String> arguments = commandLineArguments(helpers);
        String usage = "cc -o repro FILE.c && ./repro " + String.join(" ", arguments);
        String source = CFileLayout.source(
                List.of(summary(cex, helpers), usage),
                helpers,
                parentStatements,
                callStatements,
                /* takesArguments= */ !arguments.isEmpty());
        return new ShortReproducer(source, arguments);
    }

    private static void rejectIfBeyondOrdinaryProgram(Finding finding) throws NoShortReproducer {
        boolean needsEarlierProgramsInSameBoot = !finding.earlier().isEmpty();
        if (needsEarlierProgramsInSameBoot) {
            throw new NoShortReproducer("it needs earlier programs");
        }
        // "Early end" means that the patch keeps the executor, our own program in the guest, from completing the test.
        if (Regression.isEarlyEnd(finding.failure())) {
            throw new NoShortReproducer("it needs the executor's own requests");
        }
    }

    private static List<Observation> observations(Runner runner, Program program) {
        Trace trace = runner.run(program).trace();
        List<Observation> observations = new ArrayList<>();
        for (int call = 1; call <= program.calls().size(); call++) {
            Trace.Completion completion = trace.completion(call);
            if (completion != null) {
                observations.add(completion.seen());
            }
        }
        return observations;
    }

    /** A parent is needed only to look for a crash or a leak, or to make another allocation fail in each child. */
    private static List<String> parentStatements(KernelCex cex) throws NoShortReproducer {
        List<String> statements = new ArrayList<>(ParentCheck.statements(cex));
        statements.addAll(InjectionLoop.statements(cex.finding()));
        return statements;
    }

    private static String helpersFor(KernelCex cex, List<String> parentStatements, List<String> callStatements) {
        // A helper is picked if the code contains its name. Every program needs the helper named "main".
        String code = "main\n" + String.join("\n", parentStatements) + "\n" + String.join("\n", callStatements);
        Call setup = cex.finding().program().setup();
        return String.join("\n", CHelpers.neededBy(code, Placeholders.valuesFor(cex, setup)));
    }

    private static List<String> commandLineArguments(String helpers) {
        // The helpers' C variables "configure" and "device" are set from the command line.
        List<String> arguments = new ArrayList<>();
        if (CHelpers.usesIdentifier(helpers, "configure")) {
            arguments.add("--configure");
        }
        if (CHelpers.usesIdentifier(helpers, "device")) {
            arguments.add(DEVICE);
        }
        return arguments;
    }

    private static String summary(KernelCex cex, String helpers) {
        String summary = "Fails on Linux " + cex.kernel() + " (arm64) with the patch, and passes without it: "
                + cex.finding().failure().title() + ".";
        // A program that needs swap calls sysinfo() to check that there is free swap space.
        boolean needsSwap = CHelpers.usesIdentifier(helpers, "sysinfo");
        if (needsSwap) {
            summary += " Swap device: "
                    + Arg.SWAP.text(cex.finding().program().setup().get(Arg.SWAP)) + ".";
        }
        if (cex.finding().failure().kind() == Failure.Kind.STALL) {
            summary += " It fails by never ending.";
        }
        return summary;
    }

    List<String> argumentsWith(String device) {
        return arguments.stream()
                .map(word -> word.equals(DEVICE) ? device : word)
                .toList();
    }
}
