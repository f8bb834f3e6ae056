package dev.pagetwin.checker.cli.serve;

import dev.pagetwin.checker.model.script.steps.StepLines;
import dev.pagetwin.checker.model.script.steps.Transcript;
import dev.pagetwin.checker.model.twin.LiveRun;
import dev.pagetwin.checker.model.twin.Run;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;

/** Puts new lines below the line {@link Address#at}. The browser removes lines by itself. */
final class Edits {
    private Edits() {}

    /** The typed lines stay where they are put, since they take the place of one that the browser has removed. */
    static EditedText change(Address address) {
        return EditedText.of(address.steps())
                .insert(
                        address.at(),
                        onChosenPage(address, address.typed().lines().toList()));
    }

    /** @param run is asked only if the typed line may be a move */
    static EditedText insert(Address address, Moves moves, Supplier<PageRun> run) {
        List<String> typed = address.typed().lines().toList();
        EditedText added = typed.size() == 1 && moves != Moves.NONE
                ? stepsOf(typed.getFirst().strip(), address, moves, run.get())
                : onChosenPage(address, typed);
        return EditedText.of(address.steps()).insertInOrder(address.at(), added);
    }

    /** Spells out a move as its steps. */
    private static EditedText stepsOf(String line, Address address, Moves moves, PageRun before) {
        Position here = before.positionAfter(address.at());
        Moves.Move move = here == null ? null : moves.parse(line, here.select(address.page()));
        if (here == null || move == null) {
            // A number only tells a step from the move of the same name.
            return onChosenPage(address, List.of(line.replaceFirst("^[0-9]+ +(?=[a-z])", "")));
        }
        LiveRun run = here.followedBy(List.of());
        move.runOn(run);
        return EditedText.withOrigin(
                address.steps().size() + 1,
                Transcript.linesOf(run.recorded(), here.steps().size()));
    }

    /** Needs no run, so that it also works below the line at which the run ends. */
    private static EditedText onChosenPage(Address address, List<String> typed) {
        String[] page = address.page().split(" ");
        Map<String, String> defaults = page.length == 2 ? Map.of("mm", page[0], "va", page[1]) : Map.of();
        return EditedText.numberedAfter(address.steps().size(), StepLines.withDefaults(typed, defaults));
    }

    /** Inserts the steps that a search has found. */
    static EditedText insertFailure(Address address, PageRun before, Position here, Run failure) {
        List<String> lines = Transcript.linesOf(failure, here.steps().size());
        EditedText edited = EditedText.of(address.steps())
                .insertInOrder(address.at(), EditedText.withOrigin(EditedText.NO_ORIGIN, lines));
        // The file may leave sizes open, and the failure may need those of the search.
        boolean failsAsItIs = PageRun.of(before.model(), edited.text()).cex() != null;
        List<String> settings = failsAsItIs ? List.of() : before.file().settingsFor(here.bounds());
        return edited.insert(0, EditedText.withOrigin(EditedText.NO_ORIGIN, settings));
    }
}
