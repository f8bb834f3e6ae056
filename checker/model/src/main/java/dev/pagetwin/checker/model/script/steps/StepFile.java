package dev.pagetwin.checker.model.script.steps;

import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.model.cex.CexException;
import dev.pagetwin.checker.model.cex.Line;
import dev.pagetwin.checker.model.cex.OldSteps;
import dev.pagetwin.checker.model.cex.Texts;
import dev.pagetwin.checker.model.cex.Word;
import dev.pagetwin.checker.model.cex.Words;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.LiveRun;
import dev.pagetwin.checker.model.twin.NotApplicable;
import dev.pagetwin.spec.Bounds;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;

/** A hand-written file of model steps. {@code checker/docs/step-files.md} describes the format. */
public final class StepFile {
    public static final String EXTENSION = ".steps";

    private final String name;
    private final StepSettings settings;
    private final Bounds bounds;
    private final List<WrittenStep> steps;
    private final List<StepCandidates> candidates = new ArrayList<>();

    private StepFile(String name, StepSettings settings, List<WrittenStep> steps) throws CexException {
        this.name = name;
        this.settings = settings;
        this.steps = steps;
        this.bounds = settings.bounds(steps);
        for (WrittenStep step : steps) {
            candidates.add(StepCandidates.of(step, bounds, name));
        }
    }

    /** Whether the text has a step, and nothing but steps, settings and comments. */
    public static boolean hasOnlySteps(byte[] bytes) {
        boolean hasStep = false;
        for (Line line : lines("", bytes)) {
            String keyword = keyword(line.words()).text();
            if (WrittenStep.named(keyword) != null) {
                hasStep = true;
            } else if (!StepSettings.KEYWORDS.contains(keyword)) {
                return false;
            }
        }
        return hasStep;
    }

    /** @throws CexException if a line is malformed, a setting follows a step, or the file has no step or is too long */
    public static StepFile parse(String name, byte[] bytes) throws CexException {
        if (bytes.length > Texts.BYTES) {
            throw new CexException(name, 1, 1, "the file has more than " + Texts.BYTES + " bytes");
        }
        StepSettings settings = new StepSettings(name);
        List<WrittenStep> steps = new ArrayList<>();
        for (Line line : lines(name, bytes)) {
            Words words = line.words();
            Word keyword = keyword(words);
            if (!StepSettings.KEYWORDS.contains(keyword.text())) {
                boolean numbered = !line.words().next().equals(keyword);
                steps.add(WrittenStep.parse(line.pieces().get(0).number(), numbered, keyword, words));
            } else if (steps.isEmpty()) {
                settings.read(keyword, words);
            } else {
                throw keyword.unexpected("a step; settings come before the first step");
            }
        }
        if (steps.isEmpty() || steps.size() > Texts.STEPS) {
            throw new CexException(name, 1, 1, steps.size() + " steps", "1 to " + Texts.STEPS);
        }
        return new StepFile(name, settings, steps);
    }

    /** The lines that are not blank, without their comments. */
    private static List<Line> lines(String name, byte[] bytes) {
        List<Line> lines = new ArrayList<>();
        int number = 0;
        for (String row : new String(bytes, StandardCharsets.UTF_8).lines().toList()) {
            number++;
            String text = row.split("#", 2)[0].replace('\t', ' ').stripTrailing();
            if (!text.isEmpty()) {
                lines.add(
                        OldSteps.updated(new Line(name, Texts.printable(text), List.of(new Line.Piece(0, number, 0)))));
            }
        }
        return lines;
    }

    /** The first word after the optional step number. */
    private static Word keyword(Words words) {
        Word first = words.next();
        return first.text().matches("[0-9]+") ? words.next() : first;
    }

    /** The file's bounds, with the closest profile that the design supports. */
    public Bounds bounds(Design design) {
        return bounds.withProfile(design.profile(bounds.profile()));
    }

    /**
     * Begins a run on the file's machine.
     *
     * @throws NotApplicable if the file does not test this design
     */
    public LiveRun boot(Design design, Compare compare) throws NotApplicable {
        List<String> missing = settings.missingFrom(bounds(design).profile());
        if (!missing.isEmpty()) {
            throw new NotApplicable("the design does not support " + String.join(" ", missing));
        }
        return LiveRun.boot(bounds(design), design, compare);
    }

    /**
     * Takes the steps in a run that has just begun, up to the first divergence or wrong result.
     *
     * @throws BadInput if a step is not possible, and the file does not expect that rejection
     */
    public LineResults runIn(LiveRun run) {
        return new StepRun(name, steps, candidates, settings.release(), run).runLines();
    }
}
