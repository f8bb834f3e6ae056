package dev.pagetwin.checker.litmus.syscall;

import dev.pagetwin.checker.litmus.syscall.page.Page;
import dev.pagetwin.checker.litmus.syscall.page.Vma;
import dev.pagetwin.checker.litmus.syscall.page.Vma.Backing;
import dev.pagetwin.checker.litmus.syscall.page.Vma.Flag;
import java.util.function.IntFunction;
import java.util.stream.IntStream;

/**
 * The {@link Rule}s of mmap, munmap, mprotect and mremap. {@code accepts...} says whether Linux accepts a call, and
 * {@code definedOnlyIf} excludes those that the specification cannot predict, or the executor cannot make.
 */
final class Mappings {
    /** mmap with {@code MAP_FIXED} ({@code mmap_region}). */
    static final Rule MMAP =
            Rule.succeedingWithEffect(Mappings::acceptsMmap, Mappings::map).definedOnlyIf(Mappings::canPredictMmap);

    static final Rule MUNMAP = Rule.succeedingWithEffect(Rule.ALWAYS, Rule.changingEachPage(_ -> Page.HOLE));

    /** {@code PROT_MTE} can be added but not removed ({@code mprotect_fixup}). */
    static final Rule MPROTECT = Rule.succeedingWithEffect(Mappings::acceptsMprotect, Mappings::mprotect);

    /**
     * Moves pages with their data and tags, or grows or shrinks in place ({@code move_vma}, {@code move_page_tables}).
     */
    static final Rule MREMAP = Rule.succeedingWithEffect(Mappings::acceptsMremap, Mappings::remap)
            .definedOnlyIf(Mappings::canPredictMremap);

    /**
     * Unmaps everything. The executor returns the sum of {@code VmLck} and {@code HugetlbPages}, which must then be 0.
     */
    static final Rule MUNMAP_ALL = Rule.succeedingWithEffect(
                    Rule.ALWAYS,
                    (memory, call) -> memory.withPages(new Range(call.mm(), 0, memory.pages()), _ -> Page.HOLE))
            .definedOnlyIf(Rule::hasNoInjectedFailure);

    /**
     * Moves a {@code wide=yes} VMA far away and back, so that the kernel moves whole page tables
     * ({@code move_normal_pud}).
     */
    static final Rule MREMAP_FAR = Rule.succeedingWithEffect(Rule.ALWAYS, Rule.NO_EFFECT)
            .definedOnlyIf(Rule::hasNoInjectedFailure)
            .definedOnlyIf(Mappings::isMappedToEndWithoutUffd);

    private Mappings() {}

    /** Linux refuses {@code PROT_MTE} for a file on disk, and {@code MAP_DROPPABLE} for hugetlb. */
    private static boolean acceptsMmap(Memory memory, Call call) {
        Vma vma = firstVmaOf(call);
        boolean isMteOnDiskFile = vma.has(Flag.MTE) && memory.mapsDiskFile(vma);
        boolean isDroppableHugetlb = vma.has(Flag.DROPPABLE) && memory.usesHugetlb();
        return !isMteOnDiskFile && !isDroppableHugetlb;
    }

    private static boolean canPredictMmap(Memory memory, Call call) {
        boolean isAnonymousWithOffset = !firstVmaOf(call).fileBacked() && call.has(Arg.OFF);
        // With wide=yes, the mapping goes on for 4 GiB, which must lie wholly outside the test range.
        boolean widePartOverlapsTestRange = call.has(Arg.WIDE) && call.range().end() != memory.pages();
        boolean hasUnspecifiedFlag = call.has(Arg.GROWSDOWN) || call.has(Arg.BEYOND) || call.has(Arg.DEVICE);
        return !isAnonymousWithOffset && !widePartOverlapsTestRange && !hasUnspecifiedFlag;
    }

    private static Memory map(Memory memory, Call call) {
        Vma first = firstVmaOf(call).with(Flag.HUGETLB, memory.usesHugetlb());
        return memory.withPages(call.range(), i -> Page.fresh(first.pagesFurtherOn(i)));
    }

    static Vma firstVmaOf(Call call) {
        Backing backing;
        if (call.is(Arg.MAP, "shared")) {
            backing = Backing.SHARED;
        } else if (call.is(Arg.MAP, "private")) {
            backing = Backing.PRIVATE;
        } else {
            backing = Backing.ANON;
        }
        boolean droppable = call.is(Arg.MAP, "droppable");
        return protect(new Vma(backing, call.get(Arg.OFF), /* flags= */ 0), call)
                .with(Flag.DROPPABLE, droppable)
                .with(Flag.WIPEONFORK, droppable);
    }

    /** The range must have no hole, and a file on disk cannot get {@code PROT_MTE}. */
    private static boolean acceptsMprotect(Memory memory, Call call) {
        return memory.allVmasMatch(
                call.range(), vma -> vma.mapped() && !(call.has(Arg.MTE) && memory.mapsDiskFile(vma)));
    }

    private static Memory mprotect(Memory memory, Call call) {
        return memory.withEachPageChanged(call.range(), page -> new Page(protect(page.vma(), call), page.values()));
    }

