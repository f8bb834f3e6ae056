package dev.pagetwin.checker.model.explore.core;

import dev.pagetwin.spec.Profile;
import dev.pagetwin.spec.preset.Preset;
import java.util.ArrayList;
import java.util.List;

/**
 * A table that relates the full specification to {@code TaggedSwap}, the small specification of swap, here called the
 * <em>core</em>. For each <em>operation</em> of the full specification, the table lists the sequences of core
 * <em>steps</em> that may have the same effect. An operation that fails takes no step.
 *
 * <p>{@link SwapExplainer} checks that each run of an operation matches one of its sequences.
 */
public final class SwapTable {
    /**
     * The first string of a row lists operations. The second is a sequence of steps that each of them may take. An
     * empty sequence means that the core's state does not change. A step with a question mark is optional: for example,
     * {@code "fault initTags?"} allows {@code fault} alone, or followed by {@code initTags}. An operation that is in
     * several rows may follow any of them.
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
            // A swap-in that bypasses the swap cache takes all its core steps at the end, when it maps the page.
            row("swap-in.map writable-swap-in", "read swapIn initTags? freeSwap"),
            row("swap-in-free.slot", "swapIn freeSwap"),
            row("unuse", "unuse initTags?"),
            row("fork.copy-pte", "fork"),
            row("mremap.move-pte", "mremap"),
            // Removing the last mapping of a page in the swap cache frees the page's slot (freeSwap). If the page is
            // locked, the slot stays until reclaim frees it, and the core sees the unused page as dirty (markDirty).
            row("zap mremap.clear", "zap freeSwap?"),
            row("zap mremap.clear", "zap markDirty"),
            row("cow.map", "copyOnWrite freeSwap?"),
            row("cow.map", "copyOnWrite markDirty"),
            // A copy-on-write fault has copied an untagged page, and another process has since initialised the tags of
            // the original. The copy now differs from the original, so the core sees it as a newly faulted page.
            row("cow.map", "zap fault"));

    private record Row(List<String> operations, List<String> steps) {}

    private SwapTable() {}

    private static Row row(String operations, String steps) {
        return new Row(List.of(operations.split(" ")), steps.isEmpty() ? List.of() : List.of(steps.split(" ")));
    }

    /**
     * The sequences of steps that an operation may take. A row with an optional step yields two sequences, one without
     * the step and one with it. The result is empty if the operation has no row.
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
     * Adds to {@code sequences} each sequence that consists of {@code taken} followed by {@code rest}. Each optional
     * step in {@code rest} is first left out, and then included.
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
     * Whether the core and this table apply to a preset, which is a size of the model and a set of operations. The
     * preset must swap pages out, save tags at writeback as arm64 does, and have one tag (granule) per page. Each of
     * its operations must have a row.
     */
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
