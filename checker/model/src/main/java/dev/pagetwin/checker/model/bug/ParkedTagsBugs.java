package dev.pagetwin.checker.model.bug;

import static dev.pagetwin.checker.model.bug.BugBuilder.tagStorageBug;

import dev.pagetwin.impl.Ids;
import dev.pagetwin.impl.arch.tagstorage.TagStorage;
import dev.pagetwin.impl.path.migrate.Migrate;
import dev.pagetwin.impl.path.shared.Core;
import dev.pagetwin.spec.id.PfnNo;
import java.util.List;

/**
 * Bugs in <i>parking</i> tags. With dynamic tag storage, a page can get tags before memory for them is reserved. The
 * kernel then parks the tags: it saves them under the page's PFN, and restores them after the reservation.
 *
 * <p>Each entry is a deliberate bug that the checker must find. The strings are the bug's id, the preset (machine and
 * operations) in which a search finds it, and the property that it violates; {@code AGREEMENT} means any difference
 * from the specification. The faulty code follows, mostly as a subclass of one part of the kernel {@code k}. See
 * {@link BugBuilder}.
 */
final class ParkedTagsBugs {
    private ParkedTagsBugs() {}

    static final List<SeededBug> ALL = List.of(
            // Migration copies tags to a page whose tag storage holds data.
            tagStorageBug("tagstorage-copy-writes-tags", "tiny-storage-migrate", "TagsAreWrittenInStorage")
                    .withOrigin("discussion of " + PatchSubjects.TAG_STORAGE)
                    .replacing(TagStorage.class, WritesThrough::new),
            // mprotect races with migration, and the copy drops the tags.
            tagStorageBug("tagstorage-mprotect-race-loses-tags", "tiny-storage-copy-race", "NoLostTags")
                    // Compare only what a design must promise, so that the run goes on to the lost tags.
                    .detectedByRefinement()
                    .withOrigin("discussion of " + PatchSubjects.TAG_STORAGE)
                    .replacing(Migrate.class, k -> new Migrate(k) {
                        @Override
                        protected void copyTags(@PfnNo int to, @PfnNo int from) {
                            if (k.storage.hasStorage(to)) {
                                super.copyTags(to, from);
                            }
                        }
                    }),
            // mprotect races with migration, and tags go to unreserved storage.
            tagStorageBug("tagstorage-mprotect-race-writes-tags", "tiny-storage-copy-race", "TagsAreWrittenInStorage")
                    .withOrigin("discussion of " + PatchSubjects.TAG_STORAGE)
                    .replacing(Migrate.class, k -> new Migrate(k) {
                        @Override
                        protected void copyTags(@PfnNo int to, @PfnNo int from) {
                            if (k.frames.tagged(from)) {
                                k.frames.copyTags(to, from);
                                k.frames.setTagged(to);
                            } else {
                                super.copyTags(to, from);
                            }
                        }
                    }),
            // Swap-in restores tags to a page without tag storage.
            tagStorageBug("tagstorage-restore-writes-tags", "tiny-storage-swap", "TagsAreWrittenInStorage")
                    .withOrigin("synthetic: omits a safeguard of " + PatchSubjects.TAG_STORAGE)
                    .replacing(TagStorage.class, WritesThrough::new),
            // A page is marked as having tag storage before its saved tags are restored.
            tagStorageBug("tagstorage-flag-before-tags", "tiny-storage-swap", "NoLeakedTagStorage")
                    .withOrigin("review of RFC v2 of " + PatchSubjects.TAG_STORAGE)
                    .replacing(TagStorage.class, k -> new TagStorage(k.geometry, k.tuning.claim(), k.frames) {
                        @Override
                        protected void restoreSavedTags(@PfnNo int pfn) {}
                    }),
            // Saved tags are restored before the page is marked as having tag storage.
            tagStorageBug("tagstorage-tags-before-flag", "tiny-storage-swap", "TagsAreWrittenInStorage")
                    .withOrigin("review of RFC v3 of " + PatchSubjects.TAG_STORAGE)
                    .replacing(TagStorage.class, k -> new TagStorage(k.geometry, k.tuning.claim(), k.frames) {
                        @Override
                        protected void setReserved(@PfnNo int head, int pages) {
                            for (int i = head; i < head + pages; i++) {
                                restoreSavedTags(Ids.pfn(i));
                            }
                            super.setReserved(head, pages);
                        }
                    }),
            // Tags are silently lost when saving them by PFN fails.
            tagStorageBug("tagstorage-park-forgets", "tiny-storage-swap", "NoLostTags")
                    .withOrigin("derived from RFC v2 and v3 of " + PatchSubjects.TAG_STORAGE)
                    .replacing(TagStorage.class, k -> new TagStorage(k.geometry, k.tuning.claim(), k.frames) {
                        @Override
                        public void saveTags(@PfnNo int pfn, byte[] packed) {}
                    }),
            // Saving tags by PFN can sleep under the page table lock.
            tagStorageBug("tagstorage-park-sleeps", "tiny-storage-swap", "NoSleepUnderSpinlock")
                    .withOrigin("review of RFC v3 of " + PatchSubjects.TAG_STORAGE)
                    .replacing(TagStorage.class, k -> new TagStorage(k.geometry, k.tuning.claim(), k.frames) {
                        @Override
                        public void saveTags(@PfnNo int pfn, byte[] packed) {
                            mightSleep();
                            super.saveTags(pfn, packed);
                        }
                    }),
            // Tags saved by PFN outlive their page.
            tagStorageBug("tagstorage-free-keeps-parked", "tiny-storage-swap", "NoLeakedTagStorage")
                    .replacing(TagStorage.class, k -> new TagStorage(k.geometry, k.tuning.claim(), k.frames) {
                        @Override
                        protected void freeSavedTags(@PfnNo int pfn) {}
                    }));

    /** Writes the tags of a page even if its tag storage is not reserved. */
    private static final class WritesThrough extends TagStorage {
        WritesThrough(Core k) {
            super(k.geometry, k.tuning.claim(), k.frames);
        }

        @Override
        public void saveTags(@PfnNo int pfn, byte[] packed) {
            frames.tryTagLock(pfn);
            frames.writeTags(pfn, packed);
            frames.setTagged(pfn);
        }
    }
}
