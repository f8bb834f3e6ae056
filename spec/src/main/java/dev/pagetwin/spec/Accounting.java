package dev.pagetwin.spec;

import dev.pagetwin.spec.state.IdMap;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.SlotId;
import java.util.List;
import java.util.Objects;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Reference counters and leaked saved tags. The specification derives the counters from the state; an implementation
 * reports its own.
 *
 * @param references per page, the {@code _refcount} of its folio
 * @param mappings how many PTEs map each frame ({@code _mapcount})
 * @param users how many swap entries refer to each slot (the count in {@code swap_map})
 * @param storageUsers how many pages have their tags in each block of tag storage, by its first frame
 * @param leakedTags descriptions of leaked saved tags, sorted
 */
public record Accounting(
        IdMap<Pfn, Integer> references,
        IdMap<Pfn, Integer> mappings,
        IdMap<SlotId, Integer> users,
        IdMap<Pfn, Integer> storageUsers,
        List<String> leakedTags) {

    /** The expected counters of a machine, with no leaks. */
    public static Accounting of(Machine m) {
        return new Accounting(
                IdMap.of(m.bounds().pfns(), m::references),
                IdMap.of(m.bounds().pfns(), m::mappings),
                IdMap.of(m.bounds().slotIds(), m::users),
                IdMap.of(frames(m), frame -> storageUsers(m, frame)),
                List.of());
    }

    private static @Nullable Integer storageUsers(Machine m, Pfn frame) {
        return Objects.equals(frame, m.blockAround(frame)) ? m.users(frame).size() : null;
    }

    private static List<Pfn> frames(Machine m) {
        return m.managed() ? m.bounds().pfns() : List.of();
    }
}
