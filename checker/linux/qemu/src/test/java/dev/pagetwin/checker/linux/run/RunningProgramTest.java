package dev.pagetwin.checker.linux.run;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.common.result.Baseline;
import dev.pagetwin.checker.common.result.Progress;
import dev.pagetwin.checker.common.result.RunContext;
import dev.pagetwin.checker.common.stop.Stop;
import dev.pagetwin.checker.linux.oracle.ProgramMonitor;
import dev.pagetwin.checker.linux.report.ProgramReport;
import dev.pagetwin.checker.linux.run.CompiledProgram.RunningProgram;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class RunningProgramTest implements Progress {
    private final List<String> shown = new ArrayList<>();
    private final AtomicLong nanoseconds = new AtomicLong();
    private final RunContext context =
            new RunContext(null, 1, null, Path.of(""), /* html= */ false, this, Stop.NEVER, Baseline.NONE, _ -> {});

    @Override
    public void at(String activity, long steps, long max) {}

    @Override
    public void line(String text) {
        shown.add(text);
    }

    @Test
    void showsWholeLinesOnceTheFirstRunHasTakenASecond() {
        RunningProgram program = new RunningProgram("a.c", context, /* showsOutput= */ true, nanoseconds::get);
        ProgramMonitor.Watcher first = program.watcherOfRun(0);

        first.onOutput("one\n");
        assertThat(shown).isEmpty();

        nanoseconds.set(Duration.ofSeconds(1).toNanos());
        first.onOutput("tw");
        first.onOutput("o\u001b\nthr");
        program.watcherOfRun(1).onOutput("again\n");

        assertThat(shown).containsExactly("  | one", "  | two?");
        assertThat(ProgramReport.excerpt(program.output())).containsExactly("  | one", "  | two?", "  | thr");
    }
}
