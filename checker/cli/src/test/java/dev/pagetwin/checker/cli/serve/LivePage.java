package dev.pagetwin.checker.cli.serve;

import dev.pagetwin.checker.common.stop.Stop;
import dev.pagetwin.checker.model.cex.OpText;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/** The live page without a browser, for tests in other packages. */
public final class LivePage {
    private final ChosenRun run;

    /** Goes to the opening's step with this number. */
    public LivePage(ServedModel opening, int steps) {
        run = new ChosenRun(opening, opening.compare());
        opening.initialSteps().subList(0, steps).forEach(run::take);
    }

    public LivePage(ServedModel opening) {
        this(opening, opening.initialSteps().size());
    }

    /** Whether the page of a file says that its run fails, at a step or in the cleanup. */
    public static boolean showsFailure(Path file, Design design, Compare compare) {
        return showsFailure(ServedModelLoader.openFile(file, design, compare));
    }

    public static boolean showsFailure(ServedModel opening) {
        StepQuery query = StepQuery.parse(null);
        return query.replayOn(query.boot(opening)).withCleanup().hasFailed();
    }

    public LivePage type(String... lines) {
        Stream.of(lines).forEach(line -> typeOn("", line));
        return this;
    }

    public LivePage typeOn(String page, String line) {
        run.takeTypedLine(line, page);
        return this;
    }

    public List<String> steps() {
        return run.ops().stream().map(OpText::of).toList();
    }

    /** The lines of all offered moves and steps. */
    public List<String> offers() {
        List<String> lines = new ArrayList<>();
        for (NextSteps.Group group : next().groups()) {
            Stream.concat(group.calls().stream(), group.steps().stream()).forEach(offer -> lines.add(offer.line()));
        }
        return lines;
    }

    public List<String> refusals() {
        return next().refusals();
    }

    private NextSteps next() {
        return NextSteps.buildMenu(run, PageSelector.select(run, ""));
    }

    /** The progress of "Search from here", and then its result. */
    public List<String> search() {
        List<String> messages = new ArrayList<>();
        NearestFailure nearest = NearestFailure.search(
                run, PageSelector.select(run, ""), NearestFailure.DEFAULT_BUDGET, messages::add, Stop.NEVER);
        messages.add(nearest.message());
        return messages;
    }
}
