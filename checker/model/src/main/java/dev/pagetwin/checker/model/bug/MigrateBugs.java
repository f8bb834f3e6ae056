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
 * Not listed: a second attempt to copy a page skips the tags. That does no harm in the model: the page stays unmapped
 * between the attempts, so the tags of the first copy are still correct.
 */
final class MigrateBugs {
    private MigrateBugs() {}

    static final List<SeededBug> ALL = List.of(
            // Migration takes a folio that reclaim has locked.
            mteBug("migrate", "migrate-ignores-folio-lock", "swap+migration", "LocksExcludeOthers")
                    .replacing(Migrate.class, k -> new Migrate(k) {
                        @Override
                        public long isolate(int page) {
                            boolean isHeldByReclaim =
                                    !k.frames.isFree(page) && k.frames.lock(page) == FolioLock.RECLAIM;
                            if (isHeldByReclaim) {
                                k.frames.setLock(k.frames.head(page), FolioLock.NONE);
                            }
                            return super.isolate(page);
                        }
                    }),
            mteBugInResults("migrate", "migrate-forgets-tags", "swap+mprotect+migration", "ProgramReadsItsTags")
                    .replacing(Migrate.class, k -> new Migrate(k) {
                        @Override
                        protected void copyTags(int to, int from) {}
                    }),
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
                            // The correct method tests VM_MTE in the VMA's flags, not the page's PG_mte_tagged.
                            return k.frames.tagged(pfn);
                        }
                    }),
            // Migration remaps a COW-shared page writable.
            mteBug("migrate", "remap-forgets-write-protect", "swap+fork+migration", "WritablePageHasOneOwner")
                    .replacing(Migrate.class, k -> new Migrate(k) {
                        @Override
                        protected Prot protAllowedBy(long entry) {
                            return Prot.RW;
                        }
                    }),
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
                            // Of the two references, one belongs to this PTE and one to the migration.
                            boolean isUnderMigration = k.frames.locked(pfn) && k.frames.refcount(pfn) == 2;
                            return isUnderMigration || super.reusable(pfn);
                        }
                    }),
            mteBug("migrate", "undo-leaks-destination", "swap+mprotect+migration", "DestinationHasOneSource")
                    .replacing(Migrate.class, k -> new Migrate(k) {
                        @Override
                        protected void putDestination(int to) {}
                    }),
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
            // Migration replaces a swap cache page on which a fault holds a reference.
            mteBug("migrate", "move-ignores-references", "swap+mprotect+migration", AGREEMENT)
                    .replacing(Migrate.class, k -> new Migrate(k) {
                        @Override
                        protected boolean hasExtraReference(int pfn, boolean busy) {
                            // "busy" simulates a brief reference by another thread. The correct method also tests the
                            // refcount.
                            return busy;
                        }
                    }),
            mteBug("migrate", "move-loses-dirty", "swap+mprotect+migration", AGREEMENT)
                    .replacing(Migrate.class, k -> new Migrate(k) {
                        @Override
                        protected void moveDirty(int to, int from) {}
                    }),
            mteBug("migrate", "migrate-unmap-loses-dirty", "swap+mprotect+migration", AGREEMENT)
                    .replacing(Migrate.class, k -> new Migrate(k) {
                        @Override
                        protected void keepDirty(long pte, int pfn) {}
                    }),
            mteBug("migrate", "migrate-unmap-forgets-put", "swap+mprotect+migration", "RefcountMatchesReferences")
                    .replacing(Migrate.class, k -> new Migrate(k) {
                        @Override
                        protected void dropReferenceOfPte(int pfn) {}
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
