package dev.pagetwin.spec.memory;

import dev.pagetwin.spec.id.Prot;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.apiguardian.api.API;

/**
 * What each call of {@link Memory} must do. A process is a map from page numbers to pages. Each call checks all its
 * arguments first, so a refusal changes nothing; {@link LinuxOutcomes} has what else a call may do. Memory never runs
 * out here: {@link #mayRunOut} says when an implementation's may.
 */
@API(status = API.Status.MAINTAINED, since = "5.0")
public final class MemorySpecification implements Memory {
    private static final ByteBuffer ZERO_BYTES = ByteBuffer.allocate(PAGE).asReadOnlyBuffer();
    private static final ByteBuffer ZERO_TAGS =
            ByteBuffer.allocate(PAGE / GRANULE).asReadOnlyBuffer();

    /**
     * A mapped page. Pages are values, so processes can share them.
     *
     * @param mayBeginVma whether a call's range has begun or ended here. Linux does not always merge VMAs again
     * @param bytes by offset; read-only
     * @param tags by the number of the granule; read-only
     */
    public record Page(Prot prot, boolean tagged, boolean mayBeginVma, ByteBuffer bytes, ByteBuffer tags) {
        /** The tag of the granule that holds the byte {@code offset}. */
        public int tagAt(int offset) {
            return tags.get(offset / GRANULE);
        }

        /** Whether one VMA could hold both pages. */
        public boolean isMappedLike(Page other) {
            return prot == other.prot && tagged == other.tagged;
        }

        /** Whether all bytes and tags are 0. */
        public boolean isZero() {
            return bytes.equals(ZERO_BYTES) && tags.equals(ZERO_TAGS);
        }

        private static Page fresh(Prot prot, boolean tagged) {
            return new Page(prot, tagged, /* mayBeginVma= */ false, ZERO_BYTES, ZERO_TAGS);
        }

        private Page holding(ByteBuffer newBytes, ByteBuffer newTags) {
            return new Page(prot, tagged, mayBeginVma, newBytes, newTags);
        }
    }

    private final Limits limits;
    private final Map<Integer, NavigableMap<Integer, Page>> processes = new TreeMap<>();
    private boolean swapIsOn = true;

    /** Only process 0 exists, with nothing mapped. */
    public MemorySpecification(Limits limits) {
        this.limits = limits;
        processes.put(0, new TreeMap<>());
    }

    @Override
    public Limits limits() {
        return limits;
    }

    @Override
    public void mmap(int pid, int page, int pages, Prot prot, boolean tagged) {
        Map<Integer, Page> range = range(pid, page, pages);
        Page fresh = Page.fresh(prot, tagged);
        for (int i = 0; i < pages; i++) {
            range.put(page + i, fresh);
        }
        splitVmas(pid, page, page + pages);
    }

    @Override
    public void munmap(int pid, int page, int pages) {
        range(pid, page, pages).clear();
        splitVmas(pid, page + pages);
    }

    @Override
    public void mprotect(int pid, int page, int pages, Prot prot, boolean tagged) {
        rangeWithoutHoles(pid, page, pages)
                .replaceAll((_, old) -> new Page(prot, tagged || old.tagged, old.mayBeginVma, old.bytes, old.tags));
        splitVmas(pid, page, page + pages);
    }

    @Override
    public void mremap(int pid, int page, int pages, int to, int newPages) {
        Map<Integer, Page> source = rangeWithoutHoles(pid, page, pages);
        Map<Integer, Page> target = range(pid, to, newPages);
        List<Page> moved = List.copyOf(source.values());
        require(moved.stream().allMatch(moved.getFirst()::isMappedLike), "the pages are not mapped alike");
        if (to != page) {
            require(to + newPages <= page || page + pages <= to, "the ranges overlap");
        } else if (newPages > pages) {
            require(target.size() == pages, "a page to add is mapped");
        }

        source.clear();
        Page added = Page.fresh(moved.getFirst().prot, moved.getFirst().tagged);
        for (int i = 0; i < newPages; i++) {
            target.put(to + i, i < pages ? moved.get(i) : added);
        }
        splitVmas(pid, page + pages, to, to + newPages);
    }

