package dev.pagetwin.checker.cli;

import dev.pagetwin.checker.cli.site.OpHelp;
import dev.pagetwin.checker.common.host.Directories;
import dev.pagetwin.checker.common.host.SetupException;
import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.result.Output;
import dev.pagetwin.checker.common.text.Wrap;
import dev.pagetwin.checker.linux.guest.calls.CallRow;
import dev.pagetwin.checker.linux.guest.calls.CallTable;
import dev.pagetwin.checker.linux.guest.calls.Promise;
import dev.pagetwin.checker.linux.guest.setup.KernelCache;
import dev.pagetwin.checker.linux.guest.setup.KernelImage;
import dev.pagetwin.checker.linux.oracle.RuleRow;
import dev.pagetwin.checker.linux.series.kbuild.BuildCache;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.CallType;
import dev.pagetwin.checker.model.bug.SeededBug;
import dev.pagetwin.checker.model.bug.SeededBugs;
import dev.pagetwin.checker.model.cex.Printer;
import dev.pagetwin.checker.model.design.Designs;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.ValueText;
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
import java.util.stream.Stream;

/** A list that {@code pagetwin list} prints, as text and as JSON. */
record Catalog(List<String> lines, List<? extends Object> json) {
    /** {@code modelled} if the model's steps have what it needs. */
    private record Property(String name, String kind, String sentence, KernelCheck check, boolean modelled) {
        List<String> lines() {
            List<String> lines = new ArrayList<>(List.of(name + " (" + kind + ")", sentence));
            Rationale rationale = HardwareRules.rationale(name);
            if (rationale != null) {
                lines.addAll(rationale.lines());
                if (!rationale.justifiesFailure()) {
                    lines.add("asks for review, and fails nothing");
                }
            }
            lines.add("checked by " + String.join(", ", targets()) + "; " + onKernels()
                    + (modelled ? "" : "; for the model see list promises"));
            return lines;
        }

        List<String> targets() {
            return Stream.concat(
                            modelled ? Stream.of("--design", "--source") : Stream.<String>empty(),
                            kernelTargets().stream())
                    .toList();
        }

        private List<String> kernelTargets() {
            return switch (check.basis()) {
                case ANY_KERNEL -> List.of("--kernel", "--linux");
                case PAGES, SWAP_SLOTS, SAVED_TAGS, BUILT_KERNEL -> List.of("--linux");
                case NONE -> List.of();
            };
        }

        String onKernels() {
            return (kernelTargets().isEmpty() ? "not on kernels: " : "on kernels ") + check.text();
        }
    }

    public static Catalog designs() {
        return of(Designs.ALL, design -> List.of(design.name(), Designs.sentence(design)), DesignJson::of);
    }

    public static Catalog presets(List<Preset> presets) {
        return of(
                presets,
                preset -> List.of(
                        preset.name(),
                        preset.theme(),
                        Printer.bounds(preset.bounds()) + " "
                                + Printer.profile(preset.bounds().profile()),
                        "enabled: " + String.join(", ", preset.operations()),
                        "disabled: " + (frozen(preset).isEmpty() ? "none" : String.join(", ", frozen(preset)))),
                PresetJson::of);
    }

    public static Catalog bugs() {
        return of(
                SeededBugs.ALL,
                bug -> List.of(
                        bug.id(),
                        bug.title(),
                        "impact: " + bug.harm(),
                        "breaks " + bug.property() + ", in " + bug.preset() + ", "
                                + (bug.shortest() == 0 ? "no counterexample" : bug.shortest() + " steps") + "; "
                                + bug.origin()),
                BugJson::of);
    }

    public static Catalog invariants() {
        Map<String, Property> properties = new LinkedHashMap<>();
        Invariants.ALL.forEach(invariant -> properties.put(
                invariant.name(),
                new Property(
                        invariant.name(),
                        "invariant",
                        invariant.sentence(),
                        invariant.onKernels(),
                        /* modelled= */ true)));
        Monitors.DECLARED.forEach(monitor -> properties.put(
                monitor.name(),
                new Property(
                        monitor.name(), "monitor", monitor.sentence(), monitor.onKernels(), /* modelled= */ true)));
        for (Liveness progress : Liveness.values()) {
            properties.put(
                    progress.property(),
                    new Property(
                            progress.property(),
                            "progress",
                            progress.sentence(),
                            progress.onKernels(),
                            /* modelled= */ true));
        }
        RuleRow.ALL.forEach(rule -> properties.putIfAbsent(
                rule.name(),
                new Property(rule.name(), "monitor", rule.sentence(), rule.onKernels(), /* modelled= */ false)));
        return of(List.copyOf(properties.values()), Property::lines, PropertyJson::of);
    }

