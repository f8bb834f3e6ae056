package dev.pagetwin.checker.model.report;

import dev.pagetwin.checker.common.report.Colours;
import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.common.text.Wrap;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.cex.OpText;
import dev.pagetwin.checker.model.twin.Difference;
import dev.pagetwin.checker.model.twin.Divergence;
import dev.pagetwin.checker.model.twin.FailureClass;
import dev.pagetwin.checker.model.twin.Thrown;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Profile;
import dev.pagetwin.spec.op.Ops;
import dev.pagetwin.spec.state.Id;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Formats a counterexample as text, at most {@value Wrap#WIDTH} characters wide. */
public final class CexText {
    private final Counterexample cex;
    private final Colours paint;
    private final List<String> lines = new ArrayList<>();

    private CexText(Counterexample cex, Colours paint) {
        this.cex = cex;
        this.paint = paint;
    }

    /**
     * Formats the description, configuration, steps, state changes and failure.
     *
     * @param recording the recorded replay
     */
    public static List<String> lines(Counterexample cex, RecordedRun recording, Colours paint) {
        CexText text = new CexText(cex, paint);
        text.description();
        text.header();
        text.heading("Steps");
        text.steps(cex.steps(), 0);
        text.legend();
        text.heading("State changes by step");
        text.lines.addAll(Lanes.lines(recording));
        text.disagreement(recording.divergence());
        return text.lines;
    }

    private void description() {
        Wrap.words("", cex.title()).forEach(line -> lines.add(paint.strong(line)));
        lines.add("");
        cex.description().forEach(line -> lines.addAll(Wrap.words("  ", line)));
        lines.add("");
    }

    private void header() {
        about(cex).forEach(this::field);
    }

    /** The test configuration as ordered fields. */
    public static Map<String, String> about(Counterexample cex) {
        String bug = cex.bug();
        Map<String, String> fields = new LinkedHashMap<>();
        fields.put("design", cex.design() + (bug == null ? "" : ", with the bug " + bug));
        fields.putAll(aboutMachine(cex.preset(), cex.bounds()));
        fields.put(
                "compared",
                switch (cex.compare()) {
                    case REFINEMENT -> "promises: results and properties";
                    case PROGRESS -> "promises: results, properties and progress";
                    case STATE -> "everything: results, states, properties, representation";
                    case RESULTS -> "return values only";
                });
        fields.put("length", cex.minimal().text());
        fields.put("source", cex.source());
        return fields;
    }

    /** The fields of {@link #about} that describe the size and the profile. */
    public static Map<String, String> aboutMachine(String preset, Bounds b) {
        Map<String, String> fields = new LinkedHashMap<>();
        fields.put(
                "machine",
                String.join(
                                ", ",
                                List.of(
                                        Phrases.count(b.mms(), "address space") + " of "
                                                + Phrases.count(b.vas(), "page"),
                                        Phrases.count(b.pages(), "page frame"),
                                        Phrases.count(b.slots(), "swap slot")
                                                + (b.devices() == 1 ? "" : " in " + b.devices() + " swap devices"),
                                        Phrases.count(b.granules(), "granule") + " per page",
                                        Phrases.count(b.tags(), "tag value"),
                                        Phrases.count(b.data(), "data value")))
                        + file(b)
                        + (b.cont() == 0 ? "" : ", contpte blocks of " + b.cont() + " PTEs") + " (preset "
                        + preset + ")");
        fields.put("profile", profile(b.profile()));
        return fields;
    }

    private static String file(Bounds b) {
        return b.offsets() == 0 ? "" : ", a shared file of " + Phrases.count(b.offsets(), "page");
    }

    private static String profile(Profile profile) {
        String save = switch (profile.save()) {
            case WRITEBACK -> "tags are saved at writeback";
            case UNMAP -> "tags are saved at unmap, per PTE";
        };
        String device = switch (profile.device()) {
            case SYNC -> "the swap device is synchronous";
            case ASYNC -> "the swap device is asynchronous";
        };
        String freed = profile.slotCache() ? "wait in the swap slot cache" : "are free at once";
        String scrubbed = profile.scrub() ? ", every zeroed page has zero tags" : "";
        return save + ", freed slots " + freed + ", " + device + scrubbed;
    }

    /** Prints steps in columns, numbered from {@code before + 1}. */
    private void steps(List<Counterexample.Step> steps, int before) {
        int names = steps.stream().mapToInt(s -> name(s).length()).max().orElse(0);
        int args =
                steps.stream().mapToInt(s -> OpText.args(s.op()).length()).max().orElse(0);
        int digits = String.valueOf(before + steps.size()).length();
        int number = before;
        for (Counterexample.Step step : steps) {
            number++;
            String prefix = "  " + " ".repeat(digits - String.valueOf(number).length()) + number + "  ";
            String call = pad(name(step), names) + "  " + pad(OpText.args(step.op()), args);
            String answer =
                    "  = " + step.result().text() + (number == cex.steps().size() ? otherAnswer() : "");
            lines.addAll(Wrap.pieces(prefix, List.of(call + answer), " "));
        }
    }

    /** Explains the ids used in the steps. */
    private void legend() {
        String steps = cex.ops().stream().map(OpText::args).collect(Collectors.joining(" ", "", " "));
        Bounds b = cex.bounds();
        List<String> names = new ArrayList<>();
        name(names, steps, b.mmIds(), "a process", "processes");
        name(names, steps, b.vaIds(), "a virtual page", "virtual pages");
        name(names, steps, b.pfns(), "a page frame", "page frames");
        name(names, steps, b.slotIds(), "a swap slot", "swap slots");
        name(names, steps, b.offsetIds(), "a page of the shared file", "pages of the shared file");
        lines.addAll(Wrap.words("  ", String.join("; ", names)));
    }

    private static void name(
            List<String> names, String steps, List<? extends Id> ids, String singular, String several) {
        List<String> used = ids.stream()
                .map(Id::symbol)
                .filter(id -> steps.contains("=" + id + " "))
                .toList();
        if (!used.isEmpty()) {
            names.add(String.join(", ", used) + " " + (used.size() == 1 ? singular : several));
        }
    }

    /** The implementation's result of the last step, if it differs. */
    private String otherAnswer() {
        String impl = cex.divergence().implResult("");
        return impl.isEmpty() ? "" : "   (impl " + impl + ")";
    }

    private static String name(Counterexample.Step step) {
        return Ops.kindOf(step.op()).name();
    }

    private void disagreement(@Nullable Divergence found) {
        Divergence divergence = cex.divergence();
        lines.add("");
        String atStep = divergence.failure() == FailureClass.INVARIANT ? " an invariant at step " : " at step ";
        String breaks = divergence.broken().isEmpty() ? "" : ", and breaks " + String.join(", ", divergence.broken());
        Wrap.words("", "It " + divergence.failure().verdict() + atStep + divergence.step() + breaks)
                .forEach(line -> lines.add(paint.bad(line)));
        for (Difference difference : divergence.differences()) {
            Difference d = difference.brief();
            lines.addAll(Wrap.words("  ", d.path() + ":  spec " + d.spec() + "  |  impl " + d.impl()));
        }
        String where = Thrown.where(divergence);
        if (where != null) {
            lines.addAll(Wrap.words("  ", where));
        }
        if (found == null || found.step() != divergence.step() || found.failure() != divergence.failure()) {
            String now = found == null ? "the implementation matches the specification" : "it " + found.summary();
            Wrap.words("  ", "On replay, " + now + ".").forEach(line -> lines.add(paint.bad(line)));
        }
        Counterexample.End end = cex.end();
        if (end != null) {
            harm(end);
        }
        if (!cex.why().isEmpty()) {
            lines.add("");
            lines.addAll(Wrap.words("why  ", cex.why()));
        }
    }

    /** Prints the steps after the divergence and their user-visible effect. */
    private void harm(Counterexample.End end) {
        int cause = cex.steps().size();
        String where = "";
        if (!end.steps().isEmpty()) {
            heading("User-visible effect");
            steps(end.steps(), cause);
            where = "Cause at step " + cause + ", effect at step "
                    + (cause + end.steps().size()) + ": ";
        }
        lines.add("");
        Wrap.words("", where + end.harm().words()).forEach(line -> lines.add(paint.bad(line)));
    }

    private void heading(String text) {
        lines.add("");
        lines.add(paint.strong(text));
    }

    private void field(String name, String value) {
        lines.addAll(Wrap.words(pad(name, 10), value));
    }

    private static String pad(String text, int width) {
        return text + " ".repeat(Math.max(0, width - text.length()));
    }
}
