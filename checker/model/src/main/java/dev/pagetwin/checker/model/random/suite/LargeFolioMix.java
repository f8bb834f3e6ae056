package dev.pagetwin.checker.model.random.suite;

import dev.pagetwin.checker.model.random.generate.Generator;
import dev.pagetwin.checker.model.random.generate.RandomNumbers;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.LiveRun;
import dev.pagetwin.checker.model.twin.cleanup.Cleanup;
import dev.pagetwin.checker.model.twin.cleanup.KernelGoals;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.id.Advice;
import dev.pagetwin.spec.id.ForkAdvice;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.access.Stg;
import dev.pagetwin.spec.op.fork.Fork;
import dev.pagetwin.spec.op.fork.Pin;
import dev.pagetwin.spec.op.large.Large;
import dev.pagetwin.spec.op.large.LargeSwapIn;
import dev.pagetwin.spec.op.large.Pmd;
import dev.pagetwin.spec.op.migrate.Migrate;
import dev.pagetwin.spec.op.swap.SwapIn;
import dev.pagetwin.spec.op.vma.Madvise;
import dev.pagetwin.spec.op.vma.MadviseFork;
import dev.pagetwin.spec.op.vma.Mlock;
import dev.pagetwin.spec.op.vma.Mmap;
import dev.pagetwin.spec.op.vma.Mprotect;
import dev.pagetwin.spec.op.vma.Mremap;
import dev.pagetwin.spec.op.vma.Munmap;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Va;
import java.util.List;

/**
 * Makes calls on ranges that begin and end anywhere within adjacent large folios. Ordinary random runs seldom do: their
 * machines have room for one or two folios, and their steps soon split these.
 */
final class LargeFolioMix {
    private static final int ROUNDS = 4;
    private static final int FOLIOS = 3;

    private static final int VAS = 24;

    private static final MmId FIRST_MM = MmId.of(0);
    private static final MmId SECOND_MM = MmId.of(1);

    private enum Preparation {
        PIN,
        BEGIN_MIGRATION,
        SWAP_OUT_AND_IN,
        NOTHING
    }

    private static final List<Preparation> WEIGHTED_PREPARATIONS = List.of(
            Preparation.PIN,
            Preparation.BEGIN_MIGRATION,
            Preparation.SWAP_OUT_AND_IN,
            Preparation.NOTHING,
            Preparation.NOTHING,
            Preparation.NOTHING);

    private enum CallKind {
        MPROTECT,
        MUNMAP_OR_DONTNEED,
        MLOCK,
        DONTFORK,
        MREMAP
    }

    private static final List<CallKind> WEIGHTED_CALLS = List.of(
            CallKind.MPROTECT,
            CallKind.MPROTECT,
            CallKind.MUNMAP_OR_DONTNEED,
            CallKind.MLOCK,
            CallKind.DONTFORK,
            CallKind.MREMAP,
            CallKind.MREMAP,
            CallKind.MREMAP);

    private final LiveRun run;
    private final RandomNumbers random;
    private final Cleanup cleanup;

    private final KernelGoals goals;

    private final Generator.RandomRun randomSteps;
    private final int order;
    private final int folioPages;

    private Va start = Va.of(0);

    private LargeFolioMix(LiveRun run, RandomNumbers random) {
        Bounds bounds = run.machine().bounds();
        this.run = run;
        this.random = random;
        this.cleanup = Cleanup.withoutRandomChoices(run);
        this.goals = new KernelGoals(bounds, run::allows);
        this.randomSteps =
                new Generator(SuiteRuns.presetWithAllOperations("large-folios", bounds)).randomRun(random.nextLong());
        this.order = bounds.order();
        this.folioPages = 1 << order;
    }

    static Bounds machine(RandomNumbers random) {
        int order = 1 + random.nextInt(2);
        int folioPages = 1 << order;
        return new Bounds(
                        /* mms= */ 2,
                        VAS,
                        /* pages= */ (FOLIOS + 1) * folioPages,
                        /* slots= */ FOLIOS * folioPages,
                        /* granules= */ 1,
                        /* tags= */ 16,
                        /* data= */ 2,
                        RandomBulkCalls.randomSwapProfile(random))
                .withOrder(order)
                .withCont(random.oneIn(4) ? 2 : 0);
    }

    static void run(LiveRun run, RandomNumbers random) {
        LargeFolioMix mix = new LargeFolioMix(run, random);
        for (int round = 0; round < ROUNDS && !run.isOver(); round++) {
            mix.playRound();
        }
    }

