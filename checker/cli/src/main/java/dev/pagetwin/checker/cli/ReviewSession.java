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

/**
 * What the modes of {@link ReviewCommand} share. A session runs searches with a progress line, prints each part of the
 * report as soon as it is known, and writes counterexamples. Closing the session ends the progress line.
 */
final class ReviewSession implements AutoCloseable {
    private final Command command;
    private final ProgressReporter progressLine;
    private final @Nullable Path counterexampleDirectory;
    private final boolean json;

    /**
     * @param counterexampleDirectory the value of {@code --out}, or null to write no counterexamples
     * @param json whether {@code --json} was given
     */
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

    /** The flag that Ctrl-C sets. */
    Stop stop() {
        return command.stop();
    }

    boolean isInterrupted() {
        return stop().shouldStop();
    }

    /** Prints a part of the text report at once. Prints nothing with {@code --json} or {@code --quiet}. */
    void print(List<String> lines) {
        if (!json && !command.root().quiet()) {
            progressLine.clear();
            command.print(lines);
            command.out().flush();
        }
    }

    /** Creates the object that answers reviewers' questions. Its exhaustive searches show their progress here. */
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

    /** Writes the answer's counterexample, if it has one and {@code --out} is given. */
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
