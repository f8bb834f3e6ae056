package dev.pagetwin.checker.model.explore.core;

import dev.pagetwin.spec.Profile;
import dev.pagetwin.spec.preset.Preset;
import java.util.ArrayList;
import java.util.List;

/**
 * For each operation of the full specification, the sequences of {@code TaggedSwap}'s steps that may have its effect.
 * An operation that fails takes no step.
 */
public final class SwapTable {
    /** A {@code ?} marks an optional step. An operation that is in several rows may follow any of them. */
    private static final List<Row> ROWS = List.of(
            operations("mmap", "munmap", "mprotect", "madvise", "madvise-fork").takeNoStep(),
            operations("mremap", "fork", "exit", "load", "ldg", "gup-write").takeNoStep(),
            operations("swapon", "swapoff", "swapoff.finish", "swapoff.interrupt")
                    .takeNoStep(),
            operations("flush-slot", "swap-in.lookup", "swap-in.retry").takeNoStep(),
            operations("reclaim.isolate", "reclaim.putback", "reclaim.end-writeback")
                    .takeNoStep(),
            operations("cow.copy", "tag-init", "mprotect.clear-tags").takeNoStep(),
            operations("fault").mayTake("fault", "initTags?"),
            operations("stg").mayTake("stg"),
            operations("store", "cow.reuse").mayTake("markDirty?"),
            operations("mprotect.change-pte", "swap-in-free.set-pte", "writable-swap-in")
                    .mayTake("initTags?"),
            operations("reclaim.add-to-swap").mayTake("addToSwap"),
            operations("reclaim.unmap").mayTake("unmap"),
            operations("reclaim.writeback").mayTake("writeback"),
            operations("reclaim.drop").mayTake("drop"),
            // These may just free the slot. Writeback does that if no swap entry needs the page any more.
            operations("free-swap", "reclaim.writeback", "reclaim.drop", "cow.reuse")
                    .mayTake("freeSwap"),
            operations("readahead", "willneed").mayTake("read"),
            operations("swap-in.read").mayTake("read?"),
            operations("swap-in.map", "writable-swap-in").mayTake("swapIn", "initTags?"),
            // A swap-in that bypasses the swap cache takes all its core steps at the end, when it maps the page.
            operations("swap-in.map", "writable-swap-in").mayTake("read", "swapIn", "initTags?", "freeSwap"),
            operations("swap-in-free.slot").mayTake("swapIn", "freeSwap"),
            operations("unuse").mayTake("unuse", "initTags?"),
            operations("fork.copy-pte").mayTake("fork"),
            operations("mremap.move-pte").mayTake("mremap"),
            // Removing the last mapping of a page in the swap cache frees the page's slot (freeSwap). If the page is
            // locked, the slot stays until reclaim frees it, and the core sees the unused page as dirty (markDirty).
            operations("zap", "mremap.clear").mayTake("zap", "freeSwap?"),
            operations("zap", "mremap.clear").mayTake("zap", "markDirty"),
            operations("cow.map").mayTake("copyOnWrite", "freeSwap?"),
            operations("cow.map").mayTake("copyOnWrite", "markDirty"),
            // A copy-on-write fault has copied an untagged page, and another process has since initialised the tags of
            // the original. The copy now differs from the original, so the core sees it as a newly faulted page.
            operations("cow.map").mayTake("zap", "fault"));

    private record Row(List<String> operations, List<String> steps) {}

    private record Operations(List<String> names) {
        Row mayTake(String... steps) {
            return new Row(names, List.of(steps));
        }

        Row takeNoStep() {
            return new Row(names, List.of());
        }
    }

    private SwapTable() {}

    private static Operations operations(String... names) {
        return new Operations(List.of(names));
    }

    /** Empty if the operation has no row. */
    public static List<List<String>> sequencesOf(String operation) {
        List<List<String>> sequences = new ArrayList<>();
        for (Row row : ROWS) {
            if (row.operations.contains(operation)) {
                sequences.addAll(expandOptionalSteps(row.steps));
            }
        }
        return sequences;
    }

    private static List<List<String>> expandOptionalSteps(List<String> steps) {
        List<List<String>> sequences = List.of(List.of());
        for (String step : steps) {
            boolean isOptional = step.endsWith("?");
            List<List<String>> extended = new ArrayList<>();
            for (List<String> withoutStep : sequences) {
                if (isOptional) {
                    extended.add(withoutStep);
                }
                List<String> withStep = new ArrayList<>(withoutStep);
                withStep.add(step.replace("?", ""));
                extended.add(withStep);
            }
            sequences = extended;
        }
        return sequences;
    }

    public static boolean covers(Preset preset) {
        Profile profile = preset.bounds().profile();
        return preset.swapsOut()
                && profile.save() == Profile.SaveAt.WRITEBACK
                && preset.bounds().granules() == 1
                && preset.operations().stream().allMatch(SwapTable::hasRow);
    }

    private static boolean hasRow(String operation) {
        return !sequencesOf(operation).isEmpty();
    }
}