    /**
     * The operations that have {@code word} in their name, with the values of each argument within the bounds.
     *
     * @throws BadInput if no operation has the word in its name
     */
    public static Catalog ops(Bounds bounds, String word) {
        List<OpKind> kinds =
                Ops.KINDS.stream().filter(kind -> kind.name().contains(word)).toList();
        if (kinds.isEmpty()) {
            throw new BadInput("list ops: found '" + word + "', expected a part of an operation's name");
        }
        return of(kinds, kind -> OpHelp.lines(kind, bounds), kind -> OperationJson.of(kind, bounds));
    }

    /**
     * The calls that have {@code word} in their name, with the values of each argument. The first value is the default.
     *
     * @throws BadInput if no call has the word in its name
     */
    public static Catalog calls(String word) {
        List<CallRow> rows = CallTable.rows().stream()
                .filter(row -> row.type().text().contains(word))
                .toList();
        if (rows.isEmpty()) {
            throw new BadInput("list calls: found '" + word + "', expected a part of a call's name");
        }
        Catalog calls = of(rows, Catalog::text, CallJson::of);
        calls.lines.add("every call but setup also takes");
        Arg.COMMON.forEach(arg -> calls.lines.addAll(Wrap.words("  ", text(arg))));
        return calls;
    }

    private static String text(Arg arg) {
        return arg.text() + "=" + values(arg) + ": " + arg.meaning();
    }

    private static List<String> text(CallRow row) {
        CallType type = row.type();
        List<String> parts = new ArrayList<>();
        parts.add(type.text() + (row.manPage().isEmpty() ? "" : ", see " + row.manPage()));
        parts.add(row.meaning() + (type.invisible() ? " (no visible effect)" : ""));
        type.args().stream().filter(arg -> !Arg.COMMON.contains(arg)).forEach(arg -> parts.add(text(arg)));
        return parts;
    }

    /** What Linux promises about tags, and how far each promise is checked. The rules for page tables follow. */
    public static Catalog promises() {
        Catalog rules = of(
                RuleRow.ALL,
                rule -> List.of(String.format("%-35s %s", rule.name(), rule.bug()), rule.sentence(), rule.inModel()),
                RuleJson::of);
        Catalog abi = of(Promise.ALL, Catalog::text, PromiseJson::of);
        List<Object> json = new ArrayList<>(abi.json);
        json.addAll(rules.json);
        return new Catalog(
                Stream.concat(abi.lines.stream(), rules.lines.stream()).toList(), json);
    }

    private static List<String> text(Promise promise) {
        String check =
                promise.rule().isEmpty() ? "NOT CHECKED" : String.format("%-18s %s", promise.rule(), promise.bug());
        List<String> parts = List.of(
                String.format("%-16s %s", promise.name(), check), promise.text(), "not checked: " + promise.gap());
        return parts.subList(0, promise.gap().isEmpty() ? 2 : 3);
    }

    /** @throws BadInput if the cache cannot be read */
    public static Catalog kernels(KernelCache cache) {
        try {
            List<KernelImage> kernels = cache.kernels();
            return new Catalog(
                    kernels.isEmpty()
                            ? List.of("no kernel in " + cache.root() + "; pagetwin setup gets some")
                            : kernels.stream()
                                    .map(kernel -> line(cache, kernel))
                                    .toList(),
                    kernels.stream().map(KernelImage::name).toList());
        } catch (SetupException e) {
            throw new BadInput("list kernels: " + e.getMessage());
        }
    }

    public static Catalog builds(KernelCache cache) {
        BuildCache builds = new BuildCache(cache.root());
        List<BuildCache.Entry> entries = builds.list();
        return entries.isEmpty()
                ? new Catalog(List.of("no build in " + builds.root()), List.of())
                : of(
                        entries,
                        entry -> List.of(
                                entry.directory().toString(),
                                Directories.megabytes(entry.bytes()) + ", " + entry.description()),
                        BuildJson::of);
    }

    /** The text of an item is a heading followed by paragraphs. */
    static <T> Catalog of(List<T> items, Function<T, List<String>> text, Function<T, Record> json) {
        List<String> lines = new ArrayList<>();
        for (T item : items) {
            List<String> parts = text.apply(item);
            lines.add(parts.get(0));
            parts.stream().skip(1).forEach(part -> lines.addAll(Wrap.words("  ", part)));
        }
        return new Catalog(lines, items.stream().map(json).toList());
    }

