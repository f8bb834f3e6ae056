package dev.pagetwin.checker.linux.search.state;

import dev.pagetwin.checker.linux.guest.calls.Capabilities;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The {@link Move}s that the kernel supports and a state allows. {@link AddressSpace#then} may still refuse a few. The
 * search makes further moves after the {@code stateChanging} ones.
 */
public record AvailableMoves(List<Move> all, List<Move> stateChanging) {
    private static final Map<MoveFilter, AvailableMoves> CACHE = new ConcurrentHashMap<>();

    public static AvailableMoves of(Capabilities kernel, State state) {
        return CACHE.computeIfAbsent(
                MoveFilter.of(kernel, state),
                filter -> new AvailableMoves(
                        filter.byEachProcess(MoveCatalog.ALL), filter.byEachProcess(MoveCatalog.STATE_CHANGING)));
    }
}
