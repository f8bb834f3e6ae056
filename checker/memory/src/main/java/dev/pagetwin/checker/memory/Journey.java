package dev.pagetwin.checker.memory;

import static dev.pagetwin.spec.memory.Memory.PAGE;

import dev.pagetwin.checker.memory.Arguments.Pick;
import dev.pagetwin.checker.memory.Arguments.Place;
import dev.pagetwin.checker.memory.MemoryCall.DontNeed;
import dev.pagetwin.checker.memory.MemoryCall.Exit;
import dev.pagetwin.checker.memory.MemoryCall.Fork;
import dev.pagetwin.checker.memory.MemoryCall.Load;
import dev.pagetwin.checker.memory.MemoryCall.Mmap;
import dev.pagetwin.checker.memory.MemoryCall.Mprotect;
import dev.pagetwin.checker.memory.MemoryCall.Mremap;
import dev.pagetwin.checker.memory.MemoryCall.Munmap;
import dev.pagetwin.checker.memory.MemoryCall.PageOut;
import dev.pagetwin.checker.memory.MemoryCall.Pattern;
import dev.pagetwin.checker.memory.MemoryCall.Pointer;
import dev.pagetwin.checker.memory.MemoryCall.Range;
import dev.pagetwin.checker.memory.MemoryCall.Read;
import dev.pagetwin.checker.memory.MemoryCall.Stg;
import dev.pagetwin.checker.memory.MemoryCall.Swapoff;
import dev.pagetwin.checker.memory.MemoryCall.Swapon;
import dev.pagetwin.checker.memory.MemoryCall.Unit;
import dev.pagetwin.checker.memory.MemoryCall.Write;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.memory.ExtendedMemory.MapFlag;
import dev.pagetwin.spec.memory.MemorySpecification.Page;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;

/**
 * One range on its way through the calls. Some of its pages are <em>marked</em> with a byte and a tag, and so are the
 * pages beside it, so that a call which does too little or too much shows.
 */
final class Journey {
    /** A RAM of more pages is not filled. */
    private static final int FILLED_RAM = 4096;

    /** In pages: one more than a huge page has. */
    private static final int LONGEST_ARRAY = 513;

    /** The ways to move a page's contents about, or to change how it is mapped. None may lose them. */
    enum Stage {
        FORK,
        SWAP_FAULT,
        SWAPOFF,
        PRESSURE,
        MOVE,
        RESIZE,
        PROTECT,
        STRIPE
    }

    /**
     * How a stage goes. Each stage gives {@code first} and {@code second} a meaning of its own.
     *
     * @param prot what the range has during the stage's main call
     */
    record Choices(boolean pagesOutBefore, Prot prot, boolean first, boolean second, Pick pick, Place place) {}

    private final ChainDraft draft;
    private final boolean isTagged;
    private final Set<MapFlag> flags;
    private final int offset;
    private Range range;

    /** The marked pages, counted from the range's first. */
    private List<Integer> marks = List.of();

    private int writes;
    private Range filled;

    Journey(ChainDraft draft, Place place, int pages, boolean isTagged, boolean isShared, int offset) {
        this.draft = draft;
        this.isTagged = isTagged;
        flags = isShared ? Set.of(MapFlag.SHARED) : Set.of();
        this.offset = offset;
        range = new Range(0, place.firstPage(draft.traits, pages), pages);
        filled = new Range(0, 0, 0);
    }

    /** Maps the range with its neighbours, and marks all its pages, or those at which a batch or a table may end. */
    void mark(boolean isDense) {
        Set<Integer> chosen = new LinkedHashSet<>(List.of(range.pages() - 1, 0));
        if (isDense) {
            chosen.clear();
            IntStream.range(0, range.pages()).forEach(chosen::add);
        }
        for (int size = Integer.highestOneBit(range.pages()); size > 1; size /= 2) {
            int toBoundary = Math.floorMod(-range.page(), size);
            chosen.addAll(List.of(size, size - 1, toBoundary, toBoundary - 1, range.pages() - size));
        }
        // A copy of each mark must fit too, or reads would be refused.
        marks = chosen.stream()
                .filter(index -> index >= 0 && index < range.pages())
                .limit(isDense ? Math.max(4, room()) : Math.max(4, room() / 3))
                .sorted()
                .toList();
        mapAnew();
    }

