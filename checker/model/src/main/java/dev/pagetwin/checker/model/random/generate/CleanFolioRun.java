package dev.pagetwin.checker.model.random.generate;

import dev.pagetwin.checker.model.twin.FailingRaceFinder;
import dev.pagetwin.checker.model.twin.LiveRun;
import dev.pagetwin.checker.model.twin.cleanup.Cleanup;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Profile;
import dev.pagetwin.spec.id.Cpu;
import dev.pagetwin.spec.id.ForkAdvice;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.access.Age;
import dev.pagetwin.spec.op.access.Smmu;
import dev.pagetwin.spec.op.fork.Fork;
import dev.pagetwin.spec.op.large.Batch;
import dev.pagetwin.spec.op.large.Large;
import dev.pagetwin.spec.op.large.ReplaceFolio;
import dev.pagetwin.spec.op.vma.MadviseFork;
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
import java.util.stream.Stream;

/**
 * Tries a racing hardware access at every PTE write of fixed calls on a clean, old folio of two contpte blocks. Random
 * races would seldom find such a bug, because it may need one particular access to one PTE out of 16.
 *
 * @param calls the first step of each call, which is finished before the next begins
 */
public record CleanFolioRun(Preset preset, List<Op> calls) {
    private static final MmId MM = MmId.of(0);
    private static final Va START = Va.of(0);

    /** The PTEs in a contpte block on arm64 with 4 KB pages. */
    private static final int PTES_PER_REAL_BLOCK = 16;

    private static final int LOWEST_BBM_LEVEL = 0;
    private static final int HIGHEST_BBM_LEVEL = Cpu.BBM_WITHOUT_ABORTS;

    /** Blocks of 16 PTEs cost more, so they are used only on CPUs with the lowest or highest FEAT_BBM level. */
    public static List<CleanFolioRun> all(List<Cpu> cpus) {
        List<CleanFolioRun> runs = new ArrayList<>();
        for (int ptesPerBlock : List.of(2, PTES_PER_REAL_BLOCK)) {
            for (Cpu cpu : cpus) {
                boolean isLowestOrHighestLevel =
                        cpu.bbmLevel() == LOWEST_BBM_LEVEL || cpu.bbmLevel() == HIGHEST_BBM_LEVEL;
                boolean isWorthTheCost = ptesPerBlock < PTES_PER_REAL_BLOCK || isLowestOrHighestLevel;
                if (cpu.managesDirty() && isWorthTheCost) {
                    Preset preset = preset(ptesPerBlock).withCpu(cpu);
                    callsOfEachRun(ptesPerBlock).forEach(calls -> runs.add(new CleanFolioRun(preset, calls)));
                }
            }
        }
        return runs;
    }

    private static int folioOrder(int ptesPerBlock) {
        return Integer.numberOfTrailingZeros(2 * ptesPerBlock);
    }

    /** Room for two folios. One more virtual page lets mremap move the folio to an unaligned address. */
    private static Preset preset(int ptesPerBlock) {
        Bounds bounds = new Bounds(
                        /* mms= */ 2,
                        /* vas= */ 4 * ptesPerBlock + 1,
                        /* pages= */ 4 * ptesPerBlock,
                        /* slots= */ 1,
                        /* granules= */ 1,
                        /* tags= */ 2,
                        /* data= */ 2,
                        Profile.DEFAULT)
                .withOrder(folioOrder(ptesPerBlock))
                .withCont(ptesPerBlock);
        return Preset.withAllOperations("clean-folio", "races with a clean folio", bounds);
    }

