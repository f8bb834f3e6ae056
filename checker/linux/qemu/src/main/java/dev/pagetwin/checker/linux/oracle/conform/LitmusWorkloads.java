package dev.pagetwin.checker.linux.oracle.conform;

import dev.pagetwin.checker.common.host.Directories;
import dev.pagetwin.checker.linux.oracle.LinuxCounterexamples;
import dev.pagetwin.checker.litmus.Litmus;
import dev.pagetwin.checker.litmus.Variant;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.TreeSet;
import java.util.function.Predicate;

/**
 * Turns the committed litmus tests into workloads for {@link Conformance}. Each case of a test becomes the start of a
 * workload. After it, the search tries each call of {@code any}, the litmus keyword that stands for every possible
 * single call.
 */
public final class LitmusWorkloads {
    private LitmusWorkloads() {}

    /** The tests under {@code counterexamples/litmus}, and the examples of the manual if they are installed. */
    public static List<KernelWorkload> committed(Predicate<String> isChosen) {
        Path counterexamples = LinuxCounterexamples.directory();
        List<KernelWorkload> workloads = new ArrayList<>();
        for (Path directory : List.of(counterexamples.resolve("litmus"), counterexamples.resolveSibling("example"))) {
            List<Path> files = Files.isDirectory(directory) ? Directories.filesBelow(directory) : List.of();
            for (Path file : new TreeSet<>(files)) {
                String name = Directories.name(Directories.parent(file)) + "/"
                        + Directories.name(file).replace(Litmus.EXTENSION, "");
                if (file.toString().endsWith(Litmus.EXTENSION) && isChosen.test(name)) {
                    workloads.addAll(of(name, Directories.readLatin1(file)));
                }
            }
        }
        return workloads;
    }

    /**
     * Returns a workload for each case of a test, in reverse order. If the test uses {@code any} itself, each case has
     * <i>chosen</i> calls in its place. Cases without a chosen call come first in the result, and cases with more than
     * one are left out.
     */
    static List<KernelWorkload> of(String name, String text) {
        List<Program> starts = Litmus.parse(name, text).cases().stream()
                .filter(testCase -> testCase.anyChoice().chosenCalls().size() <= 1)
                // Cases without a chosen call sort last. The loop below reverses the order.
                .sorted(Comparator.comparing(
                        testCase -> testCase.anyChoice().chosenCalls().isEmpty()))
                .map(testCase -> undisturbed(testCase.program()))
                .distinct()
                .toList();
        List<KernelWorkload> workloads = new ArrayList<>();
        for (Program start : starts) {
            workloads.add(0, followedByAny(name, start));
        }
        return workloads;
    }

    /** Returns a program without its races, signals, injected failures and {@code observe} calls. */
    private static Program undisturbed(Program program) {
        List<Call> calls = Variant.withoutRaces(program.map(call -> call.with(Arg.KILL, false))).calls().stream()
                .filter(call -> call.type() != CallType.OBSERVE)
                .map(call -> call.with(Arg.FAIL_NTH, 0))
                .toList();
        return new Program(program.setup(), calls);
    }

    /** Returns the workload with this start, and with the calls that {@code any} would choose from after it. */
    private static KernelWorkload followedByAny(String name, Program start) {
        boolean allHaveExited = count(start, CallType.EXIT) > count(start, CallType.FORK);
        if (allHaveExited) {
            return workload(name, start, List.of());
        }
        // To list the calls, append "any" to the program and parse it as a litmus test. The number of pages is reset
        // first, so that the parser computes it anew, with room for the target of an mremap.
        Program unsized = new Program(start.setup().with(Arg.PAGES, 1), start.calls());
        List<Litmus.Case> choices = Litmus.parse(name, unsized + "\nany").cases();
        List<Call> calls = choices.stream()
                .flatMap(choice -> choice.anyChoice().chosenCalls().stream())
                .toList();
        return workload(name, new Program(choices.get(0).program().setup(), start.calls()), calls);
    }

    private static long count(Program program, CallType type) {
        return program.calls().stream().filter(call -> call.type() == type).count();
    }

    /** Makes a workload of real calls, whose addresses and lengths it scales down to pages of the model. */
    private static KernelWorkload workload(String name, Program start, List<Call> calls) {
        int scale = KernelWorkload.realPagesPerModelPage(start.setup());
        int modelPages = divideRoundingUp(start.setup().get(Arg.PAGES), scale);
        Call setup = start.setup().with(Arg.PAGES, Math.max(2, modelPages));
        // If a page of the model stands for many real pages, a call must not change only one of them.
        List<Call> following = calls.stream()
                .filter(call -> scale == 1 || !touchesSinglePage(call))
                .map(call -> scaledDown(call, scale))
                .distinct()
                .toList();
        Program scaled =
                new Program(setup, start.map(call -> scaledDown(call, scale)).calls());
        return new KernelWorkload(
                name, scaled, following, /* depth= */ 1, /* allowsEveryPolicy= */ false, /* recordsArrows= */ false);
    }

    private static boolean touchesSinglePage(Call call) {
        return call.type().takes(Arg.VA) && !call.type().takes(Arg.LEN);
    }

    private static int divideRoundingUp(int pages, int scale) {
        return (pages + scale - 1) / scale;
    }

    private static Call scaledDown(Call call, int scale) {
        return call.with(Arg.VA, call.va() / scale)
                .with(Arg.TO, call.get(Arg.TO) / scale)
                .with(Arg.LEN, divideRoundingUp(call.len(), scale));
    }
}