    private void mapAnew() {
        int first = Math.max(0, range.page() - 1);
        int end = Math.clamp(range.end() + 1, 0, draft.limits.pages());
        draft.add(new Mmap(new Range(range.pid(), first, end - first), Prot.RW, isTagged, flags));
        for (int page : ChainDraft.edgesOf(range)) {
            if (!range.contains(page)) {
                draft.store(new Pointer(range.pid(), page, offset), -1);
            }
        }
        write(range.pid(), /* bytes= */ true, /* tags= */ true);
    }

    /** Fills the pages, or one of them if it takes single calls. */
    void fill(boolean fillsBytes, Pattern pattern, Pick pick) {
        filled = draft.traits.copiesRanges()
                ? new Range(0, 0, range.pages())
                : new Range(0, pick.below(range.pages()), 1);
        for (Unit unit : units(fillsBytes)) {
            Write write = new Write(unit, startOfFilled(), filled.pages() * unit.inAPage(), pattern);
            int way = pick.below(7);
            if (way < 2 && filled.pages() == 1) {
                draft.writeSingly(write, way == 0 ? 1 : -1);
            } else {
                draft.add(write);
            }
        }
    }

    void readFilled(boolean readsBytes) {
        units(readsBytes).forEach(unit -> draft.add(new Read(unit, startOfFilled(), filled.pages() * unit.inAPage())));
    }

    /** One array for the whole range, where that takes one call and fits in RAM and swap. */
    void copyAtOnce(Pattern pattern) {
        if (draft.traits.copiesRanges() && range.pages() <= Math.min(LONGEST_ARRAY, room())) {
            mapAnew();
            filled = new Range(0, 0, range.pages());
            units(/* withBytes= */ true)
                    .forEach(unit ->
                            draft.add(new Write(unit, startOfFilled(), range.pages() * unit.inAPage(), pattern)));
            readFilled(/* readsBytes= */ true);
            look(range.pid());
        }
    }

    private long room() {
        return Math.min(draft.limits.ram(), 1 << 16) + Math.min(draft.limits.swap(), 1 << 16);
    }

    private Pointer startOfFilled() {
        return new Pointer(range.pid(), range.page() + filled.page(), 0);
    }

    private static List<Unit> units(boolean withBytes) {
        return withBytes ? List.of(Unit.TAG, Unit.BYTE) : List.of(Unit.TAG);
    }

    /** Leaves copies of the filled page in many free frames, and looks for their remains in a new page. */
    void reuseFrames(boolean readsBytes, Choices choices) {
        // A kernel hands out the frame that was freed last.
        repeat(draft.traits.isKernel() ? 2 : Math.clamp(draft.limits.ram() + 1, 2, 33), choices);
        if (choices.first) {
            draft.add(new DontNeed(range));
        } else {
            draft.add(new Mmap(range, Prot.RW, isTagged && choices.second));
        }
        // A read alone may map a page of zeros.
        draft.store(startOfFilled().plus(offset), 1);
        draft.add(new Mprotect(range, Prot.RW, /* tagged= */ true));
        readFilled(readsBytes);
    }

    void take(List<Stage> stages, List<Choices> allChoices) {
        for (int i = 0; i < stages.size(); i++) {
            Choices choices = allChoices.get(i);
            prepare(choices);
            switch (stages.get(i)) {
                case FORK -> fork(choices);
                case SWAP_FAULT -> swapFault(choices);
                case SWAPOFF -> swapoff();
                case PRESSURE -> press();
                case MOVE -> move(choices);
                case RESIZE -> resize(choices);
                case PROTECT -> protect(choices);
                case STRIPE -> stripe();
            }
            makeWritable(range);
            look(range.pid());
        }
    }

    private void prepare(Choices choices) {
        if (choices.pagesOutBefore) {
            draft.add(new PageOut(range));
        }
        if (choices.prot != Prot.RW) {
            draft.add(new Mprotect(range, choices.prot, /* tagged= */ false));
        }
    }

    private void makeWritable(Range other) {
        if (draft.pageAt(at(other, 0)) instanceof Page page && page.prot() != Prot.RW) {
            draft.add(new Mprotect(other, Prot.RW, /* tagged= */ false));
        }
    }

    /** One process writes, and the journey goes on in it. The other one ends, or unmaps the range. */
    private void fork(Choices choices) {
        int parent = range.pid();
        int child = parent == 0 ? 1 : 0;
        if (!draft.add(new Fork(parent, child))) {
            return;
        }
        int writer = choices.first ? child : parent;
        int other = choices.first ? parent : child;
        write(writer, /* bytes= */ choices.second, /* tags= */ !choices.second);
        makeWritable(range.in(other));
        look(other);
        draft.add(other == 0 ? new Munmap(range.in(other)) : new Exit(other));
        range = range.in(writer);
    }