    /** Together the calls apply the PTE helpers to one PTE, to whole blocks, and to partial blocks at both ends. */
    private static List<List<Op>> callsOfEachRun(int ptesPerBlock) {
        int pages = 2 * ptesPerBlock;
        Va second = Va.of(1);
        Va last = Va.of(pages - 1);
        Op fork = new Fork(MM, MmId.of(1));
        Op keepFirstFromChild = new MadviseFork(MM, START, /* len= */ 1, ForkAdvice.DONTFORK);
        Op keepLastFromChild = new MadviseFork(MM, last, /* len= */ 1, ForkAdvice.DONTFORK);
        return List.of(
                // mprotect of one PTE, of both blocks, and of all but the outermost PTEs.
                protectAndRestore(START, /* pages= */ 1),
                protectAndRestore(last, /* pages= */ 1),
                protectAndRestore(START, pages),
                protectAndRestore(second, pages - 2),
                // mremap to an address that is not aligned to a block.
                List.of(new Mremap(MM, START, pages, pages, Va.of(pages + 1))),
                // fork of the whole folio, and of all but its outermost pages.
                List.of(fork),
                List.of(keepFirstFromChild, keepLastFromChild, fork),
                // mprotect of a folio that is partly shared with a child.
                protectPartlyShared(last, pages),
                // Reclaim (Age.Reference) or MADV_COLD (Age.Cold) clears the access flags. In three of the four runs, a
                // device (Smmu.Touch) or a CPU (Age.Touch) first sets the flag of the second page.
                List.of(new Age.Reference(MM, START)),
                List.of(new Smmu.Touch(MM, second), new Age.Reference(MM, START)),
                List.of(new Age.Touch(MM, second), new Age.Cold(MM, START, /* races= */ false)),
                List.of(new Munmap(MM, START, /* len= */ 1), new Smmu.Touch(MM, second), new Age.Reference(MM, second)),
                // The whole folio is discarded, or replaced by another.
                List.of(new Batch.Discard(MM, START, /* busy= */ false)),
                List.of(new ReplaceFolio(MM, START, folioOrder(ptesPerBlock), Pfn.of(pages))));
    }

    /**
     * Only the PTE of {@code exclusive} may become writable again, so mprotect has to commit one batch in several
     * parts.
     */
    private static List<Op> protectPartlyShared(Va exclusive, int pages) {
        List<Op> calls = new ArrayList<>(List.of(
                new MadviseFork(MM, exclusive, /* len= */ 1, ForkAdvice.DONTFORK),
                new Fork(MM, MmId.of(1)),
                new MadviseFork(MM, exclusive, /* len= */ 1, ForkAdvice.DOFORK)));
        calls.addAll(protectAndRestore(START, pages));
        return calls;
    }

    private static List<Op> protectAndRestore(Va va, int pages) {
        return Stream.of(Prot.RO, Prot.RW)
                .<Op>map(prot -> new Mprotect(MM, va, pages, prot, /* mte= */ false))
                .toList();
    }

    public void run(LiveRun run, FailingRaceFinder raceFinder, RandomNumbers random) {
        int order = preset.bounds().order();
        run.take(new Mmap(MM, START, 1 << order, Prot.RW, /* mte= */ false));
        run.take(new Large.Fault(MM, START, order, Pfn.of(0)));
        // MADV_FREE makes the PTEs clean and old.
        run.take(new Batch.Free(MM, START));
        Cleanup cleanup = new Cleanup(run, new RandomGoals(preset, run::allows, random));
        // If the implementation fails under some race, the run takes the step with that race, and so fails too.
        run.withRaces((op, stateBefore) -> raceFinder.withFailingRace(run.ops(), stateBefore, op));
        for (Op call : calls) {
            run.takeIfEnabled(call);
            continueWithBatchOfPtes(run);
            cleanup.finishCalls();
        }
        // The cleanup gets only random races, instead of every possible one.
        RandomRaces.enableIn(run, random);
        cleanup.appendReadBackAndTeardown();
    }

    private static void continueWithBatchOfPtes(LiveRun run) {
        run.takeIfEnabled(new Batch.Protect(MM));
        run.takeIfEnabled(new Batch.Move(MM));
        run.takeIfEnabled(new Batch.Fork(MM));
    }
}
