package dev.pagetwin.checker.litmus.plan;

import static dev.pagetwin.checker.litmus.plan.Plans.DONE;
import static dev.pagetwin.checker.litmus.plan.Plans.WAIT;
import static dev.pagetwin.checker.litmus.plan.Plans.first;
import static dev.pagetwin.checker.litmus.plan.Plans.given;
import static dev.pagetwin.checker.litmus.plan.Plans.lacks;
import static dev.pagetwin.checker.litmus.plan.Plans.returns;
import static dev.pagetwin.checker.litmus.plan.Plans.sequence;
import static dev.pagetwin.checker.litmus.plan.Plans.take;
import static dev.pagetwin.checker.litmus.plan.Plans.when;

import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.spec.id.ForkAdvice;
import dev.pagetwin.spec.op.vma.Mlock;
import dev.pagetwin.spec.op.vma.Munlock;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Va;
import dev.pagetwin.spec.state.Vma;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The table of calls. A call gets only the operations of its own kernel path, on its own pages, so a load cannot be
 * explained by a write fault. {@link OpCalls} reads it from right to left.
 *
 * @param shownGranules the granules that {@code read} shows
 */
public record CallPlans(FolioSizes sizes, List<Integer> shownGranules) {
    /** The number of data values that a page of the model can have. */
    public static final int DATA_VALUES = 16;

    /** The most pages of the model's file. */
    public static final int MOST_OFFSETS = 1024;

    /** The arguments that the table follows with every value. Races and failures are for whoever runs the plans. */
    private static final Set<Arg> FOLLOWED = EnumSet.of(
            Arg.MM,
            Arg.CHILD,
            Arg.VA,
            Arg.OFF,
            Arg.LEN,
            Arg.TO,
            Arg.GROW,
            Arg.SHRINK,
            Arg.DONTUNMAP,
            Arg.MTE,
            Arg.POPULATE,
            Arg.GRANULE,
            Arg.GRANULES,
            Arg.DATA,
            Arg.TAG,
            Arg.VARY,
            Arg.NODE,
            Arg.MOVE,
            Arg.WAIT,
            Arg.SWAP,
            Arg.ORDER,
            Arg.SMALLER,
            Arg.ERROR,
            Arg.FAIL_NTH,
            Arg.RACE,
            Arg.DELAY);

    /** The values of other arguments that the table follows, besides their defaults. */
    private static final Set<String> FOLLOWED_VALUES = Set.of("prot=ro", "prot=none", "map=shared", "view=each");

    /**
     * The model's data value for a byte that a call writes. Only 0 gives 0, since the kernel tells zero-filled pages
     * apart.
     */
    public static int dataValue(int written) {
        return written == 0 ? 0 : 1 + (written - 1) % (DATA_VALUES - 1);
    }

    /** The plan of a call. If the model lacks the call or one of its arguments, the first move says so. */
    public Plan of(Call call) {
        MmId mm = MmId.of(call.mm());
        return when(m -> m.alive(mm) && !m.beingForked(mm), row(call), WAIT);
    }

    /** What the model lacks of a call in every state, such as {@code mmap map=private}; null if nothing. */
    public static @Nullable String lacking(Call call) {
        return new CallPlans(FolioSizes.SMALL, List.of()).row(call) instanceof Plans.Lack lack ? lack.feature() : null;
    }

    private Plan row(Call call) {
        for (Arg arg : call.type().args()) {
            if (call.has(arg) && !FOLLOWED.contains(arg)) {
                String written = arg.text() + "=" + call.word(arg);
                if (!FOLLOWED_VALUES.contains(written)) {
                    return lacks(call.type().text() + " " + written);
                }
            }
        }
        if (call.type().takes(Arg.VA)
                && Math.max(call.range().end(), call.destination().end()) > Va.MAX) {
            return lacks("addresses from page " + Va.MAX + " on");
        }
        if (call.get(Arg.OFF) >= MOST_OFFSETS) {
            return lacks("file offsets from page " + MOST_OFFSETS + " on");
        }
        Span at = Span.of(call);
        return access(call, at, new AccessPlans(call, at, sizes));
    }

