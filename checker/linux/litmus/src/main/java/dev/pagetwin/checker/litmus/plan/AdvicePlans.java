package dev.pagetwin.checker.litmus.plan;

import static dev.pagetwin.checker.litmus.plan.Plans.CANNOT_RUN;
import static dev.pagetwin.checker.litmus.plan.Plans.DO_NOTHING;
import static dev.pagetwin.checker.litmus.plan.Plans.either;
import static dev.pagetwin.checker.litmus.plan.Plans.ifPossible;
import static dev.pagetwin.checker.litmus.plan.Plans.onLinux612Or73;
import static dev.pagetwin.checker.litmus.plan.Plans.prefer;
import static dev.pagetwin.checker.litmus.plan.Plans.recordModelLimit;
import static dev.pagetwin.checker.litmus.plan.Plans.runOp;
import static dev.pagetwin.checker.litmus.plan.Plans.runOpIfPossible;
import static dev.pagetwin.checker.litmus.plan.Plans.sequence;
import static dev.pagetwin.checker.litmus.plan.Plans.unsupported;
import static dev.pagetwin.checker.litmus.plan.Plans.usually;
import static dev.pagetwin.checker.litmus.plan.Plans.usuallyIf;
import static dev.pagetwin.checker.litmus.plan.Plans.usuallyNot;
import static dev.pagetwin.checker.litmus.plan.Plans.when;
import static dev.pagetwin.checker.litmus.plan.Plans.withState;

import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.op.access.Age;
import dev.pagetwin.spec.op.large.Batch;
import dev.pagetwin.spec.op.large.Pmd;
import dev.pagetwin.spec.op.swap.LazyFree;
import dev.pagetwin.spec.op.swap.Willneed;
import dev.pagetwin.spec.state.Folio;
import dev.pagetwin.spec.state.IdMap;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Pte;
import dev.pagetwin.spec.state.SlotId;
import dev.pagetwin.spec.state.Va;
import dev.pagetwin.spec.state.Vma;
import java.util.function.Predicate;

/**
 * Builds the {@link Plan}s that page out, age, free, split or read in a range. {@link CallPlans} deals with holes and
 * with VMAs that refuse the advice.
 */
final class AdvicePlans {
    private AdvicePlans() {}

    /** {@code MADV_PAGEOUT}, which skips a folio that another process maps too. */
    static Plan pageout(PageRange range) {
        return sequence(splitFoliosPartlyInRange(range), range.forEachFolio(folio -> pageoutFolio(range, folio)));
    }

    private static Plan pageoutFolio(PageRange range, Pfn folio) {
        Predicate<Machine> isExclusiveAndInRange =
                m -> !Rmap.of(m, folio).isShared(m) && range.mapsWholeFolio(m, folio);
        return usuallyIf(isExclusiveAndInRange, ReclaimPlans.reclaim(folio));
    }

    /** process_madvise(2) with {@code MADV_PAGEOUT}: the upper half first, as the test does on a real kernel. */
    static Plan pageoutHalves(PageRange range) {
        int half = range.len() / 2;
        Plan upper = new PageRange(range.mm(), range.va().plus(half), range.len() - half)
                .forEachMappedPart(AdvicePlans::pageout);
        Plan lower = half == 0
                ? DO_NOTHING
                : new PageRange(range.mm(), range.va(), half).forEachMappedPart(AdvicePlans::pageout);
        Plan halves = sequence(upper, lower);
        return withState(m -> {
            IdMap<Va, Vma> vmas = m.mm(range.mm()).vmas();
            boolean isMappedAndUnlocked = range.pages().stream()
                    .allMatch(va -> vmas.has(va) && !vmas.at(va).locked());
            return isMappedAndUnlocked ? halves : unsupported("process-madvise on a hole or a locked VMA");
        });
    }

    /** {@code MADV_COLD}. */
    static Plan cold(PageRange range) {
        return sequence(splitFoliosPartlyInRange(range), range.forEachPage(va -> clearAccessFlag(range.mm(), va)));
    }

    private static Plan clearAccessFlag(MmId mm, Va va) {
        boolean anotherCpuStoresMeanwhile = false;
        return runOpIfPossible(new Age.Cold(mm, va, anotherCpuStoresMeanwhile));
    }

    /** {@code MADV_FREE}. A folio that lies wholly in the range is marked in one batch, and other pages singly. */
    static Plan free(PageRange range) {
        return sequence(
                splitFoliosPartlyInRange(range),
                range.forEachPage(va -> freeAt(range, va)),
                range.forEachFolio(folio -> recordIfOnlyLinuxFrees(range, folio)));
    }

