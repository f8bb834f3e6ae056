package dev.pagetwin.checker.model.random.generate;

import dev.pagetwin.checker.model.design.DesignPresets;
import dev.pagetwin.checker.model.random.generate.Activities.Activity;
import dev.pagetwin.checker.model.random.generate.Activities.Kind;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.LiveRun;
import dev.pagetwin.checker.model.twin.cleanup.Cleanup;
import dev.pagetwin.checker.model.twin.steps.Goal;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Profile;
import dev.pagetwin.spec.id.Advice;
import dev.pagetwin.spec.id.Cpu;
import dev.pagetwin.spec.id.ForkAdvice;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.id.RacingAccess;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.access.Age;
import dev.pagetwin.spec.op.access.DirtyPte;
import dev.pagetwin.spec.op.access.Fault;
import dev.pagetwin.spec.op.access.Stg;
import dev.pagetwin.spec.op.access.Store;
import dev.pagetwin.spec.op.compound.LockRace;
import dev.pagetwin.spec.op.compound.PteRace;
import dev.pagetwin.spec.op.compound.Raced;
import dev.pagetwin.spec.op.fork.Fork;
import dev.pagetwin.spec.op.fork.ForkCopy;
import dev.pagetwin.spec.op.fork.Ksm;
import dev.pagetwin.spec.op.fork.Unshare;
import dev.pagetwin.spec.op.fork.ZeroPage;
import dev.pagetwin.spec.op.large.Batch;
import dev.pagetwin.spec.op.large.Collapse;
import dev.pagetwin.spec.op.large.Large;
import dev.pagetwin.spec.op.large.LargeSwapIn;
import dev.pagetwin.spec.op.large.Pmd;
import dev.pagetwin.spec.op.large.ReplaceFolio;
import dev.pagetwin.spec.op.large.WritableSwapIn;
import dev.pagetwin.spec.op.migrate.Migrate;
import dev.pagetwin.spec.op.migrate.SoftOffline;
import dev.pagetwin.spec.op.swap.LazyFree;
import dev.pagetwin.spec.op.swap.Readahead;
import dev.pagetwin.spec.op.swap.Reclaim;
import dev.pagetwin.spec.op.swap.SwapIn;
import dev.pagetwin.spec.op.vma.Exit;
import dev.pagetwin.spec.op.vma.Madvise;
import dev.pagetwin.spec.op.vma.MadviseFork;
import dev.pagetwin.spec.op.vma.Mlock;
import dev.pagetwin.spec.op.vma.Mmap;
import dev.pagetwin.spec.op.vma.Mprotect;
import dev.pagetwin.spec.op.vma.Mremap;
import dev.pagetwin.spec.op.vma.Munmap;
import dev.pagetwin.spec.preset.Preset;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.SlotId;
import dev.pagetwin.spec.state.Va;
import dev.pagetwin.spec.tagstorage.Region;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Lets each caller of a hook meet two private pages in one state. Random steps reach some pairs only with luck.
 *
 * @param isRaced whether another CPU gets in the way of each step of the call
 */
record PageStates(Preset preset, State state, boolean isLarge, boolean isRaced) implements ExhaustiveRun {
    private static final MmId MM = MmId.of(0);
    private static final MmId CHILD = MmId.of(1);
    private static final int PAGES = 2;
    private static final Va FIRST = Va.of(0);
    private static final Va LAST = Va.of(PAGES - 1);
    private static final Va ELSEWHERE = Va.of(PAGES);

    enum State {
        PLAIN,
        ZERO_PAGE,
        KSM,
        LAZY_FREE,
        PINNED,
        SHARED,
        PROT_NONE,
        IN_SWAP,
        /** Mapped again, and still in the swap cache. */
        BACK_FROM_SWAP,
        /** Reclaim has given it a slot, and then given up. */
        PUT_BACK,
        PMD_MAPPED,
        /** Tagged by mprotect, and so without dynamic tag storage yet. */
        NEWLY_TAGGED;

        boolean fits(boolean isLarge) {
            return isLarge ? this != ZERO_PAGE && this != KSM : this != PMD_MAPPED;
        }
    }

