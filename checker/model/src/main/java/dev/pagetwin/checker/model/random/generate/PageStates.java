package dev.pagetwin.checker.model.random.generate;

import dev.pagetwin.checker.model.design.DesignPresets;
import dev.pagetwin.checker.model.random.generate.Activities.Activity;
import dev.pagetwin.checker.model.random.generate.Activities.Kind;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.LiveRun;
import dev.pagetwin.checker.model.twin.cleanup.Cleanup;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.access.Age;
import dev.pagetwin.spec.op.access.DirtyPte;
import dev.pagetwin.spec.op.access.Fault;
import dev.pagetwin.spec.op.access.Stg;
import dev.pagetwin.spec.op.fork.Fork;
import dev.pagetwin.spec.op.fork.Ksm;
import dev.pagetwin.spec.op.fork.Unshare;
import dev.pagetwin.spec.op.fork.ZeroPage;
import dev.pagetwin.spec.op.large.Batch;
import dev.pagetwin.spec.op.large.Collapse;
import dev.pagetwin.spec.op.large.Large;
import dev.pagetwin.spec.op.large.LargeSwapIn;
import dev.pagetwin.spec.op.large.ReplaceFolio;
import dev.pagetwin.spec.op.large.WritableSwapIn;
import dev.pagetwin.spec.op.swap.LazyFree;
import dev.pagetwin.spec.op.swap.SwapIn;
import dev.pagetwin.spec.op.vma.Mmap;
import dev.pagetwin.spec.op.vma.Mprotect;
import dev.pagetwin.spec.op.vma.Mremap;
import dev.pagetwin.spec.op.vma.Munmap;
import dev.pagetwin.spec.preset.Preset;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Va;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.Function;

/** Lets each caller of a hook meet two private pages in one state. Random steps reach some pairs only with luck. */
record PageStates(Preset preset, State state, boolean isLarge) implements ExhaustiveRun {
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
        BACK_FROM_SWAP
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
        WRITABLE_SWAP_IN
    }

    /** With and without MTE. */
    static final int CASES_PER_RUN = 2 * Caller.values().length;

    static List<PageStates> all(Design design) {
        Bounds bounds = machineFor(design);
        if (design.skipReason(bounds) != null) {
            return List.of();
        }
        Preset preset = DesignPresets.withProfileOfDesign(
                new Preset("page-states", "each call on each page", bounds, Preset.OPTIONAL_PATHS, Set.of()), design);
        List<PageStates> runs = new ArrayList<>();
        for (State state : State.values()) {
            runs.add(new PageStates(preset, state, /* isLarge= */ false));
            if (state != State.ZERO_PAGE && state != State.KSM) {
                runs.add(new PageStates(preset, state, /* isLarge= */ true));
            }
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
                call(run, caller);
                calls.finishCalls();
                run.compareEvery(NEVER);
                calls.appendWithSurvivor(MM);
            }
        }
    }

    private void populate(LiveRun run, boolean mte) {
        run.takeIfEnabled(new Mmap(MM, FIRST, PAGES, Prot.RW, mte));
        if (isLarge) {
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
            case PLAIN, ZERO_PAGE -> {}
            case KSM -> run.takeIfEnabled(new Ksm.Protect(MM, LAST, /* busy= */ false));
            case LAZY_FREE -> take(run, new Batch.Free(MM, FIRST), new LazyFree.Mark(MM, LAST));
            case PINNED -> run.takeStepsOf(new Activities(preset.bounds()).pin(MM, LAST));
            case SHARED -> calls.tryWholeCall(new Fork(MM, CHILD));
            case PROT_NONE -> calls.tryWholeCall(new Mprotect(MM, FIRST, PAGES, Prot.NONE, mte));
            case IN_SWAP -> perform(run, Kind.SWAP_OUT);
            case BACK_FROM_SWAP -> {
                perform(run, Kind.SWAP_OUT);
                perform(run, isLarge ? Kind.READ_WHOLE_FOLIO : Kind.READ);
            }
        }
    }

    private void call(LiveRun run, Caller caller) {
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
        }
    }

    private void perform(LiveRun run, Kind kind) {
        run.takeStepsOf(new Activities(preset.bounds()).goalOf(new Activity(kind, MM), run.machine()));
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
