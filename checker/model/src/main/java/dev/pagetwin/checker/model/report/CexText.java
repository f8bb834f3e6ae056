package dev.pagetwin.checker.model.report;

import dev.pagetwin.checker.model.twin.CrashPlace;
import dev.pagetwin.checker.common.report.Colours;
import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.common.text.Wrap;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.twin.Difference;
import dev.pagetwin.checker.model.twin.Divergence;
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
    private static final int DIFFERENCES_SHOWN = 6;

    private final Counterexample cex;
    private final Colours paint;
    private final List<String> lines = new ArrayList<>();

    private CexText(Counterexample cex, Colours paint) {
        this.cex = cex;
        this.paint = paint;
    }

    /** The whole of a counterexample: its description, the failure, the steps, the state changes and the machine. */
    public static List<String> lines(Counterexample cex, RecordedRun recording, Colours paint) {
        CexText text = new CexText(cex, paint);
        Wrap.words("", FailureSentence.of(cex)).forEach(line -> text.lines.add(paint.bad(line)));
        // The title and the description of a new file only repeat its steps.
        if (!cex.isUntitled()) {
            text.heading(cex.title());
            cex.description().forEach(line -> text.lines.addAll(Wrap.words("  ", line)));
        }
        text.lines.add("");
        text.failure(recording);
        text.replayed(recording.divergence());
        if (!cex.why().isEmpty()) {
            text.lines.addAll(Wrap.words("why: ", cex.why()));
        }
        text.heading("State changes by step");
        text.lines.addAll(Lanes.lines(recording));
        rationales(cex).forEach((rule, explanation) -> {
            text.heading("The rule " + rule);
            explanation.forEach(line -> text.lines.addAll(Wrap.words("  ", line)));
        });
        text.lines.add("");
        about(cex).forEach(text::field);
        return text.lines;
    }

    /** The steps of a failure, and what is wrong after the last. They follow its {@link FailureSentence}. */
    public static List<String> steps(Counterexample cex, RecordedRun recording) {
        CexText text = new CexText(cex, Colours.PLAIN);
        text.failure(recording);
        return text.lines;
    }

    private void failure(RecordedRun recording) {
        Divergence divergence = cex.divergence();
        lines.addAll(StepsText.lines(cex, recording));
        lines.add("");
        String step = "step " + divergence.step();
        Map<String, String> sentences = sentences(cex);
        List<String> broken = divergence.broken();
        if (!broken.isEmpty()) {
            String sentence = sentences.get(broken.get(0));
            lines.addAll(hanging(step + " breaks " + broken.get(0) + (sentence == null ? "" : ": " + sentence)));
        }
        if (broken.size() > 1) {
            lines.addAll(hanging("it also breaks " + String.join(", ", broken.subList(1, broken.size()))));
        }
        // The step's own line has a wrong result, and the first sentence an exception.
        boolean hasThrown = CrashPlace.text(divergence) != null;
        List<Difference> differences = divergence.differences().stream()
                .skip(hasThrown ? 1 : 0)
                .filter(difference -> !difference.isResult())
                .toList();
        differences.stream()
                .limit(DIFFERENCES_SHOWN)
                .map(Difference::brief)
                .forEach(d -> lines.addAll(hanging(describe(d))));
        if (differences.size() > DIFFERENCES_SHOWN) {
            lines.add("... " + Phrases.count(differences.size() - DIFFERENCES_SHOWN, "more difference"));
        }
    }

    private static String describe(Difference difference) {

        return difference.path() + ": "
                + (difference.isContext()
                        ? difference.impl()
                        : "found " + difference.impl() + ", expected " + difference.spec());
    }

    private static List<String> hanging(String text) {
        List<String> wrapped = new ArrayList<>(Wrap.words("  ", text));
        wrapped.set(0, wrapped.get(0).strip());
        return wrapped;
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

    /** What each property says that a counterexample breaks, by its name. */
    public static Map<String, String> sentences(Counterexample cex) {
        Map<String, String> sentences = new LinkedHashMap<>();
        Invariants.ALL.forEach(invariant -> sentences.put(invariant.name(), invariant.sentence()));
        Monitors.ALL.forEach(monitor -> sentences.put(monitor.name(), monitor.sentence()));
        sentences.keySet().retainAll(cex.divergence().broken());
        return sentences;
    }

    /** The harm and the source of each hardware rule that a counterexample breaks, by the rule's name. */
    public static Map<String, List<String>> rationales(Counterexample cex) {
        Map<String, List<String>> rationales = new LinkedHashMap<>();
        cex.divergence().broken().forEach(name -> rationales.put(name, HardwareRules.explain(name)));
        rationales.values().removeIf(List::isEmpty);
        return rationales;
    }

    private void replayed(@Nullable Divergence found) {
        Divergence divergence = cex.divergence();
        if (found == null || found.step() != divergence.step() || found.failure() != divergence.failure()) {
            String now = found == null ? "the implementation matches the specification" : "it " + found.summary();
            Wrap.words("", "On replay, " + now + ".").forEach(line -> lines.add(paint.bad(line)));
        }
    }

    private void heading(String text) {
        lines.add("");
        Wrap.words("", text).forEach(line -> lines.add(paint.strong(line)));
    }

    private void field(String name, String value) {
        lines.addAll(Wrap.words(pad(name, 10), value));
    }

    static String pad(String text, int width) {
        return text + " ".repeat(Math.max(0, width - text.length()));
    }
}
