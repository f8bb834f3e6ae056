package dev.pagetwin.checker.litmus.syscall;

import dev.pagetwin.checker.litmus.syscall.page.Page;
import dev.pagetwin.checker.litmus.syscall.page.Vma;
import dev.pagetwin.checker.litmus.syscall.page.Vma.Backing;
import dev.pagetwin.checker.litmus.syscall.page.Vma.Flag;
import java.util.function.IntFunction;
import java.util.stream.IntStream;

/**
 * The {@link Rule}s of the calls that create, change, move and remove VMAs: mmap, munmap, mprotect and mremap.
 *
 * <p>{@code Rule.changing(precondition, effect)} says when Linux accepts a call, and what the call does.
 * {@code limitedTo} then excludes some calls that Linux accepts. Either this specification cannot predict their result,
 * or the executor (the program that makes the calls on a real kernel) cannot make them.
 */
final class Mappings {
    /** mmap with {@code MAP_FIXED} ({@code mmap_region}). */
    static final Rule MMAP = Rule.changing(Mappings::mappable, Mappings::map).limitedTo(Mappings::canPredictMmap);

    /** Makes the range a hole, whatever was mapped there. */
    static final Rule MUNMAP = Rule.changing(Rule.ALWAYS, Rule.eachPage(page -> Page.HOLE));

    /** {@code PROT_MTE} can be added but not removed ({@code mprotect_fixup}). */
    static final Rule MPROTECT = Rule.changing(
            (memory, call) ->
                    memory.all(call.range(), vma -> vma.mapped() && !(call.has(Arg.MTE) && memory.onDisk(vma))),
            (memory, call) -> memory.update(call.range(), page -> new Page(protect(page.vma(), call), page.values())));

    /**
     * Moves pages with their data and tags, or grows or shrinks in place ({@code move_vma}, {@code move_page_tables}).
     */
    static final Rule MREMAP =
            Rule.changing(Mappings::remappable, Mappings::remap).limitedTo(Mappings::canPredictMremap);

    /** Unmaps everything. The result is what {@code VmLck} and {@code HugetlbPages} still count. */
    static final Rule MUNMAP_ALL = Rule.changing(
                    Rule.ALWAYS, (memory, call) -> memory.set(new Range(call.mm(), 0, memory.pages()), i -> Page.HOLE))
            .limitedTo(Rule::noInjection);

    /**
     * Moves the rest of a 4 GiB VMA ({@code wide=yes}) far away and back, which moves whole page tables
     * ({@code move_normal_pud}).
     */
    static final Rule MREMAP_FAR = Rule.changing(Rule.ALWAYS, Rule.NO_EFFECT)
            .limitedTo(Rule::noInjection)
            .limitedTo((memory, call) -> memory.all(
                    new Range(call.mm(), call.va(), memory.pages() - call.va()),
                    vma -> vma.mapped() && !vma.registered()));

    private Mappings() {}

    /** Linux refuses {@code PROT_MTE} for a file on disk, and {@code MAP_DROPPABLE} for hugetlb. */
    private static boolean mappable(Memory memory, Call call) {
        Vma vma = vma(call);
        return !(vma.has(Flag.MTE) && memory.onDisk(vma)) && !(vma.has(Flag.DROPPABLE) && memory.hugetlb());
    }

    private static boolean canPredictMmap(Memory memory, Call call) {
        return (vma(call).fileBacked() || !call.has(Arg.OFF))
                && (!call.has(Arg.WIDE) || call.range().end() == memory.pages())
                && !call.has(Arg.GROWSDOWN)
                && !call.has(Arg.BEYOND)
                && !call.has(Arg.DEVICE);
    }

    private static Memory map(Memory memory, Call call) {
        Vma first = vma(call).with(Flag.HUGETLB, memory.hugetlb());
        // advanced(i) gives the VMA's attributes i pages further on, where the file offset is higher.
        return memory.set(call.range(), i -> Page.fresh(first.advanced(i)));
    }

