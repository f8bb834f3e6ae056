package dev.pagetwin.checker.linux.cli;

import dev.pagetwin.checker.cli.Catalog;
import dev.pagetwin.checker.common.report.Json;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * An entry of {@code list invariants}. {@code isCheckedInModel} is false for a page table rule outside the
 * specification.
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
