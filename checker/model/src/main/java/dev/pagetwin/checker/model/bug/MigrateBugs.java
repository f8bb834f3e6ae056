package dev.pagetwin.checker.model.bug;

import static dev.pagetwin.checker.model.bug.Row.bug;
import static dev.pagetwin.checker.model.bug.Row.visible;
import static dev.pagetwin.checker.model.bug.SeededBug.AGREEMENT;

import dev.pagetwin.impl.path.fork.Cow;
import dev.pagetwin.impl.path.fork.Fork;
import dev.pagetwin.impl.path.migrate.Migrate;
import dev.pagetwin.impl.path.vma.Zap;
import dev.pagetwin.spec.id.FolioLock;
import dev.pagetwin.spec.id.Prot;
import java.util.List;

/**
 * Page migration bugs. A retried copy that skips the tags is not seeded: the page stays unmapped between attempts, so
 * its tags cannot change in the model.
 */
final class MigrateBugs {
    private MigrateBugs() {}

    static final List<SeededBug> ALL = List.of(
            bug("migrate", "migrate-ignores-folio-lock", "swap+migration", "LocksExcludeOthers")
                    .in(Migrate.class, k -> new Migrate(k) {
                        @Override
                        public long isolate(int page) {
                            if (k.guards.isolated(page, FolioLock.RECLAIM) == null) {
                                k.frames.setLock(k.frames.head(page), FolioLock.NONE);
                            }
                            return super.isolate(page);
                        }
                    }),
            visible("migrate", "migrate-forgets-tags", "swap+mprotect+migration", "ProgramReadsItsTags")
                    .in(Migrate.class, k -> new Migrate(k) {
                        @Override
                        protected void copyTags(int to, int from) {}
                    }),
            bug("migrate", "migrate-sets-flag-early", "zap+migration", "FlagAfterTags")
                    .from("the ordering bug described in commit e059853d14ca")
                    .in(Migrate.class, k -> new Migrate(k) {
                        @Override
                        protected void copyTags(int to, int from) {
                            if (k.frames.tagged(from)) {
                                k.frames.setTagged(to);
                            }
                            super.copyTags(to, from);
                        }
                    }),
            bug("migrate", "remap-ignores-prot-mte", "swap+mprotect+migration", AGREEMENT)
                    .in(Migrate.class, k -> new Migrate(k) {
                        @Override
                        protected boolean needsTaggableDestination(int pfn, byte vma) {
                            return k.frames.tagged(pfn);
                        }
                    }),
            bug("migrate", "remap-forgets-write-protect", "swap+fork+migration", "WritablePageHasOneOwner")
                    .in(Migrate.class, k -> new Migrate(k) {
                        @Override
                        protected Prot maxProt(long entry) {
                            return Prot.RW;
                        }
                    }),
            bug("migrate", "fork-keeps-migration-write", "swap+fork+migration", "WritablePageHasOneOwner")
                    .in(Fork.class, k -> new Fork(k) {
                        @Override
                        protected void copyMigration(int mm, int child, int va, long pte) {
                            k.mms.setPte(child, va, pte);
                        }
                    }),
            bug("migrate", "reuse-ignores-isolation", "swap+fork+migration", "OnlySharedPageIsCopied")
                    .in(Cow.class, k -> new Cow(k) {
                        @Override
                        protected boolean reusable(int pfn) {
                            boolean isolated = k.frames.locked(pfn) && k.frames.refcount(pfn) == 2;
                            return isolated || super.reusable(pfn);
                        }
                    }),
            bug("migrate", "undo-leaks-destination", "swap+mprotect+migration", "DestinationHasOneSource")
                    .in(Migrate.class, k -> new Migrate(k) {
                        @Override
                        protected void putDestination(int to) {}
                    }),
            bug("migrate", "finish-forgets-migration-entries", "swap+mprotect+migration", "MigrationEntryPageIsLocked")
                    .in(Migrate.class, k -> new Migrate(k) {
                        @Override
                        protected boolean hasMigrationEntries(int pfn) {
                            return false;
                        }
                    }),
            bug("migrate", "move-forgets-slot", "swap+mprotect+migration", AGREEMENT)
                    .from("synthetic, based on \"migrate high-order folios in swap cache correctly\"")
                    .in(Migrate.class, k -> new Migrate(k) {
                        @Override
                        protected void moveSlot(int to, int from, int slot) {}
                    }),
            bug("migrate", "move-ignores-references", "swap+mprotect+migration", AGREEMENT)
                    .in(Migrate.class, k -> new Migrate(k) {
                        @Override
                        protected boolean hasExtraReference(int pfn, boolean busy) {
                            return busy;
                        }
                    }),
            bug("migrate", "move-loses-dirty", "swap+mprotect+migration", AGREEMENT)
                    .in(Migrate.class, k -> new Migrate(k) {
                        @Override
                        protected void moveDirty(int to, int from) {}
                    }),
            bug("migrate", "migrate-unmap-loses-dirty", "swap+mprotect+migration", AGREEMENT)
                    .in(Migrate.class, k -> new Migrate(k) {
                        @Override
                        protected void keepDirty(long pte, int pfn) {}
                    }),
            bug("migrate", "migrate-unmap-forgets-put", "swap+mprotect+migration", "RefcountMatchesReferences")
                    .in(Migrate.class, k -> new Migrate(k) {
                        @Override
                        protected void putMapping(int pfn) {}
                    }),
            bug("migrate", "zap-puts-migrating-page", "zap+migration", AGREEMENT)
                    .in(Zap.class, k -> new Zap(k) {
                        @Override
                        protected void zapMigration(int pfn) {
                            k.release.put(pfn);
                        }
                    }));
}
