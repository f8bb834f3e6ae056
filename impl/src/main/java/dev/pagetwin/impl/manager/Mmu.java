package dev.pagetwin.impl.manager;

import static dev.pagetwin.impl.manager.Steps.must;
import static dev.pagetwin.spec.memory.Memory.GRANULE;
import static dev.pagetwin.spec.memory.Memory.PAGE;

import dev.pagetwin.impl.Ids;
import dev.pagetwin.impl.KernelView;
import dev.pagetwin.impl.mm.PteCodec;
import dev.pagetwin.spec.id.PfnNo;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.id.VpnNo;
import dev.pagetwin.spec.memory.Memory;
import dev.pagetwin.spec.memory.Memory.Reason;
import dev.pagetwin.spec.memory.Memory.Refused;
import java.util.Arrays;

/** Loads and stores of bytes and tags. An access that its PTE allows is no step, and any other faults first. */
final class Mmu {
    private static final int GRANULES = PAGE / GRANULE;

    private final Parts parts;
    private final KernelView view;
    private final PageFaults faults;
    private final PageBytes bytes;
    private final int pages;
    private final int contPtes;
    private final byte[] packedTags = new byte[GRANULES / 2];
    private final byte[] tagsOfPage = new byte[GRANULES];

    Mmu(Parts parts, PageFaults faults) {
        this.parts = parts;
        this.faults = faults;
        view = parts.view;
        bytes = parts.bytes;
        pages = parts.config.pages();
        contPtes = parts.config.contPtes();
    }

    byte load(int mm, long pointer) {
        return bytes.load(translateAndCheckTag(mm, pointer, /* write= */ false), offsetOf(pointer));
    }

    void store(int mm, long pointer, byte value) {
        bytes.store(translateAndCheckTag(mm, pointer, /* write= */ true), offsetOf(pointer), value);
    }

    int ldg(int mm, long pointer) {
        @VpnNo int va = pageOf(pointer);
        long pte = walk(mm, va, /* write= */ false);
        return tagOf(pte, touch(va, pte), offsetOf(pointer) / GRANULE);
    }

    void stg(int mm, long pointer) {
        @VpnNo int va = pageOf(pointer);
        long pte = walk(mm, va, /* write= */ true);
        touch(va, pte);
        if (PteCodec.isTagged(pte)) {
            bytes.requireHeap();
            must(parts.steps.stg(mm, va, offsetOf(pointer) / GRANULE, Memory.tag(pointer)));
        }
    }

    void loadRange(int mm, long pointer, byte[] array) {
        forEachPage(
                pointer,
                array.length,
                /* unit= */ 1,
                (va, offset, from, length) ->
                        bytes.load(touch(va, walk(mm, va, /* write= */ false)), offset, array, from, length));
    }

    void storeRange(int mm, long pointer, byte[] array) {
        forEachPage(
                pointer,
                array.length,
                /* unit= */ 1,
                (va, offset, from, length) ->
                        bytes.store(touch(va, walk(mm, va, /* write= */ true)), offset, array, from, length));
    }

    void ldgRange(int mm, long pointer, byte[] tags) {
        forEachPage(pointer, tags.length, GRANULE, (va, granule, from, length) -> {
            long pte = walk(mm, va, /* write= */ false);
            @PfnNo int frame = touch(va, pte);
            if (hasTagMemory(pte)) {
                view.tags(frame, packedTags, tagsOfPage);
                System.arraycopy(tagsOfPage, granule, tags, from, length);
            } else {
                Arrays.fill(tags, from, from + length, (byte) 0);
            }
        });
    }

    void stgRange(int mm, long pointer, byte[] tags) {
        forEachPage(pointer, tags.length, GRANULE, (va, granule, from, length) -> {
            long pte = walk(mm, va, /* write= */ true);
            touch(va, pte);
            if (!PteCodec.isTagged(pte)) {
                return;
            }
            bytes.requireHeap();
            if (length == GRANULES) {
                must(parts.steps.setTags(mm, va, (_, index) -> tags[from + index] & 15));
                return;
            }
            for (int i = 0; i < length; i++) {
                must(parts.steps.stg(mm, va, granule + i, tags[from + i] & 15));
            }
        });
    }

    /** GUP-fast, and then the slow way. */
    @PfnNo
    int frameToPin(int mm, @VpnNo int va) {
        long pte = view.locklessPte(mm, va);
        return touch(va, PageFaults.allows(pte, /* write= */ true) ? pte : walk(mm, va, /* write= */ true));
    }

    /** Copies {@code length} elements between the page's {@code first} and the array's {@code from}. */
    private interface PageCopy {
        void copy(@VpnNo int va, int first, int from, int length);
    }

    /** @param unit the bytes of memory for each of the {@code count} elements */
    private void forEachPage(long pointer, int count, int unit, PageCopy copy) {
        int done = 0;
        while (done < count) {
            long address = Memory.address(pointer) + (long) done * unit;
            int first = offsetOf(address) / unit;
            int length = Math.min(count - done, PAGE / unit - first);
            copy.copy(pageOf(address), first, done, length);
            done += length;
        }
    }

    private @PfnNo int translateAndCheckTag(int mm, long pointer, boolean write) {
        @VpnNo int va = pageOf(pointer);
        long pte = walk(mm, va, write);
        @PfnNo int frame = touch(va, pte);
        if (PteCodec.isTagged(pte)) {
            int tag = tagOf(pte, frame, offsetOf(pointer) / GRANULE);
            if (tag != Memory.tag(pointer)) {
                throw new Refused(
                        Reason.TAG_CHECK, "the pointer has tag " + Memory.tag(pointer) + ", and its granule " + tag);
            }
        }
        return frame;
    }

    private int tagOf(long pte, @PfnNo int frame, int granule) {
        return hasTagMemory(pte) ? view.tagMemory(frame, granule) : 0;
    }

    private static boolean hasTagMemory(long pte) {
        return PteCodec.isTagged(pte) && !PteCodec.isZero(pte);
    }

    /** The PTE, after any page faults. */
    private long walk(int mm, @VpnNo int va, boolean write) {
        long pte = view.rawPte(mm, va);
        if (PageFaults.allows(pte, write)) {
            return pte;
        }
        if (!view.hasVma(mm, va)) {
            throw new Refused(Reason.SEGV, "page " + va + " is not mapped");
        }
        Prot prot = view.vmaProt(mm, va);
        if (!(write ? prot.writable() : prot.readable())) {
            throw new Refused(Reason.SEGV, "page " + va + " is not " + (write ? "writable" : "readable"));
        }
        return faults.resolve(mm, va, write);
    }

    /** Marks and returns the frame. Like a TLB, trusts the contiguous bit, and takes the low bits from the address. */
    private @PfnNo int touch(@VpnNo int va, long pte) {
        if (PteCodec.isZero(pte)) {
            return bytes.zeroPage();
        }
        int lowBits = PteCodec.isCont(pte) ? contPtes - 1 : 0;
        int frame = PteCodec.pfn(pte) & ~lowBits | va & lowBits;
        parts.referenced[frame] = true;
        return Ids.pfn(frame);
    }

    private @VpnNo int pageOf(long pointer) {
        long page = Memory.address(pointer) / PAGE;
        if (page >= pages) {
            throw new Refused(Reason.SEGV, "page " + page + " is not mapped");
        }
        return Ids.vpn((int) page);
    }

    private static int offsetOf(long pointer) {
        return (int) pointer & PAGE - 1;
    }
}