    private void swapFault(Choices choices) {
        draft.add(new PageOut(range));
        if (choices.first) {
            look(range.pid());
        }
        // After a read, the slot still has a copy, which this write makes stale.
        write(range.pid(), /* bytes= */ choices.second, /* tags= */ !choices.second);
        draft.add(new PageOut(range));
    }

    private void swapoff() {
        draft.add(new PageOut(range));
        draft.add(new Swapoff());
        draft.add(new Swapon());
    }

    /** Pushes the range out of RAM, by writing to as many other pages. */
    private void press() {
        long below = range.page() - 1L;
        long above = draft.limits.pages() - range.end() - 1;
        long ram = draft.limits.ram();
        boolean isWorthIt = ram <= 256 || ram <= FILLED_RAM && marks.size() > ram / 8;
        int pages = Math.clamp(Math.min(ram, Math.max(below, above)), 0, FILLED_RAM);
        if (!isWorthIt || pages == 0) {
            return;
        }
        Range others = new Range(range.pid(), (int) (above >= pages ? range.end() + 1 : below - pages), pages);
        draft.add(new Mmap(others, Prot.RW, !isTagged));
        IntStream.range(0, pages).forEach(i -> draft.store(at(others, i), 1 + 2 * i));
        IntStream.range(0, pages).forEach(i -> draft.add(new Load(at(others, i))));
        draft.add(new PageOut(others));
        draft.add(new Munmap(others));
    }

    private void move(Choices choices) {
        int pages = range.pages();
        int wanted = choices.place.firstPage(draft.traits, pages);
        for (long to :
                List.of((long) wanted, range.end() + choices.pick.below(3), range.end(), (long) range.page() - pages)) {
            boolean isApart = to >= range.end() || to + pages <= range.page();
            if (isApart && to >= 0 && to + pages <= draft.limits.pages()) {
                moveTo(new Range(range.pid(), (int) to, pages), choices.first);
                return;
            }
        }
        // There is room for a part only.
        int part = Math.max(range.page(), Math.toIntExact(draft.limits.pages() - range.end()));
        int to = part == range.page() ? 0 : range.page() + pages;
        if (part > 0 && draft.add(new Mremap(new Range(range.pid(), range.page(), part), to, part))) {
            draft.add(new Mremap(new Range(range.pid(), to, part), range.page(), part));
        }
    }

    private void moveTo(Range target, boolean replacesPages) {
        if (replacesPages && draft.traits.has(Ability.MREMAP)) {
            draft.add(new Mmap(target, Prot.RW, !isTagged));
            List.of(0, target.pages() - 1)
                    .forEach(index -> draft.store(at(target, index).plus(1), -1));
        }
        if (draft.add(new Mremap(range, target.page(), target.pages()))) {
            lookAt(range);
            range = target;
        }
    }

    /** Grows in place by up to the range's length, and shrinks again. */
    private void resize(Choices choices) {
        long wanted = choices.first ? range.pages() : 1 + choices.pick.below(range.pages());
        int added = Math.toIntExact(Math.min(wanted, draft.limits.pages() - range.end()));
        if (added == 0 || !draft.traits.has(Ability.MREMAP)) {
            return;
        }
        Range tail = new Range(range.pid(), range.page() + range.pages(), added);
        Range grown = new Range(range.pid(), range.page(), range.pages() + added);
        draft.add(new Munmap(tail));
        draft.add(new Mremap(range, range.page(), grown.pages()));
        lookAt(tail);
        probeEdges(tail);
        draft.add(new Mremap(grown, range.page(), range.pages()));
        lookAt(tail);
    }

    private void protect(Choices choices) {
        draft.add(new Mprotect(range, choices.first ? Prot.RO : Prot.NONE, /* tagged= */ false));
        marks.forEach(index -> draft.store(at(range, index), -1));
        probeEdges(range);
        draft.add(new Mprotect(range, Prot.RW, choices.second));
        probeEdges(range);
        marks.forEach(index -> draft.probe(at(range, index)));
    }

    /** Makes a VMA of each marked page, so that the next call meets many. */
    private void stripe() {
        makeWritable(range);
        List<Integer> stripes = marks.stream().limit(300).toList();
        stripes.stream()
                .filter(index -> index % 2 == 0)
                .forEach(index -> draft.add(
                        new Mprotect(new Range(range.pid(), range.page() + index, 1), Prot.RO, /* tagged= */ false)));
        stripes.forEach(index -> draft.probe(at(range, index)));
        draft.add(new Mprotect(range, Prot.RW, /* tagged= */ false));
        stripes.forEach(index -> draft.probe(at(range, index)));
    }

