package dev.pagetwin.spec.memory;

import static dev.pagetwin.spec.memory.Memory.Reason.INVALID;
import static dev.pagetwin.spec.memory.Memory.Reason.NO_MEMORY;

import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.memory.ExtendedMemory.ForkAdvice;
import dev.pagetwin.spec.memory.Memory.Reason;
import dev.pagetwin.spec.memory.MemorySpecification.Page;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.NavigableMap;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.apiguardian.api.API;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * What a call may do besides what {@link MemorySpecification} does, because Linux 6.12 or 7.3 does so. Each method
 * lists those outcomes for one call in one state. A refusal with {@code NO_MEMORY} also needs the leave of
 * {@link Memory.Limits}.
 */
@API(status = API.Status.EXPERIMENTAL, since = "5.1")
public final class LinuxOutcomes {
    /** The ways in which Linux differs. Each names the function that causes it. */
    public enum Rule {
        /** {@code do_mprotect_pkey} changes one VMA after another, and fails at the first hole. */
        MPROTECT_STOPS_AT_A_HOLE,
        /** {@code mprotect_fixup} charges each VMA that becomes writable, and that can fail at a later one. */
        MPROTECT_RUNS_OUT_AT_A_VMA,
        /** {@code madvise_walk_vmas} goes on behind a hole, and reports it at the end. */
        MADVISE_SKIPS_HOLES,
        /** {@code madvise_vma_behavior} refuses a shared VMA, after those before it are done. */
        WIPEONFORK_STOPS_AT_SHARED,
        /** {@code mremap} shrinks by an {@code munmap} of the tail, and in place looks at no page but the first. */
        SHRINK_IGNORES_VMAS,
        /** {@code remap_move}, since 6.17: without a resize, each VMA moves. The target stays opposite a hole. */
        MOVE_OF_SEVERAL_VMAS,
        /** Otherwise the pages that move or grow must be one VMA, and pages that are alike need not have merged. */
        MREMAP_NEEDS_ONE_VMA,
        /** In 6.12, {@code mremap_to} unmaps the target and the tail before it checks the VMA or the rlimits. */
        FAILED_MOVE_HAS_UNMAPPED,
        /** {@code process_vm_writev} copies one page after another. */
        WRITE_STOPS_AT_A_PAGE
    }

    /**
     * One thing that a call may do.
     *
     * @param refusal null if the call succeeds
     * @param effect turns the state before the call into the state after it
     */
    public record Outcome(Rule rule, @Nullable Reason refusal, Consumer<MemorySpecification> effect) {}

    private record Run(int page, int pages) {}

    private final MemorySpecification before;
    private final int pid;

    /** The process must exist in {@code before}. */
    public LinuxOutcomes(MemorySpecification before, int pid) {
        this.before = before;
        this.pid = pid;
    }

    /** The other outcomes of {@link Memory#mprotect}. */
    public List<Outcome> mprotect(int page, int pages, Prot prot, boolean tagged) {
        List<Outcome> outcomes = new ArrayList<>();
        int done = 0;
        for (Run vma : vmas(page, pages)) {
            if (vma.page != page + done) {
                break;
            }
            if (done > 0 && prot == Prot.RW) {
                outcomes.add(
                        new Outcome(Rule.MPROTECT_RUNS_OUT_AT_A_VMA, NO_MEMORY, protect(page, done, prot, tagged)));
            }
            done += vma.pages;
        }
        if (done > 0 && done < pages) {
            outcomes.add(new Outcome(Rule.MPROTECT_STOPS_AT_A_HOLE, INVALID, protect(page, done, prot, tagged)));
        }
        return outcomes;
    }

    private Consumer<MemorySpecification> protect(int page, int pages, Prot prot, boolean tagged) {
        return memory -> memory.mprotect(pid, page, pages, prot, tagged);
    }

    /** The other outcomes of {@link Memory#dontNeed}. */
    public List<Outcome> dontNeed(int page, int pages) {
        if (mapped(page, pages).size() >= pages) {
            return List.of();
        }
        List<Run> vmas = vmas(page, pages);
        return List.of(new Outcome(
                Rule.MADVISE_SKIPS_HOLES,
                INVALID,
                memory -> vmas.forEach(vma -> memory.dontNeed(pid, vma.page, vma.pages))));
    }

    /** The other outcomes of {@link ExtendedMemory#advise}. */
    public List<Outcome> advise(int page, int pages, ForkAdvice advice) {
        List<Run> vmas = vmas(page, pages);
        List<Run> done = vmas.stream()
                .takeWhile(vma -> advice != ForkAdvice.WIPEONFORK
                        || mapped(vma.page, 1).values().stream().noneMatch(Page::isShared))
                .toList();
        boolean stops = done.size() < vmas.size();
        if (!stops && mapped(page, pages).size() >= pages) {
            return List.of();
        }
        return List.of(new Outcome(
                stops ? Rule.WIPEONFORK_STOPS_AT_SHARED : Rule.MADVISE_SKIPS_HOLES,
                INVALID,
                memory -> done.forEach(vma -> memory.advise(pid, vma.page, vma.pages, advice))));
    }

    /** The other outcomes of {@link ExtendedMemory#mremapMayMove}. None has moved the pages. */
    public List<Outcome> mremapMayMove(int page, int pages, int to, int newPages) {
        if (!isRange(to, newPages)) {
            return List.of();
        }
        if (newPages <= pages) {
            return mremap(page, pages, page, newPages);
        }
        return isOneVma(page, pages) ? List.of() : List.of(new Outcome(Rule.MREMAP_NEEDS_ONE_VMA, INVALID, _ -> {}));
    }

