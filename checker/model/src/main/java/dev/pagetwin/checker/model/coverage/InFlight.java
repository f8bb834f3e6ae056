package dev.pagetwin.checker.model.coverage;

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

/** An activity that lasts for several steps, so that other operations can race with it. */
public record InFlight(String name, Predicate<Machine> test) {
    /** Three groups: the kinds of call, the kinds of folio lock, and the others. */
    public static final List<InFlight> ALL = all();

    private static final int FIRST_LOCK = Call.class.getPermittedSubclasses().length;

    /** The 1 is for {@code FolioLock.NONE}, which is no activity. */
    private static final int FIRST_OTHER = FIRST_LOCK + FolioLock.values().length - 1;

    /** A mask in which bit i stands for {@code ALL.get(i)}. For speed, this skips the groups that cannot apply. */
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
            Predicate<Machine> isInProgress = ALL.get(i).test;
            if (isInProgress.test(m)) {
                active |= 1L << i;
            }
        }
        return active;
    }

    private static List<InFlight> all() {
        List<InFlight> kinds = new ArrayList<>();
        for (Class<?> callType : Call.class.getPermittedSubclasses()) {
            // For example, Call.SwappingIn gets the name "swapping-in".
            String name = OpKind.toKebabCase(callType.getSimpleName());
            kinds.add(new InFlight(name, m -> m.mms().any(mm -> callType.isInstance(mm.call()))));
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