    @Override
    public void dontNeed(int pid, int page, int pages) {
        rangeWithoutHoles(pid, page, pages).replaceAll((_, old) -> old.holding(ZERO_BYTES, ZERO_TAGS));
    }

    /** No program can see where a page is. */
    @Override
    public void pageOut(int pid, int page, int pages) {
        rangeWithoutHoles(pid, page, pages);
    }

    @Override
    public void fork(int pid, int child) {
        NavigableMap<Integer, Page> parent = process(pid);
        require(child >= 0 && child < limits.processes(), "no process can have the number " + child);
        require(!processes.containsKey(child), "process " + child + " exists");
        processes.put(child, new TreeMap<>(parent));
    }

    @Override
    public void exit(int pid) {
        require(pid != 0 && processes.containsKey(pid), "process " + pid + " cannot exit");
        processes.remove(pid);
    }

    @Override
    public void swapon() {
        require(!swapIsOn, "swap is on");
        swapIsOn = true;
    }

    @Override
    public void swapoff() {
        require(swapIsOn, "swap is off");
        swapIsOn = false;
    }

    @Override
    public byte load(int pid, long pointer) {
        Page page = accessible(pid, pointer, Prot.RO);
        checkTag(page, pointer);
        return page.bytes.get(offset(pointer));
    }

    @Override
    public void store(int pid, long pointer, byte value) {
        checkTag(accessible(pid, pointer, Prot.RW), pointer);
        storeRange(pid, pointer, new byte[] {value});
    }

    @Override
    public int ldg(int pid, long pointer) {
        return accessible(pid, pointer, Prot.RO).tagAt(offset(pointer));
    }

    @Override
    public void stg(int pid, long pointer) {
        stgRange(pid, pointer, new byte[] {(byte) Memory.tag(pointer)});
    }

    @Override
    public void loadRange(int pid, long pointer, byte[] bytes) {
        for (Part part : parts(pid, pointer, bytes.length, /* unit= */ 1, Prot.RO)) {
            part.page.bytes.get(part.inPage, bytes, part.inArray, part.length);
        }
    }

    @Override
    public void storeRange(int pid, long pointer, byte[] bytes) {
        for (Part part : parts(pid, pointer, bytes.length, /* unit= */ 1, Prot.RW)) {
            process(pid).put(part.number, part.page.holding(part.write(part.page.bytes, bytes), part.page.tags));
        }
    }

    @Override
    public void ldgRange(int pid, long pointer, byte[] tags) {
        for (Part part : parts(pid, pointer, tags.length, GRANULE, Prot.RO)) {
            part.page.tags.get(part.inPage, tags, part.inArray, part.length);
        }
    }

    @Override
    public void stgRange(int pid, long pointer, byte[] tags) {
        byte[] lowBits = new byte[tags.length];
        for (int i = 0; i < tags.length; i++) {
            lowBits[i] = (byte) (tags[i] & 15);
        }
        for (Part part : parts(pid, pointer, tags.length, GRANULE, Prot.RW)) {
            if (part.page.tagged) {
                process(pid).put(part.number, part.page.holding(part.page.bytes, part.write(part.page.tags, lowBits)));
            }
        }
    }

    /** Whether an implementation may refuse, with {@code NO_MEMORY}, a call that leads to this state. */
    public boolean mayRunOut() {
        return mappedPages() - limits.ram() > (swapIsOn ? limits.swap() : 0);
    }

    /** The pages that all processes map together. */
    public long mappedPages() {
        long mapped = 0;
        for (Map<Integer, Page> pages : processes.values()) {
            mapped += pages.size();
        }
        return mapped;
    }

    /** The processes that exist, in order. */
    public List<Integer> pids() {
        return List.copyOf(processes.keySet());
    }

    /** Whether the process is one of {@link #pids}. */
    public boolean exists(int pid) {
        return processes.containsKey(pid);
    }