    private Plan access(Call call, Span at, AccessPlans pages) {
        return switch (call.type()) {
            case READ -> pages.read(shownGranules);
            case LOAD, MEM_READ -> pages.load();
            case VM_READ, DIRECT_WRITE -> pages.pinnedLoad();
            case LDG -> pages.ldg();
            case CHECKED_LOAD -> pages.checkedLoad();
            case STORE -> pages.store();
            case VM_WRITE, MEM_WRITE, DIRECT_READ -> pages.kernelStore();
            case STG -> pages.stg();
            case PTRACE_PEEK -> pages.peek();
            case PTRACE_POKE -> pages.poke();
            case PIN -> new PinPlans(at, sizes).pin();
            case DMA -> new PinPlans(at, sizes).dma(pages.data(at.va()));
            case UNPIN -> new PinPlans(at, sizes).unpin();
            case FILE_READ, FILE_SPLICE -> FilePlans.read(call);
            default -> mapping(call, at, pages);
        };
    }

    private Plan mapping(Call call, Span at, AccessPlans pages) {
        MmId mm = at.mm();
        return switch (call.type()) {
            case MMAP -> sequence(VmaPlans.mmap(call, at), pages.populateIfAsked(DONE));
            case MUNMAP -> VmaPlans.munmap(at);
            case MUNMAP_ALL -> VmaPlans.munmapAll(mm);
            case MPROTECT ->
                pages.populatingLocked(
                        at.untilHole(part -> VmaPlans.mprotect(part, VmaPlans.prot(call), call.has(Arg.MTE))));
            // A KSM page is found by its address, so a move unmerges it.
            case MREMAP ->
                sequence(
                        call.get(Arg.TO) == call.va() ? DONE : AdvicePlans.unmerge(at, sizes),
                        VmaPlans.mremap(call, at));
            case MLOCK ->
                sequence(
                        at.untilHole(part -> take(new Mlock(mm, part.va(), part.len()))),
                        pages.populateIfAsked(returns("ENOMEM")));
            case MUNLOCK -> at.untilHole(part -> take(new Munlock(mm, part.va(), part.len())));
            case VMLCK -> given(m -> returns(m.mm(mm).vmas().count(Vma::locked)));
            case FORK -> VmaPlans.fork(mm, MmId.of(call.get(Arg.CHILD)));
            case EXIT -> VmaPlans.exit(mm);
            case DONTFORK, DOFORK, WIPEONFORK, KEEPONFORK ->
                VmaPlans.adviseFork(at, ForkAdvice.valueOf(call.type().name()));
            case DONTNEED -> at.advise(Vma::locked, VmaPlans::dontneed);
            case DONTNEED_LOCKED ->
                at.advise(vma -> false, part -> first(VmaPlans.dontneed(part), lacks("zapping in a locked VMA")));
            case REMOVE -> at.advise(vma -> vma.locked() || !vma.shared(), FilePlans::remove);
            case PUNCH -> FilePlans.punch(call, call.len());
            case TRUNCATE -> FilePlans.punch(call, Integer.MAX_VALUE);
            case FALLOCATE -> FilePlans.fallocate(call);
            default -> paging(call, at, pages);
        };
    }

    private Plan paging(Call call, Span at, AccessPlans pages) {
        return switch (call.type()) {
            case POPULATE_READ -> pages.populate(/* write= */ false);
            case POPULATE_WRITE -> pages.populate(/* write= */ true);
            case FREE -> at.advise(vma -> vma.locked() || vma.shared(), AdvicePlans::free);
            case COLD -> at.advise(Vma::locked, AdvicePlans::cold);
            case PAGEOUT -> at.advise(Vma::locked, AdvicePlans::pageout);
            case PROCESS_MADVISE -> AdvicePlans.pageoutHalves(at);
            case WILLNEED -> at.advise(vma -> false, AdvicePlans::willneed);
            case RECLAIM -> ReclaimPlans.reclaimAll(call.len(), call.get(Arg.WAIT), sizes);
            case SWAPOFF -> ReclaimPlans.swapoff();
            case MIGRATE -> AdvicePlans.migrate(at, call.get(Arg.NODE), call.has(Arg.MOVE));
            case SOFT_OFFLINE -> pages.softOffline();
            case SPLIT -> AdvicePlans.split(at, call.get(Arg.ORDER));
            case COLLAPSE -> AdvicePlans.collapse(at, sizes);
            case KSM -> at.advise(vma -> false, AdvicePlans::merge);
            case UNMERGEABLE -> at.advise(vma -> false, part -> AdvicePlans.unmerge(part, sizes));
            case HUGEPAGE, NOHUGEPAGE -> at.advise(vma -> false, AdvicePlans::adviseHugePages);
            // Each call completes its own I/O, and thp only changes the sizes for later calls.
            case OBSERVE, SLEEP, THP -> DONE;
            default -> lacks(call.type().text());
        };
    }
}
