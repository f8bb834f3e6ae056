package dev.pagetwin.checker.model.report;

import com.google.gson.annotations.SerializedName;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.cex.OpText;
import dev.pagetwin.checker.model.twin.Difference;
import dev.pagetwin.checker.model.twin.Divergence;
import dev.pagetwin.checker.model.twin.text.ValueText;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * A counterexample (a stored failing run) as JSON. The components of this record and of its nested records become the
 * JSON keys. They mirror the fields of a {@code .cex} file; see {@link Counterexample}.
 *
 * @param design the implementation that has failed
 * @param bug the id of the bug that was deliberately planted in that implementation, or null
 * @param preset the name of the machine's configuration
 * @param compare how strictly the implementation was compared with the specification
 * @param verdict the kind of failure, such as {@code diverges}
 * @param minimal the number of steps, and what is known about shorter failing runs
 * @param source the search that found the failure
 * @param divergence the failure at the last step
 * @param harm the effect that a program would see, or null if none is known
 * @param why the root cause in one sentence, or empty
 */
public record CexJson(
        String id,
        String title,
        String design,
        @Nullable String bug,
        String preset,
        String compare,
        String verdict,
        String minimal,
        String source,
        List<String> description,
        List<StepJson> steps,
        DivergenceJson divergence,
        @Nullable HarmJson harm,
        String why) {
    public static CexJson of(Counterexample cex) {
        Counterexample.Impact impact = cex.impact();
        return new CexJson(
                cex.id(),
                cex.title(),
                cex.design(),
                cex.bug(),
                cex.preset(),
                ValueText.text(cex.compare()),
                cex.divergence().failure().verdict(),
                cex.minimal().text(),
                cex.source(),
                cex.description(),
                cex.steps().stream().map(StepJson::of).toList(),
                DivergenceJson.of(cex.divergence()),
                impact == null ? null : HarmJson.of(cex, impact),
                cex.why());
    }

    /**
     * The effect of the failure that a program would see, such as a lost tag.
     *
     * @param step the number of the step after which the effect shows
     * @param property the rule that the effect breaks
     * @param words a description of the effect
     * @param steps any further steps, after the failing step, that are needed to show the effect
     */
    record HarmJson(int step, String property, String words, List<StepJson> steps) {
        static HarmJson of(Counterexample cex, Counterexample.Impact impact) {
            return new HarmJson(
                    cex.allSteps().size(),
                    impact.harm().property(),
                    impact.harm().words(),
                    impact.steps().stream().map(StepJson::of).toList());
        }
    }

    record StepJson(String op, String result) {
        static StepJson of(Counterexample.Step step) {
            return new StepJson(OpText.of(step.op()), step.result().text());
        }
    }

    /** A field of the state, given by its path, with its values in the specification and in the implementation. */
    record DifferenceJson(String path, String spec, String impl) {
        static DifferenceJson of(Difference difference) {
            return new DifferenceJson(difference.path(), difference.spec(), difference.impl());
        }
    }

    /** The failure: its kind, its step, the properties that it breaks, and the fields that differ. */
    record DivergenceJson(
            @SerializedName("class") String failure, int step, List<String> breaks, List<DifferenceJson> differences) {
        static DivergenceJson of(Divergence divergence) {
            return new DivergenceJson(
                    ValueText.text(divergence.failure()),
                    divergence.step(),
                    divergence.broken(),
                    divergence.differences().stream().map(DifferenceJson::of).toList());
        }
    }
}
