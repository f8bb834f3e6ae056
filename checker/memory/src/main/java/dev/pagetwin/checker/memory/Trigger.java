package dev.pagetwin.checker.memory;

import dev.pagetwin.checker.memory.MemoryCall.Access;
import dev.pagetwin.checker.memory.MemoryCall.Advise;
import dev.pagetwin.checker.memory.MemoryCall.Mmap;
import dev.pagetwin.checker.memory.MemoryCall.Mprotect;
import dev.pagetwin.checker.memory.MemoryCall.Mremap;
import dev.pagetwin.checker.memory.MemoryCall.Munmap;
import dev.pagetwin.checker.memory.MemoryCall.OnRange;
import dev.pagetwin.checker.memory.MemoryCall.Range;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.memory.ExtendedMemory.ForkAdvice;
import dev.pagetwin.spec.memory.ExtendedMemory.MapFlag;
import dev.pagetwin.spec.memory.MemorySpecification;
import dev.pagetwin.spec.memory.MemorySpecification.Page;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * A call, and each way in which it differs from its plainest use: on one private, writable page, early in a chain. In
 * shrunk calls, those are what the bug needs. The words are a part of a baseline's lines.
 */
public record Trigger(String call, SortedSet<String> conditions) {
    /** The pages of a folio of 64K. */
    private static final int FEW_PAGES = 16;

    private static final String HOLE = "a hole";
    private static final String DONTFORK = "a DONTFORK page";
    private static final String WIPEONFORK = "a WIPEONFORK page";

    /** @param history from {@link #addToHistory} */
    static Trigger of(MemoryCall call, MemorySpecification before, Set<String> history) {
        Trigger trigger = new Trigger(nameOf(call), new TreeSet<>(history));
        switch (call) {
            case OnRange onRange -> trigger.addArguments(onRange, before);
            case Access access -> {
                trigger.add("a write", access.writes());
                trigger.add("of tags", access.unit() == MemoryCall.Unit.TAG);
                trigger.addRange(access.range(), before, /* expectsPages= */ true);
            }
            case MemoryCall.Swapon _, MemoryCall.Swapoff _ ->
                before.pids()
                        .forEach(pid -> trigger.addPages(before.pagesOf(pid).values()));
            default -> trigger.addPages(before.pagesOf(call.caller()).values());
        }
        return trigger;
    }

    /** Keeps the calls since nothing was mapped, but not those whose whole effect an access would show. */
    static void addToHistory(MemoryCall call, MemorySpecification before, Set<String> history) {
        if (call instanceof Mmap && before.mappedPages() == 0 && before.pids().size() == 1) {
            history.clear();
        }
        boolean shows = switch (call) {
            case Access _, Mmap _, Munmap _ -> true;
            // It may also drop advice, or leave a folio with tags in only some pages.
            case Mprotect(Range range, Prot _, boolean tagged) ->
                !before.exists(range.pid())
                        || pagesOf(range, before).stream()
                                .noneMatch(page -> page.flags().dontFork()
                                        || page.flags().wipeOnFork()
                                        || tagged && !page.tagged());
            case Advise(Range _, ForkAdvice advice) -> advice == ForkAdvice.DONTFORK || advice == ForkAdvice.WIPEONFORK;
            default -> false;
        };
        if (!shows) {
            history.add("after " + nameOf(call));
        }
    }

    static boolean isAny(List<Trigger> triggers, MemoryCall call, MemorySpecification before, Set<String> history) {
        String name = nameOf(call);
        for (Trigger trigger : triggers) {
            if (trigger.call.equals(name) && before.exists(call.caller())) {
                Trigger present = of(call, before, history);
                return triggers.stream().anyMatch(known -> known.covers(present));
            }
        }
        return false;
    }

    boolean covers(Trigger other) {
        return call.equals(other.call) && other.conditions.containsAll(conditions);
    }