    private enum Caller {
        FORK,
        BATCHED_FORK,
        MREMAP,
        BATCHED_MREMAP,
        /** Another VMA takes the place of the pages. */
        MREMAP_ONTO,
        BATCHED_MUNMAP,
        MPROTECT,
        BATCHED_MPROTECT,
        WRITE,
        UNSHARE,
        AGING,
        LAZY_FREE,
        REPLACEMENT,
        KSM,
        COLLAPSE,
        MIGRATION,
        SWAP_OUT,
        SWAPOFF,
        WRITABLE_SWAP_IN,
        FAILING_FORK,
        /** The child reads its pages back before it exits. */
        EXIT_OF_CHILD,
        /** Each of these four names only the last page, so a PMD is split for it. */
        PARTIAL_MPROTECT,
        PARTIAL_DONTNEED,
        PARTIAL_MLOCK,
        PARTIAL_DONTFORK,
        PMD_MIGRATION,
        PMD_WRITE,
        ACCESS_TO_OLD_PTE,
        BUSY_DISCARD,
        DISCARD_AFTER_STORE,
        /** The child's pin is the last reference to its copy. */
        EXIT_WITH_PIN,
        /** This and the next read into the first frame of lent tag storage, if there is any. */
        READAHEAD,
        READ_AFTER_TAGGED_PAGE,
        /** The last, because it retires frames for good. */
        SOFT_OFFLINE
    }

    /** With and without MTE. */
    static final int CASES_PER_RUN = 2 * Caller.values().length;

    static List<PageStates> all(Design design) {
        Bounds bounds = machineFor(design);
        if (design.skipReason(bounds) != null) {
            return List.of();
        }
        Preset preset = DesignPresets.withProfileOfDesign(
                Preset.withAllOperations("page-states", "each call on each page", bounds), design);
        List<PageStates> runs = new ArrayList<>();
        for (State state : State.values()) {
            for (boolean isLarge : List.of(false, true)) {
                if (state.fits(isLarge)) {
                    runs.add(new PageStates(preset, state, isLarge, /* isRaced= */ false));
                }
            }
        }
        if (bounds.cont() > 1 || design.triesLocks()) {
            for (State state : List.of(State.PLAIN, State.IN_SWAP)) {
                runs.add(new PageStates(preset, state, /* isLarge= */ true, /* isRaced= */ true));
            }
        }
        if (design.cpus().size() > 1) {
            // Without hardware dirty management, each first access calls a hook.
            Cpu faulting = new Cpu(/* bbmLevel= */ 0, /* managesDirty= */ false);
            Profile profile = preset.bounds().profile().withCpu(faulting);
            Preset onFaultingCpu = preset.withBounds(preset.bounds().withProfile(profile));
            runs.add(new PageStates(onFaultingCpu, State.PLAIN, /* isLarge= */ true, /* isRaced= */ false));
        }
        return runs;
    }

    private static Bounds machineFor(Design design) {
        Bounds plain = new Bounds(
                        /* mms= */ 2,
                        /* vas= */ 2 * PAGES,
                        /* pages= */ 4 * PAGES,
                        /* slots= */ PAGES,
                        /* granules= */ 1,
                        /* tags= */ 16,
                        /* data= */ 2,
                        Activities.SYNC_DEVICE)
                .withOrder(1);
        Bounds withContpte = plain.withCont(PAGES);
        Bounds bounds = design.skipReason(withContpte) == null ? withContpte : plain;
        return design.managesTagStorage() ? RaceSituation.withDynamicTagStorage(bounds, bounds.pages()) : bounds;
    }

    @Override
    public int expectedSteps() {
        // The cleanup also stores data in each block of tag storage.
        int stepsPerCase = preset.bounds().regions().isEmpty() ? 13 : 24;
        return CASES_PER_RUN * stepsPerCase;
    }