    private void playRound() {
        // The previous round has left a single process, which may be either of the two.
        MmId owner = run.machine().mms().keys().get(0);
        int possibleStarts = VAS / folioPages - FOLIOS + 1;
        start = Va.of(random.nextInt(possibleStarts) * folioPages);
        fill(owner);
        if (random.nextBoolean()) {
            MmId child = owner.equals(FIRST_MM) ? SECOND_MM : FIRST_MM;
            cleanup.tryWholeCall(new Fork(owner, child));
        }
        for (int folio = 0; folio < FOLIOS; folio++) {
            prepareFolio(anyProcess(), start.plus(folio * folioPages));
        }
        for (int calls = 1 + random.nextInt(3); calls > 0; calls--) {
            // Begin a call, let a few random steps race with it, and then finish it.
            MmId mm = anyProcess();
            run.take(rangeCall(mm));
            takeRandomSteps();
            run.takeStepsOf(goals.finishCall(mm));
        }
        cleanup.appendReadBackAndTeardown();
    }

    private void fill(MmId mm) {
        run.take(new Mmap(mm, start, FOLIOS * folioPages, Prot.RW, /* mte= */ !random.oneIn(3)));
        for (int first = 0; first < FOLIOS * folioPages; first += folioPages) {
            Va va = start.plus(first);
            Pfn page = Pfn.of(first);
            run.take(random.oneIn(3) ? new Large.Fault(mm, va, order, page) : new Pmd.Fault(mm, va, page));
            int tag = 1 + first; // differs from folio to folio, and is never 0
            run.takeIfEnabled(new Stg(mm, va.plus(random.nextInt(folioPages)), /* granule= */ 0, tag));
        }
    }

    private void prepareFolio(MmId mm, Va first) {
        Pfn page = run.machine().alive(mm) ? run.machine().mm(mm).page(first) : null;
        Va va = first.plus(random.nextInt(folioPages));
        if (page == null) {
            return;
        }
        Preparation preparation = random.pick(WEIGHTED_PREPARATIONS);
        if (preparation == Preparation.PIN) {
            run.takeIfEnabled(new Pin(mm, va, /* write= */ random.nextBoolean()));
        } else if (preparation == Preparation.BEGIN_MIGRATION) {
            run.takeIfEnabled(new Migrate.Isolate(page));
            // If a PMD maps the folio, replace it with a migration entry.
            run.takeIfEnabled(new Pmd.Unmap(mm, first));
        } else if (preparation == Preparation.SWAP_OUT_AND_IN) {
            cleanup.tryWholeCall(
                    new Mprotect(mm, va, /* len= */ 1, random.pick(List.of(Prot.RW, Prot.RO)), /* mte= */ true));
            for (MmId owner : run.machine().mms().keys()) {
                run.takeIfEnabled(new Pmd.Split(owner, first, /* freeze= */ false));
            }
            run.takeStepsOf(goals.swapOut(page));
            swapIn(mm, va, page);
        }
    }

    /** Random steps between the read and the mapping may change the folio's swap entries. */
    private void swapIn(MmId mm, Va va, Pfn page) {
        if (run.takeIfEnabled(new SwapIn.Lookup(mm, va))) {
            run.take(new LargeSwapIn.Read(mm, page, order, /* bypass= */ random.nextBoolean()));
            takeRandomSteps();
            run.take(new LargeSwapIn.Map(mm));
            run.takeStepsOf(goals.finishCall(mm));
        }
    }

    private int randomDistance(int limit) {
        int pages = random.nextInt(limit);
        return random.nextBoolean() ? pages : pages - pages % folioPages;
    }

    private Op rangeCall(MmId mm) {
        int pages = FOLIOS * folioPages;
        int from = randomDistance(pages);
        int wantedLen = random.nextBoolean() ? 1 + random.nextInt(pages) : folioPages;
        int len = Math.min(pages - from, wantedLen);
        Va va = start.plus(from);
        return switch (random.pick(WEIGHTED_CALLS)) {
            case MPROTECT ->
                new Mprotect(mm, va, len, random.pick(List.of(Prot.values())), /* mte= */ random.nextBoolean());
            case MUNMAP_OR_DONTNEED ->
                random.nextBoolean() ? new Munmap(mm, va, len) : new Madvise(mm, va, len, Advice.DONTNEED);
            case MLOCK -> new Mlock(mm, va, len);
            case DONTFORK -> new MadviseFork(mm, va, len, ForkAdvice.DONTFORK);
            case MREMAP -> {
                int distance = randomDistance(VAS);
                int newLen = random.nextBoolean() ? len : 1 + random.nextInt(len + 1);
                yield new Mremap(mm, va, len, newLen, Va.of((va.index() + distance) % VAS));
            }
        };
    }

    private void takeRandomSteps() {
        boolean testsRejections = run.twin().comparison() == Compare.STATE;
        randomSteps.takeSteps(run, random.nextInt(3), testsRejections);
    }

    private MmId anyProcess() {
        return random.pick(run.machine().mms().keys());
    }
}
