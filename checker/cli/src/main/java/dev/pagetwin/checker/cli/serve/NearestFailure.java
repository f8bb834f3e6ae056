package dev.pagetwin.checker.cli.serve;

import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.stop.Stop;
import dev.pagetwin.checker.common.stop.Unsupported;
import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.model.explore.Exploration;
import dev.pagetwin.checker.model.explore.ExplorationResult;
import dev.pagetwin.checker.model.explore.Question;
import dev.pagetwin.checker.model.explore.engine.Model;
import dev.pagetwin.checker.model.explore.engine.Options;
import dev.pagetwin.checker.model.twin.ModelSize;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.preset.Preset;
import dev.pagetwin.spec.state.Va;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The result of "Search from here": a breadth-first search with every operation, around the chosen page.
 *
 * @param failed the run up to the failure, or null if there was none
 * @param message what was found, or how far the search has looked
 */
record NearestFailure(@Nullable ChosenRun failed, String message) {
    /** No further level is begun once the states have so many PTEs, frames and slots together. */
    static final long MOST_ENTRIES = 400_000;

    private static final long MOST_BYTES = 512L << 20;

    /**
     * Searches until a failure, a limit or the stop.
     *
     * @throws BadInput if the run has failed already
     * @throws Unsupported if the state offers too many steps, or the design's state cannot be copied
     */
    static NearestFailure search(
            ChosenRun run, Surroundings near, long mostEntries, Consumer<String> progress, Stop stop) {
        run.requireNoFailure();
        Opening opening = run.opening();
        Preset preset =
                new Preset("by-hand", near.name(), opening.bounds(), Preset.MORE, Set.of()).withValues(near::valuesOf);
        int operations = preset.alphabet().stream().mapToInt(List::size).sum();
        if (operations > Model.MAX_ACTIONS) {
            throw new Unsupported("the search takes at most " + Model.MAX_ACTIONS
                    + " different steps, and this state has " + operations);
        }
        Question question = Question.all(preset, opening.design(), /* symmetry= */ false)
                .comparing(run.compare())
                .after(run.ops())
                .upTo(mostEntries / ModelSize.entries(opening.bounds()));
        Options options = Options.defaults()
                .withWorkers(1)
                .withMemory(Math.min(MOST_BYTES, Options.defaults().memory()))
                .withStop(stop)
                .withObserver(now -> progress.accept("Searching. No failure in the next "
                        + Phrases.count(now.depth(), "step") + ": " + Phrases.count(now.distinct(), "state") + "."));
        ExplorationResult result = Exploration.of(question, options);

        List<Op> further = result.failing();
        if (further == null) {
            return new NearestFailure(null, howFar(result, near));
        }
        ChosenRun failed = new ChosenRun(opening, result.compare());
        for (Op op : Stream.concat(run.ops().stream(), further.stream()).toList()) {
            // An earlier state than the one that is stuck may already have no way out.
            if (!failed.hasFailed()) {
                failed.take(op);
            }
        }
        if (!failed.hasFailed()) {
            throw opening.design().notRepeated();
        }
        return new NearestFailure(
                failed,
                "Near " + near.name() + ", the shortest failure from step "
                        + run.ops().size() + " is at step " + failed.ops().size() + ".");
    }

    private static String howFar(ExplorationResult result, Surroundings near) {
        String distance = result.isExhausted()
                ? "after any number of steps"
                : "in the next " + Phrases.count(result.depth(), "step");
        String undecided = result.progressUndecided() == 0
                ? ""
                : " Progress is unknown in " + Phrases.count(result.progressUndecided(), "state") + ".";
        return "No failure " + distance + ": " + Phrases.count(result.outcome().distinct(), "state")
                + ", with every operation at "
                + near.addresses().stream().map(Va::symbol).collect(Collectors.joining(", "))
                + ", the tags 0 and 1, and the first free frame and slot." + undecided;
    }
}
