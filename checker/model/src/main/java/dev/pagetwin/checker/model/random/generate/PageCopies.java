package dev.pagetwin.checker.model.random.generate;

import dev.pagetwin.checker.model.design.DesignPresets;
import dev.pagetwin.checker.model.random.generate.Activities.Activity;
import dev.pagetwin.checker.model.random.generate.Activities.Kind;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.LiveRun;
import dev.pagetwin.checker.model.twin.cleanup.Cleanup;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.id.Advice;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.op.access.Fault;
import dev.pagetwin.spec.op.access.Stg;
import dev.pagetwin.spec.op.fork.Fork;
import dev.pagetwin.spec.op.large.Collapse;
import dev.pagetwin.spec.op.large.Large;
import dev.pagetwin.spec.op.vma.Exit;
import dev.pagetwin.spec.op.vma.Madvise;
import dev.pagetwin.spec.op.vma.Mmap;
import dev.pagetwin.spec.op.vma.Mprotect;
import dev.pagetwin.spec.preset.Preset;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Va;
import java.util.List;

/** Lets each caller of the hooks for a copy meet each kind of source. Random steps reach some only with luck. */
record PageCopies(Preset preset) implements ExhaustiveRun {
    private static final MmId PARENT = MmId.of(0);
    private static final MmId CHILD = MmId.of(1);
    private static final Va START = Va.of(0);
    private static final int PAGES = 2;
    private static final int STEPS_PER_CASE = 23;

    private enum Caller {
        /** Fork copies a page that is pinned. */
        FORK,
        COW,
        MIGRATION,
        COLLAPSE
    }

    private enum Shape {
        SMALL_PAGES,
        FOLIO,
        FOLIO_WITHOUT_HEAD,
        FOLIO_WITHOUT_TAIL
    }

    private enum Tagging {
        NEITHER,
        /** The page has valid tags, and the VMA has MTE. */
        BOTH,
        /** {@code PROT_NONE} exposes no tags, so the page has got none. */
        ONLY_VMA,
        /** Another process has tagged the page. */
        ONLY_PAGE
    }

    static final int CASES = Caller.values().length * Shape.values().length * Tagging.values().length * PAGES;

    static List<PageCopies> all(Design design) {
        Bounds bounds = new Bounds(
                        /* mms= */ 2,
                        /* vas= */ 2 * PAGES,
                        /* pages= */ 4 * PAGES,
                        /* slots= */ 1,
                        /* granules= */ 1,
                        /* tags= */ 16,
                        /* data= */ 2,
                        Activities.SYNC_DEVICE)
                .withOrder(1);
        if (design.skipReason(bounds) != null) {
            return List.of();
        }
        Preset preset = Preset.withAllOperations("page-copies", "each copy of a page", bounds);
        return List.of(new PageCopies(DesignPresets.withProfileOfDesign(preset, design)));
    }

    @Override
    public int expectedSteps() {
        return CASES * STEPS_PER_CASE;
    }

    @Override
    public void run(LiveRun run) {
        for (Caller caller : Caller.values()) {
            for (Shape shape : Shape.values()) {
                for (Tagging tagging : Tagging.values()) {
                    for (int page = 0; page < PAGES; page++) {
                        runCase(run, caller, shape, tagging, page);
                    }
                }
            }
        }
    }

    /** A step that the case does not allow is left out, such as a write to a page with {@code PROT_NONE}. */
    private void runCase(LiveRun run, Caller caller, Shape shape, Tagging tagging, int page) {
        Cleanup calls = Cleanup.withoutRandomChoices(run);
        if (!calls.isReadyForNextCase()) {
            return;
        }
        Activities activities = new Activities(preset.bounds());
        Va va = START.plus(page);
        // Comparing whole states is slow, so it begins with the copy.
        run.compareEvery(NEVER);
        populate(run, calls, shape, /* mte= */ tagging == Tagging.BOTH);
        if (tagging == Tagging.BOTH) {
            run.takeIfEnabled(new Stg(PARENT, START, /* granule= */ 0, /* tag= */ 1));
            run.takeIfEnabled(new Stg(PARENT, START.plus(1), /* granule= */ 0, /* tag= */ 2));
        } else if (tagging == Tagging.ONLY_PAGE) {
            calls.tryWholeCall(new Fork(PARENT, CHILD));
            calls.tryWholeCall(new Mprotect(CHILD, START, PAGES, Prot.RW, /* mte= */ true));
            calls.tryWholeCall(new Exit(CHILD));
        }
        if (caller == Caller.FORK) {
            run.takeStepsOf(activities.write(PARENT, va));
            run.takeStepsOf(activities.pin(PARENT, va));
        } else if (caller == Caller.COW) {
            calls.tryWholeCall(new Fork(PARENT, CHILD));
        }
        if (tagging == Tagging.ONLY_VMA) {
            calls.tryWholeCall(new Mprotect(PARENT, START, PAGES, Prot.NONE, /* mte= */ true));
        }

        run.compareEvery(EACH_STEP);
        switch (caller) {
            case FORK -> calls.tryWholeCall(new Fork(PARENT, CHILD));
            case COW -> run.takeStepsOf(activities.write(PARENT, va));
            case MIGRATION ->
                run.takeStepsOf(activities.goalOf(new Activity(Kind.MIGRATE, PARENT, PAGES - 1 - page), run.machine()));
            case COLLAPSE -> {
                run.takeIfEnabled(new Collapse(PARENT, START, /* order= */ 1, Pfn.of(3 * PAGES), /* busy= */ false));
                run.takeIfEnabled(new Collapse.Copy(PARENT));
                run.takeIfEnabled(new Collapse.Install(PARENT));
            }
        }
        run.compareEvery(NEVER);
        // Wrong tags of a copy may show only once a PTE exposes them.
        for (MmId mm : List.of(PARENT, CHILD)) {
            calls.tryWholeCall(new Mprotect(mm, START, PAGES, Prot.RW, /* mte= */ true));
        }
        calls.appendWithSurvivor(PARENT);
    }

    private static void populate(LiveRun run, Cleanup calls, Shape shape, boolean mte) {
        run.takeIfEnabled(new Mmap(PARENT, START, PAGES, Prot.RW, mte));
        if (shape != Shape.SMALL_PAGES) {
            run.takeIfEnabled(new Large.Fault(PARENT, START, /* order= */ 1, Pfn.of(0)));
        }
        if (shape == Shape.FOLIO_WITHOUT_HEAD || shape == Shape.FOLIO_WITHOUT_TAIL) {
            Va dropped = START.plus(shape == Shape.FOLIO_WITHOUT_HEAD ? 0 : 1);
            calls.tryWholeCall(new Madvise(PARENT, dropped, /* len= */ 1, Advice.DONTNEED));
        }
        for (int page = 0; page < PAGES; page++) {
            run.takeIfEnabled(new Fault(PARENT, START.plus(page), /* write= */ true, Pfn.of(PAGES + page)));
        }
    }
}
