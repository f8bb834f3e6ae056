package dev.pagetwin.spec.op;

import static dev.pagetwin.spec.id.Rejection.*;

import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Outcome;
import dev.pagetwin.spec.id.Errno;
import dev.pagetwin.spec.id.FolioLock;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.state.Destination;
import dev.pagetwin.spec.state.Folio;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Pte;
import dev.pagetwin.spec.state.Va;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Page migration ({@code migrate_pages_batch}): unmap, copy, move the mapping, remap. As in 6.12 the copy comes first;
 * if the move then fails, it is retried with the same destination or aborted.
 */
public final class Migrate {
    private Migrate() {}

    /** {@code folio_unlock}, then drops the isolation reference. */
    private static Machine unlock(Machine m, Pfn page) {
        return Release.put(
                m.withFolio(page, m.folio(page).withLock(FolioLock.NONE).withTo(null)), page);
    }

    /**
     * Isolates and locks a mapped, page cache or swap cache page ({@code isolate_folio_to_list}). Locks: folio lock,
     * until finish.
     */
    @Operation(
            text = "migration isolates {page}",
            weight = 4,
            rejects = {PAGE_FREE, FOLIO_LOCKED, UNDER_WRITEBACK, NOT_MAPPED},
            trigger = "move_pages, MADV_SOFT_OFFLINE, or split_huge_pages where the folio is split",
            then = {
                Unmap.class,
                Copy.class,
                Move.class,
                Remap.class,
                Finish.class,
                Pmd.Unmap.class,
                Pmd.Remap.class,
                SoftOffline.class,
                Split.class,
                Pmd.Split.class,
                ZeroPage.Remap.class
            })
    public record Isolate(Pfn page) implements Op {
        @Override
        public @Nullable Rejection guard(Machine m) {
            return MigrateGuards.isolate(m, page);
        }

        @Override
        public Outcome step(Machine m) {
            return Outcome.ok(m.withFolio(page, m.folio(page).withLock(FolioLock.MIGRATION)));
        }
    }

    /**
     * One PTE of an isolated page becomes a migration entry ({@code try_to_migrate_one}), which remembers that the page
     * was exclusive; EBUSY if it is pinned. Locks: folio lock and page table lock.
     */
    @Operation(
            text = "{va} of {mm} becomes a migration entry",
            weight = 12,
            rejects = {NO_SUCH_MM, NOT_PRESENT, PMD_MAPPED, PTE_LOCKED, NOT_ISOLATED})
    public record Unmap(MmId mm, Va va) implements Op {
        @Override
        public @Nullable Rejection guard(Machine m) {
            Rejection no = Guards.canUnmapPte(m, mm, va);
            return no == null ? MigrateGuards.isolated(m, m.mm(mm).presentAt(va).page()) : no;
        }

        @Override
        public Outcome step(Machine m) {
            Pte.Present entry = m.mm(mm).presentAt(va);
            if (Mapping.staysExclusive(m, entry.page())) {
                return Outcome.failed(Errno.EBUSY, m);
            }
            boolean exclusive = m.page(entry.page()).exclusive();
            return Outcome.ok(Mapping.replace(m, mm, va, entry.migrating(exclusive)));
        }
    }

    /**
     * The unmapped page's data and tags are copied to a new page, or to that of {@code migrate-alloc} or of a failed move
     * ({@code folio_mc_copy}, {@code copy_highpage}). Locks: the locks of both folios.
     *
     * @param to the frame to copy to, or null if none can be allocated, which the kernel tries before it unmaps
     */
    @Operation(
            text = "{page} is copied to {to}",
            rejects = {
                PAGE_FREE,
                NOT_ISOLATED,
                MOVED,
                STILL_MAPPED,
                COPIED,
                NOT_ALIGNED,
                NOT_TAGGABLE,
                PAGE_IN_USE,
                HOLDS_TAGS
            })
    public record Copy(Pfn page, @Nullable Pfn to) implements Op {
        @Override
        public @Nullable Rejection guard(Machine m) {
            return MigrateGuards.copy(m, page, to);
        }

        @Override
        public Outcome step(Machine m) {
            if (to == null) {
                return Outcome.failed(Errno.ENOMEM, m);
            }
            Machine out = m.folio(page).copyUncommitted()
                    ? m
                    : new MigrateAlloc(page, to).step(m).machine();
            return Outcome.ok(
                    Folios.copied(out, page, to).withFolio(page, m.folio(page).withTo(new Destination(to, false))));
        }
    }

