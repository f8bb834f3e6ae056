package dev.pagetwin.checker.litmus.plan;

import static dev.pagetwin.checker.litmus.plan.Plans.DO_NOTHING;
import static dev.pagetwin.checker.litmus.plan.Plans.WAIT;
import static dev.pagetwin.checker.litmus.plan.Plans.endCallWith;
import static dev.pagetwin.checker.litmus.plan.Plans.firstThatCanRun;
import static dev.pagetwin.checker.litmus.plan.Plans.runOp;
import static dev.pagetwin.checker.litmus.plan.Plans.sequence;
import static dev.pagetwin.checker.litmus.plan.Plans.unsupported;
import static dev.pagetwin.checker.litmus.plan.Plans.when;
import static dev.pagetwin.checker.litmus.plan.Plans.withState;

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
import java.util.function.Predicate;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Maps each call to its {@link Plan}, which has only operations that Linux could perform in that call. If the plan is
 * {@code unsupported}, the case is skipped. {@code call.has(arg)} means that the argument differs from its default.
 */
public record CallPlans(FolioSizes sizes, List<Integer> shownGranules) {
    public static final int DATA_VALUES = 16;

    /** The maximum size in pages of the model's only file, a shmem file. */
    public static final int MAX_FILE_PAGES = 1024;

