package dev.pagetwin.checker.model.bug;

import static dev.pagetwin.checker.model.bug.BugBuilder.tagStorageBug;
import static dev.pagetwin.checker.model.bug.SeededBug.AGREEMENT;

import dev.pagetwin.impl.arch.contpte.ContpteTables;
import dev.pagetwin.impl.arch.tagstorage.TagStorage;
import dev.pagetwin.impl.mm.CallKind;
import dev.pagetwin.impl.mm.PageTables;
import dev.pagetwin.impl.mm.PteCodec;
import dev.pagetwin.impl.mm.VmaFlags;
import dev.pagetwin.impl.path.access.Ptrace;
import dev.pagetwin.impl.path.fork.Pin;
import dev.pagetwin.impl.path.shared.Mapping;
import dev.pagetwin.impl.path.shared.PageAlloc;
import dev.pagetwin.impl.path.tagstorage.Storage;
import dev.pagetwin.impl.path.tagstorage.TaggedAlloc;
import dev.pagetwin.impl.path.vma.Mprotect;
import dev.pagetwin.spec.id.PfnNo;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.id.VpnNo;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Bugs in reserving and releasing dynamic tag storage. A <i>block</i> of tag storage is RAM that holds the tags of
 * several other pages. While none of those pages needs tags, the block's own frames may hold ordinary data.
 *
 * <p>A page must <i>reserve</i> (or <i>claim</i>) its block before it uses tags, and then counts as a <i>user</i> of
 * the block. Until then the page's PTE is <i>waiting</i>: it is PROT_NONE, so that an access faults.
 *
 * <p>Each entry is a deliberate bug that the checker must find. Its arguments are:
 *
 * <ol>
 *   <li>the bug's id;
 *   <li>the name of the machine configuration on which a search finds the bug;
 *   <li>the property that the bug violates. {@code AGREEMENT} means any difference from the specification.
 * </ol>
 *
 * <p>{@code replacing} swaps a class of the implementation for a faulty subclass, in which {@code k} is the state of
 * the kernel.
 *
 * @see BugBuilder
 */
final class StorageBugs {
    private StorageBugs() {}

