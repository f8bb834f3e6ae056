package dev.pagetwin.checker.model.bug;

import static dev.pagetwin.checker.model.bug.BugBuilder.mteBug;
import static dev.pagetwin.checker.model.bug.BugBuilder.mteBugInResults;

import dev.pagetwin.impl.mm.PteCodec;
import dev.pagetwin.impl.path.large.Pmd;
import dev.pagetwin.impl.path.vma.Mremap;
import java.util.List;

/**
 * Bugs in PMD-mapped THPs.
 *
 * <p>Each entry is a deliberate bug that the checker must find. The strings are the chapter of the specification, the
 * bug's id, the preset (machine and operations) in which a search finds it, and the property that it violates;
 * {@code AGREEMENT} means any difference from the specification. The faulty code follows, mostly as a subclass of one
 * part of the kernel {@code k}. An {@code mteBugInResults} must show in the result of a step. See {@link BugBuilder}.
 */
final class HugeBugs {
    private HugeBugs() {}

    static final List<SeededBug> ALL = List.of(
            // A PMD split loses the tags of the tail pages.
            mteBug("large", "pmd-split-keeps-head-tags-only", "mprotect+thp", "ExposedTagsAreValid")
                    .replacing(Pmd.class, k -> new Pmd(k) {
                        @Override
                        protected long pteAfterSplit(long pte, int distance) {
                            boolean isTailPage = distance > 0;
                            if (isTailPage && PteCodec.isPresent(pte)) {
                                k.frames.clearTagFlags(PteCodec.pfn(pte));
                            }
                            return pte;
                        }
                    }),
            // A PMD split leaves two PTEs with one reference.
            mteBug("large", "pmd-split-forgets-references", "mprotect+thp", "RefcountMatchesReferences")
                    .replacing(Pmd.class, k -> new Pmd(k) {
                        @Override
                        protected void getMappings(int pfn, int more) {}
                    }),
            // A write fault reuses a THP that another process has in swap.
            mteBug("large", "pmd-reuse-ignores-swap-entries", "swap+fork+thp", "OnlySharedPageIsCopied")
                    .replacing(Pmd.class, k -> new Pmd(k) {
                        @Override
                        protected boolean hasSingleOwner(int pfn) {
                            // The swap cache holds a reference for each page. The swap counts are not checked.
                            int swapCacheReferences = k.frames.inSwapCache(pfn) ? 1 << k.geometry.order() : 0;
                            return k.frames.refcount(pfn) == 1 + swapCacheReferences;
                        }
                    }),
            // A THP fault initialises only the head page's tags.
            mteBug("large", "pmd-fault-tags-head-only", "mprotect+thp", "ExposedTagsAreValid")
                    .replacing(Pmd.class, k -> new Pmd(k) {
                        @Override
                        protected void syncTags(int mm, int va, long pte, int distance) {
                            boolean isHeadPage = distance == 0;
                            if (isHeadPage) {
                                super.syncTags(mm, va, pte, distance);
                            }
                        }
                    }),
            // mprotect(PROT_MTE) of a THP does not initialise its tags.
            mteBug("large", "pmd-protect-forgets-tags", "mprotect+thp", "ExposedTagsAreValid")
                    .withOrigin("synthetic, based on commit adfb6609c680")
                    .replacing(Pmd.class, k -> new Pmd(k) {
                        @Override
                        public void change(int mm, int va, long pte) {
                            k.mms.setPmd(mm, va, pte);
                        }
                    }),
            // A partial munmap of a THP does not split the PMD.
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
                            for (int i = 0; i < k.frames.pages(pfn); i++) {
                                k.frames.removeRmap(pfn + i);
                            }
                        }
                    }),
            // fork shares a THP without clearing PageAnonExclusive.
            mteBug("large", "pmd-fork-keeps-exclusive", "fork+migration+thp", "ExclusivePageHasOneOwner")
                    .replacing(Pmd.class, k -> new Pmd(k) {
                        @Override
                        protected void clearExclusive(int pfn, int pages) {}
                    }),
            // A PMD split creates writable migration entries for a shared THP.
            mteBug("large", "pmd-split-writable-migration-entry", "fork+migration+thp", "WritablePageHasOneOwner")
                    .replacing(Pmd.class, k -> new Pmd(k) {
                        @Override
                        protected long pteAfterSplit(long pte, int distance) {
                            return PteCodec.isMigration(pte)
                                    ? PteCodec.migration(
                                            PteCodec.migrationPfn(pte),
                                            PteCodec.MIGRATION_WRITE,
                                            PteCodec.migrationDirty(pte))
                                    : pte;
                        }
                    }),
            // mremap does not clear the old PMD.
            mteBug("large", "pmd-move-leaves-old", "mremap+thp", "PmdMapsOneFolio")
                    .replacing(Pmd.class, k -> new Pmd(k) {
                        @Override
                        protected void clearOld(int mm, int from) {
                            super.clearOld(mm, from);
                            k.mms.setPmdMapped(mm, from, true);
                        }
                    }),
            // mremap splits a PMD mapping that it could move whole.
            mteBug("large", "pmd-move-splits-aligned", "mremap+thp", "PmdIsSplitOnlyIfNeeded")
                    .replacing(Mremap.class, k -> new Mremap(k) {
                        @Override
                        protected void splitHuge(int mm, int va, int len, int size, int to) {
                            super.splitHuge(mm, va, len, size, to);
                            if (k.mms.isPmdMapped(mm, va)) {
                                k.pmd.splitPmd(mm, va);
                            }
                        }
                    }),
            // mprotect loses the dirty bit of a THP written after MADV_FREE.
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