    /** The attributes of the first page that an mmap call creates. */
    static Vma vma(Call call) {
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

    /** Applies a call's {@code prot=} and {@code mte=} to a VMA. */
    private static Vma protect(Vma vma, Call call) {
        return vma.with(Flag.READ, !call.is(Arg.PROT, "none"))
                .with(Flag.WRITE, call.is(Arg.PROT, "rw"))
                .with(Flag.EXEC, call.is(Arg.PROT, "rx"))
                .with(Flag.MTE, vma.has(Flag.MTE) || call.has(Arg.MTE));
    }

    /** Whether Linux accepts an mremap. The source must lie in one VMA. */
    private static boolean remappable(Memory memory, Call call) {
        Vma first = memory.vma(call.mm(), call.va());
        // advanced(0) drops the flags that belong to a PTE and not to its VMA.
        boolean isOneVma = IntStream.range(0, call.len())
                .allMatch(i -> memory.vma(call.mm(), call.va() + i).advanced(0).equals(first.advanced(i)));
        if (!first.mapped() || !isOneVma) {
            return false;
        }
        boolean grows = call.has(Arg.GROW);
        boolean keepsSource = call.has(Arg.DONTUNMAP);
        if (grows && keepsSource) {
            return false;
        }
        if ((grows || keepsSource) && (memory.hugetlb() || call.has(Arg.SHRINK))) {
            return false;
        }
        if (call.has(Arg.SHRINK) || !inPlace(call)) {
            return true;
        }
        // In place and without shrinking, the call must grow the VMA into a hole.
        Range added = new Range(call.mm(), call.range().end(), call.get(Arg.GROW));
        return grows && memory.all(added, vma -> !vma.mapped());
    }

    private static boolean canPredictMremap(Memory memory, Call call) {
        Vma first = memory.vma(call.mm(), call.va());
        boolean growsPastEndOfFile = first.offset() + call.destination().len() > memory.pages();
        if (growsPastEndOfFile) {
            return false;
        }
        // After an injected failure the executor repeats the call. That goes wrong if the move has failed half-way and
        // its source stays mapped.
        if (call.has(Arg.DONTUNMAP) && call.has(Arg.FAIL_NTH) && call.len() > 1) {
            return false;
        }
        // It also goes wrong if the failed move has already unmapped the end of its source.
        if (call.has(Arg.SHRINK) && call.has(Arg.FAIL_NTH) && !inPlace(call)) {
            return false;
        }
        // MREMAP_DONTUNMAP unlocks the whole source VMA. We cannot tell whether the kernel has merged a locked
        // neighbour into that VMA.
        if (call.has(Arg.DONTUNMAP) && first.has(Flag.LOCKED) && !hasNoLockedNeighbour(memory, call)) {
            return false;
        }
        // If source and destination overlap, the executor needs two system calls, by way of a free address.
        boolean needsTwoMoves = !inPlace(call) && call.range().overlaps(call.destination());
        boolean isPlainMove = !call.has(Arg.GROW) && !call.has(Arg.DONTUNMAP) && !call.has(Arg.FAIL_NTH);
        return !needsTwoMoves || isPlainMove;
    }

    private static boolean hasNoLockedNeighbour(Memory memory, Call call) {
        return IntStream.of(call.va() - 1, call.range().end())
                .noneMatch(va -> va >= 0
                        && va < memory.pages()
                        && memory.vma(call.mm(), va).has(Flag.LOCKED));
    }

    private static boolean inPlace(Call call) {
        return call.get(Arg.TO) == call.va();
    }

    private static Memory remap(Memory memory, Call call) {
        Vma first = memory.vma(call.mm(), call.va());
        // Page i of the result is the old page i, or a new page where the range has grown.
        IntFunction<Page> source =
                i -> i < call.len() ? memory.page(call.range().page(i)) : Page.fresh(first.advanced(i));
        if (inPlace(call)) {
            return memory.set(call.range(), i -> Page.HOLE).set(call.destination(), source);
        }
        // Empty or unmap the source. The moved pages lose their userfaultfd registration.
        return memory.update(
                        call.range(),
                        page -> call.has(Arg.DONTUNMAP)
                                ? Page.fresh(page.vma().advanced(0).with(Flag.LOCKED, false))
                                : Page.HOLE)
                .set(call.destination(), i -> source.apply(i).unregistered());
    }
}