    /** A step that the state does not allow is left out. */
    @Override
    public void run(LiveRun run) {
        Cleanup calls = Cleanup.withoutRandomChoices(run);
        for (Caller caller : Caller.values()) {
            for (boolean mte : List.of(false, true)) {
                if (!calls.isReadyForNextCase()) {
                    return;
                }
                // Comparing whole states is slow, so it begins with the call.
                run.compareEvery(NEVER);
                populate(run, mte);
                enterState(run, calls, mte);
                run.compareEvery(EACH_STEP);
                run.withRaces((op, before) -> isRaced ? raced(run, op, before) : op);
                call(run, calls, caller);
                calls.finishCalls();
                run.withRaces((op, _) -> op);
                run.compareEvery(NEVER);
                calls.appendWithSurvivor(MM);
            }
        }
    }

    /** The step's first trylock fails, or else a store comes just before its first write to the last PTE. */
    private static Op raced(LiveRun run, Op op, Machine before) {
        if (run.triesLocks()) {
            return new Raced(op, new LockRace(/* number= */ 1));
        }
        PteRace store = new PteRace(RacingAccess.STORE, MM, LAST, /* beforeWrite= */ true, /* number= */ 1);
        boolean canRace = run.twin().comparison() != Compare.RESULTS && op.guard(before) == null;
        return canRace && store.isPossible(before) && changesLastPte(op, before) ? new Raced(op, store) : op;
    }

    private static boolean changesLastPte(Op op, Machine before) {
        Machine after = op.step(before).machine();
        return after.alive(MM)
                && !Objects.equals(
                        before.mm(MM).ptes().get(LAST), after.mm(MM).ptes().get(LAST));
    }

    private void populate(LiveRun run, boolean mte) {
        run.takeIfEnabled(new Mmap(MM, FIRST, PAGES, Prot.RW, mte));
        if (state == State.PMD_MAPPED) {
            takeWithAnyFrame(run, frame -> new Pmd.Fault(MM, FIRST, frame));
        } else if (isLarge) {
            takeWithAnyFrame(run, frame -> new Large.Fault(MM, FIRST, /* order= */ 1, frame));
        }
        for (Va va : List.of(FIRST, LAST)) {
            if (state == State.ZERO_PAGE) {
                run.takeIfEnabled(new ZeroPage.Fault(MM, va));
            }
            takeWithAnyFrame(run, frame -> new Fault(MM, va, /* write= */ true, frame));
            if (mte) {
                run.takeIfEnabled(new Stg(MM, va, /* granule= */ 0, /* tag= */ 1 + va.index()));
            }
        }
    }

    private void enterState(LiveRun run, Cleanup calls, boolean mte) {
        switch (state) {
            case PLAIN, ZERO_PAGE, PMD_MAPPED -> {}
            case NEWLY_TAGGED -> calls.tryWholeCall(new Mprotect(MM, FIRST, PAGES, Prot.RW, /* mte= */ true));
            case KSM -> run.takeIfEnabled(new Ksm.Protect(MM, LAST, /* busy= */ false));
            case LAZY_FREE -> take(run, new Batch.Free(MM, FIRST), new LazyFree.Mark(MM, LAST));
            case PINNED -> run.takeStepsOf(new Activities(preset.bounds()).pin(MM, LAST));
            case SHARED -> calls.tryWholeCall(new Fork(MM, CHILD));
            case PROT_NONE -> calls.tryWholeCall(new Mprotect(MM, FIRST, PAGES, Prot.NONE, mte));
            case PUT_BACK -> addToSwapAndPutBack(run);
            case IN_SWAP -> perform(run, Kind.SWAP_OUT);
            case BACK_FROM_SWAP -> {
                perform(run, Kind.SWAP_OUT);
                perform(run, isLarge ? Kind.READ_WHOLE_FOLIO : Kind.READ);
            }
        }
    }

