package dev.pagetwin.checker.linux.search.state;

import dev.pagetwin.checker.linux.guest.calls.Capabilities;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The {@link Move}s that a search may make in a state of memory: those of the {@link MoveCatalog} that the kernel
 * supports and the state allows. {@link AddressSpace#then} may still refuse a few.
 *
 * @param all the variants of the calls, on the whole folio and on its parts, by one or two processes
 * @param stateChanging the few moves that put pages into other states. The search makes further moves after these.
 */
public record AvailableMoves(List<Move> all, List<Move> stateChanging) {
    private static final Map<MoveFilter, AvailableMoves> CACHE = new ConcurrentHashMap<>();

    /** Returns the moves that apply in a state on a kernel. */
    public static AvailableMoves of(Capabilities kernel, State state) {
        return CACHE.computeIfAbsent(
                MoveFilter.of(kernel, state),
                filter -> new AvailableMoves(
                        filter.byEachProcess(MoveCatalog.ALL), filter.byEachProcess(MoveCatalog.STATE_CHANGING)));
    }
}
