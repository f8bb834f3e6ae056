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

/**
 * Turns the repository's litmus tests into workloads for {@link Conformance}, which compares Linux with the model. A
 * litmus test is a short program of system calls, with several cases. A workload is a fixed list of calls, its
 * <i>start</i>, plus the calls to try after it.
 *
 * <p>A case of a test becomes the start of one workload; {@link #of} says which cases are left out. The calls to try
 * after the start are all single calls that can follow it.
 *
 * <p>In a litmus test, the line {@code any} is a wildcard for a call. The parser expands {@code mmap; any} to one case
 * with {@code mmap} alone, and one case for each call that can follow {@code mmap}.
 */
public final class LitmusWorkloads {
    private LitmusWorkloads() {}

    /**
     * The workloads of the tests under {@code counterexamples/litmus}, and of the manual's examples if installed.
     *
     * @param isChosen selects tests by their name, which is {@code directory/file} without the extension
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
     * Returns a workload for each distinct case of a test. The order matters, since {@link Conformance} tries further
     * calls only after the first few starts of a test.
     *
     * <p>First come the plain cases, which have only the calls written in the test, from the last case to the first.
     * Then come the cases in which {@code any} has added one call, likewise. Cases with more added calls are left out.
     */
    static List<KernelWorkload> of(String name, String text) {
        List<Litmus.Case> cases = Litmus.parse(name, text).cases();
        SequencedSet<Program> lastToFirst = new LinkedHashSet<>(startsOf(cases, /* addedCalls= */ 1));
        lastToFirst.addAll(startsOf(cases, /* addedCalls= */ 0));
        return lastToFirst.reversed().stream()
                .map(start -> followedByEveryCall(name, start))
                .toList();
    }

    /** The programs of the cases to which {@code any} has added this many calls. */
    private static List<Program> startsOf(List<Litmus.Case> cases, int addedCalls) {
        return cases.stream()
                .filter(testCase -> testCase.anyChoice().chosenCalls().size() == addedCalls)
                .map(testCase -> undisturbed(testCase.program()))
                .toList();
    }

    /** Returns a program without its races, signals, injected failures and {@code observe} calls. */
    private static Program undisturbed(Program program) {
        List<Call> calls = Variant.withoutRaces(program.map(call -> call.with(Arg.KILL, false))).calls().stream()
                .filter(call -> call.type() != CallType.OBSERVE)
                .map(call -> call.with(Arg.FAIL_NTH, 0))
                .toList();
        return new Program(program.setup(), calls);
    }

    /** Returns the workload that tries every possible call after this start. */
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
     * Returns a case for each call that can follow a program. Only the parser knows these calls, so this method appends
     * {@code any} to the program's text and parses it. The setup of the cases has room for the target of an mremap.
     */
    private static List<Litmus.Case> continuationsOf(String name, Program start) {
        // Reset the number of pages, so that the parser computes it anew.
        Program withDefaultSize = new Program(start.setup().with(Arg.PAGES, 1), start.calls());
        return Litmus.parse(name, withDefaultSize + "\nany").cases();
    }

    private static long count(Program program, CallType type) {
        return program.calls().stream().filter(call -> call.type() == type).count();
    }

    /**
     * Makes a workload, and converts the addresses and lengths of its calls from real pages to pages of the model. With
     * large folios, one page of the model can stand for many real pages: 256 for a THP.
     */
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
