package dev.pagetwin.checker.model.bug;

import static dev.pagetwin.checker.model.bug.BugBuilder.mteBug;
import static dev.pagetwin.checker.model.bug.BugBuilder.mteBugInResults;
import static dev.pagetwin.checker.model.bug.SeededBug.AGREEMENT;

import dev.pagetwin.impl.Ids;
import dev.pagetwin.impl.mm.PteCodec;
import dev.pagetwin.impl.mm.VmaFlags;
import dev.pagetwin.impl.path.access.Stg;
import dev.pagetwin.impl.path.fork.Cow;
import dev.pagetwin.impl.path.fork.Fork;
import dev.pagetwin.impl.path.shared.Release;
import dev.pagetwin.impl.path.swap.FreeSwap;
import dev.pagetwin.impl.path.swap.Readahead;
import dev.pagetwin.impl.path.swap.Reclaim;
import dev.pagetwin.impl.path.swap.Swapoff;
import dev.pagetwin.impl.path.vma.Mprotect;
import dev.pagetwin.impl.path.vma.Zap;
import dev.pagetwin.spec.id.Rejection;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Bugs in fork, COW, zap and reclaim. */
final class CoreBugs {
    private CoreBugs() {}

    static final List<SeededBug> ALL = List.of(
            mteBug("access", "stg-writes-first-granule", "medium", "ContentChangesAsRequested")
                    .replacing(Stg.class, k -> new Stg(k) {
                        @Override
                        public long stg(int mm, int va, int granule, int tag) {
                            return super.stg(mm, va, /* granule= */ 0, tag);
                        }
                    }),
            mteBug("swap", "swapoff-keeps-slot-cache", "small-mix", "SlotIsWellFormed")
                    .replacing(Swapoff.class, k -> new Swapoff(k) {
                        @Override
                        protected void drainSlotCache() {}
                    }),
            mteBug("fork", "fork-forgets-swap-duplicate", "swap+fork", "SwapCountMatchesEntries")
                    .replacing(Fork.class, k -> new Fork(k) {
                        @Override
                        protected void swapDuplicate(int slot) {}
                    }),
            // fork raises the swap count but does not copy the swap entry.
            mteBug("fork", "fork-skips-swap-entries", "swap+fork", "EmptyEntryReadsZero")
                    .replacing(Fork.class, k -> new Fork(k) {
                        @Override
                        protected void copySwap(int mm, int child, int va, long pte) {
                            setParentPte(mm, va, PteCodec.swapShared(pte));
                        }
                    }),
            mteBug("fork", "fork-ignores-wipeonfork", "fork+zero-page", AGREEMENT)
                    .replacing(Fork.class, k -> new Fork(k) {
                        @Override
                        protected boolean copiesPtesAt(int mm, int va) {
                            // Only a shared VMA is left out. A VM_WIPEONFORK VMA should be left out too.
                            return !VmaFlags.shared(k.mms.vma(mm, Ids.vpn(va)));
                        }
                    }),
            mteBug("fork", "fork-keeps-write", "swap+fork", "WritablePageHasOneOwner")
                    .replacing(Fork.class, k -> new Fork(k) {
                        @Override
                        protected long wrprotect(long pte) {
                            return pte;
                        }
                    }),
            mteBug("fork", "cow-reuses-shared-page", "swap+fork", "WritablePageHasOneOwner")
                    .replacing(Cow.class, k -> new Cow(k) {
                        @Override
                        protected boolean reusable(int pfn) {
                            return true;
                        }
                    }),
            mteBugInResults("fork", "cow-forgets-data", "fork+pin", "ProgramReadsItsData")
                    .replacing(Cow.class, k -> new Cow(k) {
                        @Override
                        protected void copyPage(int to, int from, boolean tagged) {
                            copyTags(to, from, tagged);
                        }
                    }),
            mteBugInResults("vma", "mprotect-makes-shared-writable", "fork+mprotect", "WritablePageHasOneOwner")
                    .replacing(Mprotect.class, k -> new Mprotect(k) {
                        @Override
                        protected boolean isExclusive(int pfn) {
                            return true;
                        }
                    }),
            mteBug("fork", "cow-map-forgets-put", "swap+fork", "RefcountMatchesReferences")
                    .replacing(Cow.class, k -> new Cow(k) {
                        @Override
                        protected void replace(int mm, int va, long pte, int from, int to) {
                            super.replace(mm, va, pte, from, to);
                            // folio_get(): take a reference that nobody drops.
                            k.frames.get(from);
                        }
                    }),
            // A COW fault overwrites a swap entry that reclaim has just installed.
            mteBug("fork", "cow-map-forgets-pte-same", "swap+fork", "SwapCountMatchesEntries")
                    .replacing(Cow.class, k -> new Cow(k) {
                        @Override
                        protected boolean stillMapsSourceReadOnly(long pte, int from) {
                            // The correct method rechecks the PTE under the page table lock.
                            return true;
                        }
                    }),
            // A COW fault drops one reference too many and frees a mapped page.
            mteBug("fork", "cow-map-puts-original-twice", "swap+fork", "MappedPageIsAllocated")
                    .replacing(Cow.class, k -> new Cow(k) {
                        @Override
                        protected void replace(int mm, int va, long pte, int from, int to) {
                            super.replace(mm, va, pte, from, to);
                            k.release.put(from);
                        }
                    }),
            mteBug("vma", "zap-forgets-mapcount", "tiny-swap", "MapcountMatchesMappings")
                    .replacing(Zap.class, k -> new Zap(k) {
                        @Override
                        protected void removeRmap(int pfn) {}
                    }),
            mteBug("swap", "zap-forgets-swap-free", "tiny-sync", "SlotInUseIsReferenced")
                    .replacing(Zap.class, k -> new Zap(k) {
                        @Override
                        protected void swapFree(int slot) {}
                    }),
            // swap_free frees a slot that still has a swap cache page.
            mteBug("swap", "swap-free-forgets-cache", "tiny-sync", "CachedSlotIsInUse")
                    .replacing(Release.class, k -> new Release(k) {
                        @Override
                        public void swapFree(int slot) {
                            super.swapFree(slot);
                            if (k.swap.count(slot) == 0 && k.swap.hasCache(slot)) {
                                freeSlotNowOrLater(slot);
                            }
                        }
                    }),
            // A slot is freed while a swap entry still refers to it.
            mteBug("swap", "free-swap-ignores-users", "tiny-sync", "SwapEntrySlotIsInUse")
                    .replacing(FreeSwap.class, k -> new FreeSwap(k) {
                        @Override
                        protected boolean hasUsers(int slot) {
                            // The correct method is a plain query. This one frees a slot that has users, and then
                            // denies that it has any.
                            if (super.hasUsers(slot)) {
                                k.swap.setFree(slot);
                            }
                            return false;
                        }
                    }),
            // Readahead adds a second swap cache page for one slot.
            mteBug("swap", "readahead-ignores-cache", "tiny-sync", "SlotHasOnePage")
                    .replacing(Readahead.class, k -> new Readahead(k) {
                        @Override
                        protected @Nullable Rejection reasonNotToRead(int slot) {
                            Rejection rejection = super.reasonNotToRead(slot);
                            // Null means that the slot may be read.
                            return rejection == Rejection.CACHED ? null : rejection;
                        }
                    }),
            mteBug("swap", "drop-ignores-references", "tiny-sync", "StepGivesUpOnConflict")
                    .replacing(Reclaim.class, k -> new Reclaim(k) {
                        @Override
                        protected boolean hasExtraReference(int pfn, boolean busy) {
                            // Ignore both the refcount and "busy", which simulates a brief reference by another thread.
                            return false;
                        }
                    }),
            mteBug("swap", "drop-of-dirty-page", "tiny-swap", "NoLostData")
                    .replacing(Reclaim.class, k -> new Reclaim(k) {
                        @Override
                        protected boolean needsWriteback(int pfn) {
                            return false;
                        }
                    }),
            mteBug("swap", "unmap-loses-dirty", "tiny-swap", "DirtyPageIsWrittenBack")
                    .replacing(Reclaim.class, k -> new Reclaim(k) {
                        @Override
                        protected void keepDirty(long pte, int pfn) {}
                    }),
            // The end of writeback clears the dirty flag of a redirtied page.
            mteBug("swap", "end-writeback-clears-dirty", "tiny-swap", AGREEMENT)
                    .replacing(Reclaim.class, k -> new Reclaim(k) {
                        @Override
                        protected void clearWritebackFlag(int pfn) {
                            super.clearWritebackFlag(pfn);
                            k.frames.setDirty(pfn, false);
                        }
                    }));
}
