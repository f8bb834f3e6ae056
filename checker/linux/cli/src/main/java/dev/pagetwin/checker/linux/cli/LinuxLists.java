package dev.pagetwin.checker.linux.cli;

import dev.pagetwin.checker.cli.Catalog;
import dev.pagetwin.checker.common.host.Directories;
import dev.pagetwin.checker.common.host.SetupException;
import dev.pagetwin.checker.common.report.Json;
import dev.pagetwin.checker.common.result.BadInput;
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
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * Makes the lists that {@code pagetwin linux list} prints, except for the start states ({@link StateList}). Each list
 * is a {@link Catalog}, which holds its entries twice: as lines of text, and as JSON. The components of the records
 * named {@code ...Json} are the JSON keys.
 *
 * <p>{@code Catalog.of(items, toLines, toJson)} builds both forms from one list. A <em>property</em> is a condition
 * that pagetwin checks, and a <em>target</em> is what it tests: a design, C files, or a whole kernel. A {@link RuleRow}
 * describes one rule for page tables, and a {@link Promise} one guarantee of Linux's MTE ABI.
 */
final class LinuxLists {
    private LinuxLists() {}

    /**
     * An entry of {@code list invariants}: a property, and the kinds of target that are checked for it.
     *
     * @param modelled true if the model checks the property too; false if only real kernels are checked for it
     */
    private record CheckedProperty(Catalog.Property property, boolean modelled) {
        List<String> lines() {
            List<String> lines = new ArrayList<>(property.lines());
            lines.add("checked by " + String.join(", ", targets()) + "; " + onKernels()
                    + (modelled ? "" : "; for the model see pagetwin linux list promises"));
            return lines;
        }

        Record json() {
            return new PropertyJson(property.json(), targets(), onKernels());
        }

        /** The command-line options that select a target which is checked for this property. */
        private List<String> targets() {
            return Stream.concat(
                            modelled ? Stream.of("--design", "--source") : Stream.<String>empty(),
                            kernelTargets().stream())
                    .toList();
        }

        /**
         * The options that select a kernel which is checked for this property. {@code basis()} says what the check
         * needs. A check that looks into the kernel's internals needs a kernel that pagetwin builds from a tree.
         */
        private List<String> kernelTargets() {
            return switch (property.onKernels().basis()) {
                case ANY_KERNEL -> List.of("--kernel", "--tree");
                case PAGES, SWAP_SLOTS, SAVED_TAGS, BUILT_KERNEL -> List.of("--tree");
                case NONE -> List.of();
            };
        }

        /** A phrase that says how real kernels are checked for the property, or why they are not. */
        private String onKernels() {
            return (kernelTargets().isEmpty() ? "not on kernels: " : "on kernels ")
                    + property.onKernels().text();
        }
    }

    private record PropertyJson(@Json.Inline Record property, List<String> targets, String onKernels) {}

    /** The properties of the model, and then the rules that only kernels are checked for. */
    static Catalog invariants() {
        Map<String, CheckedProperty> byName = new LinkedHashMap<>();
        for (Catalog.Property property : Catalog.Property.all()) {
            byName.put(property.name(), new CheckedProperty(property, /* modelled= */ true));
        }
        for (RuleRow rule : RuleRow.ALL) {
            Catalog.Property property = new Catalog.Property(rule.name(), "monitor", rule.sentence(), rule.onKernels());
            // A rule that is also a property of the model is listed already.
            byName.putIfAbsent(rule.name(), new CheckedProperty(property, /* modelled= */ false));
        }
        return Catalog.of(List.copyOf(byName.values()), CheckedProperty::lines, CheckedProperty::json);
    }

    /**
     * The calls that have {@code word} in their name, with the values of each argument. The first value is the default.
     *
     * @throws BadInput if no call has the word in its name
     */
    static Catalog calls(String word) {
        List<CallRow> rows = CallTable.rows().stream()
                .filter(row -> row.type().text().contains(word))
                .toList();
        if (rows.isEmpty()) {
            throw new BadInput("list calls: found '" + word + "', expected a part of a call's name");
        }
        Catalog calls = Catalog.of(rows, LinuxLists::callLines, CallJson::of);
        calls.lines().add("every call but setup also takes");
        Arg.COMMON.forEach(arg -> calls.lines().addAll(Wrap.words("  ", argumentLine(arg))));
        return calls;
    }

