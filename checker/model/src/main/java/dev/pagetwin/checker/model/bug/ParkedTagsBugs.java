package dev.pagetwin.checker.model.bug;

import static dev.pagetwin.checker.model.bug.BugBuilder.tagStorageBug;

import dev.pagetwin.impl.Ids;
import dev.pagetwin.impl.arch.tagstorage.TagStorage;
import dev.pagetwin.impl.path.migrate.Migrate;
import dev.pagetwin.impl.path.shared.Core;
import dev.pagetwin.spec.id.PfnNo;
import java.util.List;

/**
 * Bugs in parking tags. Swap-in or migration can bring tags for a page before its tag storage is reserved. The kernel
 * then keeps them under the page's PFN until the reservation.
 */
final class ParkedTagsBugs {
    private ParkedTagsBugs() {}

    static final List<SeededBug> ALL = List.of(
            // Migration copies tags to a page whose tag storage holds data.
            tagStorageBug("tagstorage-copy-writes-tags", "tiny-storage-migrate", "TagsAreWrittenInStorage")
                    .withOrigin("discussion of " + PatchSubjects.TAG_STORAGE)
                    .replacing(TagStorage.class, WritesInsteadOfParking::new),
            // mprotect races with migration, and the copy drops the tags.
            tagStorageBug("tagstorage-mprotect-race-loses-tags", "tiny-storage-copy-race", "NoLostTags")
                    // Ignore harmless differences from the specification, so that the run goes on until tags are lost.
                    .detectedByRefinement()
                    .withOrigin("discussion of " + PatchSubjects.TAG_STORAGE)
                    .replacing(Migrate.class, k -> new Migrate(k) {
                        @Override
                        protected void copyTags(@PfnNo int to, @PfnNo int from) {
                            // The correct method parks the tags if the destination has no storage.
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
                    .replacing(TagStorage.class, WritesInsteadOfParking::new),
            // A page gets the flag that says it has tag storage, but its parked tags are not restored.
            tagStorageBug("tagstorage-flag-before-tags", "tiny-storage-swap", "NoLeakedTagStorage")
                    .withOrigin("review of RFC v2 of " + PatchSubjects.TAG_STORAGE)
                    .replacing(TagStorage.class, k -> new CorrectTagStorage(k) {
                        @Override
                        protected void restoreParkedTags(@PfnNo int pfn) {}
                    }),
            // Parked tags are restored before the page is flagged as having tag storage.
            tagStorageBug("tagstorage-tags-before-flag", "tiny-storage-swap", "TagsAreWrittenInStorage")
                    .withOrigin("review of RFC v3 of " + PatchSubjects.TAG_STORAGE)
                    .replacing(TagStorage.class, k -> new CorrectTagStorage(k) {
                        @Override
                        protected void setReserved(@PfnNo int head, int pages) {
                            for (int pfn = head; pfn < head + pages; pfn++) {
                                restoreParkedTags(Ids.pfn(pfn));
                            }
                            super.setReserved(head, pages);
                        }
                    }),
            // Tags are silently lost when parking them fails.
            tagStorageBug("tagstorage-park-forgets", "tiny-storage-swap", "NoLostTags")
                    .withOrigin("derived from RFC v2 and v3 of " + PatchSubjects.TAG_STORAGE)
                    .replacing(TagStorage.class, k -> new CorrectTagStorage(k) {
                        @Override
                        public void parkTags(@PfnNo int pfn, byte[] tags) {}
                    }),
            // Parking tags can sleep under the page table lock.
            tagStorageBug("tagstorage-park-sleeps", "tiny-storage-swap", "NoSleepUnderSpinlock")
                    .withOrigin("review of RFC v3 of " + PatchSubjects.TAG_STORAGE)
                    .replacing(TagStorage.class, k -> new CorrectTagStorage(k) {
                        @Override
                        public void parkTags(@PfnNo int pfn, byte[] tags) {
                            mightSleep();
                            super.parkTags(pfn, tags);
                        }
                    }),
            tagStorageBug("tagstorage-free-keeps-parked", "tiny-storage-swap", "NoLeakedTagStorage")
                    .replacing(TagStorage.class, k -> new CorrectTagStorage(k) {
                        @Override
                        protected void freeParkedTags(@PfnNo int pfn) {}
                    }));

    private static final class WritesInsteadOfParking extends CorrectTagStorage {
        WritesInsteadOfParking(Core k) {
            super(k);
        }

        @Override
        public void parkTags(@PfnNo int pfn, byte[] tags) {
            frames.tryTagLock(pfn);
            frames.writeTags(pfn, tags);
            frames.setTagged(pfn);
        }
    }
}
