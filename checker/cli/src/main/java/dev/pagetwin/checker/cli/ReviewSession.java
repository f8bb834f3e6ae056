package dev.pagetwin.checker.cli;

import dev.pagetwin.checker.cli.options.Command;
import dev.pagetwin.checker.cli.options.ProgressReporter;
import dev.pagetwin.checker.common.report.Colours;
import dev.pagetwin.checker.common.result.Progress;
import dev.pagetwin.checker.common.stop.Stop;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.check.Explorer;
import dev.pagetwin.checker.model.explore.Exploration;
import dev.pagetwin.checker.model.explore.ExplorationResult;
import dev.pagetwin.checker.model.explore.ExplorationSettings;
import dev.pagetwin.checker.model.explore.engine.Options;
import dev.pagetwin.checker.model.report.CexOutput;
import dev.pagetwin.checker.reviews.ReviewAnswerer;
import dev.pagetwin.checker.reviews.ReviewAnswerer.Answer;
import java.nio.file.Path;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/** The progress line and the output that the modes of {@link ReviewCommand} share. */
final class ReviewSession implements AutoCloseable {
    private final Command command;
    private final ProgressReporter progressLine;
    private final @Nullable Path counterexampleDirectory;
    private final boolean json;

    ReviewSession(Command command, @Nullable Path counterexampleDirectory, boolean json) {
        this.command = command;
        this.progressLine = command.progressReporter("review");
        this.counterexampleDirectory = counterexampleDirectory;
        this.json = json;
    }

    Progress progress() {
        return progressLine;
    }

    Colours colours() {
        return command.colours();
    }

    Stop stop() {
        return command.stop();
    }

    boolean isInterrupted() {
        return stop().shouldStop();
    }

    void print(List<String> lines) {
        if (!json && !command.root().quiet()) {
            progressLine.clear();
            command.print(lines);
            command.out().flush();
        }
    }

    ReviewAnswerer newAnswerer() {
        return new ReviewAnswerer(this::searchExhaustively, stop());
    }

    private ExplorationResult searchExhaustively(ExplorationSettings settings) {
        String label = settings.preset().name();
        Options options = Options.defaults()
                .withStop(stop())
                .withObserver(progress -> Explorer.showProgress(label, progress, progressLine));
        return Exploration.run(settings, options);
    }

    void writeCounterexample(Answer answer) {
        Counterexample cex = answer.counterexample();
        if (cex != null && counterexampleDirectory != null) {
            Path file = CexOutput.fileIn(counterexampleDirectory, cex);
            command.tryWriteCounterexample(file, cex, json);
        }
    }

    @Override
    public void close() {
        progressLine.close();
    }
}