    private static Vma protect(Vma vma, Call call) {
        return vma.with(Flag.READ, !call.is(Arg.PROT, "none"))
                .with(Flag.WRITE, call.is(Arg.PROT, "rw"))
                .with(Flag.EXEC, call.is(Arg.PROT, "rx"))
                .with(Flag.MTE, vma.has(Flag.MTE) || call.has(Arg.MTE));
    }

    private static boolean acceptsMremap(Memory memory, Call call) {
        if (!liesInOneVma(memory, call.range())) {
            return false;
        }
        boolean grows = call.has(Arg.GROW);
        boolean shrinks = call.has(Arg.SHRINK);
        boolean keepsSource = call.has(Arg.DONTUNMAP);
        if (grows && shrinks) {
            return false;
        }
        // MREMAP_DONTUNMAP cannot change the size.
        if (keepsSource && (grows || shrinks)) {
            return false;
        }
        // A hugetlb mapping can only move or shrink.
        if (memory.usesHugetlb() && (grows || keepsSource)) {
            return false;
        }
        if (shrinks || !isInPlace(call)) {
            return true;
        }
        // In place and without shrinking, the call must grow the VMA into a hole.
        Range added = new Range(call.mm(), call.range().end(), call.get(Arg.GROW));
        return grows && memory.allVmasMatch(added, vma -> !vma.mapped());
    }

    /** Each page must have the attributes of the first page, and in a file the next offset. */
    private static boolean liesInOneVma(Memory memory, Range range) {
        Vma first = memory.vma(range.mm(), range.va());
        for (int i = 0; i < range.len(); i++) {
            // A guard marker or a pin belongs to a PTE, and does not split the VMA.
            Vma vma = memory.vma(range.mm(), range.va() + i).withoutPteFlags();
            if (!vma.equals(first.pagesFurtherOn(i))) {
                return false;
            }
        }
        return first.mapped();
    }

    private static boolean canPredictMremap(Memory memory, Call call) {
        Vma first = memory.vma(call.mm(), call.va());
        // The file is as long as the test range. Anonymous memory has the offset 0, and so fits.
        boolean growsPastEndOfFile = first.offset() + call.destination().len() > memory.pages();
        if (growsPastEndOfFile) {
            return false;
        }
        // The executor repeats a failed call. That goes wrong if the first attempt has moved only some pages.
        if (call.has(Arg.DONTUNMAP) && call.has(Arg.FAIL_NTH) && call.len() > 1) {
            return false;
        }
        // The repetition also goes wrong if the first attempt has already unmapped the end of the source, to shrink it.
        if (call.has(Arg.SHRINK) && call.has(Arg.FAIL_NTH) && !isInPlace(call)) {
            return false;
        }
        // MREMAP_DONTUNMAP unlocks the whole source VMA, into which the kernel may have merged a locked neighbour.
        if (call.has(Arg.DONTUNMAP) && first.has(Flag.LOCKED) && hasLockedNeighbour(memory, call)) {
            return false;
        }
        // With an overlap, the executor moves through a free address, which covers only a plain or shrinking move.
        boolean needsTwoMoves = !isInPlace(call) && call.range().overlaps(call.destination());
        boolean isPlainMove = !call.has(Arg.GROW) && !call.has(Arg.DONTUNMAP) && !call.has(Arg.FAIL_NTH);
        return !needsTwoMoves || isPlainMove;
    }

    private static boolean hasLockedNeighbour(Memory memory, Call call) {
        return IntStream.of(call.va() - 1, call.range().end())
                .anyMatch(va -> va >= 0
                        && va < memory.pages()
                        && memory.vma(call.mm(), va).has(Flag.LOCKED));
    }

    private static boolean isInPlace(Call call) {
        return call.get(Arg.TO) == call.va();
    }

    private static Memory remap(Memory memory, Call call) {
        Vma first = memory.vma(call.mm(), call.va());
        IntFunction<Page> resultPage =
                i -> i < call.len() ? memory.pageAt(call.mm(), call.va() + i) : Page.fresh(first.pagesFurtherOn(i));
        if (isInPlace(call)) {
            return memory.withPages(call.range(), _ -> Page.HOLE).withPages(call.destination(), resultPage);
        }
        Memory withSourceGone = memory.withEachPageChanged(call.range(), page -> leftBehindByMove(page, call));
        // The moved pages lose their userfaultfd registration.
        return withSourceGone.withPages(
                call.destination(), i -> resultPage.apply(i).unregistered());
    }

    /** With {@code MREMAP_DONTUNMAP} the source stays mapped, but is emptied and unlocked. */
    private static Page leftBehindByMove(Page source, Call mremap) {
        if (!mremap.has(Arg.DONTUNMAP)) {
            return Page.HOLE;
        }
        return Page.fresh(source.vma().withoutPteFlags().with(Flag.LOCKED, false));
    }

    private static boolean isMappedToEndWithoutUffd(Memory memory, Call call) {
        Range toEnd = new Range(call.mm(), call.va(), memory.pages() - call.va());
        return memory.allVmasMatch(toEnd, vma -> vma.mapped() && !vma.hasUserfaultfd());
    }
}