    /** A view of the mapped pages of a process that exists, by their numbers. */
    public NavigableMap<Integer, Page> pagesOf(int pid) {
        return Collections.unmodifiableNavigableMap(process(pid));
    }

    /** Whether {@link #swapoff} is the valid one of the two calls. */
    public boolean swapIsOn() {
        return swapIsOn;
    }

    /** A specification in the same state, on which to try a call. */
    public MemorySpecification copy() {
        MemorySpecification copy = new MemorySpecification(limits);
        processes.forEach((pid, pages) -> copy.processes.put(pid, new TreeMap<>(pages)));
        copy.swapIsOn = swapIsOn;
        return copy;
    }

    /** Whether no call can tell the two states apart. */
    public boolean hasStateOf(MemorySpecification other) {
        return swapIsOn == other.swapIsOn && processes.equals(other.processes);
    }

    private NavigableMap<Integer, Page> process(int pid) {
        NavigableMap<Integer, Page> pages = processes.get(pid);
        if (pages == null) {
            throw new Refused(Reason.INVALID, "there is no process " + pid);
        }
        return pages;
    }

    /** A view: to change it is to change the process. */
    private Map<Integer, Page> range(int pid, int page, int pages) {
        require(page >= 0 && pages >= 1 && pages <= limits.pages() - page, "the range is empty or out of bounds");
        return process(pid).subMap(page, page + pages);
    }

    private Map<Integer, Page> rangeWithoutHoles(int pid, int page, int pages) {
        Map<Integer, Page> range = range(pid, page, pages);
        require(range.size() == pages, "the range has a hole");
        return range;
    }

    private void splitVmas(int pid, int... edges) {
        for (int edge : edges) {
            if (process(pid).get(edge) instanceof Page old) {
                process(pid).put(edge, new Page(old.prot, old.tagged, /* mayBeginVma= */ true, old.bytes, old.tags));
            }
        }
    }

    /** The bytes or tags of an array that fall into one page. */
    private record Part(int number, Page page, int inPage, int inArray, int length) {
        ByteBuffer write(ByteBuffer old, byte[] array) {
            byte[] copy = new byte[old.capacity()];
            old.get(0, copy);
            System.arraycopy(array, inArray, copy, inPage, length);
            return ByteBuffer.wrap(copy).asReadOnlyBuffer();
        }
    }

    /** @param unit the bytes of memory for an element of the array */
    private List<Part> parts(int pid, long pointer, int length, int unit, Prot needed) {
        List<Part> parts = new ArrayList<>();
        for (int done = 0; done < length; done += parts.getLast().length) {
            long next = Memory.address(pointer) + (long) done * unit;
            int inPage = offset(next) / unit;
            int inThisPage = Math.min(length - done, PAGE / unit - inPage);
            parts.add(new Part(pageNumber(next), accessible(pid, next, needed), inPage, done, inThisPage));
        }
        return parts;
    }

    private Page accessible(int pid, long pointer, Prot needed) {
        Page page = process(pid).get(pageNumber(pointer));
        if (page == null || page.prot.compareTo(needed) < 0) {
            throw new Refused(Reason.SEGV, "the page is not mapped " + needed);
        }
        return page;
    }

    private static void checkTag(Page page, long pointer) {
        if (page.tagged && page.tagAt(offset(pointer)) != Memory.tag(pointer)) {
            throw new Refused(Reason.TAG_CHECK, "the granule has the tag " + page.tagAt(offset(pointer)));
        }
    }

    /** An address beyond all pages gets the largest int, which no limit allows. */
    private static int pageNumber(long pointer) {
        return Math.clamp(Memory.address(pointer) / PAGE, 0, Integer.MAX_VALUE);
    }

    private static int offset(long pointer) {
        return (int) (Memory.address(pointer) % PAGE);
    }

    private static void require(boolean condition, String otherwise) {
        if (!condition) {
            throw new Refused(Reason.INVALID, otherwise);
        }
    }
}