    private static Plan freeAt(PageRange range, Va va) {
        Plan freeSinglePage = runOpIfPossible(new LazyFree.Mark(range.mm(), va));
        return prefer(freeWholeFolio(range, va), freeSinglePage);
    }

    /** The plan cannot run unless the range maps the whole folio. */
    private static Plan freeWholeFolio(PageRange range, Va va) {
        return withState(m -> {
            Pte.Present pte = m.mm(range.mm()).present(va);
            if (pte == null || !range.mapsWholeFolio(m, m.head(pte.page()))) {
                return CANNOT_RUN;
            }
            Plan free = runOp(new Batch.Free(range.mm(), va));
            // Linux 6.12 frees a shared PMD-mapped folio. 7.3.8 skips it and 7.3.11 frees it, so 7.3 explores both.
            Plan freeSharedPmd = onLinux612Or73(/* onLinux612= */ free, /* onLinux73= */ either(free, DO_NOTHING));
            boolean isSharedPmd =
                    m.mm(range.mm()).pmdMapped(va) && Rmap.of(m, pte.page()).isShared(m);
            return isSharedPmd ? freeSharedPmd : free;
        });
    }

    private static Plan recordIfOnlyLinuxFrees(PageRange range, Pfn folio) {
        return when(m -> isLazyFreedOnlyByLinux(m, range, folio), recordModelLimit(PlanLimit.FREE_OF_SHARED_PAGE));
    }

    /**
     * Linux checks whether other processes map a folio only if it is dirty or in the swap cache. The model always does.
     */
    private static boolean isLazyFreedOnlyByLinux(Machine m, PageRange range, Pfn head) {
        Folio folio = m.folio(head);
        if (folio.lazyFree()) {
            return false; // marked already, so the advice makes no difference
        }
        boolean linuxChecksSharing = folio.dirty() || folio.cached();
        if (linuxChecksSharing) {
            return false;
        }
        boolean modelRefuses = !LazyFree.sparesOtherProcesses(m, range.mm(), head);
        return modelRefuses && range.mapsWholeFolio(m, head) && Rmap.of(m, head).isShared(m);
    }

    /** Splits each large folio that lies only partly in the range, unless the kernel considers it shared. */
    private static Plan splitFoliosPartlyInRange(PageRange range) {
        return range.forEachFolio(folio -> withState(m -> {
            Plan split = MigrationPlans.split(folio, /* order= */ 0);
            if (range.mapsWholeFolio(m, folio)) {
                return usuallyNot(split);
            }
            Plan ifShared = usuallyNot(split);
            Plan ifExclusive = usually(split);
            return Rmap.of(m, folio).chooseBySharing(ifShared, ifExclusive);
        }));
    }

    /**
     * {@code MADV_HUGEPAGE} and {@code MADV_NOHUGEPAGE} split the VMA, and so a PMD mapping that crosses an end. The
     * model lacks these VMA flags, so the plan only splits the PMD. A test in which the flags matter is skipped.
     */
    static Plan adviseHugePages(PageRange range) {
        return range.forEachPage(va -> withState(m -> {
            Va pmdStart = m.mm(range.mm()).leafOf(va);
            if (pmdStart == null) {
                return DO_NOTHING;
            }
            int pmdEnd = pmdStart.index() + m.mm(range.mm()).pagesAt(pmdStart).size();
            boolean isInsideRange = pmdStart.index() >= range.va().index()
                    && pmdEnd <= range.va().index() + range.len();
            return isInsideRange ? DO_NOTHING : runOp(new Pmd.Split(range.mm(), pmdStart, /* freeze= */ false));
        }));
    }

    /** {@code MADV_WILLNEED}: reads the swapped pages into the swap cache. */
    static Plan willneed(PageRange range) {
        return range.forEachPage(va -> withState(m -> readIfSwapped(m, range.mm(), va)));
    }

    private static Plan readIfSwapped(Machine m, MmId mm, Va va) {
        SlotId slot = Willneed.slotAt(m, mm, va);
        if (slot == null) {
            return DO_NOTHING;
        }
        return ifPossible(Allocation.withFolioForSwapRead(slot, /* order= */ 0, page -> new Willneed(mm, va, page)));
    }

    /** Does nothing for order 1, which anonymous memory lacks. */
    static Plan split(PageRange range, int order) {
        boolean isValidOrder = order == 0 || order >= FolioSizes.MIN_LARGE_ORDER;
        return isValidOrder ? range.forEachFolio(folio -> usually(MigrationPlans.split(folio, order))) : DO_NOTHING;
    }
}
