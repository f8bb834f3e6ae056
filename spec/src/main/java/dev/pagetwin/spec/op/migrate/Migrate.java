package dev.pagetwin.spec.op.migrate;

import static dev.pagetwin.spec.id.Rejection.*;
import static dev.pagetwin.spec.op.Ends.WORK;

import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Outcome;
import dev.pagetwin.spec.id.Errno;
import dev.pagetwin.spec.id.FolioLock;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.Operation;
import dev.pagetwin.spec.op.shared.Folios;
import dev.pagetwin.spec.op.shared.Guards;
import dev.pagetwin.spec.op.shared.Mapping;
import dev.pagetwin.spec.op.shared.MigrationEntries;
import dev.pagetwin.spec.op.shared.Release;
import dev.pagetwin.spec.op.shared.TagStorageUse;
import dev.pagetwin.spec.state.Destination;
import dev.pagetwin.spec.state.Folio;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Pte;
import dev.pagetwin.spec.state.Va;
import java.util.Objects;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The steps of page migration ({@code migrate_pages_batch}): isolate, unmap, copy, move, remap, finish. As in Linux
 * 6.12, the copy comes before the move, in which the destination takes the source's place. Until the move, the
 * destination is pending. A failed move is retried with the same destination, or undone.
 */
public final class Migrate {
    private Migrate() {}

    /**
     * Migration isolates and locks a folio that is mapped, or in the page cache or swap cache. Locks: folio lock, until
     * finish.
     */
    @Operation(kernel = "isolate_folio_to_list", text = "migration isolates {page}")
    public record Isolate(Pfn page) implements Op {
        @Override
        public @Nullable Rejection guard(Machine m) {
            if (m.free(page)) {
                return PAGE_FREE;
            }
            Folio folio = m.folio(page);
            if (folio.locked()) {
                return FOLIO_LOCKED;
            }
            if (folio.writeback()) {
                return UNDER_WRITEBACK;
            }
            boolean isUnreferenced = Folios.mappingReferences(m, page) == 0 && m.kept(page) == 0;
            return isUnreferenced ? NOT_MAPPED : null;
        }

        @Override
        public Outcome step(Machine m) {
            return Outcome.ok(m.withFolio(page, m.folio(page).withLock(FolioLock.MIGRATION)));
        }
    }

    /**
     * Migration replaces one PTE of an isolated page with a migration entry, which keeps the exclusive bit. Fails with
     * EBUSY if the page is exclusive and pinned. Locks: folio lock and page table lock.
     */
    @Operation(kernel = "try_to_migrate_one", text = "{va} of {mm} becomes a migration entry")
    public record Unmap(MmId mm, Va va) implements Op {
        @Override
        public @Nullable Rejection guard(Machine m) {
            Rejection rejection = Guards.canUnmapPte(m, mm, va);
            return rejection == null ? requireIsolated(m, m.mm(mm).presentAt(va).page()) : rejection;
        }

        @Override
        public Outcome step(Machine m) {
            Pte.Present entry = m.mm(mm).presentAt(va);
            if (Mapping.isExclusiveAndPinned(m, entry.page())) { // Linux puts the cleared PTE back
                return Outcome.failed(Errno.EBUSY, Mapping.clearAndRestore(m, mm, va));
            }
            boolean exclusive = m.page(entry.page()).exclusive();
            return Outcome.ok(Mapping.replace(m, mm, va, entry.migrating(exclusive)));
        }
    }

    /**
     * Migration copies the unmapped folio's data and tags ({@code copy_highpage}). The destination is allocated now,
     * unless {@code migrate-alloc} or an earlier attempt has done so. Locks: the locks of both folios.
     *
     * @param to the frame to copy to, or null if none can be allocated. Linux allocates earlier, before it unmaps
     */
    @Operation(kernel = "folio_mc_copy", text = "{page} is copied to {to}")
    public record Copy(Pfn page, @Nullable Pfn to) implements Op {
        @Override
        public @Nullable Rejection guard(Machine m) {
            Rejection rejection = requireIsolated(m, page);
            if (rejection != null) {
                return rejection;
            }
            if (m.folio(page).moved()) {
                return MOVED;
            }
            if (Folios.mappingReferences(m, page) > 0) {
                return STILL_MAPPED;
            }
            // A pin stops Unmap only for a private page, so a shmem page may still be pinned here. It must not be
            // copied, because a store by the pinning device after the copy would be lost.
            if (m.file().holds(page) && m.pinsOfFolio(page) > 0) {
                return PINNED;
            }
            if (m.folio(page).copyUncommitted()) { // that destination must be used
                return Objects.equals(m.folio(page).destination(), to) ? null : COPIED;
            }
            return Folios.canAllocate(m, to, m.folio(page).order(), TagStorageUse.needsTaggableDestination(m, page));
        }

