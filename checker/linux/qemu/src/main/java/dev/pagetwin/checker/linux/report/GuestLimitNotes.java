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

/** Adds notes to the report of a run ({@link KernelSummary}): which kernel was tested, and what it cannot test. */
public final class GuestLimitNotes {
    /** The only page size with which arm64 selects {@code ARCH_WANTS_THP_SWAP}. */
    private static final int THP_SWAP_PAGE_SIZE = 4096;

    private GuestLimitNotes() {}

    /** Names the kernel, and says what cannot be tested with its page size. */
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

    /** Adds a skipped result for each feature that this kernel lacks, and a note for each reason. */
    public static void reportMissingFeatures(KernelSummary summary, Capabilities kernel) {
        // Each has the name of a skipped test, and as its message the reason for skipping it.
        List<UnmetNeeds> skips = new ArrayList<>();
        // The kernel saves the MTE tags of a swapped-out page in a kmalloc object. A leak of these objects shows only
        // if the kernel counts slab objects exactly.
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

    /**
     * Notes which checks of the kernel's internals cannot be made on this guest. Our QEMU plugin normally checks the
     * architecture's rules for TLBs, and reads pages and swap slots so that their invariants can be checked.
     */
    public static void reportMissingChecks(KernelSummary summary, VmConfig vm) {
        if (!vm.isMonitored()) {
            // The user has turned these checks off.
            summary.note(Topic.SKIPPED, "the TLB rules and the invariants, because of " + VmConfig.NO_MONITORS);
        } else if (vm.layout().equals(Layout.NONE)) {
            // The layout has the addresses and field offsets by which kernel structures are read. Only a kernel that
            // pagetwin has built from a source tree comes with one.
            summary.detailNote(Topic.SKIPPED, "the invariants of pages and swap slots: they need --tree");
        } else {
            reportUnreadableParts(summary, vm.layout());
        }
    }

    /**
     * Notes the parts of the kernel's state, such as swap slots, that cannot be read because the layout lacks a symbol
     * or field.
     */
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
