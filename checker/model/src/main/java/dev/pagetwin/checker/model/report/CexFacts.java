package dev.pagetwin.checker.model.report;

import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.twin.Difference;
import dev.pagetwin.checker.model.twin.Divergence;
import dev.pagetwin.checker.model.twin.StatePath;
import dev.pagetwin.checker.model.twin.text.RunLengths;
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
import java.util.Optional;

/** What the text report and the HTML page of a counterexample have in common. */
public final class CexFacts {
    private CexFacts() {}

    /** Leaves out what the report shows elsewhere: a result beside its step, and an exception with a known line. */
    public static List<Difference> differencesToList(Divergence divergence, RecordedRun recording) {
        // If the step has thrown, the exception is the first difference.
        boolean hasKnownThrowSite = divergence.throwSite() != null;
        String shownResult = recording.step(divergence.step()).foundText();
        return readable(divergence).stream()
                .skip(hasKnownThrowSite ? 1 : 0)
                .filter(difference ->
                        !difference.isResult() || !difference.impl().equals(shownResult))
                .toList();
    }

    /** Empty if the replay has failed as the file says. */
    public static String replayWarning(Divergence recorded, RecordedRun recording) {
        if (recording.failsAs(recorded)) {
            return "";
        }
        Divergence replayed = recording.divergence();
        String outcome = replayed == null ? "the implementation matches the specification" : "it " + replayed.summary();
        return "On replay, " + outcome + ".";
    }

    /** Says where the expected values come from, if the run goes on past its failure. */
    public static Optional<String> noteOnLaterSteps(RecordedRun recording) {
        Divergence failure = recording.divergence();
        if (failure == null || recording.lastStep() <= failure.step()) {
            return Optional.empty();
        }
        return Optional.of("After step " + failure.step()
                + ", \"expected\" is what the specification would do from the design's state.");
    }

    /**
     * The differences as reports word them. A counterexample file runs the tags of a page together, and files a slot's
     * saved tags under the slot, as {@code slot s0 / content / tags} and {@code tagState}.
     */
    static List<Difference> readable(Divergence divergence) {
        List<Difference> readable = new ArrayList<>();
        for (Difference recorded : divergence.differences()) {
            Difference difference = withReadableValues(recorded.brief());
            boolean isOfContent =
                    difference.place().isInSlot() && difference.path().contains(" / content / ");
            if (!isOfContent) {
                readable.add(difference);
            } else if (difference.place().endsAt("data")) {
                readable.add(reworded(
                        difference, "data of " + difference.place().first(), difference.spec(), difference.impl()));
            } else {
                addSavedTags(readable, difference);
            }
        }
        return readable;
    }

    /** A difference in whether tags are saved follows that in the tags, if there is one, and is merged with it. */
    private static void addSavedTags(List<Difference> readable, Difference difference) {
        String path = "saved tags of " + difference.place().first();
        if (difference.place().endsAt("tags")) {
            readable.add(reworded(difference, path, difference.spec(), difference.impl()));
            return;
        }
        boolean hasValues = !readable.isEmpty() && readable.getLast().path().equals(path);
        Difference values = hasValues ? readable.removeLast() : reworded(difference, path, "all 0", "all 0");
        boolean isMissing = difference.spec().equals("tagged");
        readable.add(reworded(values, path, isMissing ? values.spec() : "none", isMissing ? "none" : values.impl()));
    }

    private static Difference withReadableValues(Difference difference) {
        String spec = readableValue(difference.place(), difference.spec());
        String impl = readableValue(difference.place(), difference.impl());
        return new Difference(difference.place(), spec, impl, difference.discrepancy());
    }

    private static String readableValue(StatePath place, String value) {
        if (place.isLeak()) {
            return ImplMessages.ofLeak(value);
        }
        if (place.endsAt("representation")) {
            return ImplMessages.withSymbols(value);
        }
        if (place.endsAt("tags") && value.matches("[0-9a-f]+")) {
            return RunLengths.ofTags(value);
        }
        return place.endsAt("data") ? dataInHex(value) : value;
    }

    /** A difference has data in decimal, but steps and their results have it in hexadecimal. */
    static String dataInHex(String decimal) {
        return decimal.matches("[0-9]{1,9}") ? Integer.toHexString(Integer.parseInt(decimal)) : decimal;
    }

    private static Difference reworded(Difference difference, String path, String spec, String impl) {
        return new Difference(difference.place().printedAs(path), spec, impl, difference.discrepancy());
    }

    /** The sentence that states each broken property, except a design's own. */
    public static Map<String, String> statementsOfBrokenProperties(Counterexample cex) {
        Map<String, String> sentences = new LinkedHashMap<>();
        Invariants.ALL.forEach(invariant -> sentences.put(invariant.name(), invariant.sentence()));
        Monitors.ALL.forEach(monitor -> sentences.put(monitor.name(), monitor.sentence()));
        sentences.keySet().retainAll(cex.divergence().broken());
        return sentences;
    }

    public static Map<String, List<String>> explanationsOfBrokenRules(Counterexample cex) {
        Map<String, List<String>> explanations = new LinkedHashMap<>();
        cex.divergence().broken().forEach(name -> explanations.put(name, HardwareRules.explain(name)));
        // A property that is not a hardware rule has no explanation.
        explanations.values().removeIf(List::isEmpty);
        return explanations;
    }

    public static Map<String, String> footerFields(Counterexample cex) {
        String bug = cex.bug();
        Map<String, String> fields = new LinkedHashMap<>();
        fields.put("design", cex.design() + (bug == null ? "" : ", with the bug " + bug));
        fields.putAll(machineFields(cex.preset(), cex.bounds()));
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

    public static Map<String, String> machineFields(String preset, Bounds bounds) {
        Map<String, String> fields = new LinkedHashMap<>();
        String devices = bounds.devices() == 1 ? "" : " in " + bounds.devices() + " swap devices";
        String contpte = bounds.cont() == 0 ? "" : ", contpte blocks of " + bounds.cont() + " PTEs";
        String sizes = String.join(
                ", ",
                Phrases.count(bounds.mms(), "address space") + " of " + Phrases.count(bounds.vas(), "page"),
                Phrases.count(bounds.pages(), "page frame"),
                Phrases.count(bounds.slots(), "swap slot") + devices,
                Phrases.count(bounds.granules(), "granule") + " per page",
                Phrases.count(bounds.tags(), "tag value"),
                Phrases.count(bounds.data(), "data value"));
        fields.put("machine", sizes + describeSharedFile(bounds) + contpte + " (preset " + preset + ")");
        fields.put("settings", describeProfile(bounds.profile()));
        return fields;
    }

    private static String describeSharedFile(Bounds bounds) {
        return bounds.offsets() == 0 ? "" : ", a shared file of " + Phrases.count(bounds.offsets(), "page");
    }

    private static String describeProfile(Profile profile) {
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
}
