package dev.pagetwin.checker.model.harm;

import dev.pagetwin.spec.Result;
import dev.pagetwin.spec.id.RacingAccess;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.access.Stg;
import dev.pagetwin.spec.op.access.Store;
import dev.pagetwin.spec.op.access.TagHeap;
import dev.pagetwin.spec.op.access.TagRange;
import dev.pagetwin.spec.op.compound.Bulk;
import dev.pagetwin.spec.op.compound.PteRace;
import dev.pagetwin.spec.op.compound.Raced;
import dev.pagetwin.spec.state.Content;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Va;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.IntStream;

/**
 * What each process has stored itself. A report may say "the tags that A stored" only if A really did: content can also
 * come from fork, mremap, a device, a debugger or another process.
 */
public final class StoreHistory {
    public enum Kind {
        DATA,
        TAGS
    }

    static final Set<Kind> ANY_KIND = Set.of(Kind.values());

    /** For a racing store, which writes back whatever the page holds, just to dirty the PTE. */
    private static final int ANY_VALUE = -1;

    private static final int ONE_PAGE = 1;

    private record Write(Kind kind, MmId mm, Va first, int pages, int value) {
        /** A store of tag 0 does not count, since untagged memory has tag 0 too. */
        boolean wrote(int expected) {
            if (value == ANY_VALUE) {
                return true;
            }
            return value == expected && (kind == Kind.DATA || value != 0);
        }

        boolean covers(MmId process, Va va) {
            return mm.equals(process) && va.isIn(first, pages);
        }
    }

    private final List<Write> writes = new ArrayList<>();

    public void add(Op step, Result result) {
        // A racing store counts even if the step fails.
        PteRace race = Raced.accessDuring(step);
        if (race != null && race.access() == RacingAccess.STORE) {
            writes.add(new Write(Kind.DATA, race.mm(), race.va(), ONE_PAGE, ANY_VALUE));
        }
        if (!result.equals(Result.OK)) {
            return;
        }
        Op op = Raced.withoutRace(step);
        switch (op) {
            case Store store -> writes.add(new Write(Kind.DATA, store.mm(), store.va(), ONE_PAGE, store.data()));
            case Bulk.Populate range ->
                writes.add(new Write(Kind.DATA, range.mm(), range.va(), range.len(), range.data()));
            case Stg stg -> writes.add(new Write(Kind.TAGS, stg.mm(), stg.va(), ONE_PAGE, stg.tag()));
            case TagRange granules ->
                writes.add(new Write(Kind.TAGS, granules.mm(), granules.va(), ONE_PAGE, granules.tag()));
            case TagHeap heap -> writes.add(new Write(Kind.TAGS, heap.mm(), heap.va(), ONE_PAGE, heap.tag()));
            case Bulk.SetTags range ->
                writes.add(new Write(Kind.TAGS, range.mm(), range.va(), range.len(), range.tag()));
            default -> {}
        }
    }

    public boolean hasStoredValue(Kind kind, MmId process, Va va, int value) {
        return containsValue(kind, value, write -> write.covers(process, va));
    }

    private boolean containsValue(Kind kind, int value, Predicate<Write> isAtPlace) {
        return writes.stream().anyMatch(write -> write.kind == kind && write.wrote(value) && isAtPlace.test(write));
    }

    boolean hasStoredPartOf(Set<Kind> kinds, MmId process, Va va, Content expected) {
        return containsPartOf(kinds, expected, write -> write.covers(process, va));
    }

    /** For a shmem page, to which any process may have stored at any address. */
    boolean hasAnyoneStoredPartOf(Set<Kind> kinds, Content expected) {
        return containsPartOf(kinds, expected, _ -> true);
    }

    private boolean containsPartOf(Set<Kind> kinds, Content expected, Predicate<Write> isAtPlace) {
        if (kinds.contains(Kind.DATA) && containsValue(Kind.DATA, expected.data(), isAtPlace)) {
            return true;
        }
        return kinds.contains(Kind.TAGS)
                && IntStream.range(0, expected.tags().granules())
                        .map(expected.tags()::get)
                        .distinct()
                        .anyMatch(tag -> containsValue(Kind.TAGS, tag, isAtPlace));
    }
}