    private static String values(Arg arg) {
        return arg.words().isEmpty() ? arg.min() + ".." + arg.max() : String.join("|", arg.words());
    }

    private static Map<String, Integer> numbers(Bounds b) {
        Map<String, Integer> numbers = new LinkedHashMap<>();
        numbers.put("mms", b.mms());
        numbers.put("vas", b.vas());
        numbers.put("pages", b.pages());
        numbers.put("slots", b.slots());
        numbers.put("granules", b.granules());
        numbers.put("tags", b.tags());
        numbers.put("data", b.data());
        if (b.devices() > 1) {
            numbers.put("devices", b.devices());
        }
        if (b.offsets() > 0) {
            numbers.put("offsets", b.offsets());
        }
        if (b.cont() > 0) {
            numbers.put("cont", b.cont());
        }
        return numbers;
    }

    private static Map<String, String> profile(Profile profile) {
        Map<String, String> words = new TreeMap<>();
        words.put("save", ValueText.text(profile.save()));
        words.put("slotcache", profile.slotCache() ? "on" : "off");
        words.put("device", ValueText.text(profile.device()));
        words.put("scrub", profile.scrub() ? "on" : "off");
        return words;
    }

    /** The disabled operations, sorted. */
    private static List<String> frozen(Preset preset) {
        return preset.frozen().stream().sorted().toList();
    }

    private static String line(KernelCache cache, KernelImage kernel) {
        return kernel.name() + "  " + kernel.release() + "  " + cache.size(kernel);
    }

    private record BuildJson(String directory, String description, long bytes) {
        static BuildJson of(BuildCache.Entry entry) {
            return new BuildJson(entry.directory().toString(), entry.description(), entry.bytes());
        }
    }

    private record DesignJson(String name, String sentence) {
        static DesignJson of(Design design) {
            return new DesignJson(design.name(), Designs.sentence(design));
        }
    }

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

    private record PropertyJson(
            String name,
            String kind,
            String sentence,
            List<String> targets,
            String onKernels,
            String harm,
            String source) {
        static PropertyJson of(Property property) {
            Rationale rationale = HardwareRules.rationale(property.name());
            return new PropertyJson(
                    property.name(),
                    property.kind(),
                    property.sentence(),
                    property.targets(),
                    property.onKernels(),
                    rationale == null ? "" : rationale.generalHarm(),
                    rationale == null ? "" : rationale.source());
        }
    }

    private record RuleJson(String name, String sentence, String rule, String bug, String model) {
        static RuleJson of(RuleRow rule) {
            return new RuleJson(rule.name(), rule.sentence(), rule.name(), rule.bug(), rule.inModel());
        }
    }

    private record PromiseJson(String name, String sentence, String rule, String bug, String unchecked) {
        static PromiseJson of(Promise promise) {
            return new PromiseJson(promise.name(), promise.text(), promise.rule(), promise.bug(), promise.gap());
        }
    }

    private record OperationJson(String name, String meaning, String by, long inAll, Map<String, Integer> arguments) {
        static OperationJson of(OpKind kind, Bounds bounds) {
            Map<String, Integer> arguments = new LinkedHashMap<>();
            kind.args()
                    .forEach(arg -> arguments.put(arg.name(), arg.domain(bounds).size()));
            return new OperationJson(
                    kind.name(), OpHelp.meaning(kind), Output.lower(kind.actor()), kind.count(bounds), arguments);
        }
    }

    private record ArgumentJson(String values, String meaning) {}

    private record CallJson(
            String name, String meaning, String manPage, boolean invisible, Map<String, ArgumentJson> arguments) {
        static CallJson of(CallRow row) {
            Map<String, ArgumentJson> arguments = new LinkedHashMap<>();
            for (Arg arg : row.type().args()) {
                arguments.put(arg.text(), new ArgumentJson(values(arg), arg.meaning()));
            }
            return new CallJson(
                    row.type().text(), row.meaning(), row.manPage(), row.type().invisible(), arguments);
        }
    }

    record PresetJson(
            String name, String theme, Map<String, Integer> bounds, Map<String, String> profile, List<String> frozen) {
        static PresetJson of(Preset preset) {
            return new PresetJson(
                    preset.name(),
                    preset.theme(),
                    numbers(preset.bounds()),
                    Catalog.profile(preset.bounds().profile()),
                    Catalog.frozen(preset));
        }
    }
}