    /**
     * The arguments that may differ from their defaults, though later checks reject some values. {@code FAIL_NTH},
     * {@code RACE} and {@code DELAY} do not change a plan: the code that runs it handles them.
     */
    private static final Set<Arg> SUPPORTED_ARGS = EnumSet.of(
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

    /** For an argument that is not in {@link #SUPPORTED_ARGS}, the plans support only its default and these values. */
    private static final Set<String> SUPPORTED_VALUES = Set.of("prot=ro", "prot=none", "map=shared", "view=each");

    private static final Predicate<Vma> NEVER_REFUSED = _ -> false;

    /** The bytes 1 to 15 stay, 16 gives 1, and so on. Only 0 gives 0, since the kernel treats zero pages specially. */
    public static int dataValue(int written) {
        return written == 0 ? 0 : 1 + (written - 1) % (DATA_VALUES - 1);
    }

    /** The plan first waits until the calling process exists and has been forked completely. */
    public Plan of(Call call) {
        MmId mm = MmId.of(call.mm());
        return when(m -> m.alive(mm) && !m.beingForked(mm), planOf(call), WAIT);
    }

    /** The part of a call that the model never supports, such as {@code mmap map=private}, or null. */
    public static @Nullable String unsupportedPartOf(Call call) {
        Plan plan = new CallPlans(FolioSizes.SMALL, List.of()).planOf(call);
        return plan instanceof Plans.Unsupported missing ? missing.feature() : null;
    }

    private Plan planOf(Call call) {
        for (Arg arg : call.type().args()) {
            boolean differsFromDefault = call.has(arg);
            if (differsFromDefault && !SUPPORTED_ARGS.contains(arg)) {
                String written = arg.text() + "=" + call.valueText(arg);
                if (!SUPPORTED_VALUES.contains(written)) {
                    return unsupported(call.type().text() + " " + written);
                }
            }
        }
        // The model has a limited address space, which must also hold the destination of an mremap.
        if (call.type().takes(Arg.VA)
                && Math.max(call.range().end(), call.destination().end()) > Va.MAX) {
            return unsupported("addresses from page " + Va.MAX + " on");
        }
        if (call.get(Arg.OFF) >= MAX_FILE_PAGES) {
            return unsupported("file offsets from page " + MAX_FILE_PAGES + " on");
        }
        PageRange range = PageRange.of(call);
        return accessPlan(call, range, new AccessPlans(call, range, sizes));
    }

    private Plan accessPlan(Call call, PageRange range, AccessPlans accesses) {
        return switch (call.type()) {
            case READ -> accesses.read(shownGranules);
            case LOAD, MEM_READ -> accesses.load();
            // A direct write to a file reads the page, and a direct read from a file writes it.
            case VM_READ, DIRECT_WRITE -> accesses.pinnedLoad();
            case LDG -> accesses.ldg();
            case CHECKED_LOAD -> accesses.checkedLoad();
            case STORE -> accesses.store();
            case VM_WRITE, MEM_WRITE, DIRECT_READ -> accesses.kernelStore();
            case STG -> accesses.stg();
            case PTRACE_PEEK -> accesses.ptracePeekTag();
            case PTRACE_POKE -> accesses.ptracePokeTag();
            case PIN -> new PinPlans(range, sizes).pin();
            case DMA -> new PinPlans(range, sizes).dma(accesses.dataWritten(range.va()));
            case UNPIN -> new PinPlans(range, sizes).unpin();
            case FILE_READ, FILE_SPLICE -> FilePlans.read(call);
            default -> mappingPlan(call, range, new PopulatePlans(call, range, sizes));
        };
    }

    private Plan mappingPlan(Call call, PageRange range, PopulatePlans populating) {
        MmId mm = range.mm();
        return switch (call.type()) {
            case MMAP -> sequence(VmaPlans.mmap(call, range), populating.populateIfAsked(/* onFailure= */ DO_NOTHING));
            case MUNMAP -> VmaPlans.munmap(range);
            case MUNMAP_ALL -> VmaPlans.munmapAll(mm);
            case MPROTECT -> mprotect(call, range, populating);
            // KSM finds a merged page by its address, so Linux unmerges a range before it moves.
            case MREMAP ->
                sequence(
                        call.get(Arg.TO) == call.va() ? DO_NOTHING : KsmPlans.unmerge(range, sizes),
                        MremapPlans.mremap(call, range),
                        populating.populateGrownPart());
            case MLOCK ->
                sequence(
                        range.forPagesBeforeFirstHole(part -> runOp(new Mlock(mm, part.va(), part.len()))),
                        populating.populateIfAsked(/* onFailure= */ endCallWith("ENOMEM")));
            case MUNLOCK -> range.forPagesBeforeFirstHole(part -> runOp(new Munlock(mm, part.va(), part.len())));
            // The number of pages in locked VMAs, as VmLck in /proc/pid/status.
            case VMLCK -> withState(m -> endCallWith(m.mm(mm).vmas().count(Vma::locked)));
            case FORK -> VmaPlans.fork(mm, MmId.of(call.get(Arg.CHILD)));
            case EXIT -> VmaPlans.exit(mm);
            case DONTFORK, DOFORK, WIPEONFORK, KEEPONFORK ->
                VmaPlans.adviseFork(range, ForkAdvice.valueOf(call.type().name()));
            // The first argument of adviseMappedParts() selects the VMAs that refuse the advice with EINVAL.
            case DONTNEED -> range.adviseMappedParts(Vma::locked, VmaPlans::dontneed);
            // The model cannot zap pages in a locked VMA, so this call is supported only in unlocked VMAs.
            case DONTNEED_LOCKED ->
                range.adviseMappedParts(
                        NEVER_REFUSED,
                        part -> firstThatCanRun(VmaPlans.dontneed(part), unsupported("zapping in a locked VMA")));
            case REMOVE -> range.adviseMappedParts(vma -> vma.locked() || !vma.shared(), FilePlans::remove);
            case PUNCH -> FilePlans.punch(call, call.len());
            // A truncation is a hole that reaches to the end of the file.
            case TRUNCATE -> FilePlans.punch(call, Integer.MAX_VALUE);
            case FALLOCATE -> FilePlans.fallocate(call);
            default -> pagingPlan(call, range, populating);
        };
    }

    private static Plan mprotect(Call call, PageRange range, PopulatePlans populating) {
        return range.forPagesBeforeFirstHole(part -> populating.mprotectThenPopulateLocked(
                part, VmaPlans.mprotect(part, VmaPlans.requestedProt(call), call.has(Arg.MTE))));
    }

    private Plan pagingPlan(Call call, PageRange range, PopulatePlans populating) {
        return switch (call.type()) {
            case POPULATE_READ -> populating.populate(/* write= */ false);
            case POPULATE_WRITE -> populating.populate(/* write= */ true);
            case FREE -> range.adviseMappedParts(vma -> vma.locked() || vma.shared(), AdvicePlans::free);
            case COLD -> range.adviseMappedParts(Vma::locked, AdvicePlans::cold);
            case PAGEOUT -> range.adviseMappedParts(Vma::locked, AdvicePlans::pageout);
            case PROCESS_MADVISE -> AdvicePlans.pageoutHalves(range);
            case WILLNEED -> range.adviseMappedParts(NEVER_REFUSED, AdvicePlans::willneed);
            case RECLAIM -> CgroupReclaimPlans.reclaimAll(call.len(), call.get(Arg.WAIT), sizes);
            case SWAPOFF -> SwapoffPlans.swapoff();
            case MIGRATE -> {
                // Only move=exclusive, which is MPOL_MF_MOVE, differs from the argument's default.
                boolean onlyExclusive = call.has(Arg.MOVE);
                yield new MovePagesPlans(range, call.get(Arg.NODE), onlyExclusive).movePages();
            }
            case SOFT_OFFLINE -> populating.softOffline();
            case SPLIT -> AdvicePlans.split(range, call.get(Arg.ORDER));
            case COLLAPSE -> CollapsePlans.collapse(range, sizes);
            case KSM -> range.adviseMappedParts(NEVER_REFUSED, KsmPlans::merge);
            case UNMERGEABLE -> range.adviseMappedParts(NEVER_REFUSED, part -> KsmPlans.unmerge(part, sizes));
            case HUGEPAGE, NOHUGEPAGE -> range.adviseMappedParts(NEVER_REFUSED, AdvicePlans::adviseHugePages);
            // SLEEP has no I/O to wait for, since each call completes its own. THP only changes later folio sizes.
            case OBSERVE, SLEEP, THP -> DO_NOTHING;
            default -> unsupported(call.type().text());
        };
    }
}
