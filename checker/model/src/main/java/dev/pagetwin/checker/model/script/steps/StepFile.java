package dev.pagetwin.checker.model.script.steps;

import dev.pagetwin.checker.model.cex.CexException;
import dev.pagetwin.checker.model.cex.CexLimits;
import dev.pagetwin.checker.model.cex.Line;
import dev.pagetwin.checker.model.cex.Word;
import dev.pagetwin.checker.model.cex.WordCursor;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.LiveRun;
import dev.pagetwin.checker.model.twin.NotApplicable;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.catalog.Ops;
import dev.pagetwin.spec.preset.LinuxRelease;
import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;

/** A parsed list of hand-written steps, in the format of {@code checker/docs/step-files.md}. */
public final class StepFile {
    public static final String EXTENSION = ".steps";

    private final String name;
    private final StepSettings settings;
    private final Bounds bounds;

    private final List<WrittenLine> lines;

    private final Map<WrittenStep, StepCandidates> candidatesByStep = new IdentityHashMap<>();

    private StepFile(String name, StepSettings settings, List<WrittenLine> lines) throws CexException {
        this.name = name;
        this.settings = settings;
        this.lines = lines;
        this.bounds = settings.bounds(lines);
        for (WrittenStep step : WrittenLine.steps(lines)) {
            // The size of the machine cannot be inferred from a bulk step.
            if (WrittenStep.isBulk(step.kind()) && !settings.hasBounds()) {
                throw new CexException(
                        name, step.line(), /* column= */ 1, "a bulk step needs the bounds line of its counterexample");
            }
            candidatesByStep.put(step, StepCandidates.forWrittenStep(step, bounds, name));
        }
    }

    private StepFile(StepFile whole, List<WrittenLine> part) {
        this.name = whole.name;
        this.settings = whole.settings;
        this.bounds = whole.bounds;
        this.lines = part;
        candidatesByStep.putAll(whole.candidatesByStep);
    }

    /** @throws CexException if the text is too long, or has an invisible character */
    public static boolean hasOnlySteps(byte[] bytes) throws CexException {
        boolean hasStep = false;
        for (Line line : StepFileLines.read(/* name= */ "", bytes)) {
            String keyword = readKeyword(line.words()).text();
            if (Ops.named(keyword) != null) {
                hasStep = true;
            } else if (!StepSettings.KEYWORDS.contains(keyword) && !keyword.equals(FinishKeyword.WORD)) {
                return false;
            }
        }
        return hasStep;
    }

    /** @throws CexException if a line is malformed, a setting follows a step, or the file has no step or is too long */
    public static StepFile parse(String name, byte[] bytes) throws CexException {
        StepFile file = parseDraft(name, bytes);
        if (file.length() == 0) {
            throw wrongLength(name, 0);
        }
        return file;
    }

    /** @throws CexException as {@link #parse} does, except for a file without steps */
    public static StepFile parseDraft(String name, byte[] bytes) throws CexException {
        StepSettings settings = new StepSettings(name);
        List<WrittenLine> lines = new ArrayList<>();
        for (Line line : StepFileLines.read(name, bytes)) {
            WordCursor words = line.words();
            Word keyword = readKeyword(words);
            if (StepSettings.KEYWORDS.contains(keyword.text())) {
                if (!lines.isEmpty()) {
                    throw keyword.unexpected("a step; settings come before the first step");
                }
                settings.read(keyword, words);
            } else if (keyword.is(FinishKeyword.WORD)) {
                if (words.hasMore()) {
                    throw words.next().unexpected("nothing after " + FinishKeyword.WORD);
                }
                lines.add(new WrittenLine.FinishLine(firstLineNumber(line)));
            } else {
                lines.add(WrittenStep.parse(firstLineNumber(line), keyword, words));
            }
        }
        if (lines.size() > CexLimits.MAX_STEPS) {
            throw wrongLength(name, lines.size());
        }
        return new StepFile(name, settings, lines);
    }

    private static CexException wrongLength(String name, int steps) {
        return new CexException(name, /* line= */ 1, /* column= */ 1, steps + " steps", "1 to " + CexLimits.MAX_STEPS);
    }

    private static int firstLineNumber(Line line) {
        return line.pieces().get(0).lineNumber();
    }

    private static Word readKeyword(WordCursor words) {
        Word first = words.next();
        return first.text().matches("[0-9]+") ? words.next() : first;
    }

    /** The file's machine, with the closest profile that the design supports. */
    public Bounds bounds(Design design) {
        return bounds.withProfile(design.adaptProfile(bounds.profile()));
    }

    /** The file's machine, with the sizes that the file leaves open taken from {@code wanted} if they fit. */
    public Bounds boundsLike(Bounds wanted) {
        try {
            return settings.boundsLike(wanted).withProfile(wanted.profile());
        } catch (CexException _) {
            return bounds.withProfile(wanted.profile());
        }
    }

    /** The line to add for a machine from {@link #boundsLike}. Empty if the file leaves no size open. */
    public List<String> settingsFor(Bounds wanted) {
        List<String> sizes = settings.openSizesOf(wanted);
        return sizes.isEmpty() ? List.of() : List.of("bounds " + String.join(" ", sizes));
    }

    /** Whether the file's release of Linux has this step. */
    public boolean allows(Op op) {
        LinuxRelease release = settings.release();
        return release == null || release.supports(op);
    }

    /** The number of steps and {@code finish} lines. */
    public int length() {
        return lines.size();
    }

    /** The lines above this one, on the machine of the whole file. */
    public StepFile above(int line) {
        return new StepFile(
                this, lines.stream().filter(written -> written.line() < line).toList());
    }

    /** @throws NotApplicable if the file's profile line asks for an option that the design does not support */
    public LiveRun boot(Design design, Compare compare) throws NotApplicable {
        List<String> unsupported = settings.optionsThatDifferIn(bounds(design).profile());
        if (!unsupported.isEmpty()) {
            throw new NotApplicable("the design does not support " + String.join(" ", unsupported));
        }
        return LiveRun.boot(bounds(design), design, compare);
    }

    /**
     * Takes the file's steps in a run that has just begun. Stops early if the design differs from the specification, or
     * if a step does not give its expected result.
     *
     * @throws BadLine if a step is not possible, and the file does not expect that rejection
     */
    public LineResults runIn(LiveRun run) {
        StepFileExecution execution = new StepFileExecution(name, settings.release(), run);
        for (WrittenLine line : lines) {
            if (execution.isOver()) {
                break;
            }
            if (line instanceof WrittenStep step) {
                execution.take(step, candidatesOf(step));
            } else {
                execution.finish();
            }
            execution.results().lineEnded(line.line(), run.ops().size());
        }
        return execution.results();
    }

    private StepCandidates candidatesOf(WrittenStep step) {
        StepCandidates candidates = candidatesByStep.get(step);
        if (candidates == null) {
            throw new IllegalStateException("the constructor has found no candidates for " + step);
        }
        return candidates;
    }
}
