package dev.pagetwin.checker.linux.cli;

import dev.pagetwin.checker.cli.Catalog;
import dev.pagetwin.checker.common.host.Directories;
import dev.pagetwin.checker.common.host.SetupException;
import dev.pagetwin.checker.common.report.Json;
import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.linux.guest.calls.Promise;
import dev.pagetwin.checker.linux.guest.setup.KernelCache;
import dev.pagetwin.checker.linux.guest.setup.KernelImage;
import dev.pagetwin.checker.linux.oracle.RuleRow;
import dev.pagetwin.checker.linux.series.kbuild.BuildCache;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** Builds the lists of {@code pagetwin linux list}. */
final class LinuxLists {
    private LinuxLists() {}

    static Catalog invariants() {
        Map<String, CheckedProperty> byName = new LinkedHashMap<>();
        for (Catalog.Property property : Catalog.Property.all()) {
            byName.put(property.name(), new CheckedProperty(property, /* isCheckedInModel= */ true));
        }
        for (RuleRow rule : RuleRow.ALL) {
            Catalog.Property property =
                    new Catalog.Property(rule.name(), /* kind= */ "monitor", rule.sentence(), rule.onKernels());
            byName.putIfAbsent(rule.name(), new CheckedProperty(property, /* isCheckedInModel= */ false));
        }
        return Catalog.ofItems(List.copyOf(byName.values()), CheckedProperty::lines, CheckedProperty::json);
    }

    /** The promises, and then the page table rules. Each names a seeded kernel bug that shows that its check works. */
    static Catalog promises() {
        Catalog rules = Catalog.ofItems(
                RuleRow.ALL,
                rule -> List.of(String.format("%-35s %s", rule.name(), rule.bug()), rule.sentence(), rule.inModel()),
                RuleJson::of);
        Catalog abi = Catalog.ofItems(Promise.ALL, LinuxLists::promiseLines, PromiseJson::of);
        List<Object> json = new ArrayList<>(abi.json());
        json.addAll(rules.json());
        return new Catalog(
                Stream.concat(abi.lines().stream(), rules.lines().stream()).toList(), json);
    }

    private static List<String> promiseLines(Promise promise) {
        boolean isChecked = !promise.rule().isEmpty();
        String check = isChecked ? String.format("%-18s %s", promise.rule(), promise.bug()) : "NOT CHECKED";
        List<String> parts = new ArrayList<>();
        parts.add(String.format("%-16s %s", promise.name(), check));
        parts.add(promise.text());
        String uncheckedPart = promise.gap();
        if (!uncheckedPart.isEmpty()) {
            parts.add("not checked: " + uncheckedPart);
        }
        return parts;
    }

    /** @throws BadInput if the cache cannot be read */
    static Catalog kernels(KernelCache cache) {
        try {
            List<KernelImage> kernels = cache.kernels();
            List<String> lines = kernels.isEmpty()
                    ? List.of("no kernel in " + cache.root() + "; pagetwin linux setup gets some")
                    : kernels.stream().map(kernel -> kernelLine(cache, kernel)).toList();
            List<String> names = kernels.stream().map(KernelImage::name).toList();
            return new Catalog(lines, /* json= */ names);
        } catch (SetupException e) {
            throw new BadInput("list kernels: " + e.getMessage());
        }
    }

    static Catalog builds(KernelCache cache) {
        BuildCache builds = new BuildCache(cache.root());
        List<BuildCache.ListedEntry> entries = builds.list();
        if (entries.isEmpty()) {
            return new Catalog(List.of("no build in " + builds.root()), /* json= */ List.of());
        }
        return Catalog.ofItems(entries, LinuxLists::buildLines, BuildJson::of);
    }

    private static List<String> buildLines(BuildCache.ListedEntry build) {
        return List.of(build.directory().toString(), Directories.megabytes(build.bytes()) + ", " + build.description());
    }

    private static String kernelLine(KernelCache cache, KernelImage kernel) {
        return kernel.name() + "  " + kernel.release() + "  " + cache.formattedSize(kernel);
    }

    private record BuildJson(String directory, String description, long bytes) {
        static BuildJson of(BuildCache.ListedEntry entry) {
            return new BuildJson(entry.directory().toString(), entry.description(), entry.bytes());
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

    /**
     * An entry of {@code list invariants}. {@code isCheckedInModel} is false for a page table rule outside the
     * specification.
     */
    private record CheckedProperty(Catalog.Property property, boolean isCheckedInModel) {
        List<String> lines() {
            List<String> lines = new ArrayList<>(property.lines());
            lines.add("checked by " + String.join(", ", targets()) + "; " + describeCheckOnKernels()
                    + (isCheckedInModel ? "" : "; for the model see pagetwin linux list promises"));
            return lines;
        }

        Record json() {
            return new PropertyJson(property.json(), targets(), describeCheckOnKernels());
        }

        private List<String> targets() {
            return Stream.concat(
                            isCheckedInModel ? Stream.of("--design", "--source") : Stream.<String>empty(),
                            kernelTargets().stream())
                    .toList();
        }

        /** A check that looks into the kernel's internals needs a kernel that pagetwin builds from a tree. */
        private List<String> kernelTargets() {
            return switch (property.onKernels().basis()) {
                case ANY_KERNEL -> List.of("--kernel", "--tree");
                case PAGES, SWAP_SLOTS, SAVED_TAGS, BUILT_KERNEL -> List.of("--tree");
                case NONE -> List.of();
            };
        }

        private String describeCheckOnKernels() {
            return (kernelTargets().isEmpty() ? "not on kernels: " : "on kernels ")
                    + property.onKernels().text();
        }

        private record PropertyJson(@Json.Inline Record property, List<String> targets, String onKernels) {}
    }
}
