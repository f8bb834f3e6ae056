package dev.pagetwin.spec.memory;

import dev.pagetwin.spec.id.Prot;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.apiguardian.api.API;

/**
 * What each call of {@link ExtendedMemory} must do. A process is a map from page numbers to pages. Each call checks all
 * its arguments first, so a refusal changes nothing; {@link LinuxOutcomes} has what else a call may do. Memory never
 * runs out here: {@link #mayRunOut} says when an implementation's may.
 */
@API(status = API.Status.MAINTAINED, since = "5.0")
public final class MemorySpecification implements ExtendedMemory {
    private static final ByteBuffer ZERO_BYTES = ByteBuffer.allocate(PAGE).asReadOnlyBuffer();
    private static final ByteBuffer ZERO_TAGS =
            ByteBuffer.allocate(PAGE / GRANULE).asReadOnlyBuffer();

    /** The {@code share} of a private page. */
    private static final long PRIVATE = 0;

    /** How a page is mapped. */
    public record VmFlags(Prot prot, boolean tagged, boolean dontFork, boolean wipeOnFork) {
        private VmFlags protectedAs(Prot newProt, boolean addsTags) {
            return new VmFlags(newProt, tagged || addsTags, dontFork, wipeOnFork);
        }

        private VmFlags advised(ForkAdvice advice) {
            return switch (advice) {
                case DONTFORK, DOFORK -> new VmFlags(prot, tagged, advice == ForkAdvice.DONTFORK, wipeOnFork);
                case WIPEONFORK, KEEPONFORK -> new VmFlags(prot, tagged, dontFork, advice == ForkAdvice.WIPEONFORK);
            };
        }
    }

    /**
     * A mapped page. Pages are values, so a fork copies none.
     *
     * @param share names a shared page in all processes. Those of one mmap are consecutive; a private page has 0
     * @param mayBeginVma whether a call's range has begun or ended here. Linux does not always merge VMAs again
     * @param bytes by offset; read-only
     * @param tags by the number of the granule; read-only
     */
    public record Page(VmFlags flags, long share, boolean mayBeginVma, ByteBuffer bytes, ByteBuffer tags) {
        public Prot prot() {
            return flags.prot;
        }

        public boolean tagged() {
            return flags.tagged;
        }

        public boolean isShared() {
            return share != PRIVATE;
        }

        /** The tag of the granule that holds the byte {@code offset}. An untagged mapping sees 0. */
        public int tagAt(int offset) {
            return tagged() ? tags.get(offset / GRANULE) : 0;
        }

        /** Whether one VMA could hold this page, and the other one right behind it. */
        public boolean isMappedLike(Page next) {
            return flags.equals(next.flags) && next.share == (isShared() ? share + 1 : PRIVATE);
        }

        /** Whether all bytes and tags are 0. */
        public boolean isZero() {
            return bytes.equals(ZERO_BYTES) && tags.equals(ZERO_TAGS);
        }

        private static Page fresh(VmFlags flags, long share) {
            return new Page(flags, share, /* mayBeginVma= */ false, ZERO_BYTES, ZERO_TAGS);
        }

        private Page mappedAs(VmFlags newFlags) {
            return new Page(newFlags, share, mayBeginVma, bytes, tags);
        }

        private Page holding(ByteBuffer newBytes, ByteBuffer newTags) {
            return new Page(flags, share, mayBeginVma, newBytes, newTags);
        }
    }

