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

/**
 * Deadlocks, endless retries and leaks at teardown.
 *
 * <p>Each entry is a deliberate bug that the checker must find. The last three strings are the bug's id, the preset
 * (machine and operations) in which a search finds it, and the property that it violates; {@code AGREEMENT} means any
 * difference from the specification. The faulty code follows, mostly as a subclass of one part of the kernel {@code k}.
 * See {@link BugBuilder}.
 */
final class ProgressBugs {
    private ProgressBugs() {}

    static final List<SeededBug> ALL = List.of(
            // Migration and a swap fault wait for each other.
            mteBug("migrate", "migration-waits-for-swap-fault", "migration+adi", "CallsFinish")
                    .detectedByProgressCheck()
                    .replacing(Migrate.class, k -> new Migrate(k) {
                        @Override
                        public long finish(int page) {
                            for (int mm = 0; mm < k.geometry.mms(); mm++) {
                                boolean holdsReference =
                                        k.calls.is(mm, CallKind.SWAPPING_IN) && k.calls.page(mm) == page;
                                if (holdsReference && k.frames.lock(page) == FolioLock.MIGRATION) {
                                    return ResultCode.rejected(Rejection.STILL_MIGRATING);
                                }
                            }
                            return super.finish(page);
                        }
                    }),
            // A reservation of tag storage does not count its attempts.
            tagStorageBug("tagstorage-retries-uncounted", "tiny-storage-pinned", "CallsFinish")
                    .detectedByProgressCheck()
                    .replacing(Storage.class, k -> new Storage(k) {
                        @Override
                        public long fail(int mm, int why) {
                            if (k.calls.is(mm, CallKind.RESERVING)
                                    && why == BUSY
                                    && !k.storage.empty(k.calls.block(mm))) {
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
                            if (k.swap.cachedAt(slot) != Ids.NO_PFN) {
                                super.freeSwapAndCache(slot);
                            }
                        }
                    }));
}