    /**
     * The destination replaces the page, in the swap cache too ({@code folio_migrate_mapping},
     * {@code folio_migrate_flags}); fails with EAGAIN on an extra reference. Locks: the locks of both folios, and of
     * the swap cache.
     *
     * @param busy whether another task holds a transient reference
     */
    @Operation(
            text = "the copy replaces {page}",
            ends = Ends.WORK,
            rejects = {PAGE_FREE, NOT_ISOLATED, MOVED, NOT_COPIED})
    public record Move(Pfn page, boolean busy) implements Op {
        @Override
        public @Nullable Rejection guard(Machine m) {
            return MigrateGuards.copied(m, page);
        }

        @Override
        public Outcome step(Machine m) {
            Folio folio = m.folio(page);
            if (busy || m.references(page) > m.kept(page)) {
                return Outcome.failed(Errno.EAGAIN, m);
            }
            Pfn to = folio.destination();
            Folio moved = m.folio(to).inPlaceOf(folio);
            Folio left = folio.withDirty(false).withSlot(null).withTo(new Destination(to, true));
            return Outcome.ok(m.withFolio(to, moved)
                    .withFolio(page, left)
                    .withFile(m.file().replaced(page, to)));
        }
    }

    /**
     * Aborts migration and frees the destination ({@code migrate_folio_undo_dst}); the source is remapped later. Locks:
     * the locks of both folios.
     */
    @Operation(
            text = "the copy of {page} is discarded",
            weight = 2,
            ends = Ends.WORK,
            rejects = {PAGE_FREE, NOT_ISOLATED, MOVED, NOT_COPIED},
            impossible = Operation.NEEDS_RACE)
    public record Undo(Pfn page) implements Op {
        @Override
        public @Nullable Rejection guard(Machine m) {
            return MigrateGuards.uncommitted(m, page);
        }

        @Override
        public Outcome step(Machine m) {
            Folio folio = m.folio(page);
            return Outcome.ok(unlock(m.withFolio(page, folio.withTo(null)), folio.destination()));
        }
    }

    /**
     * Replaces a migration entry with a PTE under the VMA's current permissions ({@code remove_migration_pte}). It maps
     * the destination after a successful move, else the source. Locks: the locks of both folios, page table lock.
     */
    @Operation(
            text = "migration remaps {va} of {mm}",
            weight = 12,
            ends = Ends.WORK,
            rejects = {NO_SUCH_MM, NOT_MIGRATING, PMD_MAPPED, NOT_MAPPED, NOT_MOVED, TAGS_LOCKED})
    public record Remap(MmId mm, Va va) implements Op {
        @Override
        public @Nullable Rejection guard(Machine m) {
            if (!m.alive(mm)) {
                return NO_SUCH_MM;
            }
            boolean huge = m.mm(mm).leafOf(va) != null;
            return huge && m.mm(mm).migration(va) != null ? PMD_MAPPED : Mapping.readyToRemap(m, mm, va);
        }

        @Override
        public Outcome step(Machine m) {
            Pte.Migration entry = (Pte.Migration) m.mm(mm).ptes().at(va);
            Pte.Present back = Mapping.remapped(m, mm, va, entry);
            boolean exclusive = entry.exclusive() && !m.file().holds(back.page());
            Machine out = exclusive ? m.withExclusive(back.page(), true) : m;
            return Outcome.ok(Mapping.set(out, mm, va, back));
        }
    }

    /**
     * Unlocks source and destination, and frees each if unreferenced ({@code migrate_folio_done},
     * {@code migrate_folio_undo_src}).
     */
    @Operation(
            text = "the migration of {page} ends",
            ends = Ends.WORK,
            rejects = {PAGE_FREE, NOT_ISOLATED, NOT_MOVED, STILL_MIGRATING})
    public record Finish(Pfn page) implements Op {
        @Override
        public @Nullable Rejection guard(Machine m) {
            return MigrateGuards.finish(m, page);
        }

        @Override
        public Outcome step(Machine m) {
            Pfn target = m.migrationTarget(page);
            Machine out = unlock(m, page);
            return Outcome.ok(target.equals(page) ? out : unlock(out, target));
        }
    }
}
