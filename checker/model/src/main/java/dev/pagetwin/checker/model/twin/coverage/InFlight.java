package dev.pagetwin.checker.model.twin.coverage;

import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.id.FolioLock;
import dev.pagetwin.spec.id.SlotState;
import dev.pagetwin.spec.op.catalog.OpKind;
import dev.pagetwin.spec.state.Call;
import dev.pagetwin.spec.state.Folio;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.function.Predicate;

/**
 * An in-progress activity that other operations can race with: a multi-step call, a locked folio, writeback, a pending
 * swap slot free, a page pin or swapoff.
 *
 * @param name the name in reports
 * @param test whether the activity is in progress in a state
 */
public record InFlight(String name, Predicate<Machine> test) {
    /** All activities: calls, then folio locks, then the rest. */
    public static final List<InFlight> ALL = all();

    /** The index in {@link #ALL} of the first folio lock. */
    private static final int FIRST_LOCK = Call.class.getPermittedSubclasses().length;

    /** The index in {@link #ALL} after the last folio lock. {@code FolioLock.NONE} has no entry. */
    private static final int FIRST_OTHER = FIRST_LOCK + FolioLock.values().length - 1;

    /**
     * A bit mask of the activities in progress, by index in {@link #ALL}. Most states have no call or no locked folio,
     * and then all tests of that group are skipped.
     */
    static long activeIn(Machine m) {
        boolean anyCall = m.mms().any(mm -> mm.call() != null);
        boolean anyLock = m.folios().any(Folio::locked);
        long active = 0;
        int firstToTest = anyCall ? 0 : FIRST_LOCK;
        for (int i = firstToTest; i < ALL.size(); i++) {
            boolean isLock = i >= FIRST_LOCK && i < FIRST_OTHER;
            if (isLock && !anyLock) {
                continue;
            }
            if (ALL.get(i).test.test(m)) {
                active |= 1L << i;
            }
        }
        return active;
    }

    private static List<InFlight> all() {
        List<InFlight> kinds = new ArrayList<>();
        for (Class<?> call : Call.class.getPermittedSubclasses()) {
            kinds.add(new InFlight(
                    OpKind.kebab(call.getSimpleName()), m -> m.mms().any(mm -> call.isInstance(mm.call()))));
        }
        for (FolioLock lock : FolioLock.values()) {
            if (lock != FolioLock.NONE) {
                String name = "folio-locked-" + lock.name().toLowerCase(Locale.ROOT);
                kinds.add(new InFlight(name, m -> m.folios().any(folio -> folio.lock() == lock)));
            }
        }
        kinds.add(new InFlight("writeback", m -> m.folios().any(Folio::writeback)));
        kinds.add(new InFlight("in-slot-cache", m -> m.slots().any(slot -> slot.state() == SlotState.IN_SLOT_CACHE)));
        kinds.add(new InFlight("pinned", m -> m.mms().any(mm -> !mm.pins().isEmpty())));
        kinds.add(new InFlight("swapoff", Machine::swapoffRunning));
        return List.copyOf(kinds);
    }
}
