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
 * Remembers the data and tags that each process of a run has stored itself. A report uses this to choose its words. It
 * may say "the tags that A stored at v0" only if A really did: a page can also get its content from fork, mremap, a
 * device, a debugger or another process that maps it.
 */
public final class StoreHistory {
    /** What a store writes. */
    public enum Kind {
        DATA,
        TAGS
    }

    static final Set<Kind> ANY_KIND = Set.of(Kind.values());

    /**
     * Matches every value. This is recorded for a store that another CPU makes in the middle of a step. Such a store
     * has no value of its own: it writes back whatever the page holds, just to dirty the PTE.
     */
    private static final int ANY_VALUE = -1;

    private static final int ONE_PAGE = 1;

    /** A store of one value to a range of pages. */
    private record Write(Kind kind, MmId mm, Va first, int pages, int value) {
        /** Whether this store wrote the value. A store of tag 0 does not count, since untagged memory has tag 0 too. */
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

    /** Records what a step has stored. A step can store something itself, and can also carry a racing store. */
    public void add(Op step, Result result) {
        // Another CPU may store to a page in the middle of the step. That store counts even if the step fails.
        PteRace race = Raced.accessDuring(step);
        if (race != null && race.access() == RacingAccess.STORE) {
            writes.add(new Write(Kind.DATA, race.mm(), race.va(), ONE_PAGE, ANY_VALUE));
        }
        if (!result.equals(Result.OK)) {
            return;
        }
        // Stg, TagRange and TagHeap each set tags within one page. The Bulk steps work on a range of pages.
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

    /** Whether a process has stored a value at an address. */
    public boolean hasStoredValue(Kind kind, MmId process, Va va, int value) {
        return containsValue(kind, value, write -> write.covers(process, va));
    }

    private boolean containsValue(Kind kind, int value, Predicate<Write> isAtPlace) {
        return writes.stream().anyMatch(write -> write.kind == kind && write.wrote(value) && isAtPlace.test(write));
    }

    /**
     * Whether the process has itself stored a part of the {@code expected} content at this address: its data, or at
     * least one of its tags. Only stores of the given kinds count.
     */
    boolean hasStoredPartOf(Set<Kind> kinds, MmId process, Va va, Content expected) {
        return containsPartOf(kinds, expected, write -> write.covers(process, va));
    }

    /**
     * Like {@link #hasStoredPartOf}, but for a page of the shared shmem file. Any process may have stored to that page
     * at any address, so every store counts.
     */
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
