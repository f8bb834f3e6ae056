package dev.pagetwin.checker.cli;

import dev.pagetwin.checker.cli.options.Command;
import dev.pagetwin.checker.cli.site.OpHelp;
import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.result.Output;
import dev.pagetwin.checker.common.text.Wrap;
import dev.pagetwin.checker.model.bug.SeededBug;
import dev.pagetwin.checker.model.bug.SeededBugs;
import dev.pagetwin.checker.model.cex.CexPrinter;
import dev.pagetwin.checker.model.design.Designs;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.text.ValueText;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.KernelCheck;
import dev.pagetwin.spec.Profile;
import dev.pagetwin.spec.invariant.Invariants;
import dev.pagetwin.spec.invariant.Liveness;
import dev.pagetwin.spec.monitor.HardwareRules;
import dev.pagetwin.spec.monitor.Monitors;
import dev.pagetwin.spec.monitor.Rationale;
import dev.pagetwin.spec.op.catalog.OpKind;
import dev.pagetwin.spec.op.catalog.Ops;
import dev.pagetwin.spec.preset.Preset;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;

/**
 * One of the lists that {@code pagetwin list} prints: designs, presets, seeded bugs, invariants or operations. A design
 * is an implementation that can be tested, a preset is a named size of the model, and a seeded bug is a deliberate
 * mistake that the checker must catch. Each factory method builds both forms of its list, and {@link #print} chooses
 * between them.
 *
 * @param lines the text form: for each item, a heading and indented paragraphs
 * @param json the form for {@code --json}: for each item, a record whose components become the keys
 */
public record Catalog(List<String> lines, List<? extends Object> json) {
    /**
     * A property that the checker verifies.
     *
     * @param kind "invariant" (checked after a step), "monitor" (checked during a step) or "progress" (liveness)
     * @param sentence what the property demands
     * @param onKernels whether and how real kernels are checked for it too
     */
    public record Property(String name, String kind, String sentence, KernelCheck onKernels) {
        /** Returns every property that is checked in the model. */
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

        /**
         * The property as a heading and paragraphs. A property that stands for a hardware rule has a rationale, which
         * says what harm a violation does and where the rule comes from. Other properties have none.
         */
        public List<String> lines() {
            List<String> lines = new ArrayList<>(List.of(name + " (" + kind + ")", sentence));
            Rationale rationale = HardwareRules.rationale(name);
            if (rationale != null) {
                lines.addAll(rationale.lines());
                // A violation of such a rule is only reported for a human to review. It does not fail the run.
                if (!rationale.justifiesFailure()) {
                    lines.add("asks for review, and fails nothing");
                }
            }
            return lines;
        }

        /** The property for {@code --json}. */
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

    /** Prints this list as a command's result. */
    public void print(Command command, boolean asJson) {
        if (asJson) {
            command.printJson(json);
        } else {
            command.print(lines);
        }
    }

    static Catalog designs() {
        return of(Designs.ALL, design -> List.of(design.name(), Designs.descriptionOf(design)), DesignJson::of);
    }

    static Catalog presets(List<Preset> presets) {
        return of(presets, Catalog::describePreset, PresetJson::of);
    }

    /**
     * Describes a preset: its name as the heading, then its purpose, its sizes and kernel settings, and its enabled and
     * disabled operations.
     */
    private static List<String> describePreset(Preset preset) {
        List<String> disabled = disabledOperations(preset);
        return List.of(
                preset.name(),
                preset.theme(),
                CexPrinter.formatBounds(preset.bounds()) + " "
                        + CexPrinter.formatProfile(preset.bounds().profile()),
                "enabled: " + String.join(", ", preset.operations()),
                "disabled: " + (disabled.isEmpty() ? "none" : String.join(", ", disabled)));
    }

    static Catalog bugs() {
        return of(SeededBugs.ALL, Catalog::describeBug, BugJson::of);
    }

    /**
     * Describes a seeded bug: its id as the heading, then the mistake, its impact, the property that it breaks, the
     * preset in which it shows, and its origin.
     */
    private static List<String> describeBug(SeededBug bug) {
        // shortest() is the length of the shortest counterexample, or 0 if the bug has none.
        String counterexample = bug.shortest() == 0 ? "no counterexample" : bug.shortest() + " steps";
        return List.of(
                bug.id(),
                bug.title(),
                "impact: " + bug.harm(),
                "breaks " + bug.property() + ", in " + bug.preset() + ", " + counterexample + "; " + bug.origin());
    }

    static Catalog invariants() {
        return of(Property.all(), Property::lines, Property::json);
    }

    /**
     * Lists the operations that have {@code word} in their name. The bounds are the sizes of the model, and determine
     * which values are shown for each argument.
     *
     * @throws BadInput if no operation has the word in its name
     */
    static Catalog ops(Bounds bounds, String word) {
        List<OpKind> kinds =
                Ops.KINDS.stream().filter(kind -> kind.name().contains(word)).toList();
        if (kinds.isEmpty()) {
            throw new BadInput("list ops: found '" + word + "', expected a part of an operation's name");
        }
        return of(kinds, kind -> OpHelp.lines(kind, bounds), kind -> OperationJson.of(kind, bounds));
    }

