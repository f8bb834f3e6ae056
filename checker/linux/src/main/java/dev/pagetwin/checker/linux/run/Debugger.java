package dev.pagetwin.checker.linux.run;

import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.linux.cex.KernelCex;
import dev.pagetwin.checker.linux.coverage.Stacks;
import dev.pagetwin.checker.linux.debug.GdbSession;
import dev.pagetwin.checker.linux.debug.Recorder;
import dev.pagetwin.checker.linux.debug.Recording;
import dev.pagetwin.checker.linux.kbuild.Build;
import dev.pagetwin.checker.linux.oracle.Failure;
import dev.pagetwin.checker.linux.oracle.Runner;
import dev.pagetwin.checker.linux.triage.Finding;
import dev.pagetwin.spec.syscall.Program;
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

    /** Puts log and trace between the calls that a failure lists. */
    TestResult annotate(TestResult test, Finding finding) {
        String calls = String.join("\n", KernelCex.listing(finding.program()));
        String detail = test.detail();
        int at = detail.lastIndexOf(calls);
        // Redaction has left out the calls of a possible security bug.
        String listing = at < 0 ? withheld() : listing(finding.programs(), finding.failure());
        return listing.isEmpty()
                ? test
                : test.withDetail(detail.substring(0, at) + listing + detail.substring(at + calls.length()));
    }

    /** In place of a {@link #listing} that must not be shown. */
    String withheld() {
        run.summary()
                .line(
                        Topic.SKIPPED,
                        "the kernel log" + (request.trace() ? " and the trace" : "") + " of a possible security bug");
        return "";
    }

    /** The calls of the last program with log and trace, or nothing if it has neither. */
    String listing(List<Program> programs, @Nullable Failure failure) {
        Recorder tested = recorder(run.runner());
        if (!tested.readsLog()) {
            run.summary().line(Topic.SKIPPED, "the kernel log: found no prb_reserve and prb_commit in kallsyms");
        }
        Runner base = request.trace() ? run.base() : null;
        Recording recording = record(tested, BuiltSeries::patched, programs);
        Recording ofBase = base == null ? null : record(recorder(base), BuiltSeries::first, programs);
        return recording.log().isEmpty() && !request.trace()
                ? ""
                : String.join("\n", (failure == null ? recording : recording.upTo(failure)).lines(ofBase));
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

    /** Those of some functions that a trace shows, with their files. */
    private static Map<Integer, String> traced(BuiltSeries tree, Map<Integer, String> all) {
        Map<Integer, String> files = new HashMap<>(all);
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
        new GdbSession(run.target().vm(), recorder, commands, run.context().stop()).run(programs, call, script -> {
            boolean isNative = "aarch64".equals(System.getProperty("os.arch"));
            String command = (isNative ? "gdb" : "gdb-multiarch") + " -x " + script;
            gdb.terminal().accept("""

                    Stopped before call %d; --before picks another. In a second terminal, run
                      %s
                    The run is exact only up to this stop. From here on, timers and races may differ.""".formatted(call, command));
            run.context().progress().at("waiting for " + command, 0, 0);
        });
    }

    private List<String> gdbCommands(DebugRequest.Gdb gdb, Set<Integer> functions) {
        BuiltSeries tree = built;
        if (tree == null) {
            return List.of("echo An image has no symbols. Load yours with: file vmlinux\\n");
        }
        List<Path> files = gdb.files().isEmpty()
                ? traced(tree, files(tree, tree.patched(), functions)).values().stream()
                        .filter(file -> file.endsWith(".c"))
                        .distinct()
                        .map(Path::of)
                        .toList()
                : gdb.files();
        return tree.builder().debugInfo(tree.series(), files).gdbCommands();
    }
}
