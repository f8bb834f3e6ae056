package dev.pagetwin.checker.reviews.policy;

import dev.pagetwin.checker.reviews.policy.WorkloadSimulation.WrongResult;
import dev.pagetwin.impl.manager.Manager;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.memory.Memory;
import dev.pagetwin.spec.memory.Memory.Reason;
import dev.pagetwin.spec.memory.Memory.Refused;
import java.util.Arrays;
import java.util.BitSet;

/** A process that remembers what it has written. When it exits or is killed, another takes its place. */
final class SimulatedProgram {
    /** A page with a byte other than 0 costs 4K of heap, so only this many of a working set get one. */
    private static final int PAGES_WITH_DATA = 512;

    private static final int HIGHEST_TAG = 15;

    private final Manager manager;
    private final int pid;
    private final int pages;
    private final int dataStride;

    // What the first granule and the first byte of each page hold.
    private final byte[] tags;
    private final byte[] data;

    private final BitSet pinned = new BitSet();

    /** The pages at the start of the working set that are PROT_MTE. */
    private int taggedPages;

    // The range that populate has yet to write.
    private int nextToPopulate;
    private int endToPopulate;

    private long writes;
    private long newlyTaggedPages;
    private long signals;

    SimulatedProgram(Manager manager, int pid, int pages) {
        this.manager = manager;
        this.pid = pid;
        this.pages = pages;
        // An odd stride reaches every position in a folio.
        dataStride = Math.ceilDiv(pages, PAGES_WITH_DATA) | 1;
        tags = new byte[pages];
        data = new byte[pages];
    }

    long newlyTaggedPages() {
        return newlyTaggedPages;
    }

    long signals() {
        return signals;
    }

    void start(int pagesWithTags) {
        taggedPages = pagesWithTags;
        manager.fork(/* pid= */ 0, pid);
        if (taggedPages > 0) {
            manager.mmap(pid, /* page= */ 0, taggedPages, Prot.RW, /* tagged= */ true);
        }
        if (taggedPages < pages) {
            manager.mmap(pid, taggedPages, pages - taggedPages, Prot.RW, /* tagged= */ false);
        }
        nextToPopulate = 0;
        endToPopulate = pages;
    }

    void exit() {
        manager.exit(pid);
        pinned.clear();
        forget(0, pages);
    }

    void restart() {
        exit();
        start(taggedPages);
    }

    /** Makes the first pages PROT_MTE unless they are, and lets {@link #populate} tag them. */
    void enableMte(int pagesWithTags) {
        if (pagesWithTags > taggedPages) {
            taggedPages = pagesWithTags;
            manager.mprotect(pid, /* page= */ 0, taggedPages, Prot.RW, /* tagged= */ true);
            endToPopulate = nextToPopulate < endToPopulate ? pages : taggedPages;
            nextToPopulate = 0;
        }
    }

    void populate(int count) {
        for (int i = 0; i < count && nextToPopulate < endToPopulate; i++) {
            write(nextToPopulate++);
        }
    }

    /** Stores a byte, and first a new tag if the page is PROT_MTE. A fault that finds no memory kills the process. */
    void write(int page) {
        writes++;
        int tag = page < taggedPages ? 1 + (int) (writes % HIGHEST_TAG) : 0;
        byte value = page % dataStride == 0 ? (byte) writes : 0;
        long pointer = Memory.pointer(page, /* offset= */ 0, tag);
        try {
            if (tag != 0) {
                manager.stg(pid, pointer);
                newlyTaggedPages += tags[page] == 0 ? 1 : 0;
            }
            manager.store(pid, pointer, value);
            tags[page] = (byte) tag;
            data[page] = value;
        } catch (Refused refused) {
            requireNoMemory(refused);
            signals++;
            restart();
        }
    }

    /** {@code MADV_DONTNEED}, unless a page is pinned. */
    void discard(int first, int end) {
        if (pinned.get(first, end).isEmpty()) {
            manager.dontNeed(pid, first, end - first);
            forget(first, end);
        }
    }

    /** The program does without a pin that finds no memory. */
    void pin(int page, boolean longTerm) {
        if (pinned.get(page)) {
            return;
        }
        try {
            manager.pin(pid, page, longTerm);
            pinned.set(page);
        } catch (Refused refused) {
            requireNoMemory(refused);
        }
    }

    void unpin(int page) {
        if (pinned.get(page)) {
            manager.unpin(pid, page);
            pinned.clear(page);
        }
    }

    void unpinAll() {
        while (!pinned.isEmpty()) {
            unpin(pinned.length() - 1);
        }
    }

    /** Each load itself checks the tag. */
    void readBack() {
        for (int page = 0; page < pages; page++) {
            if (tags[page] != 0 || data[page] != 0) {
                byte found = manager.load(pid, Memory.pointer(page, /* offset= */ 0, tags[page]));
                if (found != data[page]) {
                    throw new WrongResult(
                            "page " + page + " of process " + pid + " holds " + found + ", expected " + data[page]);
                }
            }
        }
    }

    private void forget(int first, int end) {
        Arrays.fill(tags, first, end, (byte) 0);
        Arrays.fill(data, first, end, (byte) 0);
    }

    static void requireNoMemory(Refused refused) {
        if (refused.reason() != Reason.NO_MEMORY) {
            throw refused;
        }
    }
}
