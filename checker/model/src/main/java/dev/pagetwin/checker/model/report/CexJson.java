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
 * A {@link Counterexample} as JSON. The components of these records become the keys, and mirror a {@code .cex} file.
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

    /** The harm, which shows after {@code step}. {@code steps} are the further steps after the failing one. */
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

    record DifferenceJson(String path, String spec, String impl) {
        static DifferenceJson of(Difference difference) {
            return new DifferenceJson(difference.path(), difference.spec(), difference.impl());
        }
    }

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
