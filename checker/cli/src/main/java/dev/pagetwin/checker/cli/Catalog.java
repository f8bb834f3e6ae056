package dev.pagetwin.checker.cli;

import dev.pagetwin.checker.cli.options.Command;
import dev.pagetwin.checker.common.text.Wrap;
import dev.pagetwin.spec.KernelCheck;
import dev.pagetwin.spec.invariant.Invariants;
import dev.pagetwin.spec.invariant.Liveness;
import dev.pagetwin.spec.monitor.HardwareRules;
import dev.pagetwin.spec.monitor.Monitors;
import dev.pagetwin.spec.monitor.Rationale;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;

/**
 * A list that {@code pagetwin list} or {@code pagetwin linux list} prints.
 *
 * @param json the form for {@code --json}: for each item, a record whose components become the keys
 */
public record Catalog(List<String> lines, List<? extends Object> json) {
    /**
     * A rule that pagetwin checks, in the model or on real kernels.
     *
     * @param kind "invariant" (checked after a step), "monitor" (checked during a step) or "progress" (liveness)
     */
    public record Property(String name, String kind, String sentence, KernelCheck onKernels) {
        public static List<Property> all() {
            List<Property> properties = new ArrayList<>();
            Invariants.ALL.forEach(invariant -> properties.add(
                    new Property(invariant.name(), "invariant", invariant.sentence(), invariant.onKernels())));
            Monitors.DECLARED.forEach(monitor ->
                    properties.add(new Property(monitor.name(), "monitor", monitor.sentence(), monitor.onKernels())));
            for (Liveness progress : Liveness.values()) {
                properties.add(
                        new Property(progress.property(), "progress", progress.sentence(), progress.onKernels()));
            }
            return properties;
        }

        public List<String> lines() {
            List<String> lines = new ArrayList<>(List.of(name + " (" + kind + ")", sentence));
            Rationale rationale = HardwareRules.rationale(name);
            if (rationale != null) {
                lines.addAll(rationale.lines());
                // Unless both the harm and the source are known, a violation is only reported for a human to review.
                if (!rationale.justifiesFailure()) {
                    lines.add("asks for review, and fails nothing");
                }
            }
            return lines;
        }

        public Record json() {
            Rationale rationale = HardwareRules.rationale(name);
            return new PropertyJson(
                    name,
                    kind,
                    sentence,
                    rationale == null ? "" : rationale.generalHarm(),
                    rationale == null ? "" : rationale.source());
        }
    }

    public void print(Command command, boolean asJson) {
        if (asJson) {
            command.printJson(json);
        } else {
            command.print(lines);
        }
    }

    /** @param text gives an item's heading, followed by its paragraphs, which are then wrapped and indented */
    public static <T> Catalog ofItems(List<T> items, Function<T, List<String>> text, Function<T, Record> json) {
        List<String> lines = new ArrayList<>();
        for (T item : items) {
            List<String> parts = text.apply(item);
            lines.add(parts.get(0));
            parts.stream().skip(1).forEach(part -> lines.addAll(Wrap.words("  ", part)));
        }
        return new Catalog(lines, items.stream().map(json).toList());
    }

    /** The harm and the source are those of a hardware rule, and are empty for other properties. */
    private record PropertyJson(String name, String kind, String sentence, String harm, String source) {}
}
