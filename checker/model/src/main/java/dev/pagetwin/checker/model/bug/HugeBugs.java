package dev.pagetwin.checker.model.bug;

import static dev.pagetwin.checker.model.bug.BugBuilder.mteBug;
import static dev.pagetwin.checker.model.bug.BugBuilder.mteBugInResults;

import dev.pagetwin.impl.mm.PteCodec;
import dev.pagetwin.impl.path.large.Pmd;
import dev.pagetwin.impl.path.vma.Mremap;
import java.util.List;

/** Bugs in PMD-mapped THPs. */
final class HugeBugs {
    private HugeBugs() {}

    static final List<SeededBug> ALL = List.of(
            mteBug("large", "pmd-split-keeps-head-tags-only", "mprotect+thp", "ExposedTagsAreValid")
                    .replacing(Pmd.class, k -> new Pmd(k) {
                        @Override
                        protected long pteAfterSplit(long pte, int indexInThp) {
                            boolean isTailPage = indexInThp > 0;
                            if (isTailPage && PteCodec.isPresent(pte)) {
                                k.frames.clearTagFlags(PteCodec.pfn(pte));
                            }
                            return pte;
                        }
                    }),
            mteBug("large", "pmd-split-forgets-references", "mprotect+thp", "RefcountMatchesReferences")
                    .replacing(Pmd.class, k -> new Pmd(k) {
                        @Override
                        protected void takeReferences(int pfn, int more) {}
                    }),
            // A write fault reuses a THP, although another process has swap entries for it.
            mteBug("large", "pmd-reuse-ignores-swap-entries", "swap+fork+thp", "OnlySharedPageIsCopied")
                    .replacing(Pmd.class, k -> new Pmd(k) {
                        @Override
                        protected boolean hasSingleOwner(int pfn) {
                            // The swap cache holds a reference for each page of the THP. The correct method also
                            // requires swap counts of 0.
                            int pagesPerThp = 1 << k.geometry.order();
                            int swapCacheReferences = k.frames.inSwapCache(pfn) ? pagesPerThp : 0;
                            return k.frames.refcount(pfn) == 1 + swapCacheReferences;
                        }
                    }),
            mteBug("large", "pmd-fault-tags-head-only", "mprotect+thp", "ExposedTagsAreValid")
                    .replacing(Pmd.class, k -> new Pmd(k) {
                        @Override
                        protected void syncTags(int mm, int va, long pte, int indexInThp) {
                            boolean isHeadPage = indexInThp == 0;
                            if (isHeadPage) {
                                super.syncTags(mm, va, pte, indexInThp);
                            }
                        }
                    }),
            mteBug("large", "pmd-protect-forgets-tags", "mprotect+thp", "ExposedTagsAreValid")
                    .withOrigin("synthetic, based on commit adfb6609c680")
                    .replacing(Pmd.class, k -> new Pmd(k) {
                        @Override
                        public void change(int mm, int va, long pte) {
                            // Store the PMD directly, without the set_pte_at hook that initialises the tags.
                            k.mms.setPmd(mm, va, pte);
                        }
                    }),
            mteBug("large", "pmd-part-unmapped-unsplit", "zap+thp", "PmdMapsOneFolio")
                    .replacing(Pmd.class, k -> new Pmd(k) {
                        @Override
                        public void splitAcross(int mm, int first, int last) {}
                    }),
            // Zapping a PMD migration entry drops the mapcount twice.
            mteBug("large", "pmd-zap-unmaps-migration-entry", "tiny-pmd-migrate", "MapcountMatchesMappings")
                    .replacing(Pmd.class, k -> new Pmd(k) {
                        @Override
                        protected void zapMigration(int pfn) {
                            // The correct method does nothing: migration has already dropped the mapcount.
                            for (int i = 0; i < k.frames.pages(pfn); i++) {
                                k.frames.removeRmap(pfn + i);
                            }
                        }
                    }),
            mteBug("large", "pmd-fork-keeps-exclusive", "fork+migration+thp", "ExclusivePageHasOneOwner")
                    .replacing(Pmd.class, k -> new Pmd(k) {
                        @Override
                        protected void clearExclusive(int pfn, int pages) {}
                    }),
            // A PMD split creates writable migration entries for a shared THP.
            mteBug("large", "pmd-split-writable-migration-entry", "fork+migration+thp", "WritablePageHasOneOwner")
                    .replacing(Pmd.class, k -> new Pmd(k) {
                        @Override
                        protected long pteAfterSplit(long pte, int indexInThp) {
                            if (!PteCodec.isMigration(pte)) {
                                return pte;
                            }
                            int pfn = PteCodec.migrationPfn(pte);
                            boolean dirty = PteCodec.migrationDirty(pte);
                            return PteCodec.migration(pfn, PteCodec.MIGRATION_WRITE, dirty);
                        }
                    }),
            // mremap leaves the old address range marked as PMD-mapped.
            mteBug("large", "pmd-move-leaves-old", "mremap+thp", "PmdMapsOneFolio")
                    .replacing(Pmd.class, k -> new Pmd(k) {
                        @Override
                        protected void clearOld(int mm, int from) {
                            super.clearOld(mm, from);
                            k.mms.setPmdMapped(mm, from, true);
                        }
                    }),
            mteBug("large", "pmd-move-splits-aligned", "mremap+thp", "PmdIsSplitOnlyIfNeeded")
                    .replacing(Mremap.class, k -> new Mremap(k) {
                        @Override
                        protected void splitHuge(int mm, int va, int oldLen, int newLen, int to) {
                            // The correct method splits only the PMDs that cannot move whole.
                            super.splitHuge(mm, va, oldLen, newLen, to);
                            if (k.mms.isPmdMapped(mm, va)) {
                                k.pmd.splitPmd(mm, va);
                            }
                        }
                    }),
            // mprotect loses the dirty bit of a THP written after MADV_FREE. Reclaim then discards the THP, which
            // leaves an empty entry where the program expects its data.
            mteBugInResults("large", "pmd-protect-loses-dirty", "mprotect+thp+madv-free", "EmptyEntryReadsZero")
                    .withOrigin(
                            "fixed in Linux 6.12.111 by \"x86/mm: Fix user-space data loss with MADV_FREE and THP\"")
                    .replacing(Pmd.class, k -> new Pmd(k) {
                        @Override
                        public void change(int mm, int va, long pte) {
                            super.change(mm, va, PteCodec.clean(pte));
                        }
                    }));
}
