package dev.pagetwin.checker.linux.run;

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

/**
 * Runs a program again, to record its kernel log or to stop for gdb. A list of programs runs in one boot, and the last
 * is being debugged.
 */
public final class Debugger {
    private static final Pattern MM_SOURCES =
            Pattern.compile("(mm/.*|arch/arm64/(mm/.*|kernel/mte)|kernel/fork|fs/(userfaultfd|hugetlbfs/.*))\\.[cS]");

    private static final Pattern UNINTERESTING_SOURCES = Pattern.compile(
            ".*mm/(slub|slab_common|page_alloc|percpu.*|vmalloc|zsmalloc|mempool"
                    + "|memcontrol|list_lru|mmzone|vmstat|page_counter|page_ext|page_table_check|page_poison|physaddr|fail.*|kasan/.*)\\.c");

    private static final int FIRST_CALL = 1;

    private final KernelRun run;
    private final DebugRequest request;

    /** Null if a ready kernel image is tested. */
    private final @Nullable BuiltTree sourceTree;

    private @Nullable Recorder cachedRecorder;

    public Debugger(KernelRun run, DebugRequest request, @Nullable BuiltTree sourceTree) {
        this.run = run;
        this.request = request;
        this.sourceTree = sourceTree;
    }

    private Recorder recorder() {
        if (cachedRecorder == null) {
            cachedRecorder = new Recorder(run.runner());
        }
        return cachedRecorder;
    }

    /** A withheld bug is not run again, and its listing has no kernel log. */
    List<String> listingOf(Bug bug) {
        Finding finding = bug.finding();
        if (run.failureReporter().isWithheld(bug)) {
            noteThatLogIsWithheld();
            return KernelCex.listing(finding.program());
        }
        return record(finding.programs()).upTo(finding.failure()).lines();
    }

    void noteThatLogIsWithheld() {
        run.summary().note(Topic.SKIPPED, "the kernel log of a possible security bug");
    }

    Recording record(List<Program> programs) {
        Recorder recorder = recorder();
        if (!recorder.readsLog()) {
            run.summary().note(Topic.SKIPPED, "the kernel log: found no prb_reserve and prb_commit in kallsyms");
        }
        return recorder.record(programs);
    }

    /** Empty if the kernel logs nothing. */
    String callsWithKernelLog(List<Program> programs) {
        Recording recording = record(programs);
        if (recording.log().isEmpty()) {
            return "";
        }
        return String.join("\n", recording.lines());
    }

    /** With {@code --gdb}, stops in the last program, and returns when the user is done. */
    void stopForGdb(List<Program> programs, @Nullable Failure failure) {
        DebugRequest.Gdb gdb = request.gdb();
        if (gdb == null) {
            return;
        }
        gdb.requireCallExists(programs.getLast().calls().size());
        Recorder recorder = recorder();
        int defaultCall =
                failure == null ? FIRST_CALL : recorder.record(programs).callOf(failure);
        int call = Objects.requireNonNullElse(gdb.stopBeforeCall(), defaultCall);
        List<String> commands = gdbCommands(gdb, recorder.functionsRunBy(programs));
        run.context().progress().at("booting for gdb", /* steps= */ 0, /* max= */ 0);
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
        run.context().progress().at("waiting for " + command, /* steps= */ 0, /* max= */ 0);
    }

    /** Compiles debug information. {@code functionsRun} has the first instruction of each function. */
    private List<String> gdbCommands(DebugRequest.Gdb gdb, Set<Integer> functionsRun) {
        BuiltTree tree = sourceTree;
        if (tree == null) {
            return List.of("echo An image has no symbols. Load yours with: file vmlinux\\n");
        }
        List<Path> files = gdb.files().isEmpty() ? defaultFilesToDebug(tree, functionsRun) : gdb.files();
        return tree.builder().debugInfo(tree.series(), files).gdbCommands();
    }

    private static List<Path> defaultFilesToDebug(BuiltTree tree, Set<Integer> functionsRun) {
        Predicate<String> isMm = MM_SOURCES
                .asMatchPredicate()
                .and(UNINTERESTING_SOURCES.asMatchPredicate().negate());
        return tree.sourceLookup().filesOfFunctions(functionsRun).values().stream()
                .filter(file -> tree.changedFiles().contains(file) || isMm.test(file))
                .filter(file -> file.endsWith(".c"))
                .distinct()
                .map(Path::of)
                .toList();
    }
}
