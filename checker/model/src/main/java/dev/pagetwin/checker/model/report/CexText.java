package dev.pagetwin.checker.model.report;

import dev.pagetwin.checker.common.report.Colours;
import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.common.text.Wrap;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.twin.Difference;
import dev.pagetwin.checker.model.twin.Divergence;
import dev.pagetwin.checker.model.twin.FailureClass;
import dev.pagetwin.checker.model.twin.Thrown;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Profile;
import dev.pagetwin.spec.id.Cpu;
import dev.pagetwin.spec.invariant.Invariants;
import dev.pagetwin.spec.monitor.HardwareRules;
import dev.pagetwin.spec.monitor.Monitors;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Formats a counterexample as text, at most {@value Wrap#WIDTH} characters wide. */
public final class CexText {
    /** A report lists this many differences, and counts the others. */
    static final int DIFFERENCES_SHOWN = 12;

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
        if (!cex.isUntitled()) {
            Wrap.words("", cex.title()).forEach(line -> text.lines.add(paint.strong(line)));
            text.lines.add("");
        }
        text.body(recording);
        text.verdict();
        text.hardwareRules();
        text.ending(recording.divergence());
        return text.lines;
    }

    /** The report of a new failure, to follow its {@link Divergence#summary}, which it does not repeat. */
    public static List<String> belowHeadline(Counterexample cex, RecordedRun recording) {
        CexText text = new CexText(cex, Colours.PLAIN);
        text.body(recording);
        text.otherDifferences();
        text.brokenProperties();
        text.hardwareRules();
        text.ending(recording.divergence());
        return text.lines;
    }

    /** The short form of {@link #belowHeadline}, for one of many replayed files. */
    public static List<String> stepsBelowHeadline(Counterexample cex, RecordedRun recording) {
        CexText text = new CexText(cex, Colours.PLAIN);
        text.lines.addAll(StepsText.lines(cex, recording));
        text.otherDifferences();
        text.hardwareRules();
        return text.lines;
    }

    private void body(RecordedRun recording) {
        cex.description().forEach(line -> lines.addAll(Wrap.words("  ", line)));
        lines.add("");
        about(cex).forEach(this::field);
        heading("Steps");
        lines.addAll(StepsText.lines(cex, recording));
        heading("State changes by step");
        lines.addAll(Lanes.lines(recording));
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
        String cpu = profile.cpu().equals(Cpu.DEFAULT)
                ? ""
                : ", the CPU is " + profile.cpu().text();
        return save + ", freed slots " + freed + ", " + device + scrubbed + cpu;
    }

    private void verdict() {
        Divergence divergence = cex.divergence();
        lines.add("");
        String atStep = divergence.failure() == FailureClass.INVARIANT ? " an invariant at step " : " at step ";
        String breaks = divergence.broken().isEmpty() ? "" : ", and breaks " + String.join(", ", divergence.broken());
        Wrap.words("", "It " + divergence.failure().verdict() + atStep + divergence.step() + breaks)
                .forEach(line -> lines.add(paint.bad(line)));
        differences(divergence.differences());
        String where = Thrown.where(divergence);
        if (where != null) {
            lines.addAll(Wrap.words("  ", where));
        }
    }

    /** Prints the differences after the first, which is in the headline. */
    private void otherDifferences() {
        List<Difference> differences = cex.divergence().differences();
        if (differences.size() > 1) {
            heading("Other differences");
            differences(differences.subList(1, differences.size()));
        }
    }

    /** Explains the broken properties, if no differing value does. */
    private void brokenProperties() {
        if (!cex.divergence().differences().isEmpty()) {
            return;
        }
        Map<String, String> sentences = sentences(cex);
        if (!sentences.isEmpty()) {
            heading("What should hold");
            sentences.values().forEach(sentence -> lines.addAll(Wrap.words("  ", sentence)));
        }
    }

    /** What each property says that a counterexample breaks, by its name. */
    public static Map<String, String> sentences(Counterexample cex) {
        Map<String, String> sentences = new LinkedHashMap<>();
        Invariants.ALL.forEach(invariant -> sentences.put(invariant.name(), invariant.sentence()));
        Monitors.ALL.forEach(monitor -> sentences.put(monitor.name(), monitor.sentence()));
        sentences.keySet().retainAll(cex.divergence().broken());
        return sentences;
    }

    private void hardwareRules() {
        rationales(cex).forEach((rule, explanation) -> {
            heading("The rule " + rule);
            explanation.forEach(line -> lines.addAll(Wrap.words("  ", line)));
        });
    }

    /** The harm and the source of each hardware rule that a counterexample breaks, by the rule's name. */
    public static Map<String, List<String>> rationales(Counterexample cex) {
        Map<String, List<String>> rationales = new LinkedHashMap<>();
        cex.divergence().broken().forEach(name -> rationales.put(name, HardwareRules.explain(name)));
        rationales.values().removeIf(List::isEmpty);
        return rationales;
    }

    private void differences(List<Difference> differences) {
        differences.stream()
                .limit(DIFFERENCES_SHOWN)
                .map(Difference::brief)
                .forEach(d ->
                        lines.addAll(Wrap.words("  ", d.path() + ":  spec " + d.spec() + "  |  impl " + d.impl())));
        if (differences.size() > DIFFERENCES_SHOWN) {
            lines.add("  ... " + Phrases.count(differences.size() - DIFFERENCES_SHOWN, "more difference"));
        }
    }

    private void ending(@Nullable Divergence found) {
        Divergence divergence = cex.divergence();
        if (found == null || found.step() != divergence.step() || found.failure() != divergence.failure()) {
            String now = found == null ? "the implementation matches the specification" : "it " + found.summary();
            Wrap.words("  ", "On replay, " + now + ".").forEach(line -> lines.add(paint.bad(line)));
        }
        Counterexample.End end = cex.end();
        // A drafted description ends with the effect.
        if (end != null && !(end.steps().isEmpty() && cex.isUntitled())) {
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
            lines.addAll(StepsText.plain(end.steps(), cause));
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

    static String pad(String text, int width) {
        return text + " ".repeat(Math.max(0, width - text.length()));
    }
}
