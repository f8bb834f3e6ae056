package dev.pagetwin.checker.model.bug;

import static dev.pagetwin.checker.model.bug.BugBuilder.mteBug;
import static dev.pagetwin.checker.model.bug.BugBuilder.mteBugInResults;
import static dev.pagetwin.checker.model.bug.SeededBug.AGREEMENT;

import dev.pagetwin.impl.path.fork.Cow;
import dev.pagetwin.impl.path.fork.Fork;
import dev.pagetwin.impl.path.migrate.Migrate;
import dev.pagetwin.impl.path.vma.Zap;
import dev.pagetwin.spec.id.FolioLock;
import dev.pagetwin.spec.id.Prot;
import java.util.List;

/**
 * Page migration bugs. One conceivable bug is left out: a retried copy skips the tags. That has no effect, since the
 * page stays unmapped between attempts, so its tags cannot change in the model.
 *
 * <p>Each entry is a deliberate bug that the checker must find. The strings are the chapter of the specification, the
 * bug's id, the preset (machine and operations) in which a search finds it, and the property that it violates;
 * {@code AGREEMENT} means any difference from the specification. The faulty code follows, mostly as a subclass of one
 * part of the kernel {@code k}. An {@code mteBugInResults} must show in the result of a step. See {@link BugBuilder}.
 */
final class MigrateBugs {
    private MigrateBugs() {}

    static final List<SeededBug> ALL = List.of(
            // Migration takes a folio that reclaim has locked.
            mteBug("migrate", "migrate-ignores-folio-lock", "swap+migration", "LocksExcludeOthers")
                    .replacing(Migrate.class, k -> new Migrate(k) {
                        @Override
                        public long isolate(int page) {
                            // A guard returns null if its condition holds.
                            boolean isHeldByReclaim = k.guards.isolated(page, FolioLock.RECLAIM) == null;
                            if (isHeldByReclaim) {
                                k.frames.setLock(k.frames.head(page), FolioLock.NONE);
                            }
                            return super.isolate(page);
                        }
                    }),
            // Migration copies data but not tags.
            mteBugInResults("migrate", "migrate-forgets-tags", "swap+mprotect+migration", "ProgramReadsItsTags")
                    .replacing(Migrate.class, k -> new Migrate(k) {
                        @Override
                        protected void copyTags(int to, int from) {}
                    }),
            // Migration sets PG_mte_tagged before it copies the tags.
            mteBug("migrate", "migrate-sets-flag-early", "zap+migration", "FlagAfterTags")
                    .withOrigin("the ordering bug described in commit e059853d14ca")
                    .replacing(Migrate.class, k -> new Migrate(k) {
                        @Override
                        protected void copyTags(int to, int from) {
                            if (k.frames.tagged(from)) {
                                k.frames.setTagged(to);
                            }
                            super.copyTags(to, from);
                        }
                    }),
            // Migration ignores a concurrent mprotect(PROT_MTE).
            mteBug("migrate", "remap-ignores-prot-mte", "swap+mprotect+migration", AGREEMENT)
                    .replacing(Migrate.class, k -> new Migrate(k) {
                        @Override
                        protected boolean isRemappedAsTagged(int pfn, byte vma) {
                            return k.frames.tagged(pfn);
                        }
                    }),
            // Migration remaps a COW-shared page writable.
            mteBug("migrate", "remap-forgets-write-protect", "swap+fork+migration", "WritablePageHasOneOwner")
                    .replacing(Migrate.class, k -> new Migrate(k) {
                        @Override
                        protected Prot maxProt(long entry) {
                            return Prot.RW;
                        }
                    }),
            // fork copies a writable migration entry unchanged.
            mteBug("migrate", "fork-keeps-migration-write", "swap+fork+migration", "WritablePageHasOneOwner")
                    .replacing(Fork.class, k -> new Fork(k) {
                        @Override
                        protected void copyMigration(int mm, int child, int va, long pte) {
                            k.mms.setPte(child, va, pte);
                        }
                    }),
            // A write fault reuses a page that another process's migration entry points to.
            mteBug("migrate", "reuse-ignores-isolation", "swap+fork+migration", "OnlySharedPageIsCopied")
                    .replacing(Cow.class, k -> new Cow(k) {
                        @Override
                        protected boolean reusable(int pfn) {
                            boolean isolated = k.frames.locked(pfn) && k.frames.refcount(pfn) == 2;
                            return isolated || super.reusable(pfn);
                        }
                    }),
            // An aborted migration leaks its destination page.
            mteBug("migrate", "undo-leaks-destination", "swap+mprotect+migration", "DestinationHasOneSource")
                    .replacing(Migrate.class, k -> new Migrate(k) {
                        @Override
                        protected void putDestination(int to) {}
                    }),
            // Migration frees a page that a migration entry still points to.
            mteBug(
                            "migrate",
                            "finish-forgets-migration-entries",
                            "swap+mprotect+migration",
                            "MigrationEntryPageIsLocked")
                    .replacing(Migrate.class, k -> new Migrate(k) {
                        @Override
                        protected boolean hasMigrationEntries(int pfn) {
                            return false;
                        }
                    }),
            // Migration leaves the old page in the swap cache.
            mteBug("migrate", "move-forgets-slot", "swap+mprotect+migration", AGREEMENT)
                    .withOrigin("synthetic, based on \"migrate high-order folios in swap cache correctly\"")
                    .replacing(Migrate.class, k -> new Migrate(k) {
                        @Override
                        protected void moveSlot(int to, int from, int slot) {}
                    }),
            // Migration replaces a swap cache page that a fault holds.
            mteBug("migrate", "move-ignores-references", "swap+mprotect+migration", AGREEMENT)
                    .replacing(Migrate.class, k -> new Migrate(k) {
                        @Override
                        protected boolean hasExtraReference(int pfn, boolean busy) {
                            return busy;
                        }
                    }),
            // Migration loses the folio's dirty flag.
            mteBug("migrate", "move-loses-dirty", "swap+mprotect+migration", AGREEMENT)
                    .replacing(Migrate.class, k -> new Migrate(k) {
                        @Override
                        protected void moveDirty(int to, int from) {}
                    }),
            // Unmapping for migration loses the dirty bit.
            mteBug("migrate", "migrate-unmap-loses-dirty", "swap+mprotect+migration", AGREEMENT)
                    .replacing(Migrate.class, k -> new Migrate(k) {
                        @Override
                        protected void keepDirty(long pte, int pfn) {}
                    }),
            // Unmapping for migration leaks the mapping's reference.
            mteBug("migrate", "migrate-unmap-forgets-put", "swap+mprotect+migration", "RefcountMatchesReferences")
                    .replacing(Migrate.class, k -> new Migrate(k) {
                        @Override
                        protected void putMapping(int pfn) {}
                    }),
            // Zapping a migration entry frees the page under migration.
            mteBug("migrate", "zap-puts-migrating-page", "zap+migration", AGREEMENT)
                    .replacing(Zap.class, k -> new Zap(k) {
                        @Override
                        protected void zapMigration(int pfn) {
                            k.release.put(pfn);
                        }
                    }));
}
