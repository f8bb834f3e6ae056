package dev.pagetwin.checker.cli;

import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import dev.pagetwin.checker.common.host.Directories;
import dev.pagetwin.checker.common.host.SetupException;
import dev.pagetwin.checker.common.report.Colours;
import dev.pagetwin.checker.common.report.Json;
import dev.pagetwin.checker.common.report.Table;
import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.result.Output;
import dev.pagetwin.checker.common.text.Wrap;
import dev.pagetwin.checker.linux.calls.CallRow;
import dev.pagetwin.checker.linux.calls.CallTable;
import dev.pagetwin.checker.linux.calls.Promise;
import dev.pagetwin.checker.linux.kbuild.BuildCache;
import dev.pagetwin.checker.linux.oracle.KernelChecks;
import dev.pagetwin.checker.linux.oracle.RuleRow;
import dev.pagetwin.checker.linux.setup.KernelCache;
import dev.pagetwin.checker.linux.setup.KernelImage;
import dev.pagetwin.checker.model.bug.SeededBug;
import dev.pagetwin.checker.model.bug.SeededBugs;
import dev.pagetwin.checker.model.design.Designs;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.ValueText;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Profile;
import dev.pagetwin.spec.invariant.Invariants;
import dev.pagetwin.spec.monitor.Monitors;
import dev.pagetwin.spec.op.OpKind;
import dev.pagetwin.spec.op.Ops;
import dev.pagetwin.spec.preset.Preset;
import dev.pagetwin.spec.preset.Presets;
import dev.pagetwin.spec.syscall.Arg;
import dev.pagetwin.spec.syscall.CallType;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** A list that {@code pagetwin list} prints, as text and as JSON. */
public record Catalog(List<String> lines, JsonArray json) {
    /** {@code modelled} if the model's steps have what it needs. */
    private record Property(String name, String kind, String sentence, boolean modelled) {
        List<String> targets() {
            return Stream.concat(
                            modelled ? Stream.of("--design", "--source") : Stream.<String>empty(),
                            KernelChecks.of(name).targets().stream())
                    .toList();
        }

        String onKernels() {
            KernelChecks.Check check = KernelChecks.of(name);
            return (check.targets().isEmpty() ? "not on kernels: " : "on kernels ") + check.how();
        }
    }

    public static Catalog designs() {
        return of(Designs.ALL, design -> List.of(design.name(), Designs.sentence(design)), Catalog::json);
    }

