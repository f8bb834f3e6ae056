package dev.pagetwin.checker.linux.run;

import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.linux.oracle.Failure;
import dev.pagetwin.checker.linux.oracle.finding.Finding;
import dev.pagetwin.checker.linux.report.Topic;
import dev.pagetwin.checker.linux.search.replay.KernelCex;
import dev.pagetwin.checker.linux.triage.Bug;
import dev.pagetwin.checker.linux.triage.debug.GdbSession;
import dev.pagetwin.checker.linux.triage.debug.Recorder;
import dev.pagetwin.checker.linux.triage.debug.Recording;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Runs a program again after its verdict, for the kernel log and {@code --gdb}. */
public final class Debugger {
    /** The files that get debug information by default, besides the changed files. */
    private static final Pattern MM =
            Pattern.compile("(mm/.*|arch/arm64/(mm/.*|kernel/mte)|kernel/fork|fs/(userfaultfd|hugetlbfs/.*))\\.[cS]");

    /** Allocators, counters and debug checks. They get no debug information by default. */
    private static final Pattern NOISE = Pattern.compile(
            ".*mm/(slub|slab_common|page_alloc|percpu.*|vmalloc|zsmalloc|mempool"
                    + "|memcontrol|list_lru|mmzone|vmstat|page_counter|page_ext|page_table_check|page_poison|physaddr|fail.*|kasan/.*)\\.c");

    private final KernelRun run;
    private final DebugRequest request;
    private final @Nullable BuiltTree built;
    private @Nullable Recorder recorder;

    /** {@code built} is null for a kernel image. */
    public Debugger(KernelRun run, DebugRequest request, @Nullable BuiltTree built) {
        this.run = run;
        this.request = request;
        this.built = built;
    }

    private Recorder recorder() {
        Recorder known = recorder;
        if (known == null) {
            known = new Recorder(run.runner());
            recorder = known;
        }
        return known;
    }

    /** Puts the log between the calls in the result of a failure. */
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
        run.summary().line(Topic.SKIPPED, "the kernel log of a possible security bug");
    }

    /** Runs programs, for the log of the last. */
    Recording record(List<Program> programs) {
        Recorder tested = recorder();
        if (!tested.readsLog()) {
            run.summary().line(Topic.SKIPPED, "the kernel log: found no prb_reserve and prb_commit in kallsyms");
        }
        return tested.record(programs);
    }

    /** The calls of the last program with its log, or nothing if it has none. */
    String listing(List<Program> programs, @Nullable Failure failure) {
        Recording recording = record(programs);
        if (recording.log().isEmpty()) {
            return "";
        }
        if (failure != null) {
            recording = recording.upTo(failure);
        }
        return String.join("\n", recording.lines());
    }

    /** With {@code --gdb}, stops in the last program, and returns when the user is done. */
    void stopForGdb(List<Program> programs, @Nullable Failure failure) {
        DebugRequest.Gdb gdb = request.gdb();
        if (gdb == null) {
            return;
        }
        gdb.check(programs.get(programs.size() - 1).calls().size());
        Recorder tested = recorder();
        int failing = failure == null ? 1 : tested.record(programs).callOf(failure);
        int call = Objects.requireNonNullElse(gdb.before(), failing);
        List<String> commands = gdbCommands(gdb, tested.functions(programs));
        run.context().progress().at("booting for gdb", 0, 0);
        new GdbSession(run.target().vm(), tested, commands, run.context().stop())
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
        BuiltTree tree = built;
        if (tree == null) {
            return List.of("echo An image has no symbols. Load yours with: file vmlinux\\n");
        }
        List<Path> files = gdb.files();
        if (files.isEmpty()) {
            Predicate<String> isMm =
                    MM.asMatchPredicate().and(NOISE.asMatchPredicate().negate());
            files = tree.stacks().files(functions).values().stream()
                    .filter(file -> tree.changedFiles().contains(file) || isMm.test(file))
                    .filter(file -> file.endsWith(".c"))
                    .distinct()
                    .map(Path::of)
                    .toList();
        }
        return tree.builder().debugInfo(tree.series(), files).gdbCommands();
    }
}