    private void call(LiveRun run, Cleanup calls, Caller caller) {
        Op fork = new Fork(MM, CHILD);
        Op mremap = new Mremap(MM, FIRST, PAGES, PAGES, ELSEWHERE);
        Op mprotect = new Mprotect(MM, FIRST, PAGES, Prot.RO, /* mte= */ true);
        switch (caller) {
            case FORK -> take(run, fork);
            case BATCHED_FORK -> take(run, fork, new Batch.Fork(MM));
            case MREMAP -> take(run, mremap);
            case BATCHED_MREMAP -> take(run, mremap, new Batch.Move(MM));
            case MREMAP_ONTO ->
                take(
                        run,
                        new Mmap(MM, ELSEWHERE, PAGES, Prot.RW, /* mte= */ false),
                        new Mremap(MM, ELSEWHERE, PAGES, PAGES, FIRST));
            case BATCHED_MUNMAP -> take(run, new Munmap(MM, FIRST, PAGES), new Batch.Zap(MM));
            case MPROTECT -> take(run, mprotect);
            case BATCHED_MPROTECT -> take(run, mprotect, new Batch.Protect(MM));
            case WRITE -> perform(run, Kind.WRITE);
            case UNSHARE -> takeWithAnyFrame(run, frame -> new Unshare.Copy(MM, LAST, frame, /* busy= */ false));
            case AGING ->
                take(
                        run,
                        new Age.Reference(MM, FIRST),
                        new DirtyPte(MM, LAST),
                        new Age.Cold(MM, FIRST, /* races= */ false));
            case LAZY_FREE ->
                take(
                        run,
                        new Batch.Free(MM, FIRST),
                        new Batch.Discard(MM, FIRST, /* busy= */ false),
                        new LazyFree.Mark(MM, LAST),
                        new LazyFree.Discard(MM, LAST, /* busy= */ false));
            case REPLACEMENT -> takeWithAnyFrame(run, frame -> new ReplaceFolio(MM, FIRST, /* order= */ 1, frame));
            case KSM -> {
                take(run, new Ksm.Protect(MM, FIRST, /* busy= */ false), new Ksm.Protect(MM, LAST, /* busy= */ false));
                takeWithAnyFrame(run, frame -> new Ksm.Merge(MM, LAST, frame));
                take(run, new Ksm.MergeZero(MM, FIRST), new Ksm.MergeZero(MM, LAST));
            }
            case COLLAPSE -> {
                takeWithAnyFrame(run, frame -> new Collapse(MM, FIRST, /* order= */ 1, frame, /* busy= */ false));
                take(run, new Collapse.Copy(MM), new Collapse.Install(MM));
            }
            case MIGRATION -> perform(run, Kind.MIGRATE);
            case SWAP_OUT -> perform(run, Kind.SWAP_OUT);
            case SWAPOFF -> perform(run, Kind.SWAPOFF);
            case WRITABLE_SWAP_IN -> {
                take(run, new SwapIn.Lookup(MM, LAST));
                takeWithAnyFrame(run, frame -> new LargeSwapIn.Read(MM, frame, /* order= */ 1, /* bypass= */ true));
                takeWithAnyFrame(run, frame -> new SwapIn.Read(MM, frame, /* bypass= */ true));
                take(run, new WritableSwapIn(MM, isLarge));
            }
            case FAILING_FORK ->
                take(run, fork, new Fork.CopyPte(MM, Op.Alloc.FAILS), new ForkCopy(MM, /* page= */ null));
            case EXIT_OF_CHILD -> {
                calls.tryWholeCall(fork);
                calls.tryWholeCall(new Munmap(MM, FIRST, PAGES));
                run.takeStepsOf(goalOf(run, isLarge ? Kind.READ_WHOLE_FOLIO : Kind.READ, CHILD));
                take(run, new Exit(CHILD));
            }
            case PARTIAL_MPROTECT -> take(run, new Mprotect(MM, LAST, /* len= */ 1, Prot.RO, /* mte= */ true));
            case PARTIAL_DONTNEED -> take(run, new Madvise(MM, LAST, /* len= */ 1, Advice.DONTNEED));
            case PARTIAL_MLOCK -> take(run, new Mlock(MM, LAST, /* len= */ 1));
            case PARTIAL_DONTFORK -> take(run, new MadviseFork(MM, LAST, /* len= */ 1, ForkAdvice.DONTFORK));
            case PMD_MIGRATION -> {
                takeWithAnyFrame(run, Migrate.Isolate::new);
                take(run, new Pmd.Unmap(MM, FIRST));
            }
            case PMD_WRITE -> {
                addToSwapAndPutBack(run);
                calls.tryWholeCall(fork);
                calls.tryWholeCall(new Exit(CHILD));
                take(run, new Pmd.Reuse(MM, FIRST), new Pmd.Split(MM, FIRST, /* freeze= */ false));
            }
            case ACCESS_TO_OLD_PTE -> {
                Op age = new Age.Reference(MM, LAST);
                take(run, age, new Age.Touch(MM, LAST), age, new Store(MM, LAST, /* data= */ 1));
                take(run, age, new Stg(MM, LAST, /* granule= */ 0, /* tag= */ 3));
                take(run, age, new Age.Cold(MM, FIRST, /* races= */ true));
            }
            case BUSY_DISCARD ->
                take(
                        run,
                        new Batch.Free(MM, FIRST),
                        new Batch.Discard(MM, FIRST, /* busy= */ true),
                        new LazyFree.Mark(MM, LAST),
                        new LazyFree.Discard(MM, LAST, /* busy= */ true));
            case DISCARD_AFTER_STORE ->
                take(
                        run,
                        new Batch.Free(MM, FIRST),
                        new LazyFree.Mark(MM, LAST),
                        new Store(MM, LAST, /* data= */ 1),
                        new Batch.Discard(MM, FIRST, /* busy= */ false),
                        new LazyFree.Discard(MM, LAST, /* busy= */ false));
            case EXIT_WITH_PIN -> {
                calls.tryWholeCall(fork);
                run.takeStepsOf(new Activities(preset.bounds()).pin(CHILD, LAST));
                calls.tryWholeCall(new Munmap(CHILD, FIRST, PAGES));
                take(run, new Exit(CHILD));
            }
            case READAHEAD -> take(run, new Readahead(SlotId.of(0), spareFrame()));
            case READ_AFTER_TAGGED_PAGE -> {
                take(run, new Mmap(MM, ELSEWHERE, /* len= */ 1, Prot.RW, /* mte= */ true));
                takeWithAnyFrame(run, frame -> new Fault(MM, ELSEWHERE, /* write= */ true, frame));
                calls.tryWholeCall(new Munmap(MM, ELSEWHERE, /* len= */ 1));
                take(run, new SwapIn.Lookup(MM, LAST), new SwapIn.Read(MM, spareFrame(), /* bypass= */ false));
            }
            case SOFT_OFFLINE -> {
                Goal migration = goalOf(run, Kind.MIGRATE, MM);
                run.takeStepsOf(m -> offlining(run, migration.next(m)));
            }
        }
    }