    public static Catalog presets() {
        return of(
                Presets.ALL,
                preset -> List.of(
                        preset.name(),
                        preset.theme(),
                        joined(numbers(preset.bounds())) + " "
                                + joined(profile(preset.bounds().profile())),
                        "disabled: " + (frozen(preset).isEmpty() ? "none" : String.join(", ", frozen(preset)))),
                Catalog::json);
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
                Catalog::json);
    }

    public static Catalog invariants() {
        Map<String, Property> all = new LinkedHashMap<>();
        Invariants.ALL.forEach(one -> all.put(one.name(), new Property(one.name(), "invariant", one.sentence(), true)));
        Monitors.ALL.forEach(one -> all.put(one.name(), new Property(one.name(), "monitor", one.sentence(), true)));
        RuleRow.ALL.forEach(
                one -> all.putIfAbsent(one.name(), new Property(one.name(), "monitor", one.sentence(), false)));
        return of(
                List.copyOf(all.values()),
                one -> List.of(
                        one.name() + " (" + one.kind() + ")",
                        one.sentence(),
                        "checked by " + String.join(", ", one.targets()) + "; " + one.onKernels()
                                + (one.modelled() ? "" : "; for the model see list promises")),
                Catalog::json);
    }

    /** The operations, with the number of values that each argument has within the bounds. */
    public static Catalog ops(Bounds bounds) {
        Table table = new Table("operation", "by", ">in all", "arguments and how many values");
        for (OpKind kind : Ops.KINDS) {
            String args = kind.args().stream()
                    .map(arg -> arg.name() + ":" + arg.domain(bounds).size())
                    .collect(Collectors.joining(" "));
            table.row(kind.name(), Output.lower(kind.actor()), kind.count(bounds), args);
        }
        return new Catalog(table.lines(Colours.PLAIN), Json.array(Ops.KINDS, kind -> json(kind, bounds)));
    }

    /** The calls that have {@code word} in their name, with the values of each argument. The first value is the default. */
    public static Catalog calls(String word) {
        List<CallRow> rows = CallTable.rows().stream()
                .filter(row -> row.type().text().contains(word))
                .toList();
        if (rows.isEmpty()) {
            throw new BadInput("list calls: found '" + word + "', expected a part of a call's name");
        }
        Catalog calls = of(rows, Catalog::text, Catalog::json);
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
                one -> List.of(String.format("%-35s %s", one.name(), one.bug()), one.sentence(), one.inModel()),
                one -> Json.object(
                        "name",
                        one.name(),
                        "sentence",
                        one.sentence(),
                        "rule",
                        one.name(),
                        "bug",
                        one.bug(),
                        "model",
                        one.inModel()));
        Catalog abi = of(
                Promise.ALL,
                Catalog::text,
                one -> Json.object(
                        "name",
                        one.name(),
                        "sentence",
                        one.text(),
                        "rule",
                        one.rule(),
                        "bug",
                        one.bug(),
                        "unchecked",
                        one.gap()));
        abi.json.addAll(rules.json);
        return new Catalog(
                Stream.concat(abi.lines.stream(), rules.lines.stream()).toList(), abi.json);
    }

    private static List<String> text(Promise one) {
        String check = one.rule().isEmpty() ? "NOT CHECKED" : String.format("%-18s %s", one.rule(), one.bug());
        List<String> parts =
                List.of(String.format("%-16s %s", one.name(), check), one.text(), "not checked: " + one.gap());
        return parts.subList(0, one.gap().isEmpty() ? 2 : 3);
    }

    public static Catalog kernels(KernelCache cache) {
        try {
            List<KernelImage> kernels = cache.kernels();
            return new Catalog(
                    kernels.isEmpty()
                            ? List.of("no kernel in " + cache.root() + "; pagetwin setup gets some")
                            : kernels.stream()
                                    .map(kernel -> line(cache, kernel))
                                    .toList(),
                    Json.strings(kernels.stream().map(KernelImage::name).toList()));
        } catch (SetupException e) {
            throw new BadInput("list kernels: " + e.getMessage());
        }
    }

    public static Catalog builds(KernelCache cache) {
        BuildCache builds = new BuildCache(cache.root());
        List<BuildCache.Entry> entries = builds.list();
        return entries.isEmpty()
                ? new Catalog(List.of("no build in " + builds.root()), new JsonArray())
                : of(
                        entries,
                        entry -> List.of(
                                entry.directory().toString(),
                                Directories.megabytes(entry.bytes()) + ", " + entry.description()),
                        Catalog::json);
    }

    /** The text of an item is a heading followed by paragraphs. */
    static <T> Catalog of(List<T> items, Function<T, List<String>> text, Function<T, JsonElement> json) {
        List<String> lines = new ArrayList<>();
        for (T item : items) {
            List<String> parts = text.apply(item);
            lines.add(parts.get(0));
            parts.stream().skip(1).forEach(part -> lines.addAll(Wrap.words("  ", part)));
        }
        return new Catalog(lines, Json.array(items, json));
    }

    private static JsonObject json(BuildCache.Entry entry) {
        JsonObject json = new JsonObject();
        json.addProperty("directory", entry.directory().toString());
        json.addProperty("description", entry.description());
        json.addProperty("bytes", entry.bytes());
        return json;
    }

    private static JsonObject json(Design design) {
        return Json.object("name", design.name(), "sentence", Designs.sentence(design));
    }

    private static JsonObject json(SeededBug bug) {
        JsonObject json = new JsonObject();
        json.addProperty("id", bug.id());
        json.addProperty("category", bug.category());
        json.addProperty("sentence", bug.title());
        json.addProperty("harm", bug.harm());
        json.addProperty("origin", bug.origin());
        json.addProperty("breaks", bug.property());
        json.addProperty("preset", bug.preset());
        json.addProperty("shortest", bug.shortest());
        return json;
    }

    private static JsonObject json(Property property) {
        JsonObject json =
                Json.object("name", property.name(), "kind", property.kind(), "sentence", property.sentence());
        json.add("targets", Json.strings(property.targets()));
        json.addProperty("onKernels", property.onKernels());
        return json;
    }

    private static JsonObject json(OpKind kind, Bounds bounds) {
        JsonObject args = new JsonObject();
        kind.args()
                .forEach(arg -> args.addProperty(arg.name(), arg.domain(bounds).size()));
        JsonObject json = new JsonObject();
        json.addProperty("name", kind.name());
        json.addProperty("by", Output.lower(kind.actor()));
        json.addProperty("inAll", kind.count(bounds));
        json.add("arguments", args);
        return json;
    }

    private static JsonObject json(CallRow row) {
        JsonObject args = new JsonObject();
        for (Arg arg : row.type().args()) {
            args.add(arg.text(), Json.object("values", values(arg), "meaning", arg.meaning()));
        }
        JsonObject json = new JsonObject();
        json.addProperty("name", row.type().text());
        json.addProperty("meaning", row.meaning());
        json.addProperty("manPage", row.manPage());
        json.addProperty("invisible", row.type().invisible());
        json.add("arguments", args);
        return json;
    }

    private static String values(Arg arg) {
        return arg.words().isEmpty() ? arg.min() + ".." + arg.max() : String.join("|", arg.words());
    }

    private static JsonObject json(Preset preset) {
        JsonObject json = new JsonObject();
        json.addProperty("name", preset.name());
        json.addProperty("theme", preset.theme());
        json.add("bounds", Json.of(numbers(preset.bounds())));
        json.add("profile", Json.of(profile(preset.bounds().profile())));
        json.add("frozen", Json.strings(frozen(preset)));
        return json;
    }

    private static String joined(Map<String, ?> values) {
        return values.entrySet().stream()
                .map(e -> e.getKey() + "=" + e.getValue())
                .collect(Collectors.joining(" "));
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
}