        @Override
        public Outcome step(Machine m) {
            if (to == null) {
                return Outcome.failed(Errno.ENOMEM, m);
            }
            boolean isAllocated = m.folio(page).copyUncommitted();
            Machine out = isAllocated ? m : new MigrateAlloc(page, to).step(m).machine();
            Folio source = m.folio(page).withTo(new Destination(to, /* moved= */ false));
            return Outcome.ok(Folios.copyPages(out, page, to).withFolio(page, source));
        }
    }

    /**
     * The destination replaces the page, in the swap cache too ({@code folio_migrate_mapping},
     * {@code folio_migrate_flags}); fails with EAGAIN on an extra reference. Locks: the locks of both folios, and of
     * the swap cache.
     *
     * @param busy whether another task holds a transient reference
     */
    @Operation(kernel = "folio_migrate_mapping", ends = WORK, text = "the copy replaces {page}")
    public record Move(Pfn page, boolean busy) implements Op {
        @Override
        public @Nullable Rejection guard(Machine m) {
            Rejection rejection = requirePendingDestination(m, page);
            if (rejection != null) {
                return rejection;
            }
            return m.folio(page).awaitsCopy() ? NOT_COPIED : null;
        }

        @Override
        public Outcome step(Machine m) {
            Folio folio = m.folio(page);
            if (busy || m.references(page) > m.kept(page)) {
                return Outcome.failed(Errno.EAGAIN, m);
            }
            Pfn to = folio.destination();
            Folio destination = m.folio(to).inPlaceOf(folio); // takes over the source's flags and swap slot
            Folio old = folio.withDirty(false).withSlot(null).withTo(new Destination(to, /* moved= */ true));
            return Outcome.ok(m.withFolio(to, destination)
                    .withFolio(page, old)
                    .withFile(m.file().replaced(page, to))); // a shmem page is replaced in the page cache too
        }
    }

    /** Aborts migration and frees the destination; the source is remapped later. Locks: the locks of both folios. */
    @Operation(kernel = "migrate_folio_undo_dst", ends = WORK, text = "the copy of {page} is discarded")
    public record Undo(Pfn page) implements Op {
        @Override
        public @Nullable Rejection guard(Machine m) {
            return requirePendingDestination(m, page);
        }

        @Override
        public Outcome step(Machine m) {
            Folio folio = m.folio(page);
            return Outcome.ok(unlockAndPut(m.withFolio(page, folio.withTo(null)), folio.destination()));
        }
    }

    /**
     * Replaces a migration entry with a PTE under the VMA's current permissions. It maps the destination after a
     * successful move, else the source. Locks: the locks of both folios, page table lock.
     */
    @Operation(kernel = "remove_migration_pte", ends = WORK, text = "migration remaps {va} of {mm}")
    public record Remap(MmId mm, Va va) implements Op {
        @Override
        public @Nullable Rejection guard(Machine m) {
            return MigrationEntries.canRemapPte(m, mm, va);
        }

        @Override
        public Outcome step(Machine m) {
            Pte.Migration entry = (Pte.Migration) m.mm(mm).ptes().at(va);
            Pte.Present remapped = MigrationEntries.pteAfterMigration(m, mm, va, entry);
            boolean exclusive = entry.exclusive() && !m.file().holds(remapped.page()); // shmem is never exclusive
            Machine out = exclusive ? m.withExclusive(remapped.page(), true) : m;
            return Outcome.ok(Mapping.setPte(out, mm, va, remapped));
        }
    }

    /**
     * Unlocks source and destination, and frees each if unreferenced ({@code migrate_folio_done},
     * {@code migrate_folio_undo_src}).
     */
    @Operation(kernel = "migrate_folio_done", ends = WORK, text = "the migration of {page} ends")
    public record Finish(Pfn page) implements Op {
        @Override
        public @Nullable Rejection guard(Machine m) {
            Rejection rejection = requireIsolated(m, page);
            if (rejection != null) {
                return rejection;
            }
            if (m.folio(page).copyUncommitted()) {
                return NOT_MOVED;
            }
            return Folios.migrationEntries(m, page) > 0 ? STILL_MIGRATING : null;
        }

        @Override
        public Outcome step(Machine m) {
            Pfn target = m.migrationTarget(page);
            Machine out = unlockAndPut(m, page);
            return Outcome.ok(target.equals(page) ? out : unlockAndPut(out, target));
        }
    }

    static @Nullable Rejection requireIsolated(Machine m, Pfn page) {
        return Guards.requireIsolatedBy(m, page, FolioLock.MIGRATION);
    }

    private static @Nullable Rejection requirePendingDestination(Machine m, Pfn page) {
        Rejection rejection = requireIsolated(m, page);
        if (rejection != null) {
            return rejection;
        }
        if (m.folio(page).moved()) {
            return MOVED;
        }
        return m.folio(page).copyUncommitted() ? null : NOT_COPIED;
    }

    private static Machine unlockAndPut(Machine m, Pfn page) {
        Folio unlocked = m.folio(page).withLock(FolioLock.NONE).withTo(null);
        return Release.put(m.withFolio(page, unlocked), page);
    }
}