    /**
     * Builds a catalog of any items.
     *
     * @param text gives an item's heading, followed by its paragraphs, which are then wrapped and indented
     * @param json gives an item's record for {@code --json}
     */
    public static <T> Catalog of(List<T> items, Function<T, List<String>> text, Function<T, Record> json) {
        List<String> lines = new ArrayList<>();
        for (T item : items) {
            List<String> parts = text.apply(item);
            lines.add(parts.get(0));
            parts.stream().skip(1).forEach(part -> lines.addAll(Wrap.words("  ", part)));
        }
        return new Catalog(lines, items.stream().map(json).toList());
    }

    /**
     * The sizes of the model, by their JSON keys. {@code mms} counts processes, {@code vas} the virtual pages of a
     * process, {@code pages} page frames, {@code slots} swap slots, and {@code granules} the tagged units of a page.
     * {@code tags} and {@code data} count the different values of a memory tag and of a page's contents. The size of an
     * optional feature is left out if the feature is unused.
     */
    private static Map<String, Integer> boundsByName(Bounds bounds) {
        Map<String, Integer> numbers = new LinkedHashMap<>();
        numbers.put("mms", bounds.mms());
        numbers.put("vas", bounds.vas());
        numbers.put("pages", bounds.pages());
        numbers.put("slots", bounds.slots());
        numbers.put("granules", bounds.granules());
        numbers.put("tags", bounds.tags());
        numbers.put("data", bounds.data());
        // The number of swap devices.
        if (bounds.devices() > 1) {
            numbers.put("devices", bounds.devices());
        }
        // The number of pages in the shmem file.
        if (bounds.offsets() > 0) {
            numbers.put("offsets", bounds.offsets());
        }
        // The number of PTEs in a contiguous block (arm64's contiguous bit).
        if (bounds.cont() > 0) {
            numbers.put("cont", bounds.cont());
        }
        return numbers;
    }

    /**
     * The kernel settings of a preset, by their JSON keys: when tags are saved, whether freed swap slots pass through a
     * cache, the kind of swap device, and whether every zeroed page also gets zero tags (scrubbing).
     */
    private static Map<String, String> settingsByName(Profile profile) {
        Map<String, String> settings = new TreeMap<>();
        settings.put("save", ValueText.text(profile.save()));
        settings.put("slotcache", profile.slotCache() ? "on" : "off");
        settings.put("device", ValueText.text(profile.device()));
        settings.put("scrub", profile.scrub() ? "on" : "off");
        return settings;
    }

    /** The operations that the preset disables, sorted. {@code Preset} and the JSON output call them frozen. */
    private static List<String> disabledOperations(Preset preset) {
        return preset.frozen().stream().sorted().toList();
    }

    private record DesignJson(String name, String sentence) {
        static DesignJson of(Design design) {
            return new DesignJson(design.name(), Designs.descriptionOf(design));
        }
    }

    /**
     * A seeded bug in JSON.
     *
     * @param breaks the property that the bug violates
     * @param shortest the number of steps in its shortest counterexample, or 0 if it has none
     */
    private record BugJson(
            String id,
            String category,
            String sentence,
            String harm,
            String origin,
            String breaks,
            String preset,
            int shortest) {
        static BugJson of(SeededBug bug) {
            return new BugJson(
                    bug.id(),
                    bug.category(),
                    bug.title(),
                    bug.harm(),
                    bug.origin(),
                    bug.property(),
                    bug.preset(),
                    bug.shortest());
        }
    }

    private record PropertyJson(String name, String kind, String sentence, String harm, String source) {}

    /**
     * An operation in JSON.
     *
     * @param by who performs the operation
     * @param inAll the number of different combinations of its arguments, within the sizes of the model
     * @param arguments the number of values that each argument can have
     */
    private record OperationJson(String name, String meaning, String by, long inAll, Map<String, Integer> arguments) {
        static OperationJson of(OpKind kind, Bounds bounds) {
            Map<String, Integer> arguments = new LinkedHashMap<>();
            kind.args()
                    .forEach(arg -> arguments.put(arg.name(), arg.domain(bounds).size()));
            return new OperationJson(
                    kind.name(), OpHelp.meaning(kind), Output.lower(kind.actor()), kind.count(bounds), arguments);
        }
    }

    /**
     * A preset in JSON.
     *
     * @param frozen the operations that the preset disables
     */
    record PresetJson(
            String name, String theme, Map<String, Integer> bounds, Map<String, String> profile, List<String> frozen) {
        static PresetJson of(Preset preset) {
            return new PresetJson(
                    preset.name(),
                    preset.theme(),
                    boundsByName(preset.bounds()),
                    settingsByName(preset.bounds().profile()),
                    disabledOperations(preset));
        }
    }
}
