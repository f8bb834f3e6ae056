package dev.pagetwin.checker.linux.run;

import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.linux.oracle.Failure;
import dev.pagetwin.checker.linux.oracle.Runner;
import dev.pagetwin.checker.linux.oracle.finding.Finding;
import dev.pagetwin.checker.linux.report.Topic;
import dev.pagetwin.checker.linux.search.replay.KernelCex;
import dev.pagetwin.checker.linux.series.coverage.Stacks;
import dev.pagetwin.checker.linux.series.kbuild.Build;
import dev.pagetwin.checker.linux.triage.Bug;
import dev.pagetwin.checker.linux.triage.debug.GdbSession;
import dev.pagetwin.checker.linux.triage.debug.Recorder;
import dev.pagetwin.checker.linux.triage.debug.Recording;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Runs a program again after its verdict, for the kernel log, {@code --trace} and {@code --gdb}. */
final class Debugger {
    /** The files whose functions a trace shows, besides the changed files. */
    private static final Pattern MM =
            Pattern.compile("(mm/.*|arch/arm64/(mm/.*|kernel/mte)|kernel/fork|fs/(userfaultfd|hugetlbfs/.*))\\.[cS]");

    /** Allocators, counters and debug checks. Their paths depend on all that ran before, and would bury the rest. */
    private static final Pattern NOISE = Pattern.compile(
            ".*mm/(slub|slab_common|page_alloc|percpu.*|vmalloc|zsmalloc|mempool"
                    + "|memcontrol|list_lru|mmzone|vmstat|page_counter|page_ext|page_table_check|page_poison|physaddr|fail.*|kasan/.*)\\.c");

    /** Any patch changes when a slab runs out, so what a refill calls in other files is noise too. */
    private static final String SLAB_ALLOCATOR = "mm/slub.c";

    private final KernelRun run;
    private final DebugRequest request;
    private final @Nullable BuiltSeries built;
    private final Map<Runner, Recorder> recorders = new HashMap<>();

    /** {@code built} is null for a kernel image. */
    Debugger(KernelRun run, DebugRequest request, @Nullable BuiltSeries built) {
        this.run = run;
        this.request = request;
        this.built = built;
    }

    private Recorder recorder(Runner runner) {
        return recorders.computeIfAbsent(runner, Recorder::new);
    }

    /** Puts the log and the trace between the calls in the result of a failure. */
    TestResult annotate(TestResult test, Bug bug) {
        Finding finding = bug.finding();
        if (run.failures().of(bug).withheld(finding)) {
            noteWithheld();
            return test;
        }
        String calls = String.join("\n", KernelCex.listing(finding.program()));
        String detail = test.detail();
        int start = detail.lastIndexOf(calls);
        String listing = listing(finding.programs(), finding.failure());
        if (start < 0 || listing.isEmpty()) {
            return test;
        }
        return test.withDetail(detail.substring(0, start) + listing + detail.substring(start + calls.length()));
    }

    /** Says in the summary that a {@link #listing} must not be shown. */
    void noteWithheld() {
        run.summary()
                .line(
                        Topic.SKIPPED,
                        "the kernel log" + (request.trace() ? " and the trace" : "") + " of a possible security bug");
    }

    /** The calls of the last program with log and trace, or nothing if it has neither. */
    String listing(List<Program> programs, @Nullable Failure failure) {
        Recorder tested = recorder(run.runner());
        if (!tested.readsLog()) {
            run.summary().line(Topic.SKIPPED, "the kernel log: found no prb_reserve and prb_commit in kallsyms");
        }
        Recording recording = record(tested, BuiltSeries::patched, programs);
        if (recording.log().isEmpty() && !request.trace()) {
            return "";
        }
        if (failure != null) {
            recording = recording.upTo(failure);
        }
        Runner base = run.base();
        Recording ofBase =
                base != null && request.trace() ? record(recorder(base), BuiltSeries::first, programs) : null;
        return String.join("\n", recording.lines(ofBase));
    }

    private Recording record(Recorder recorder, Function<BuiltSeries, Build> kernel, List<Program> programs) {
        Set<Integer> functions = request.trace() ? recorder.functions(programs) : Set.of();
        BuiltSeries tree = built;
        if (tree == null || functions.isEmpty()) {
            return recorder.record(programs, functions);
        }
        Map<Integer, String> files = files(tree, kernel.apply(tree), functions);
        Set<Integer> traced = Set.copyOf(traced(tree, files).keySet());
        Set<Integer> hidden = functions.stream()
                .filter(function -> SLAB_ALLOCATOR.equals(files.get(function)) && !traced.contains(function))
                .collect(Collectors.toSet());
        return recorder.record(programs, traced, hidden);
    }

    private static Map<Integer, String> files(BuiltSeries tree, Build kernel, Set<Integer> functions) {
        return new Stacks(kernel, tree.target().setup().toolchain()).files(functions);
    }

    /** Keeps the functions that a trace shows. Both maps give the file of each function. */
    private static Map<Integer, String> traced(BuiltSeries tree, Map<Integer, String> fileOfFunction) {
        Map<Integer, String> files = new HashMap<>(fileOfFunction);
        Predicate<String> shown =
                MM.asMatchPredicate().and(NOISE.asMatchPredicate().negate());
        files.values().removeIf(file -> !tree.changedFiles().contains(file) && !shown.test(file));
        return files;
    }

    /** With {@code --gdb}, stops in the last program, and returns when the user is done. */
    void stopForGdb(List<Program> programs, @Nullable Failure failure) {
        DebugRequest.Gdb gdb = request.gdb();
        if (gdb == null) {
            return;
        }
        gdb.check(programs.get(programs.size() - 1).calls().size());
        Recorder recorder = recorder(run.runner());
        int failing = failure == null ? 1 : recorder.record(programs, Set.of()).callOf(failure);
        int call = Objects.requireNonNullElse(gdb.before(), failing);
        List<String> commands = gdbCommands(gdb, recorder.functions(programs));
        run.context().progress().at("booting for gdb", 0, 0);
        new GdbSession(run.target().vm(), recorder, commands, run.context().stop())
                .run(programs, call, script -> announceStop(gdb, call, script));
    }

    private void announceStop(DebugRequest.Gdb gdb, int call, Path script) {
        boolean isNative = "aarch64".equals(System.getProperty("os.arch"));
        String command = (isNative ? "gdb" : "gdb-multiarch") + " -x " + script;
        gdb.terminal().accept("""

                    Stopped before call %d; --before picks another. In a second terminal, run
                      %s
                    The run is exact only up to this stop. From here on, timers and races may differ.""".formatted(call, command));
        run.context().progress().at("waiting for " + command, 0, 0);
    }

    private List<String> gdbCommands(DebugRequest.Gdb gdb, Set<Integer> functions) {
        BuiltSeries tree = built;
        if (tree == null) {
            return List.of("echo An image has no symbols. Load yours with: file vmlinux\\n");
        }
        List<Path> files = gdb.files();
        if (files.isEmpty()) {
            Map<Integer, String> traced = traced(tree, files(tree, tree.patched(), functions));
            files = traced.values().stream()
                    .filter(file -> file.endsWith(".c"))
                    .distinct()
                    .map(Path::of)
                    .toList();
        }
        return tree.builder().debugInfo(tree.series(), files).gdbCommands();
    }
}