    private final Limits limits;
    private final Map<Integer, NavigableMap<Integer, Page>> processes = new TreeMap<>();
    private boolean swapIsOn = true;
    private long sharedMappings;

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
        mmap(pid, page, pages, prot, tagged, Set.of());
    }

    @Override
    public void mmap(int pid, int page, int pages, Prot prot, boolean tagged, Set<MapFlag> flags) {
        Map<Integer, Page> range = range(pid, page, pages);
        require(!flags.contains(MapFlag.NOREPLACE) || range.isEmpty(), "a page is mapped");
        Page fresh = Page.fresh(new VmFlags(prot, tagged, /* dontFork= */ false, /* wipeOnFork= */ false), PRIVATE);
        long firstShare = flags.contains(MapFlag.SHARED) ? ++sharedMappings << Integer.SIZE : PRIVATE;
        for (int i = 0; i < pages; i++) {
            range.put(page + i, firstShare == PRIVATE ? fresh : Page.fresh(fresh.flags, firstShare + i));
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
        rangeWithoutHoles(pid, page, pages).replaceAll((_, old) -> old.mappedAs(old.flags.protectedAs(prot, tagged)));
        splitVmas(pid, page, page + pages);
    }

    @Override
    public void advise(int pid, int page, int pages, ForkAdvice advice) {
        Map<Integer, Page> range = rangeWithoutHoles(pid, page, pages);
        require(advice != ForkAdvice.WIPEONFORK || range.values().stream().noneMatch(Page::isShared), "it is shared");
        range.replaceAll((_, old) -> old.mappedAs(old.flags.advised(advice)));
        splitVmas(pid, page, page + pages);
    }

    @Override
    public void mremap(int pid, int page, int pages, int to, int newPages) {
        Map<Integer, Page> source = rangeWithoutHoles(pid, page, pages);
        Map<Integer, Page> target = range(pid, to, newPages);
        List<Page> moved = List.copyOf(source.values());
        require(areMappedAlike(moved), "the pages are not mapped alike");
        require(newPages <= pages || !moved.getFirst().isShared(), "a shared mapping does not grow");
        if (to != page) {
            require(to + newPages <= page || page + pages <= to, "the ranges overlap");
        } else if (newPages > pages) {
            require(target.size() == pages, "a page to add is mapped");
        }

        source.clear();
        Page added = Page.fresh(moved.getFirst().flags, PRIVATE);
        for (int i = 0; i < newPages; i++) {
            target.put(to + i, i < pages ? moved.get(i) : added);
        }
        splitVmas(pid, page + pages, to, to + newPages);
    }

    @Override
    public boolean mremapMayMove(int pid, int page, int pages, int to, int newPages) {
        rangeWithoutHoles(pid, page, pages);
        range(pid, to, newPages);
        boolean hasRoom =
                newPages <= limits.pages() - page && range(pid, page, newPages).size() <= pages;
        mremap(pid, page, pages, hasRoom ? page : to, newPages);
        return !hasRoom;
    }

    @Override
    public void dontNeed(int pid, int page, int pages) {
        rangeWithoutHoles(pid, page, pages)
                .replaceAll((_, old) -> old.isShared() ? old : old.holding(ZERO_BYTES, ZERO_TAGS));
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
        NavigableMap<Integer, Page> copy = new TreeMap<>(parent);
        copy.values().removeIf(page -> page.flags.dontFork);
        copy.replaceAll((_, page) -> page.flags.wipeOnFork ? page.holding(ZERO_BYTES, ZERO_TAGS) : page);
        processes.put(child, copy);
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
            write(pid, part, part.with(part.page.bytes, bytes), part.page.tags);
        }
    }

    @Override
    public void ldgRange(int pid, long pointer, byte[] tags) {
        for (Part part : parts(pid, pointer, tags.length, GRANULE, Prot.RO)) {
            (part.page.tagged() ? part.page.tags : ZERO_TAGS).get(part.inPage, tags, part.inArray, part.length);
        }
    }

    @Override
    public void stgRange(int pid, long pointer, byte[] tags) {
        byte[] lowBits = new byte[tags.length];
        for (int i = 0; i < tags.length; i++) {
            lowBits[i] = (byte) (tags[i] & 15);
        }
        for (Part part : parts(pid, pointer, tags.length, GRANULE, Prot.RW)) {
            if (part.page.tagged()) {
                write(pid, part, part.page.bytes, part.with(part.page.tags, lowBits));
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
        copy.sharedMappings = sharedMappings;
        return copy;
    }

    /** Whether no call can tell the two states apart. */
    public boolean hasStateOf(MemorySpecification other) {
        return swapIsOn == other.swapIsOn && processes.equals(other.processes);
    }

    /** Whether one VMA could hold the pages, in this order. */
    static boolean areMappedAlike(List<Page> pages) {
        return IntStream.range(1, pages.size()).allMatch(i -> pages.get(i - 1).isMappedLike(pages.get(i)));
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
                process(pid).put(edge, new Page(old.flags, old.share, /* mayBeginVma= */ true, old.bytes, old.tags));
            }
        }
    }

    /** The bytes or tags of an array that fall into one page. */
    private record Part(int number, Page page, int inPage, int inArray, int length) {
        ByteBuffer with(ByteBuffer old, byte[] array) {
            byte[] copy = new byte[old.capacity()];
            old.get(0, copy);
            System.arraycopy(array, inArray, copy, inPage, length);
            return ByteBuffer.wrap(copy).asReadOnlyBuffer();
        }
    }

    /** A write to a shared page shows in each process. */
    private void write(int pid, Part part, ByteBuffer bytes, ByteBuffer tags) {
        process(pid).put(part.number, part.page.holding(bytes, tags));
        if (part.page.isShared()) {
            for (Map<Integer, Page> pages : processes.values()) {
                pages.replaceAll((_, page) -> page.share == part.page.share ? page.holding(bytes, tags) : page);
            }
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
        if (page == null || page.prot().compareTo(needed) < 0) {
            throw new Refused(Reason.SEGV, "the page is not mapped " + needed);
        }
        return page;
    }

    private static void checkTag(Page page, long pointer) {
        if (page.tagged() && page.tagAt(offset(pointer)) != Memory.tag(pointer)) {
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
