package dev.pagetwin.checker.model.twin.state;

import dev.pagetwin.impl.KernelView;
import dev.pagetwin.impl.mm.Calls;
import dev.pagetwin.spec.state.Call;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.SlotId;
import dev.pagetwin.spec.state.Va;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Translates the implementation's {@link Calls} into the specification's {@link Call}. */
final class CallAbstraction {
    private CallAbstraction() {}

    static @Nullable Call callInProgress(KernelView view, int mm) {
        Calls calls = view.calls();
        Va va = Va.of(calls.va(mm));
        return switch (calls.kind(mm)) {
            case NONE -> null;
            case ZAPPING -> new Call.Zapping(va, Va.of(calls.last(mm)), calls.reason(mm));
            case FORKING -> new Call.Forking(MmId.of(calls.child(mm)), va);
            case PROTECTING ->
                new Call.Protecting(va, Va.of(calls.last(mm)), calls.isClearingTags(mm), calls.sawUntagged(mm));
            case MOVING ->
                new Call.Moving(
                        va,
                        calls.mremapOldLength(mm),
                        Va.of(calls.mremapDestination(mm)),
                        calls.mremapNewLength(mm),
                        // A negative number stands for "no next address".
                        calls.mremapNext(mm) < 0 ? null : Va.of(calls.mremapNext(mm)),
                        calls.rollingBack(mm));
            case COPYING ->
                new Call.Copying(va, Pfn.of(calls.cowSource(mm)), Pfn.of(calls.page(mm)), calls.isUnshareFault(mm));
            case COLLAPSING ->
                new Call.Collapsing(va, view.order(calls.page(mm)), Pfn.of(calls.page(mm)), calls.copied(mm));
            case RESERVING ->
                new Call.Reserving(
                        va,
                        Pfn.of(calls.page(mm)),
                        Pfn.of(calls.blockToReserve(mm)),
                        calls.failedAttempts(mm),
                        calls.allocating(mm));
            case POKING -> new Call.Poking(Pfn.of(calls.page(mm)));
            case SWAPPING_IN ->
                new Call.SwappingIn(
                        va,
                        SlotId.of(calls.slot(mm)),
                        PageAbstraction.pfnOrNull(calls.page(mm)),
                        calls.bypassedSwapCache(mm));
            case INSTALLING -> new Call.Installing(va, SlotId.of(calls.slot(mm)), Pfn.of(calls.page(mm)));
        };
    }
}