    /** If a call goes wrong at a hole, the protections only decide how that shows. */
    Trigger withAnyProtectionAtAHole() {
        Trigger wider = new Trigger(call, new TreeSet<>(conditions));
        if (conditions.contains(HOLE)) {
            wider.addProt(Prot.NONE, /* tagged= */ false);
            wider.addProtOfPage(Prot.NONE);
        }
        return wider;
    }

    boolean hasAdvice() {
        return conditions.contains(DONTFORK) || conditions.contains(WIPEONFORK);
    }

    private static String nameOf(MemoryCall call) {
        return switch (call) {
            case Access _ -> "access";
            case Advise advise -> "MADV_" + advise.advice();
            case MemoryCall.DontNeed _ -> "MADV_DONTNEED";
            case MemoryCall.PageOut _ -> "pageout";
            case Mremap _ -> "mremap";
            default -> call.name();
        };
    }

    private void addArguments(OnRange call, MemorySpecification before) {
        switch (call.range().oddity()) {
            case NONE -> {}
            case FIRST_BYTE, LAST_BYTE -> conditions.add("a length in bytes");
            case MISALIGNED -> conditions.add("a misaligned address");
            case MISALIGNED_TARGET -> conditions.add("a misaligned new address");
            case EMPTY -> conditions.add("a length of 0");
            case EMPTY_TARGET -> conditions.add("a new length of 0");
        }
        addRange(call.range(), before, /* expectsPages= */ !(call instanceof Mmap));
        switch (call) {
            case Mmap mmap -> {
                addProt(mmap.prot(), mmap.tagged());
                add("MAP_SHARED", mmap.flags().contains(MapFlag.SHARED));
                add("MAP_FIXED_NOREPLACE", mmap.flags().contains(MapFlag.NOREPLACE));
            }
            case Mprotect mprotect -> addProt(mprotect.prot(), mprotect.tagged());
            case Mremap mremap -> {
                Range source = mremap.range();
                Range taken = mremap.isFixed()
                        ? mremap.target()
                        : source.at(source.page() + source.pages(), mremap.newPages() - source.pages());
                add("MREMAP_FIXED", mremap.isFixed());
                add("MREMAP_MAYMOVE", mremap.mayMove());
                add("growing", mremap.newPages() > source.pages());
                add("shrinking", mremap.newPages() < source.pages());
                add("overlapping", mremap.isFixed() && taken.overlaps(source));
                add("onto a mapping", !pagesOf(taken, before).isEmpty());
                add("many pages", mremap.newPages() > FEW_PAGES);
            }
            default -> {}
        }
    }

    private void addProt(Prot prot, boolean tagged) {
        add("no PROT_READ", !prot.readable());
        add("no PROT_WRITE", !prot.writable());
        add("PROT_MTE", tagged);
    }

    private void addProtOfPage(Prot prot) {
        add("unreadable", !prot.readable());
        add("unwritable", !prot.writable());
    }

    private void addRange(Range range, MemorySpecification before, boolean expectsPages) {
        Collection<Page> pages = pagesOf(range, before);
        int mapped = pages.size();
        add(HOLE, expectsPages && mapped < range.pages());
        add("a mapped page", mapped > 0 && (!expectsPages || mapped < range.pages()));
        add("many pages", range.pages() > FEW_PAGES);
        add("several VMAs", addPages(pages) > 1);
    }

    /** Returns how many VMAs they may be. */
    private int addPages(Collection<Page> pages) {
        int vmas = 0;
        for (Page page : pages) {
            if (vmas == 0 || page.mayBeginVma()) {
                vmas++;
                add("a shared page", page.isShared());
                add("a tagged page", page.tagged());
                addProtOfPage(page.prot());
                add(DONTFORK, page.flags().dontFork());
                add(WIPEONFORK, page.flags().wipeOnFork());
            }
        }
        return vmas;
    }

    private static Collection<Page> pagesOf(Range range, MemorySpecification state) {
        int end = Math.clamp(range.end(), range.page(), Integer.MAX_VALUE);
        return state.pagesOf(range.pid()).subMap(range.page(), end).values();
    }

    private void add(String condition, boolean holds) {
        if (holds) {
            conditions.add(condition);
        }
    }
}
