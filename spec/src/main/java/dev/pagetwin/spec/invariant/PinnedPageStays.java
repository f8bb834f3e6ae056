package dev.pagetwin.spec.invariant;

import dev.pagetwin.spec.Accounting;
import dev.pagetwin.spec.Checks;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.state.Pte;

/** The device and the process must see each other's writes to a pinned page. */
final class PinnedPageStays implements Invariant {
    @Override
    public String sentence() {
        return "A pinned page stays mapped at its address until the process unmaps or moves it.";
    }

    @Override
    public String harm() {
        return "DMA to the page that {0} pinned at {1} is invisible to {0}";
    }

    @Override
    public void judge(Machine m, Accounting accounting, Checks checks) {
        m.mms()
                .forEach((id, mm) -> mm.pins().forEach((va, pin) -> {
                    if (pin.placed()) {
                        Pte.Present entry = mm.present(va);
                        checks.expect(entry != null && entry.page().equals(pin.page()), id, va);
                    }
                }));
    }
}
