package dev.pagetwin.spec.memory;

import dev.pagetwin.spec.id.Prot;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.apiguardian.api.API;

/**
 * What each call of {@link Memory} must do. A process is a map from page numbers to pages, and a page is two maps, to
 * bytes and to tags. Each call checks all its arguments first, so a refusal changes nothing. Memory never runs out
 * here: {@link #mayRunOut} says when an implementation's may.
 */
@API(status = API.Status.MAINTAINED, since = "5.0")
public final class MemorySpecification implements Memory {
    /**
     * A mapped page. Pages are values, so processes can share them.
     *
     * @param bytes by offset; a missing byte is 0
     * @param tags by the number of the granule; a missing tag is 0
     */
    public record Page(Prot prot, boolean tagged, Map<Integer, Byte> bytes, Map<Integer, Integer> tags) {
        /** The tag of the granule that holds the byte {@code offset}. */
        public int tagAt(int offset) {
            return tags.getOrDefault(offset / GRANULE, 0);
        }

        /** Whether one VMA could hold both pages. */
        public boolean isMappedLike(Page other) {
            return prot == other.prot && tagged == other.tagged;
        }

        private Page zeroed() {
            return new Page(prot, tagged, Map.of(), Map.of());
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
        for (int i = 0; i < pages; i++) {
            range.put(page + i, new Page(prot, tagged, Map.of(), Map.of()));
        }
    }

    @Override
    public void munmap(int pid, int page, int pages) {
        range(pid, page, pages).clear();
    }

    @Override
    public void mprotect(int pid, int page, int pages, Prot prot, boolean tagged) {
        rangeWithoutHoles(pid, page, pages)
                .replaceAll((_, old) -> new Page(prot, tagged || old.tagged, old.bytes, old.tags));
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
        for (int i = 0; i < newPages; i++) {
            target.put(to + i, i < pages ? moved.get(i) : moved.getFirst().zeroed());
        }
    }

    @Override
    public void dontNeed(int pid, int page, int pages) {
        rangeWithoutHoles(pid, page, pages).replaceAll((_, old) -> old.zeroed());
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
        return page.bytes.getOrDefault(offset(pointer), (byte) 0);
    }

    @Override
    public void store(int pid, long pointer, byte value) {
        Page old = accessible(pid, pointer, Prot.RW);
        checkTag(old, pointer);
        Map<Integer, Byte> bytes = with(old.bytes, offset(pointer), value);
        replace(pid, pointer, new Page(old.prot, old.tagged, bytes, old.tags));
    }

    @Override
    public int ldg(int pid, long pointer) {
        return accessible(pid, pointer, Prot.RO).tagAt(offset(pointer));
    }

    @Override
    public void stg(int pid, long pointer) {
        Page old = accessible(pid, pointer, Prot.RW);
        if (old.tagged) {
            Map<Integer, Integer> tags = with(old.tags, offset(pointer) / GRANULE, Memory.tag(pointer));
            replace(pid, pointer, new Page(old.prot, old.tagged, old.bytes, tags));
        }
    }

    /** Whether an implementation may refuse, with {@code NO_MEMORY}, a call that leads to this state. */
    public boolean mayRunOut() {
        long mapped = processes.values().stream().mapToLong(Map::size).sum();
        return mapped - limits.ram() > (swapIsOn ? limits.swap() : 0);
    }

    /** The processes that exist, in order. */
    public List<Integer> pids() {
        return List.copyOf(processes.keySet());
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

    private void replace(int pid, long pointer, Page page) {
        process(pid).put(pageNumber(pointer), page);
    }

    /** An address beyond all pages gets the largest int, which no limit allows. */
    private static int pageNumber(long pointer) {
        return Math.clamp(Memory.address(pointer) / PAGE, 0, Integer.MAX_VALUE);
    }

    private static int offset(long pointer) {
        return (int) (Memory.address(pointer) % PAGE);
    }

    private static <V extends Number> Map<Integer, V> with(Map<Integer, V> map, int key, V value) {
        Map<Integer, V> copy = new HashMap<>(map);
        copy.put(key, value);
        return Map.copyOf(copy);
    }

    private static void require(boolean condition, String otherwise) {
        if (!condition) {
            throw new Refused(Reason.INVALID, otherwise);
        }
    }
}
