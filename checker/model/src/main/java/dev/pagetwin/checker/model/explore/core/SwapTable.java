package dev.pagetwin.checker.model.explore.core;

import dev.pagetwin.spec.Profile;
import dev.pagetwin.spec.preset.Preset;
import java.util.ArrayList;
import java.util.List;

/**
 * Lists which steps of {@code TaggedSwap}, the small specification (core) of swap, each operation of the full
 * specification may take. The full specification refines the core if each of its transitions, mapped by
 * {@link SwapStates#coreViewOf}, matches a row of its operation. An operation that fails takes no core step.
 * {@link CallRanges} checks in addition that the steps of a call reach the right PTEs.
 */
public final class SwapTable {
    /**
     * Each row names operations, and then a sequence of core steps that any of them may take. An empty sequence means
     * that the core sees no change. A step with a question mark is optional. An operation may be in several rows.
     */
    private static final List<Row> ROWS = List.of(
            row("mmap munmap mprotect madvise madvise-fork mremap fork exit load ldg gup-write", ""),
            row("swapon swapoff swapoff.finish swapoff.interrupt flush-slot swap-in.lookup swap-in.retry", ""),
            row("reclaim.isolate reclaim.putback reclaim.end-writeback cow.copy tag-init mprotect.clear-tags", ""),
            row("fault", "fault initTags?"),
            row("stg", "stg"),
            row("store cow.reuse", "markDirty?"),
            row("mprotect.change-pte swap-in-free.set-pte writable-swap-in", "initTags?"),
            row("reclaim.add-to-swap", "addToSwap"),
            row("reclaim.unmap", "unmap"),
            row("reclaim.writeback", "writeback"),
            row("reclaim.drop", "drop"),
            row("free-swap reclaim.writeback reclaim.drop cow.reuse", "freeSwap"),
            row("readahead willneed", "read"),
            row("swap-in.read", "read?"),
            row("swap-in.map writable-swap-in", "swapIn initTags?"),
            // The core sees a swap cache bypass only when it ends.
            row("swap-in.map writable-swap-in", "read swapIn initTags? freeSwap"),
            row("swap-in-free.slot", "swapIn freeSwap"),
            row("unuse", "unuse initTags?"),
            row("fork.copy-pte", "fork"),
            row("mremap.move-pte", "mremap"),
            // Removing the last mapping of a page in the swap cache frees the page's slot. If the page is locked,
            // reclaim frees the slot later.
            row("zap mremap.clear", "zap freeSwap?"),
            row("zap mremap.clear", "zap markDirty"),
            row("cow.map", "copyOnWrite freeSwap?"),
            row("cow.map", "copyOnWrite markDirty"),
            // Another process has initialised the original's tags since the copy was made. The copy is like a new page.
            row("cow.map", "zap fault"));

    private record Row(List<String> operations, List<String> steps) {}

    private SwapTable() {}

    private static Row row(String operations, String steps) {
        return new Row(List.of(operations.split(" ")), steps.isEmpty() ? List.of() : List.of(steps.split(" ")));
    }

    /**
     * The sequences of core steps that an operation may take, with and without each optional step; empty if it has no
     * row.
     */
    public static List<List<String>> sequencesOf(String operation) {
        List<List<String>> sequences = new ArrayList<>();
        for (Row row : ROWS) {
            if (row.operations.contains(operation)) {
                addSequences(List.of(), row.steps, sequences);
            }
        }
        return sequences;
    }

    /**
     * Adds each sequence that starts with {@code taken} and goes on with {@code rest}, with and without optional steps.
     */
    private static void addSequences(List<String> taken, List<String> rest, List<List<String>> sequences) {
        if (rest.isEmpty()) {
            sequences.add(taken);
            return;
        }
        String step = rest.get(0);
        if (step.endsWith("?")) {
            addSequences(taken, rest.subList(1, rest.size()), sequences);
        }
        List<String> longer = new ArrayList<>(taken);
        longer.add(step.replace("?", ""));
        addSequences(longer, rest.subList(1, rest.size()), sequences);
    }

    /**
     * Whether the core describes a preset: it swaps as arm64 does, a page has one granule, and each operation has a
     * row.
     */
    public static boolean covers(Preset preset) {
        Profile profile = preset.bounds().profile();
        return preset.swapsOut()
                && profile.save() == Profile.SaveAt.WRITEBACK
                && preset.bounds().granules() == 1
                && preset.operations().stream()
                        .noneMatch(operation -> sequencesOf(operation).isEmpty());
    }
}
