package dev.pagetwin.checker.model.cex;

import dev.pagetwin.checker.common.host.Digest;
import dev.pagetwin.checker.model.harm.Harm;
import dev.pagetwin.checker.model.harm.RiskReplay;
import dev.pagetwin.checker.model.harm.RunPastDivergence;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.Divergence;
import dev.pagetwin.checker.model.twin.Run;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Result;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.catalog.Ops;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The content of a {@code .cex} file. The constructor checks that every field fits the format, so printing and parsing
 * give the same record back. A program often notices the divergence only later: {@code impact} holds those steps.
 *
 * @param id the file name without its extension, in kebab case
 * @param bug the id of the seeded bug, or null if the unmodified design fails
 * @param preset the named configuration that the bounds came from; later searches take their operations from it
 * @param minimal the number of steps, and what is known about whether a shorter counterexample exists
 * @param source where the steps came from, such as "seed 1" or "hand-written steps"
 * @param description the description, by line; the first line must not be blank, and long lines are rewrapped
 * @param steps the steps up to the divergence, with the specification's results
 * @param divergence the failure at the last step; the constructor cleans and shortens its text to fit the file
 * @param impact what a program would notice, or null if that is not known
 * @param why the root cause in one sentence, or empty
 */
public record Counterexample(
        String id,
        String title,
        String design,
        @Nullable String bug,
        String preset,
        Bounds bounds,
        Compare compare,
        Minimal minimal,
        String source,
        List<String> description,
        List<Step> steps,
        Divergence divergence,
        @Nullable Impact impact,
        String why) {
    private static final int DIGEST_LENGTH = 8;
    private static final String ELLIPSIS = "...";

    /** An operation and the specification's result. */
    public record Step(Op op, Result result) {}

    /**
     * What a program would notice of the divergence.
     *
     * @param steps the steps after the divergence that lead to the harm; often none. Their results are what the
     *     specification gives when it continues from the implementation's wrong state.
     */
    public record Impact(List<Step> steps, Harm harm) {
        public Impact {
            steps = List.copyOf(steps);
        }

        /** The harm that the failing step does, or else that could follow from the wrong state. Null if unknown. */
        public static @Nullable Impact atFailingStep(Counterexample cex, Design design) {
            Impact immediate = afterFurtherSteps(cex, design, /* ops= */ List.of());
            if (immediate != null) {
                return immediate;
            }
            Harm risk = RiskReplay.findRisk(cex.bounds(), design, cex.compare(), cex.ops());
            return risk == null ? null : new Impact(List.of(), risk);
        }

        /** Runs the counterexample and then {@code ops}, until the first harm. Null if there is none. */
        public static @Nullable Impact afterFurtherSteps(Counterexample cex, Design design, List<Op> ops) {
            RunPastDivergence run = RunPastDivergence.replayUntilHarm(cex.bounds(), design, cex.compare(), cex.ops());
            if (run == null) {
                // The run was inconclusive.
                return null;
            }
            List<Step> taken = new ArrayList<>();
            for (Op op : ops) {
                boolean harmHasShown = run.harm() != null;
                if (harmHasShown) {
                    break;
                }
                Result result = run.step(op);
                if (result == null) {
                    // The run has become inconclusive.
                    break;
                }
                taken.add(new Step(op, result));
            }
            Harm harm = run.harm();
            return harm == null ? null : new Impact(taken, harm);
        }

        @Nullable
        Impact replay(Counterexample cex, Design design) {
            List<Op> ops = steps.stream().map(Step::op).toList();
            return ops.isEmpty() ? atFailingStep(cex, design) : afterFurtherSteps(cex, design, ops);
        }
    }

    /**
     * @throws IllegalArgumentException if a field does not fit the file format, or the divergence is not at the last
     *     step
     */
    public Counterexample {
        requireValid("id", id, CexTextRules.isName(id));
        requireValid("title", title, isFieldValue(title));
        requireValid("design", design, CexTextRules.isDesignName(design));
        if (bug != null) {
            // The file says "bug none" if no bug was planted in the implementation, so no bug may have that name.
            requireValid("bug", bug, CexTextRules.isName(bug) && !bug.equals("none"));
        }
        requireValid("preset", preset, CexTextRules.isPresetName(preset));
        requireValid("source", source, isFieldValue(source));
        requireValid("why", why, why.isEmpty() || isFieldValue(why));

        description = CexTextWrapper.rewrapDescription(List.copyOf(description));
        checkDescription(description);

        steps = List.copyOf(steps);
        checkSteps(bounds, steps, impact);

        divergence = DivergenceSanitiser.sanitise(divergence);
        checkDivergence(divergence, steps.size());
    }

    /** @throws IllegalArgumentException if the run did not diverge */
    public static Counterexample ofFailingRun(
            String id,
            String design,
            String preset,
            Bounds bounds,
            Compare compare,
            Run run,
            Minimal minimal,
            String source) {
        Divergence divergence = run.divergence();
        if (divergence == null) {
            throw new IllegalArgumentException("the run did not diverge");
        }
        List<String> description = List.of("Found by search.");
        return new Counterexample(
                id,
                generateTitle(DivergenceSanitiser.sanitise(divergence)),
                design,
                /* bug= */ null,
                preset,
                bounds,
                compare,
                minimal,
                source,
                description,
                stepsOf(run),
                divergence,
                /* impact= */ null,
                /* why= */ "");
    }

    public boolean isUntitled() {
        // A user may edit the title, and no other field says whether that has happened.
        return title.startsWith(divergence.failure().verdict() + " at step ");
    }

    public static List<Step> stepsOf(Run run) {
        List<Step> steps = new ArrayList<>();
        for (int i = 0; i < run.ops().size(); i++) {
            steps.add(new Step(run.ops().get(i), run.results().get(i)));
        }
        return steps;
    }

    public List<Op> ops() {
        return steps.stream().map(Step::op).toList();
    }

    public Counterexample withIdAndTitle(String newId, String newTitle) {
        return with(copy -> {
            copy.id = newId;
            copy.title = newTitle;
        });
    }

    /**
     * A copy with a generated id that ends in a digest of the machine and steps, such as {@code mte-unuse-3af631fe}.
     */
    public Counterexample withIdFromSteps() {
        return withIdAndTitle(generateId(), title);
    }

    /** All steps, including those after the divergence. */
    public List<Step> allSteps() {
        return impact == null
                ? steps
                : Stream.concat(steps.stream(), impact.steps().stream()).toList();
    }

    public List<Op> allOps() {
        return allSteps().stream().map(Step::op).toList();
    }

    public Counterexample withImpact(@Nullable Impact value) {
        return with(copy -> copy.impact = value);
    }

    public Counterexample withDescription(List<String> newDescription, String newWhy) {
        return with(copy -> {
            copy.description = newDescription;
            copy.why = newWhy;
        });
    }

    /** A copy for this seeded bug, or for the unmodified design if null. */
    public Counterexample withBug(@Nullable String value) {
        return with(copy -> copy.bug = value);
    }

    public Counterexample withMinimal(Minimal value) {
        return with(copy -> copy.minimal = value);
    }

    public Counterexample withSource(String value) {
        return with(copy -> copy.source = value);
    }

    /**
     * A file does not record which line has thrown, so take it from a replay that has failed as recorded.
     *
     * @param replayed the failure of the replay, or null if it has passed
     */
    public Counterexample withThrowSiteOf(@Nullable Divergence replayed) {
        // Divergences are equal if a file would record the same for them, whatever their lines.
        if (replayed == null || !DivergenceSanitiser.sanitise(replayed).equals(divergence)) {
            return this;
        }
        return with(copy -> copy.divergence = replayed);
    }

    /**
     * The copy has no {@link Impact}, since the old impact belongs to the old steps.
     *
     * @throws IllegalArgumentException if the run did not diverge
     */
    public Counterexample withRun(Run run, Minimal newMinimal) {
        Divergence found = run.divergence();
        if (found == null) {
            throw new IllegalArgumentException("the run did not diverge");
        }
        return with(copy -> {
            copy.minimal = newMinimal;
            copy.steps = stepsOf(run);
            copy.divergence = found;
            copy.impact = null;
        });
    }

    private Counterexample with(Consumer<Copy> change) {
        Copy copy = new Copy();
        change.accept(copy);
        return new Counterexample(
                copy.id,
                copy.title,
                design,
                copy.bug,
                preset,
                bounds,
                compare,
                copy.minimal,
                copy.source,
                copy.description,
                copy.steps,
                copy.divergence,
                copy.impact,
                copy.why);
    }

    private static String generateTitle(Divergence divergence) {
        String summary = divergence.summary();
        if (summary.length() <= CexLimits.MAX_VALUE_LENGTH) {
            return summary;
        }
        String start = summary.substring(0, CexLimits.MAX_VALUE_LENGTH - ELLIPSIS.length());
        return start.strip() + ELLIPSIS;
    }

    /** An id such as {@code mte-unuse-3af631fe}. The digest gives different runs different file names. */
    private String generateId() {
        String digest = Digest.of(
                design,
                CexPrinter.formatBounds(bounds),
                CexPrinter.formatProfile(bounds.profile()),
                compare.name(),
                ops().stream().map(OpText::of).collect(Collectors.joining("\n")));
        Op failingOp = steps.getLast().op();
        // The operation may take half of the id's length, and the design gets what is left.
        String operation = CexTextRules.toKebabCase(Ops.kindOf(failingOp).name(), CexLimits.MAX_NAME_LENGTH / 2);
        String suffix = "-" + operation + "-" + digest.substring(0, DIGEST_LENGTH);
        return CexTextRules.toKebabCase(design, CexLimits.MAX_NAME_LENGTH - suffix.length()) + suffix;
    }

    // ---- each component must survive being written to a file and parsed again

    private static boolean isFieldValue(String text) {
        return CexTextRules.isFreeText(text, CexLimits.MAX_VALUE_LENGTH);
    }

    private static void checkDescription(List<String> lines) {
        boolean startsWithText = !lines.isEmpty() && !lines.get(0).isBlank();
        requireValid("description", "", startsWithText);
        for (String line : lines) {
            requireValid("description", line, CexTextRules.isDescriptionLine(line, CexLimits.MAX_DESCRIPTION_LENGTH));
        }
    }

    private static void checkSteps(Bounds bounds, List<Step> steps, @Nullable Impact impact) {
        requireValid("steps", steps.size() + " steps", !steps.isEmpty() && steps.size() <= CexLimits.MAX_STEPS);
        requireValid("steps", steps.toString(), CexStepReader.canBeReadBack(bounds, steps));
        if (impact != null) {
            String harm = impact.harm().words();
            requireValid("harm", harm, CexTextRules.isFreeText(harm, CexLimits.MAX_DESCRIPTION_LENGTH));
            requireValid("steps", impact.steps().toString(), CexStepReader.canBeReadBack(bounds, impact.steps()));
        }
    }

    private static void checkDivergence(Divergence divergence, int lastStep) {
        requireValid("step", "step " + divergence.step(), divergence.step() == lastStep);
        String breaks = String.join(", ", divergence.broken());
        boolean fitsOnLine = breaks.length() <= CexLimits.MAX_VALUE_LENGTH;
        requireValid("breaks", breaks, fitsOnLine && areDistinctPropertyNames(divergence.broken()));
    }

    private static boolean areDistinctPropertyNames(List<String> names) {
        return names.stream().allMatch(CexTextRules::isPropertyName)
                && names.stream().distinct().count() == names.size();
    }

    private static void requireValid(String field, String value, boolean isValid) {
        if (!isValid) {
            throw new IllegalArgumentException("a counterexample's " + field + " cannot be '" + value + "'");
        }
    }

    private final class Copy {
        private String id = Counterexample.this.id;
        private String title = Counterexample.this.title;
        private @Nullable String bug = Counterexample.this.bug;
        private Minimal minimal = Counterexample.this.minimal;
        private String source = Counterexample.this.source;
        private List<String> description = Counterexample.this.description;
        private List<Step> steps = Counterexample.this.steps;
        private Divergence divergence = Counterexample.this.divergence;
        private @Nullable Impact impact = Counterexample.this.impact;
        private String why = Counterexample.this.why;
    }
}
