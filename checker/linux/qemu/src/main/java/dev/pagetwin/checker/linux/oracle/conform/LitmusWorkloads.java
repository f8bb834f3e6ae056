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
import java.util.LinkedHashSet;
import java.util.List;
import java.util.SequencedSet;
import java.util.TreeSet;
import java.util.function.Predicate;

/** Turns litmus tests into workloads: a case becomes the start, and every call that can follow it is tried. */
public final class LitmusWorkloads {
    private LitmusWorkloads() {}

    /**
     * Includes the manual's examples if installed. {@code isChosen} gets {@code directory/file} without the extension.
     */
    public static List<KernelWorkload> fromRepository(Predicate<String> isChosen) {
        Path counterexamples = LinuxCounterexamples.directory();
        List<KernelWorkload> workloads = new ArrayList<>();
        for (Path directory : List.of(counterexamples.resolve("litmus"), counterexamples.resolveSibling("example"))) {
            List<Path> files = Files.isDirectory(directory) ? Directories.filesBelow(directory) : List.of();
            for (Path file : new TreeSet<>(files)) {
                if (file.toString().endsWith(Litmus.EXTENSION) && isChosen.test(testName(file))) {
                    workloads.addAll(of(testName(file), Directories.readLatin1(file)));
                }
            }
        }
        return workloads;
    }

    private static String testName(Path file) {
        return Directories.name(Directories.parent(file)) + "/"
                + Directories.name(file).replace(Litmus.EXTENSION, "");
    }

    /**
     * The order matters, since {@link Conformance} goes on only from a test's first few starts: the plain cases from
     * last to first, and then likewise those in which {@code any} has added one call.
     */
    static List<KernelWorkload> of(String name, String text) {
        List<Litmus.Case> cases = Litmus.parse(name, text).cases();
        SequencedSet<Program> lastToFirst = new LinkedHashSet<>(startsOf(cases, /* addedCalls= */ 1));
        lastToFirst.addAll(startsOf(cases, /* addedCalls= */ 0));
        return lastToFirst.reversed().stream()
                .map(start -> followedByEveryCall(name, start))
                .toList();
    }

    private static List<Program> startsOf(List<Litmus.Case> cases, int addedCalls) {
        return cases.stream()
                .filter(testCase -> testCase.anyChoice().chosenCalls().size() == addedCalls)
                .map(testCase -> undisturbed(testCase.program()))
                .toList();
    }

    private static Program undisturbed(Program program) {
        List<Call> calls = Variant.withoutRaces(program.map(call -> call.with(Arg.KILL, false))).calls().stream()
                .filter(call -> call.type() != CallType.OBSERVE)
                .map(call -> call.with(Arg.FAIL_NTH, 0))
                .toList();
        return new Program(program.setup(), calls);
    }

    private static KernelWorkload followedByEveryCall(String name, Program start) {
        boolean allHaveExited = count(start, CallType.EXIT) > count(start, CallType.FORK);
        if (allHaveExited) {
            return scaledWorkload(name, start, List.of());
        }
        List<Litmus.Case> continuations = continuationsOf(name, start);
        List<Call> nextCalls = continuations.stream()
                .flatMap(continuation -> continuation.anyChoice().chosenCalls().stream())
                .toList();
        Call setupWithRoom = continuations.get(0).program().setup();
        return scaledWorkload(name, new Program(setupWithRoom, start.calls()), nextCalls);
    }

    /**
     * Only the parser knows which calls can follow, so this appends {@code any} to the text. The cases' setup has room
     * for the target of an mremap.
     */
    private static List<Litmus.Case> continuationsOf(String name, Program start) {
        // Reset the number of pages, so that the parser computes it anew.
        Program withDefaultSize = new Program(start.setup().with(Arg.PAGES, 1), start.calls());
        return Litmus.parse(name, withDefaultSize + "\nany").cases();
    }

    private static long count(Program program, CallType type) {
        return program.calls().stream().filter(call -> call.type() == type).count();
    }

    private static KernelWorkload scaledWorkload(String name, Program start, List<Call> calls) {
        int scale = KernelWorkload.realPagesPerModelPage(start.setup());
        int modelPages = Math.ceilDiv(start.setup().get(Arg.PAGES), scale);
        Call setup = start.setup().with(Arg.PAGES, Math.max(2, modelPages));
        // Leave out the calls on a single real page, if that is only a part of a page of the model.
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

    private static Call scaledDown(Call call, int scale) {
        return call.with(Arg.VA, call.va() / scale)
                .with(Arg.TO, call.get(Arg.TO) / scale)
                .with(Arg.LEN, Math.ceilDiv(call.len(), scale));
    }
}