    static final List<SeededBug> ALL = List.of(
            // Freeing a page that was never tagged leaks its tag storage.
            tagStorageBug("tagstorage-free-if-tagged", "tag-storage+zap", "TagBlockCountMatchesUsers")
                    .withOrigin("RFC v2 of " + PatchSubjects.TAG_STORAGE)
                    .replacing(TagStorage.class, k -> new TagStorage(k.geometry, k.tuning.claim(), k.frames) {
                        @Override
                        protected boolean mustReleaseStorage(@PfnNo int head, int pages) {
                            // The correct method also releases storage that is reserved but holds no tags yet.
                            return frames.tagged(head);
                        }
                    }),
            // A failed tag storage reservation is treated as success.
            tagStorageBug("tagstorage-failure-is-success", "tag-storage+migration", "TagBlockHoldsTagsOrData")
                    .withOrigin("derived from RFC v2 of " + PatchSubjects.TAG_STORAGE)
                    .replacing(TagStorage.class, k -> new TagStorage(k.geometry, k.tuning.claim(), k.frames) {
                        @Override
                        public void tryReserve(@PfnNo int head) {
                            super.tryReserve(head);
                            // Mark the folio as reserved, whether or not the attempt has succeeded.
                            setReserved(head, frames.pages(head));
                        }
                    }),
            // An interrupted tag storage reservation returns success.
            tagStorageBug("tagstorage-signal-is-success", "tag-storage+mprotect+migration", AGREEMENT)
                    .withOrigin("derived from RFC v2 of " + PatchSubjects.TAG_STORAGE)
                    .replacing(Storage.class, k -> new Storage(k) {
                        @Override
                        protected void abort(@PfnNo int pfn, int why) {
                            super.abort(pfn, why);
                            if (why == SIGNAL) {
                                k.frames.setReserved(pfn, true);
                            }
                        }
                    }),
            // An interrupted reservation leaks its tag storage block.
            tagStorageBug("tagstorage-failed-claim-keeps-blocks", "tag-storage+mprotect+migration", AGREEMENT)
                    .replacing(Storage.class, k -> new Storage(k) {
                        @Override
                        protected void abort(@PfnNo int pfn, int why) {}
                    }),
            // A tagged allocation that fails keeps its page.
            tagStorageBug("tagstorage-failed-alloc-leaks-page", "tiny-storage-alloc", "RefcountMatchesReferences")
                    .replacing(Storage.class, k -> new Storage(k) {
                        @Override
                        protected void freeNewFolio(@PfnNo int pfn) {}
                    }),
            // A tagged allocation zeroes tags before data has left the block.
            tagStorageBug("tagstorage-alloc-zeroes-tags-early", "tiny-storage-alloc", "ProgramReadsItsData")
                    .replacing(TaggedAlloc.class, k -> new TaggedAlloc(k) {
                        @Override
                        protected void alloc(@PfnNo int pfn, int order) {
                            super.alloc(pfn, order);
                            // The block may still hold another page's data, which these zeroes overwrite.
                            k.frames.zeroTags(pfn);
                        }
                    }),
            // A fault retries forever on a pinned tag storage block.
            tagStorageBug("tagstorage-retries-forever", "tiny-storage-protect", AGREEMENT)
                    .withOrigin("review of RFC v2 of " + PatchSubjects.TAG_STORAGE)
                    .replacing(Storage.class, k -> new Storage(k) {
                        @Override
                        protected boolean shouldRetry(int tries) {
                            return true;
                        }
                    }),
            // A fault cannot reserve a folio's block, because the data in the block is pinned. The fault then migrates
            // the folio elsewhere, although the folio is pinned too.
            tagStorageBug("tagstorage-moves-pinned-folio", "tiny-storage-pinned", AGREEMENT)
                    .withOrigin("discussion of " + PatchSubjects.TAG_STORAGE)
                    .replacing(Storage.class, k -> new Storage(k) {
                        @Override
                        protected boolean isPinned(@PfnNo int pfn) {
                            return false;
                        }
                    }),
            // A frame of a tag storage block is mapped as tagged, although such a frame has no storage for its own
            // tags.
            tagStorageBug("tagstorage-tags-storage", "tag-storage+mprotect+migration", AGREEMENT)
                    .withOrigin("RFC v2 of " + PatchSubjects.TAG_STORAGE)
                    .replacing(Storage.class, k -> new Storage(k) {
                        @Override
                        protected boolean hasTagStorage(@PfnNo int pfn) {
                            // isStorage() says whether the frame is itself part of a block.
                            return super.hasTagStorage(pfn) || k.storage.isStorage(pfn);
                        }
                    }),
            // A fault maps a page tagged without reserving tag storage.
            tagStorageBug("tagstorage-maps-unreserved", "tag-storage+mprotect+migration", "SuccessHasItsEffect")
                    .replacing(Storage.class, k -> new Storage(k) {
                        @Override
                        protected boolean hasTagStorage(@PfnNo int pfn) {
                            return true;
                        }
                    }),
            // mprotect installs an accessible tagged PTE for a page without tag storage.
            tagStorageBug("tagstorage-pte-not-prot-none", "tag-storage+mprotect+ptrace", "AccessibleTagsHaveStorage")
                    .withOrigin("synthetic: omits a safeguard of " + PatchSubjects.TAG_STORAGE)
                    .replacing(Mapping.class, k -> new Mapping(k) {
                        @Override
                        protected long asFaultOnAccess(long pte) {
                            // The correct code returns the PROT_NONE form of the PTE.
                            return pte;
                        }
                    }),
            // A PTE made PROT_NONE for tag storage loses its tagged memory type.
            tagStorageBug(
                            "tagstorage-prot-none-loses-attribute",
                            "tag-storage+mprotect+ptrace",
                            "PteWithoutStorageIsProtNone")
                    .replacing(Mapping.class, k -> new Mapping(k) {
                        @Override
                        protected long asFaultOnAccess(long pte) {
                            // Build the same PTE without the tagged attribute, and then make that PTE wait.
                            return PteCodec.waiting(PteCodec.present(
                                    PteCodec.pfn(pte), PteCodec.prot(pte), /* tagged= */ false, PteCodec.isDirty(pte)));
                        }
                    }),
            // mprotect clears VM_MTE while a page waits for tag storage.
            tagStorageBug("tagstorage-mprotect-clears-vm-mte", "medium-storage", "PteWithoutStorageIsProtNone")
                    .replacing(Mprotect.class, k -> new Mprotect(k) {
                        @Override
                        protected byte newVmaFlags(byte vma, Prot prot, boolean mte) {
                            // The correct code keeps VM_MTE once it is set.
                            return VmaFlags.changed(vma, prot, mte);
                        }
                    }),
            // A tag storage page is marked as having tag storage itself.
            tagStorageBug("tagstorage-storage-counts-as-reserved", "tag-storage+migration", "StorageIsNotTagged")
                    .replacing(PageAlloc.class, k -> new PageAlloc(k) {
                        @Override
                        protected void prepNewPage(@PfnNo int pfn, boolean zero, boolean zeroTags) {
                            super.prepNewPage(pfn, zero, zeroTags);
                            if (k.storage.isStorage(pfn)) {
                                k.frames.setReserved(pfn, true);
                            }
                        }
                    }),
            // Two faults race to reserve one tag storage block.
            tagStorageBug("tagstorage-two-claims", "tag-storage+fork+mprotect", "TagReservationsAreSerialised")
                    .replacing(Storage.class, k -> new Storage(k) {
                        @Override
                        protected boolean isMutexHeld() {
                            return false;
                        }
                    }),
            // PTRACE_POKEMTETAGS writes to a page without tag storage.
            tagStorageBug("tagstorage-poke-unreserved", "tag-storage+mprotect+ptrace", AGREEMENT)
                    .withOrigin("RFC v2 of " + PatchSubjects.TAG_STORAGE)
                    .replacing(Ptrace.class, k -> new Ptrace(k) {
                        @Override
                        protected boolean allowsWrite(long pte) {
                            // This decides whether ptrace may write through the PTE. A waiting PTE must be refused.
                            return PteCodec.isWaiting(pte) || super.allowsWrite(pte);
                        }
                    }),
            // PTRACE_PEEKMTETAGS reads a page without tag storage.
            tagStorageBug("tagstorage-peek-unreserved", "tag-storage+mprotect+ptrace", AGREEMENT)
                    .withOrigin("RFC v2 of " + PatchSubjects.TAG_STORAGE)
                    .replacing(Ptrace.class, k -> new Ptrace(k) {
                        @Override
                        protected @Nullable Rejection requireTagStorage(long pte) {
                            // Null means that the read may go ahead.
                            return null;
                        }
                    }),
            // A tagged allocation returns a tag storage page.
            tagStorageBug("tagstorage-takes-tagged", "tag-storage+migration", AGREEMENT)
                    .withOrigin("synthetic: omits a safeguard of " + PatchSubjects.TAG_STORAGE)
                    .replacing(PageAlloc.class, k -> new PageAlloc(k) {
                        @Override
                        public boolean allowsTaggedAlloc(@PfnNo int frame) {
                            return true;
                        }
                    }),
            // A frame of a block is allocated for data while the block is being reserved.
            tagStorageBug("tagstorage-data-under-claim", "tag-storage+fork+mprotect", AGREEMENT)
                    .replacing(TagStorage.class, k -> new TagStorage(k.geometry, k.tuning.claim(), k.frames) {
                        @Override
                        public boolean unavailableForData(@PfnNo int frame, boolean anyTaggedVma) {
                            // The correct code also refuses a block whose reservation is still in progress.
                            return isStorage(frame) && users(blockAround(frame)) > 0;
                        }
                    }),
            // A tag storage block is reserved while it holds data.
            tagStorageBug("tagstorage-claims-data", "tag-storage+migration", AGREEMENT)
                    .replacing(TagStorage.class, k -> new TagStorage(k.geometry, k.tuning.claim(), k.frames) {
                        @Override
                        public boolean empty(@PfnNo int block) {
                            // The correct code tests that no frame of the block holds data.
                            return true;
                        }
                    }),
            // A tag storage page gets a long-term pin.
            tagStorageBug("tagstorage-longterm-pin", "tag-storage+mprotect+pin", AGREEMENT)
                    .replacing(Pin.class, k -> new Pin(k) {
                        @Override
                        protected boolean refusesLongTerm(@PfnNo int pfn) {
                            return false;
                        }
                    }),
            // A tag storage block is reserved with dirty data cache lines.
            tagStorageBug("tagstorage-dirty-data-lines", "tag-storage+migration", "CachesAreCleanAtChangeOfUse")
                    .withOrigin("synthetic: omits a safeguard of " + PatchSubjects.TAG_STORAGE)
                    .replacing(TagStorage.class, k -> new TagStorage(k.geometry, k.tuning.claim(), k.frames) {
                        @Override
                        protected void invalidateData(@PfnNo int block) {}
                    }),
            // A tag storage block is released with dirty tag cache lines.
            tagStorageBug("tagstorage-dirty-tag-lines", "tag-storage+migration", "CachesAreCleanAtChangeOfUse")
                    .withOrigin("synthetic: omits a safeguard of " + PatchSubjects.TAG_STORAGE)
                    .replacing(TagStorage.class, k -> new TagStorage(k.geometry, k.tuning.claim(), k.frames) {
                        @Override
                        protected void invalidateTags(@PfnNo int pfn) {}
                    }),
            // The tag cache lines of a freed page are cleaned only if the page is the last user of its block.
            tagStorageBug("tagstorage-cleans-last-page", "tag-storage+zap", "CachesAreCleanAtChangeOfUse")
                    .replacing(TagStorage.class, k -> new TagStorage(k.geometry, k.tuning.claim(), k.frames) {
                        @Override
                        protected void invalidateTags(@PfnNo int pfn) {
                            // In each block that the folio uses, are all users pages of this folio?
                            boolean isLastUser = allBlocksPass(
                                    frames.head(pfn),
                                    frames.pages(pfn),
                                    (block, usersInFolio) -> users(block) == usersInFolio);
                            if (isLastUser) {
                                super.invalidateTags(pfn);
                            }
                        }
                    }),
            // mprotect makes a PTE wait, but does not first unfold the group of contiguous PTEs (contpte) around it.
            tagStorageBug("tagstorage-prot-none-keeps-cont", "tag-storage+contpte", "ContpteBlockIsWhole")
                    .replacing(PageTables.class, k -> new ContpteTables(k.geometry, k.frames, k.arch) {
                        @Override
                        public long getAndClear(int mm, @VpnNo int va) {
                            long pte = word(mm, va);
                            // The correct methods unfold. exchange() and write() change a single raw PTE and do not.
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