    private void addToSwapAndPutBack(LiveRun run) {
        takeWithAnyFrame(run, frame -> new Reclaim.AddToSwap(frame, SlotId.of(0)));
        takeWithAnyFrame(run, Reclaim.Putback::new);
    }

    private Pfn spareFrame() {
        List<Region> regions = preset.bounds().regions();
        return Pfn.of(regions.isEmpty() ? 0 : regions.getFirst().tagStart());
    }

    private void perform(LiveRun run, Kind kind) {
        run.takeStepsOf(goalOf(run, kind, MM));
    }

    private Goal goalOf(LiveRun run, Kind kind, MmId mm) {
        return new Activities(preset.bounds()).goalOf(new Activity(kind, mm), run.machine());
    }

    private static @Nullable Op offlining(LiveRun run, @Nullable Op step) {
        if (step instanceof Migrate.Finish(Pfn page) && run.canTake(new SoftOffline(page))) {
            return new SoftOffline(page);
        }
        return step;
    }

    private static void take(LiveRun run, Op... steps) {
        List.of(steps).forEach(run::takeIfEnabled);
    }

    private void takeWithAnyFrame(LiveRun run, Function<Pfn, Op> step) {
        preset.bounds().pfns().stream()
                .map(step)
                .filter(run::canTake)
                .findFirst()
                .ifPresent(run::take);
    }
}
