package dev.pagetwin.checker.linux.cli;

import dev.pagetwin.checker.cli.Catalog;
import dev.pagetwin.checker.common.report.Json;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * An entry of {@code list invariants}: a condition that pagetwin checks, and the targets that are checked for it. A
 * target is a design, C files, or a whole kernel.
 *
 * @param isCheckedInModel true for a property of the specification; false for any other page table rule, for which
 *     {@code list promises} says whether and how the model is checked
 */
record CheckedProperty(Catalog.Property property, boolean isCheckedInModel) {
    List<String> lines() {
        List<String> lines = new ArrayList<>(property.lines());
        lines.add("checked by " + String.join(", ", targets()) + "; " + describeCheckOnKernels()
                + (isCheckedInModel ? "" : "; for the model see pagetwin linux list promises"));
        return lines;
    }

    Record json() {
        return new PropertyJson(property.json(), targets(), describeCheckOnKernels());
    }

    /** The command-line options that select a target which is checked for this property. */
    private List<String> targets() {
        return Stream.concat(
                        isCheckedInModel ? Stream.of("--design", "--source") : Stream.<String>empty(),
                        kernelTargets().stream())
                .toList();
    }

    /**
     * The options that select a kernel which is checked for this property. A check that looks into the kernel's
     * internals needs a kernel that pagetwin builds from a tree.
     */
    private List<String> kernelTargets() {
        return switch (property.onKernels().basis()) {
            case ANY_KERNEL -> List.of("--kernel", "--tree");
            case PAGES, SWAP_SLOTS, SAVED_TAGS, BUILT_KERNEL -> List.of("--tree");
            case NONE -> List.of();
        };
    }

    /** A phrase that says how real kernels are checked for the property, or why they are not. */
    private String describeCheckOnKernels() {
        return (kernelTargets().isEmpty() ? "not on kernels: " : "on kernels ")
                + property.onKernels().text();
    }

    private record PropertyJson(@Json.Inline Record property, List<String> targets, String onKernels) {}
}
