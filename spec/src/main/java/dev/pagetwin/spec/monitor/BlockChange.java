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

/** The transitions of a contpte block in one step, counted for coverage. */
public enum BlockChange {
    /** Installed as contpte in an empty range. */
    INSTALLED_CONT,
    /** Folded from individual PTEs into contpte. */
    FOLDED,
    /** Unfolded from contpte into individual PTEs. */
    UNFOLDED,
    /** Modified, and still contpte. */
    STAYED_CONT,
    /** A whole contpte block was cleared. */
    CLEARED_WHOLE,
    /** Moved, and contpte at the new address. */
    MOVED_CONT,
    /** Moved to a misaligned address, and so mapped by individual PTEs. */
    MOVED_UNFOLDED;

    /** Counts the block transitions in one step's events. */
    public static void count(List<HardwareEvent> events, Map<BlockChange, Long> counts) {
        if (events.isEmpty() || !(events.get(events.size() - 1) instanceof BlockAfterStep)) {
            return;
        }
        Map<BlockChange, Long> found = new EnumMap<>(BlockChange.class);
        boolean apart = false;
        for (HardwareEvent event : events) {
            if (event instanceof BlockAfterStep left) {
                List<Translation> before = before(left, events);
                BlockChange change = of(before, left);
                apart |= before.isEmpty() && change == null && !left.valid().isEmpty();
                if (change != null) {
                    found.merge(change, 1L, Long::sum);
                }
            }
        }
        if (found.containsKey(CLEARED_WHOLE)) {
            if (found.containsKey(INSTALLED_CONT)) {
                found.put(MOVED_CONT, 1L);
            }
            if (apart) {
                found.put(MOVED_UNFOLDED, 1L);
            }
        }
        found.forEach((change, n) -> counts.merge(change, n, Long::sum));
    }

    private static @Nullable BlockChange of(List<Translation> before, BlockAfterStep left) {
        boolean was = before.stream().anyMatch(Translation::contiguous);
        if (left.contiguous()) {
            if (was) {
                return STAYED_CONT;
            }
            return before.isEmpty() ? INSTALLED_CONT : FOLDED;
        }
        if (!was) {
            return null;
        }
        return left.valid().isEmpty() ? CLEARED_WHOLE : UNFOLDED;
    }

    /** The previous translations of the block's modified PTEs. */
    private static List<Translation> before(BlockAfterStep left, List<HardwareEvent> events) {
        List<Translation> before = new ArrayList<>();
        boolean[] seen = new boolean[left.entries().size()];
        for (HardwareEvent event : events) {
            if (event instanceof PteWritten written
                    && written.pages() == 1
                    && written.mm().equals(left.mm())) {
                int place = written.va().index() - left.first().index();
                if (place >= 0 && place < seen.length && !seen[place]) {
                    seen[place] = true;
                    Optional.ofNullable(written.was()).ifPresent(before::add);
                }
            }
        }
        return before;
    }

    /** The name in reports, such as {@code installed cont}. */
    public String text() {
        return name().toLowerCase(Locale.ROOT).replace('_', ' ');
    }
}
