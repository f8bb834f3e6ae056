package dev.pagetwin.checker.model.bug;

import static dev.pagetwin.checker.model.bug.Row.storage;
import static dev.pagetwin.checker.model.bug.SeededBug.AGREEMENT;

import dev.pagetwin.impl.arch.contpte.ContpteTables;
import dev.pagetwin.impl.arch.tagstorage.TagStorage;
import dev.pagetwin.impl.mm.CallKind;
import dev.pagetwin.impl.mm.PageTables;
import dev.pagetwin.impl.mm.PteCodec;
import dev.pagetwin.impl.mm.VmaFlags;
import dev.pagetwin.impl.path.shared.Mapping;
import dev.pagetwin.impl.path.vma.Mprotect;
import dev.pagetwin.impl.path.shared.PageAlloc;
import dev.pagetwin.impl.path.fork.Pin;
import dev.pagetwin.impl.path.access.Ptrace;
import dev.pagetwin.impl.path.tagstorage.Storage;
import dev.pagetwin.impl.path.tagstorage.TaggedAlloc;
import dev.pagetwin.spec.id.PfnNo;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.id.VpnNo;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Bugs in reserving and releasing dynamic tag storage. */
final class StorageBugs {
    private StorageBugs() {}

    static final List<SeededBug> ALL = List.of(
            storage("tagstorage-free-if-tagged", "tag-storage+zap", "TagBlockCountMatchesUsers")
                    .from("RFC v2 of " + Subjects.TAG_STORAGE)
                    .in(TagStorage.class, k -> new TagStorage(k.geometry, k.tuning.claim(), k.frames) {
                        @Override
                        protected boolean releases(@PfnNo int head, int pages) {
                            return frames.tagged(head);
                        }
                    }),
            storage("tagstorage-failure-is-success", "tag-storage+migration", "TagBlockHoldsTagsOrData")
                    .from("derived from RFC v2 of " + Subjects.TAG_STORAGE)
                    .in(TagStorage.class, k -> new TagStorage(k.geometry, k.tuning.claim(), k.frames) {
                        @Override
                        public void tryReserve(@PfnNo int head) {
                            super.tryReserve(head);
                            setReserved(head, frames.pages(head));
                        }
                    }),
            storage("tagstorage-signal-is-success", "tag-storage+mprotect+migration", AGREEMENT)
                    .from("derived from RFC v2 of " + Subjects.TAG_STORAGE)
                    .in(Storage.class, k -> new Storage(k) {
                        @Override
                        protected void abort(@PfnNo int pfn, int why) {
                            super.abort(pfn, why);
                            if (why == SIGNAL) {
                                k.frames.setReserved(pfn, true);
                            }
                        }
                    }),
            storage("tagstorage-failed-claim-keeps-blocks", "tag-storage+mprotect+migration", AGREEMENT)
                    .in(Storage.class, k -> new Storage(k) {
                        @Override
                        protected void abort(@PfnNo int pfn, int why) {}
                    }),
            storage("tagstorage-failed-alloc-leaks-page", "tiny-storage-alloc", "RefcountMatchesReferences")
                    .in(Storage.class, k -> new Storage(k) {
                        @Override
                        protected void freeNewFolio(@PfnNo int pfn) {}
                    }),
            storage("tagstorage-alloc-zeroes-tags-early", "tiny-storage-alloc", "ProgramReadsItsData")
                    .in(TaggedAlloc.class, k -> new TaggedAlloc(k) {
                        @Override
                        protected void alloc(@PfnNo int pfn, int order) {
                            super.alloc(pfn, order);
                            k.frames.zeroTags(pfn);
                        }
                    }),
            storage("tagstorage-retries-forever", "tiny-storage-protect", AGREEMENT)
                    .from("review of RFC v2 of " + Subjects.TAG_STORAGE)
                    .in(Storage.class, k -> new Storage(k) {
                        @Override
                        protected boolean shouldRetry(int tries) {
                            return true;
                        }
                    }),
            storage("tagstorage-moves-pinned-folio", "tiny-storage-pinned", AGREEMENT)
                    .from("discussion of " + Subjects.TAG_STORAGE)
                    .in(Storage.class, k -> new Storage(k) {
                        @Override
                        protected boolean isPinned(@PfnNo int pfn) {
                            return false;
                        }
                    }),
            storage("tagstorage-tags-storage", "tag-storage+mprotect+migration", AGREEMENT)
                    .from("RFC v2 of " + Subjects.TAG_STORAGE)
                    .in(Storage.class, k -> new Storage(k) {
                        @Override
                        protected boolean hasTagStorage(@PfnNo int pfn) {
                            return super.hasTagStorage(pfn) || k.storage.isStorage(pfn);
                        }
                    }),
            storage("tagstorage-maps-unreserved", "tag-storage+mprotect+migration", "SuccessHasItsEffect")
                    .in(Storage.class, k -> new Storage(k) {
                        @Override
                        protected boolean hasTagStorage(@PfnNo int pfn) {
                            return true;
                        }
                    }),
            storage("tagstorage-pte-not-prot-none", "tag-storage+mprotect+ptrace", "AccessibleTagsHaveStorage")
                    .from("synthetic: omits a safeguard of " + Subjects.TAG_STORAGE)
                    .in(Mapping.class, k -> new Mapping(k) {
                        @Override
                        protected long waiting(long pte) {
                            return pte;
                        }
                    }),
            storage(
                            "tagstorage-prot-none-loses-attribute",
                            "tag-storage+mprotect+ptrace",
                            "PteWithoutStorageIsProtNone")
                    .in(Mapping.class, k -> new Mapping(k) {
                        @Override
                        protected long waiting(long pte) {
                            return PteCodec.waiting(PteCodec.present(
                                    PteCodec.pfn(pte), PteCodec.prot(pte), /* tagged= */ false, PteCodec.isDirty(pte)));
                        }
                    }),
            storage("tagstorage-mprotect-clears-vm-mte", "medium-storage", "PteWithoutStorageIsProtNone")
                    .in(Mprotect.class, k -> new Mprotect(k) {
                        @Override
                        protected byte changed(byte vma, Prot prot, boolean mte) {
                            return VmaFlags.changed(vma, prot, mte);
                        }
                    }),
            storage("tagstorage-storage-counts-as-reserved", "tag-storage+migration", "StorageIsNotTagged")
                    .in(PageAlloc.class, k -> new PageAlloc(k) {
                        @Override
                        protected void prepNewPage(@PfnNo int pfn, boolean zero, boolean zeroTags) {
                            super.prepNewPage(pfn, zero, zeroTags);
                            if (k.storage.isStorage(pfn)) {
                                k.frames.setReserved(pfn, true);
                            }
                        }
                    }),
            storage("tagstorage-two-claims", "tag-storage+fork+mprotect", "TagReservationsAreSerialised")
                    .in(Storage.class, k -> new Storage(k) {
                        @Override
                        protected boolean claimedByAnother() {
                            return false;
                        }
                    }),
            storage("tagstorage-poke-unreserved", "tag-storage+mprotect+ptrace", AGREEMENT)
                    .from("RFC v2 of " + Subjects.TAG_STORAGE)
                    .in(Ptrace.class, k -> new Ptrace(k) {
                        @Override
                        protected boolean followsWrite(long pte) {
                            return PteCodec.isWaiting(pte) || super.followsWrite(pte);
                        }
                    }),
            storage("tagstorage-peek-unreserved", "tag-storage+mprotect+ptrace", AGREEMENT)
                    .from("RFC v2 of " + Subjects.TAG_STORAGE)
                    .in(Ptrace.class, k -> new Ptrace(k) {
                        @Override
                        protected @Nullable Rejection hasTagStorage(long pte) {
                            return null;
                        }
                    }),
            storage("tagstorage-takes-tagged", "tag-storage+migration", AGREEMENT)
                    .from("synthetic: omits a safeguard of " + Subjects.TAG_STORAGE)
                    .in(PageAlloc.class, k -> new PageAlloc(k) {
                        @Override
                        public boolean allowsTaggedAlloc(@PfnNo int frame) {
                            return true;
                        }
                    }),
            storage("tagstorage-data-under-claim", "tag-storage+fork+mprotect", AGREEMENT)
                    .in(TagStorage.class, k -> new TagStorage(k.geometry, k.tuning.claim(), k.frames) {
                        @Override
                        public boolean unavailableForData(@PfnNo int frame, boolean anyTaggedVma) {
                            return isStorage(frame) && users(blockAround(frame)) > 0;
                        }
                    }),
            storage("tagstorage-claims-data", "tag-storage+migration", AGREEMENT)
                    .in(TagStorage.class, k -> new TagStorage(k.geometry, k.tuning.claim(), k.frames) {
                        @Override
                        public boolean empty(@PfnNo int block) {
                            return true;
                        }
                    }),
            storage("tagstorage-longterm-pin", "tag-storage+mprotect+pin", AGREEMENT)
                    .in(Pin.class, k -> new Pin(k) {
                        @Override
                        protected boolean refusesLongTerm(@PfnNo int pfn) {
                            return false;
                        }
                    }),
            storage("tagstorage-dirty-data-lines", "tag-storage+migration", "CachesAreCleanAtChangeOfUse")
                    .from("synthetic: omits a safeguard of " + Subjects.TAG_STORAGE)
                    .in(TagStorage.class, k -> new TagStorage(k.geometry, k.tuning.claim(), k.frames) {
                        @Override
                        protected void invalidateData(@PfnNo int block) {}
                    }),
            storage("tagstorage-dirty-tag-lines", "tag-storage+migration", "CachesAreCleanAtChangeOfUse")
                    .from("synthetic: omits a safeguard of " + Subjects.TAG_STORAGE)
                    .in(TagStorage.class, k -> new TagStorage(k.geometry, k.tuning.claim(), k.frames) {
                        @Override
                        protected void invalidateTags(@PfnNo int pfn) {}
                    }),
            storage("tagstorage-cleans-last-page", "tag-storage+zap", "CachesAreCleanAtChangeOfUse")
                    .in(TagStorage.class, k -> new TagStorage(k.geometry, k.tuning.claim(), k.frames) {
                        @Override
                        protected void invalidateTags(@PfnNo int pfn) {
                            boolean lastUser = visit(
                                    frames.head(pfn), frames.pages(pfn), (block, leaving) -> users(block) == leaving);
                            if (lastUser) {
                                super.invalidateTags(pfn);
                            }
                        }
                    }),
            storage("tagstorage-prot-none-keeps-cont", "tag-storage+contpte", "ContpteBlockIsWhole")
                    .in(PageTables.class, k -> new ContpteTables(k.geometry, k.frames, k.arch) {
                        @Override
                        public long getAndClear(int mm, @VpnNo int va) {
                            long pte = word(mm, va);
                            boolean willWait = k.calls.is(mm, CallKind.PROTECTING)
                                    && VmaFlags.mte(k.mms.vma(mm, va))
                                    && !k.storage.hasStorage(PteCodec.pfn(pte));
                            return willWait ? exchange(mm, va, PteCodec.NONE) : super.getAndClear(mm, va);
                        }

                        @Override
                        public void set(int mm, @VpnNo int va, long pte) {
                            if (PteCodec.isWaiting(pte)) {
                                write(mm, va, pte);
                            } else {
                                super.set(mm, va, pte);
                            }
                        }
                    }));
}