    /** An argument with its values and its meaning, such as {@code mte=no|yes: PROT_MTE}. */
    private static String argumentLine(Arg arg) {
        return arg.text() + "=" + values(arg) + ": " + arg.meaning();
    }

    private static List<String> callLines(CallRow row) {
        CallType type = row.type();
        List<String> parts = new ArrayList<>();
        parts.add(type.text() + (row.manPage().isEmpty() ? "" : ", see " + row.manPage()));
        parts.add(row.meaning() + (type.invisible() ? " (no visible effect)" : ""));
        type.args().stream().filter(arg -> !Arg.COMMON.contains(arg)).forEach(arg -> parts.add(argumentLine(arg)));
        return parts;
    }

    /** The promises of Linux's MTE ABI, each with how far it is checked, and after them the rules for page tables. */
    static Catalog promises() {
        Catalog rules = Catalog.of(
                RuleRow.ALL,
                rule -> List.of(String.format("%-35s %s", rule.name(), rule.bug()), rule.sentence(), rule.inModel()),
                RuleJson::of);
        Catalog abi = Catalog.of(Promise.ALL, LinuxLists::promiseLines, PromiseJson::of);
        List<Object> json = new ArrayList<>(abi.json());
        json.addAll(rules.json());
        return new Catalog(
                Stream.concat(abi.lines().stream(), rules.lines().stream()).toList(), json);
    }

    private static List<String> promiseLines(Promise promise) {
        // rule() names the rule that checks the promise, and is empty if there is none.
        String check =
                promise.rule().isEmpty() ? "NOT CHECKED" : String.format("%-18s %s", promise.rule(), promise.bug());
        List<String> parts = new ArrayList<>();
        parts.add(String.format("%-16s %s", promise.name(), check));
        parts.add(promise.text());
        String uncheckedPart = promise.gap();
        if (!uncheckedPart.isEmpty()) {
            parts.add("not checked: " + uncheckedPart);
        }
        return parts;
    }

    /**
     * The ready-made ("stock") kernels that have been downloaded.
     *
     * @throws BadInput if the cache cannot be read
     */
    static Catalog kernels(KernelCache cache) {
        try {
            List<KernelImage> kernels = cache.kernels();
            return new Catalog(
                    kernels.isEmpty()
                            ? List.of("no kernel in " + cache.root() + "; pagetwin linux setup gets some")
                            : kernels.stream()
                                    .map(kernel -> line(cache, kernel))
                                    .toList(),
                    kernels.stream().map(KernelImage::name).toList());
        } catch (SetupException e) {
            throw new BadInput("list kernels: " + e.getMessage());
        }
    }

    /** The cached builds of kernels from {@code --tree}. */
    static Catalog builds(KernelCache cache) {
        BuildCache builds = new BuildCache(cache.root());
        List<BuildCache.Entry> entries = builds.list();
        return entries.isEmpty()
                ? new Catalog(List.of("no build in " + builds.root()), List.of())
                : Catalog.of(
                        entries,
                        entry -> List.of(
                                entry.directory().toString(),
                                Directories.megabytes(entry.bytes()) + ", " + entry.description()),
                        BuildJson::of);
    }

    /** The values that an argument of a call takes, as a range or as alternatives. */
    private static String values(Arg arg) {
        return arg.words().isEmpty() ? arg.min() + ".." + arg.max() : String.join("|", arg.words());
    }

    private static String line(KernelCache cache, KernelImage kernel) {
        return kernel.name() + "  " + kernel.release() + "  " + cache.size(kernel);
    }

    private record BuildJson(String directory, String description, long bytes) {
        static BuildJson of(BuildCache.Entry entry) {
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
}
