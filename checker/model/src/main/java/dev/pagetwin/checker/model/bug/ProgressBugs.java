package dev.pagetwin.checker.model.bug;

import static dev.pagetwin.checker.model.bug.BugBuilder.mteBug;
import static dev.pagetwin.checker.model.bug.BugBuilder.tagStorageBug;

import dev.pagetwin.impl.Ids;
import dev.pagetwin.impl.ResultCode;
import dev.pagetwin.impl.mm.CallKind;
import dev.pagetwin.impl.path.migrate.Migrate;
import dev.pagetwin.impl.path.tagstorage.Storage;
import dev.pagetwin.impl.path.vma.Zap;
import dev.pagetwin.spec.id.Errno;
import dev.pagetwin.spec.id.FolioLock;
import dev.pagetwin.spec.id.Rejection;
import java.util.List;

/** Bugs that cause a deadlock, an endless retry, or a leak that remains after everything is unmapped. */
final class ProgressBugs {
    private ProgressBugs() {}

    static final List<SeededBug> ALL = List.of(
            // A swap fault holds a reference on a page and waits for the folio lock. Migration holds that lock, and
            // waits for the reference to be dropped.
            mteBug("migrate", "migration-waits-for-swap-fault", "migration+adi", "CallsFinish")
                    .detectedByProgressCheck()
                    .replacing(Migrate.class, k -> new Migrate(k) {
                        @Override
                        public long finish(int page) {
                            for (int mm = 0; mm < k.geometry.mms(); mm++) {
                                boolean faultHoldsPage =
                                        k.calls.is(mm, CallKind.SWAPPING_IN) && k.calls.page(mm) == page;
                                if (faultHoldsPage && k.frames.lock(page) == FolioLock.MIGRATION) {
                                    // A rejected step cannot run yet, so migration waits.
                                    return ResultCode.rejected(Rejection.STILL_MIGRATING);
                                }
                            }
                            return super.finish(page);
                        }
                    }),
            // The kernel tries to take back a block of tag storage that was lent out for data. It does not count its
            // failed attempts, so it retries forever if the data is pinned.
            tagStorageBug("tagstorage-retries-uncounted", "tiny-storage-pinned", "CallsFinish")
                    .detectedByProgressCheck()
                    .replacing(Storage.class, k -> new Storage(k) {
                        @Override
                        public long fail(int mm, int why) {
                            boolean blockStillHoldsData = k.calls.is(mm, CallKind.RESERVING)
                                    && why == BUSY
                                    && !k.storage.empty(k.calls.blockToReserve(mm));
                            if (blockStillHoldsData) {
                                return ResultCode.failed(Errno.EAGAIN);
                            }
                            return super.fail(mm, why);
                        }
                    }),
            // munmap leaks the slot of a swapped-out page.
            mteBug("swap", "zap-leaks-uncached-slot", "mprotect+swapoff", "TeardownFreesAll")
                    .detectedByProgressCheck()
                    .replacing(Zap.class, k -> new Zap(k) {
                        @Override
                        public void freeSwapAndCache(int slot) {
                            boolean isInSwapCache = k.swap.cachedAt(slot) != Ids.NO_PFN;
                            if (isInSwapCache) {
                                super.freeSwapAndCache(slot);
                            }
                        }
                    }));
}
