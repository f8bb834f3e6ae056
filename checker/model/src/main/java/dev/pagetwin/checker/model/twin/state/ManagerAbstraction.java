package dev.pagetwin.checker.model.twin.state;

import dev.pagetwin.impl.Ids;
import dev.pagetwin.impl.KernelView;
import dev.pagetwin.impl.manager.Manager;
import dev.pagetwin.impl.mm.PteCodec;
import java.util.stream.IntStream;

/** What a device can see of a manager, and {@code Memory} does not show: which frame a page has. */
public final class ManagerAbstraction {
    private final KernelView view;

    public ManagerAbstraction(Manager manager) {
        view = manager.kernel().view();
    }

    public boolean hasAddress(int pid, int page) {
        return pid >= 0
                && pid < view.geometry().mms()
                && view.alive(pid)
                && page >= 0
                && page < view.geometry().vas();
    }

    public boolean isWritable(int pid, int page) {
        return view.hasVma(pid, Ids.vpn(page))
                && view.vmaProt(pid, Ids.vpn(page)).writable();
    }

    public boolean hasAnyMapping() {
        int pages = view.geometry().vas();
        return IntStream.range(0, view.geometry().mms())
                .filter(view::alive)
                .anyMatch(pid -> view.hasVma(pid, Ids.vpn(0)) || view.vmaRunLength(pid, Ids.vpn(0), pages) < pages);
    }

    /** Returns -1 if the page has none. */
    public int frameOf(int pid, int page) {
        long pte = view.rawPte(pid, Ids.vpn(page));
        return PteCodec.isPresent(pte) ? PteCodec.pfn(pte) : Ids.NO_PFN;
    }

    public boolean isFree(int frame) {
        return view.isFree(Ids.pfn(frame));
    }

    public boolean isPinned(int frame) {
        return !isFree(frame) && view.pincount(Ids.pfn(frame)) > 0;
    }
}
