package dev.pagetwin.checker.cli.serve;

import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.stop.Stop;
import dev.pagetwin.checker.model.cex.OpText;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.Run;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/** The live page without a server. New lines go to the end. */
public final class LivePage {
    private static final int LINES_OF_SETTINGS = 2;

    private final ServedModel model;
    private StepText text;

    /** Keeps only the first steps of a counterexample. */
    public LivePage(ServedModel model, int steps) {
        this.model = model;
        this.text = model.opened().above(LINES_OF_SETTINGS + steps + 1);
    }

    public LivePage(ServedModel model) {
        this.model = model;
        this.text = model.opened();
    }

    public static boolean showsFailure(Path file, Design design, Compare compare) {
        return showsFailure(ServedModelLoader.openFile(file, design, compare));
    }

    public static boolean showsFailure(ServedModel model) {
        return new LivePage(model).run().headline().verdict().equals("FAIL");
    }

    PageRun run() {
        return PageRun.of(model, text);
    }

    Position end() {
        return run().requirePositionAfter(text.size());
    }

    public LivePage type(String... lines) {
        Stream.of(lines).forEach(line -> typeOn("", line));
        return this;
    }

    /** @throws BadInput if the page then marks a line with a reason */
    public LivePage typeOn(String page, String line) {
        text = Edits.insert(new Address(text, text.size(), page, line), model.moves(), this::run)
                .text();
        for (PageRun.MarkedLine mark : run().marks()) {
            if (!mark.reasons().isEmpty()) {
                throw new BadInput(mark.reasons());
            }
        }
        return this;
    }

    public List<String> steps() {
        return run().run().ops().stream().map(OpText::of).toList();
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
        Position here = end();
        return NextSteps.buildMenu(here, here.select(""), model.moves());
    }

    /** Does "Search from here", and returns its progress and then its result. */
    public List<String> search() {
        List<String> messages = new ArrayList<>();
        Position here = end();
        Moves.SearchResult result = model.moves().search(here, here.select(""), messages::add, Stop.NEVER);
        Run failure = result.failure();
        if (failure != null) {
            text = Edits.insertFailure(new Address(text, text.size(), "", ""), run(), here, failure)
                    .text();
        }
        messages.add(result.message());
        return messages;
    }
}