    /** The other outcomes of {@link Memory#mremap}. */
    public List<Outcome> mremap(int page, int pages, int to, int newPages) {
        if (!isRange(page, pages) || !isRange(to, newPages) || mapped(page, 1).isEmpty()) {
            return List.of();
        }
        int kept = Math.min(pages, newPages);
        Consumer<MemorySpecification> unmapTail = memory -> {
            if (kept < pages) {
                memory.munmap(pid, page + kept, pages - kept);
            }
        };
        if (to == page && newPages <= pages) {
            return isAlike(page, pages) ? List.of() : List.of(new Outcome(Rule.SHRINK_IGNORES_VMAS, null, unmapTail));
        }
        List<Run> vmas = vmas(page, kept);
        boolean isOneVma = isOneVma(page, kept);
        List<Outcome> outcomes = new ArrayList<>();
        if (!isOneVma) {
            outcomes.add(new Outcome(Rule.MREMAP_NEEDS_ONE_VMA, INVALID, _ -> {}));
        }
        boolean overlaps = to < page + pages && page < to + newPages;
        if (overlaps) {
            return outcomes;
        }

        Consumer<MemorySpecification> unmapBoth = unmapTail.andThen(memory -> memory.munmap(pid, to, newPages));
        if (!isOneVma) {
            outcomes.add(new Outcome(Rule.FAILED_MOVE_HAS_UNMAPPED, INVALID, unmapBoth));
        }
        if (newPages > pages && isAlike(page, pages)) {
            outcomes.add(new Outcome(Rule.FAILED_MOVE_HAS_UNMAPPED, NO_MEMORY, unmapBoth));
        }
        Consumer<MemorySpecification> moveEachVma =
                memory -> vmas.forEach(vma -> memory.mremap(pid, vma.page, vma.pages, vma.page - page + to, vma.pages));
        if (newPages == pages && !isAlike(page, pages)) {
            outcomes.add(new Outcome(Rule.MOVE_OF_SEVERAL_VMAS, null, moveEachVma));
        }
        if (newPages < pages && !isAlike(page, pages) && isAlike(page, kept)) {
            outcomes.add(new Outcome(Rule.SHRINK_IGNORES_VMAS, null, unmapTail.andThen(moveEachVma)));
        }
        return outcomes;
    }

    /** The other outcomes of {@link Memory#storeRange}. */
    public List<Outcome> storeRange(long pointer, byte[] bytes) {
        return write(pointer, bytes, /* unit= */ 1, (memory, part) -> memory.storeRange(pid, pointer, part));
    }

    /** The other outcomes of {@link Memory#stgRange}. */
    public List<Outcome> stgRange(long pointer, byte[] tags) {
        return write(pointer, tags, Memory.GRANULE, (memory, part) -> memory.stgRange(pid, pointer, part));
    }

    private List<Outcome> write(long pointer, byte[] array, int unit, BiConsumer<Memory, byte[]> write) {
        List<Outcome> outcomes = new ArrayList<>();
        long page = Memory.address(pointer) / Memory.PAGE;
        int inFirstPage = (Memory.PAGE - 1 - (int) (Memory.address(pointer) % Memory.PAGE)) / unit + 1;
        for (int done = inFirstPage; done < array.length && isWritable(page); done += Memory.PAGE / unit) {
            int written = done;
            Consumer<MemorySpecification> effect = memory -> write.accept(memory, Arrays.copyOf(array, written));
            outcomes.add(new Outcome(Rule.WRITE_STOPS_AT_A_PAGE, NO_MEMORY, effect));
            if (!isWritable(++page)) {
                outcomes.add(new Outcome(Rule.WRITE_STOPS_AT_A_PAGE, Reason.SEGV, effect));
            }
        }
        return outcomes;
    }

    /** The mapped parts of a range, split wherever a VMA may begin. */
    private List<Run> vmas(int page, int pages) {
        List<Run> vmas = new ArrayList<>();
        mapped(page, pages).forEach((number, mapping) -> {
            if (vmas.isEmpty() || mapping.mayBeginVma()) {
                vmas.add(new Run(number, 1));
            } else {
                Run last = vmas.removeLast();
                vmas.add(new Run(last.page, last.pages + 1));
            }
        });
        return vmas;
    }

    private boolean isAlike(int page, int pages) {
        NavigableMap<Integer, Page> range = mapped(page, pages);
        return range.size() == pages && MemorySpecification.areMappedAlike(List.copyOf(range.values()));
    }

    boolean isOneVma(int page, int pages) {
        return vmas(page, pages).equals(List.of(new Run(page, pages)));
    }

    private boolean isWritable(long page) {
        return before.pagesOf(pid).get(Math.clamp(page, 0, Integer.MAX_VALUE)) instanceof Page mapping
                && mapping.prot().writable();
    }

    private boolean isRange(int page, int pages) {
        return page >= 0 && pages >= 1 && pages <= before.limits().pages() - page;
    }

    /** To Linux, pages beyond the limits are one more hole. */
    NavigableMap<Integer, Page> mapped(int page, int pages) {
        int end = page < 0 ? page : Math.clamp((long) page + pages, page, Integer.MAX_VALUE);
        return before.pagesOf(pid).subMap(page, /* fromInclusive= */ true, end, /* toInclusive= */ false);
    }
}
