package dev.pagetwin.checker.linux.report;

import dev.pagetwin.checker.common.result.Output;
import dev.pagetwin.checker.linux.guest.calls.Capabilities;
import dev.pagetwin.checker.linux.guest.vm.Layout;
import dev.pagetwin.checker.linux.guest.vm.VmConfig;
import dev.pagetwin.checker.linux.search.replay.Replayer;
import dev.pagetwin.checker.linux.verdict.GuestEvidence.UnmetNeeds;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Notes which kernel was tested, and what it cannot test. */
public final class GuestLimitNotes {
    /** The only page size with which arm64 selects {@code ARCH_WANTS_THP_SWAP}. */
    private static final int THP_SWAP_PAGE_SIZE = 4096;

    private GuestLimitNotes() {}

    public static void nameKernel(KernelSummary summary, Capabilities kernel) {
        summary.note(
                Topic.KERNEL, "Linux " + kernel.release() + " under QEMU, " + kernel.pageSize() / 1024 + " KB pages");
        if (kernel.pageSize() > THP_SWAP_PAGE_SIZE) {
            summary.backgroundNote(
                    Topic.SKIPPED,
                    "swap-out and swap-in of whole large folios: with " + kernel.pageSize() / 1024
                            + " KB pages reclaim splits them, unless a patch enables CONFIG_THP_SWAP");
        }
    }

    public static void reportMissingFeatures(KernelSummary summary, Capabilities kernel) {
        List<UnmetNeeds> skips = new ArrayList<>();
        // Saved tags are kmalloc objects, so their leak shows only with exact slab counts.
        if (!kernel.countsSlabs()) {
            skips.add(new UnmetNeeds("leaks of saved tags", List.of(Replayer.NO_SLABS)));
        }
        kernel.missing()
                .forEach((feature, reason) -> skips.add(new UnmetNeeds(feature.name(), List.of(reason.text()))));
        skips.forEach(summary::add);
        Map<String, List<String>> testsByReason = new LinkedHashMap<>();
        for (UnmetNeeds skip : skips) {
            testsByReason
                    .computeIfAbsent(skip.message(), _ -> new ArrayList<>())
                    .add(skip.test());
        }
        testsByReason.forEach(
                (reason, names) -> summary.backgroundNote(Topic.SKIPPED, String.join(", ", names) + ": " + reason));
    }

    public static void reportMissingChecks(KernelSummary summary, VmConfig vm) {
        if (!vm.isMonitored()) {
            // The user has turned these checks off.
            summary.note(Topic.SKIPPED, "the TLB rules and the invariants, because of " + VmConfig.NO_MONITORS);
        } else if (vm.layout().equals(Layout.NONE)) {
            // Only a kernel that pagetwin has built from a source tree comes with a layout.
            summary.detailNote(Topic.SKIPPED, "the invariants of pages and swap slots: they need --tree");
        } else {
            reportUnreadableParts(summary, vm.layout());
        }
    }

    private static void reportUnreadableParts(KernelSummary summary, Layout layout) {
        List<Layout.Part> unreadable = Stream.of(Layout.Part.values())
                .filter(part -> !layout.missing(part).isEmpty())
                .toList();
        if (unreadable.isEmpty()) {
            return;
        }
        String parts = unreadable.stream()
                .map(Output::lowerCaseName)
                .collect(Collectors.joining(" and "))
                .replace('_', ' ');
        String firstMissingName = layout.missing(unreadable.get(0)).get(0);
        summary.note(
                Topic.SKIPPED, "the invariants of " + parts + ": found no " + firstMissingName + " in this kernel");
    }
}