    /** Each call that drops pages drops the range, which is mapped anew in between. */
    void discardInEachWay(List<Choices> allChoices) {
        List<MemoryCall> calls = List.of(
                new DontNeed(range),
                new Mmap(range, Prot.RO, !isTagged),
                new Mremap(range, range.page(), 1),
                new Munmap(range));
        for (int i = 0; i < calls.size(); i++) {
            mapAnew();
            prepare(allChoices.get(i));
            draft.add(calls.get(i));
            makeWritable(range);
            look(range.pid());
            probeEdges(range);
            // Without an si_code, no access tells a hole from a page that is left with no rights.
            if (!draft.traits.isKernel()) {
                ChainDraft.edgesOf(range).forEach(page -> draft.add(new PageOut(range.at(page, 1))));
            }
        }
    }

    /** So many processes share the range, in RAM or in swap. Then all but one write, or unmap it. */
    void share(int processes, Choices choices) {
        prepare(choices);
        List<Integer> sharers = new ArrayList<>(List.of(0));
        for (int child = 1; child < processes; child++) {
            if (draft.add(new Fork(choices.first ? 0 : child - 1, child))) {
                sharers.add(child);
            }
        }
        if (choices.pick.below(3) == 0) {
            sharers.forEach(pid -> draft.add(new PageOut(range.in(pid))));
        }
        // A look swaps the page in, and so ends the sharing of its slot.
        boolean looksBetween = choices.pick.below(5) < 2;
        List<Integer> leaving = choices.pick.below(2) == 0 ? sharers : sharers.reversed();
        for (int pid : leaving.subList(0, leaving.size() - 1)) {
            if (choices.second) {
                write(pid, /* bytes= */ true, /* tags= */ true);
            } else {
                draft.add(pid == 0 ? new Munmap(range) : new Exit(pid));
            }
            if (looksBetween) {
                look(leaving.getLast());
            }
        }
        // A frame or a slot that has been freed too early is now used again.
        press();
        for (int pid : draft.model.pids().reversed()) {
            makeWritable(range.in(pid));
            look(pid);
            if (pid != 0) {
                draft.add(new Exit(pid));
            }
        }
        mapAnew();
    }

    /** Copies the range again and again, until a small counter has wrapped or a small pool has run dry. */
    void repeat(int times, Choices choices) {
        int child = range.pid() + 1;
        for (int i = 0; i < times; i++) {
            if (choices.pick.below(2) == 0 && draft.add(new Fork(range.pid(), child))) {
                write(child, /* bytes= */ true, /* tags= */ false);
                draft.add(new Exit(child));
            } else {
                draft.add(new PageOut(range));
                write(range.pid(), /* bytes= */ true, /* tags= */ false);
            }
        }
        look(range.pid());
    }

    List<MemoryCall> end() {
        return draft.unmapAll();
    }

    /** Gives each mark a new byte or tag. Without tags, it gets a byte. */
    private void write(int pid, boolean bytes, boolean tags) {
        makeWritable(range.in(pid));
        writes++;
        boolean writesTags = tags && isTagged && draft.traits.has(Ability.TAGS);
        for (int index : marks) {
            Pointer pointer = at(range.in(pid), index);
            if (writesTags) {
                draft.add(new Stg(pointer.withTag(1 + (writes + index) % 15)));
            }
            if (bytes || !writesTags) {
                draft.store(pointer, 1 + 2 * (writes + index));
            }
        }
    }

    private void look(int pid) {
        lookAt(range.in(pid));
    }

    /** Reads where the marks would be in that range, and its edges. */
    private void lookAt(Range other) {
        for (int index : marks) {
            if (index < other.pages()) {
                Pointer pointer = draft.matching(at(other, index));
                // The tag check of the load compares the tag too.
                draft.add(new Load(pointer));
                if (index % 4 == 0 && draft.pageAt(pointer) instanceof Page page && page.tagged()) {
                    draft.look(pointer);
                }
            }
        }
        ChainDraft.edgesOf(other).forEach(page -> draft.look(new Pointer(other.pid(), page, offset)));
    }

    private void probeEdges(Range other) {
        ChainDraft.edgesOf(other).forEach(page -> draft.probe(new Pointer(other.pid(), page, offset)));
    }

    /** Each page has its mark at another offset, so that no page can pass for another. */
    private Pointer at(Range other, int index) {
        return new Pointer(other.pid(), other.page() + index, (offset + index) % PAGE);
    }
}
