package dev.pagetwin.checker.cli.serve;

import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.model.script.steps.Transcript;
import dev.pagetwin.checker.model.twin.LiveRun;
import dev.pagetwin.checker.model.twin.Run;
import dev.pagetwin.spec.op.catalog.OpKind;
import dev.pagetwin.spec.op.catalog.Ops;
import java.util.List;
import java.util.function.Supplier;

/** Changes the text at the selected line. Each method returns the address of the new page. */
final class Edits {
    private Edits() {}

    static String change(Address address) {
        return replace(address, address.typed().lines().toList());
    }

    static String remove(Address address) {
        return replace(address, List.of());
    }

    private static String replace(Address address, List<String> lines) {
        if (address.at() == 0) {
            throw new BadInput("select a line first");
        }
        return address.urlOf(address.steps().replace(address.at(), lines), address.at() - 1 + lines.size());
    }

    /** @param run is asked only if the typed line depends on the state */
    static String insert(Address address, Moves moves, Supplier<PageRun> run) {
        List<String> lines = address.typed().lines().toList();
        boolean dependsOnState = moves != Moves.NONE || !address.page().isEmpty();
        if (lines.size() == 1 && dependsOnState) {
            Position here = run.get().positionAfter(address.at());
            if (here != null) {
                lines = expand(lines.getFirst().strip(), here, address.page(), moves);
            }
        }
        StepText.Insertion inserted = address.steps().insertInOrder(address.at(), lines);
        return address.urlOf(inserted.text(), inserted.lastAdded());
    }

    /** Spells out a move as its steps, or writes the chosen page into a step that names none. */
    private static List<String> expand(String line, Position here, String page, Moves moves) {
        SelectedPage selected = here.select(page);
        Moves.Move move = moves.parse(line, selected);
        if (move != null) {
            LiveRun run = here.followedBy(List.of());
            move.runOn(run);
            return Transcript.linesOf(run.recorded(), here.steps().size());
        }
        // A number only tells a step from the move of the same name.
        String step = line.replaceFirst("^[0-9]+ +(?=[a-z])", "");
        String name = step.split("[\\s#]", 2)[0];
        OpKind kind = Ops.named(name);
        if (kind == null || !selected.name().equals(page)) {
            return List.of(step);
        }
        List<String> omitted = kind.args().stream()
                .map(OpKind.Arg::name)
                .filter(argument -> !step.split("#", 2)[0].contains(" " + argument + "="))
                .toList();
        return List.of(selected.appendDefaultArguments(name, omitted, "mm", "va") + step.substring(name.length()));
    }

    /** Inserts the steps that a search has found. */
    static String insertFailure(Address address, PageRun before, Position here, Run failure) {
        List<String> lines = Transcript.linesOf(failure, here.steps().size());
        StepText.Insertion inserted = address.steps().insertInOrder(address.at(), lines);
        StepText edited = inserted.text();
        // The file may leave sizes open, and the failure may need those of the search.
        boolean failsAsItIs = PageRun.of(before.model(), edited).cex() != null;
        List<String> settings = failsAsItIs ? List.of() : before.file().settingsFor(here.bounds());
        return address.urlOf(edited.insert(0, settings), inserted.lastAdded() + settings.size());
    }
}
