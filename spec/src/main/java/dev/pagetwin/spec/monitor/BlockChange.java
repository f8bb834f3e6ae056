package dev.pagetwin.spec.monitor;

import dev.pagetwin.spec.monitor.HardwareEvent.BlockAfterStep;
import dev.pagetwin.spec.monitor.HardwareEvent.PteWritten;
import dev.pagetwin.spec.monitor.HardwareEvent.Translation;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The ways in which one step can change a contpte block. The changes are counted, so that a coverage report can show
 * which of them a run has tested.
 */
public enum BlockChange {
    /** Installed as contpte in an empty range. */
    INSTALLED_CONT,
    /** Folded: the individual PTEs got {@code PTE_CONT}, and so became a contpte block. */
    FOLDED,
    /** Unfolded: the PTEs lost {@code PTE_CONT}, and are individual PTEs again. */
    UNFOLDED,
    /** Modified, and still contpte. */
    STAYED_CONT,
    /** A whole contpte block was cleared. */
    CLEARED_WHOLE,
    /** Moved, and contpte at the new address. */
    MOVED_CONT,
    /** Moved to a misaligned address, and so mapped by individual PTEs. */
    MOVED_UNFOLDED;

    /**
     * Adds the block changes of one step to the counts.
     *
     * @param events what the step did. Each write of a PTE is a {@link PteWritten}. At the end of the list comes one
     *     {@link BlockAfterStep} for each aligned group of PTEs that the step wrote to, contpte or not
     */
    public static void count(List<HardwareEvent> events, Map<BlockChange, Long> counts) {
        // Without a BlockAfterStep at the end, the step has written to no block.
        if (events.isEmpty() || !(events.getLast() instanceof BlockAfterStep)) {
            return;
        }
        Map<BlockChange, Long> found = new EnumMap<>(BlockChange.class);
        boolean filledWithoutCont = false;
        for (HardwareEvent event : events) {
            if (event instanceof BlockAfterStep block) {
                List<Translation> oldPtes = oldTranslations(block, events);
                BlockChange change = classify(oldPtes, block);
                if (change != null) {
                    found.merge(change, 1L, Long::sum);
                } else if (oldPtes.isEmpty() && !block.valid().isEmpty()) {
                    filledWithoutCont = true;
                }
            }
        }
        // A step that clears one whole block and fills another has moved the block.
        if (found.containsKey(CLEARED_WHOLE)) {
            if (found.containsKey(INSTALLED_CONT)) {
                found.put(MOVED_CONT, 1L);
            }
            if (filledWithoutCont) {
                found.put(MOVED_UNFOLDED, 1L);
            }
        }
        found.forEach((change, n) -> counts.merge(change, n, Long::sum));
    }

    private static @Nullable BlockChange classify(List<Translation> oldPtes, BlockAfterStep block) {
        boolean wasContiguous = oldPtes.stream().anyMatch(Translation::contiguous);
        if (block.contiguous()) {
            if (wasContiguous) {
                return STAYED_CONT;
            }
            return oldPtes.isEmpty() ? INSTALLED_CONT : FOLDED;
        }
        if (!wasContiguous) {
            return null;
        }
        return block.valid().isEmpty() ? CLEARED_WHOLE : UNFOLDED;
    }

    /** The values that the block's modified PTEs had before the step, without those that were invalid. */
    private static List<Translation> oldTranslations(BlockAfterStep block, List<HardwareEvent> events) {
        List<Translation> oldPtes = new ArrayList<>();
        // A step may write a PTE several times. Only the first write has its value from before the step.
        boolean[] seen = new boolean[block.entries().size()];
        for (HardwareEvent event : events) {
            if (event instanceof PteWritten written
                    && written.pages() == 1
                    && written.mm().equals(block.mm())) {
                int indexInBlock = written.va().index() - block.first().index();
                if (indexInBlock >= 0 && indexInBlock < seen.length && !seen[indexInBlock]) {
                    seen[indexInBlock] = true;
                    Optional.ofNullable(written.was()).ifPresent(oldPtes::add);
                }
            }
        }
        return oldPtes;
    }

    public String text() {
        return name().toLowerCase(Locale.ROOT).replace('_', ' ');
    }
}
