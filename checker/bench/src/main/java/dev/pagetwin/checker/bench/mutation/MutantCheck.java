package dev.pagetwin.checker.bench.mutation;

import dev.pagetwin.checker.model.bug.SeededBug;
import dev.pagetwin.checker.model.bug.SeededBugs;
import dev.pagetwin.checker.model.cex.CexException;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.cex.Counterexamples;
import dev.pagetwin.checker.model.cex.Texts;
import dev.pagetwin.checker.model.design.AdiDesign;
import dev.pagetwin.checker.model.design.ContpteDesign;
import dev.pagetwin.checker.model.design.Mte2020Design;
import dev.pagetwin.checker.model.design.Reference;
import dev.pagetwin.checker.model.design.StoreDesign;
import dev.pagetwin.checker.model.engine.Options;
import dev.pagetwin.checker.model.generate.Generator;
import dev.pagetwin.checker.model.search.pair.Exploration;
import dev.pagetwin.checker.model.search.pair.ExplorationResult;
import dev.pagetwin.checker.model.search.pair.Question;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.Divergence;
import dev.pagetwin.checker.model.twin.FailureClass;
import dev.pagetwin.checker.model.twin.StepChecker;
import dev.pagetwin.checker.model.twin.Twin;
import dev.pagetwin.impl.Geometry;
import dev.pagetwin.impl.Kernel;
import dev.pagetwin.impl.ResultCode;
import dev.pagetwin.impl.Snapshot;
import dev.pagetwin.impl.Tuning;
import dev.pagetwin.impl.arch.ArchHooks;
import dev.pagetwin.impl.arch.mte.MteCompressed;
import dev.pagetwin.impl.arch.mte.MteSlab;
import dev.pagetwin.impl.arch.mte.MteSpilled;
import dev.pagetwin.impl.arch.mte.MteSwapTags;
import dev.pagetwin.impl.bulk.TagPattern;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Outcome;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.preset.Preset;
import dev.pagetwin.spec.preset.Presets;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.function.Supplier;

/** One test run against a mutant. Returns the technique that killed it, or {@link Killer#NONE}. */
@FunctionalInterface
interface MutantCheck {
    /** The length of the random test in each preset. */
    int STATES = 300;

    /** The most operations of one kind to try in each state. */
    int MAX_OF_A_KIND = 4;

    /** Rejections and snapshot restore are tested in one of this many states. */
    int REJECTING = 4;

    /** Tiny presets of at most some thousand states, each of which takes less than half a second. */
    List<String> SMALLEST = List.of(
            "tag-storage+mprotect+ptrace",
            "tiny-storage-odd",
            "tiny-storage-start",
            "tiny-storage-order",
            "mprotect+split",
            "tag-storage+fork+mprotect",
            "tiny-storage-beside",
            "migration+adi");

    /** Tag stores whose behaviour differs only with thousands of swapped-out pages. */
    List<Supplier<ArchHooks>> LARGE = List.of(MteSwapTags::new, MteSlab::new, MteCompressed::new, MteSpilled::new);

    int LARGE_PAGES = 4096;

    Killer run();

    /**
     * All checks, cheapest first: replay, random tests (large models last), then exhaustive search.
     *
     * @throws IOException if a seeded bug's counterexample cannot be read
     * @throws CexException if a counterexample is malformed
     */
    static List<List<MutantCheck>> all() throws IOException, CexException {
        List<MutantCheck> replays = new ArrayList<>();
        for (SeededBug bug : SeededBugs.ALL) {
            Counterexample cex = Counterexamples.load(bug.file());
            replays.add(() -> replay(bug, cex));
        }
        List<MutantCheck> runs = new ArrayList<>();
        for (Preset preset : Presets.DEFAULT) {
            runs.add(() -> randomRun(preset, Reference.MTE));
        }
        for (Preset preset : Presets.DEFAULT.stream()
                .filter(p -> p.name().startsWith("medium"))
                .toList()) {
            for (Design design : designs(preset.bounds())) {
                Bounds own = preset.bounds()
                        .withProfile(design.profile(preset.bounds().profile()));
                runs.add(() -> randomRun(preset.withBounds(own), design));
            }
        }
        for (Supplier<ArchHooks> design : LARGE) {
            runs.add(() -> large(design.get()));
        }
        List<MutantCheck> searches = new ArrayList<>();
        for (String name : SMALLEST) {
            searches.add(() -> search(Objects.requireNonNull(Presets.named(name))));
        }
        return List.of(replays, runs, searches);
    }

    /** The designs beside the reference that agree with the specification within these bounds. */
    private static List<Design> designs(Bounds b) {
        List<Design> designs = new ArrayList<>();
        if (!b.profile().scrub()) {
            designs.addAll(List.of(StoreDesign.SLAB, StoreDesign.COMPRESSED, StoreDesign.SPILLED));
        }
        if (b.regions().isEmpty()) {
            designs.addAll(List.of(AdiDesign.REPAIRED, Mte2020Design.CACHED));
        }
        if (b.contPtes() > 1) {
            designs.addAll(List.of(ContpteDesign.MERGED, ContpteDesign.PER_PAGE));
        }
        return designs;
    }

    private static Killer replay(SeededBug bug, Counterexample cex) {
        Divergence divergence =
                Twin.run(cex.bounds(), bug.design(), cex.compare(), cex.ops()).divergence();
        // The file abbreviates long values.
        return divergence != null && cex.divergence().equals(Texts.clean(divergence)) ? Killer.NONE : Killer.REPLAY;
    }

    /** A random lockstep test that also periodically tries operations that must be rejected. */
    private static Killer randomRun(Preset preset, Design design) {
        List<List<Op>> alphabet = preset.alphabet();
        Bounds bounds = preset.bounds();
        Kernel kernel = design.boot(bounds);
        StepChecker judge = new StepChecker(kernel, bounds);
        Snapshot earlier = kernel.canSnapshot() ? kernel.snapshot() : null;
        Generator generator = new Generator(preset);
        Random random = new Random(preset.name().hashCode());
        Machine machine = Machine.boot(preset.bounds());
        Generator.RandomRun randomRun = generator.randomRun(random.nextLong());
        int left = randomRun.length();
        for (int i = 0; i < STATES; i++) {
            if (i % REJECTING == 0) {
                Snapshot now = earlier == null ? null : kernel.snapshot();
                if (earlier != null && now != null && !canRestore(kernel, earlier, now)
                        || !rejects(judge, machine, alphabet, random)) {
                    return Killer.LOCKSTEP;
                }
                earlier = now;
            }
            if (left-- == 0) {
                randomRun = generator.randomRun(random.nextLong());
                left = randomRun.length();
            }
            Op op = randomRun.next(machine);
            Outcome outcome = op.apply(machine);
            Divergence divergence = judge.step(op, machine, outcome, i, Compare.STATE);
            if (divergence != null) {
                FailureClass failure = divergence.failure();
                boolean byInvariant = failure == FailureClass.INVARIANT || failure == FailureClass.REPRESENTATION;
                return byInvariant ? Killer.INVARIANT : Killer.LOCKSTEP;
            }
            machine = judge.adopted(outcome.machine());
        }
        return Killer.NONE;
    }

    /** Whether the implementation can restore an earlier snapshot and then the current one. */
    private static boolean canRestore(Kernel kernel, Snapshot earlier, Snapshot now) {
        kernel.restore(earlier);
        boolean isAtEarlier = kernel.isAt(earlier);
        kernel.restore(now);
        return isAtEarlier;
    }

    private static boolean rejects(StepChecker judge, Machine machine, List<List<Op>> alphabet, Random random) {
        for (List<Op> kind : alphabet) {
            int stride = kind.size() / MAX_OF_A_KIND + 1;
            for (int i = random.nextInt(stride); i < kind.size(); i += stride) {
                Rejection reason = kind.get(i).guard(machine);
                if (reason != null && !judge.isRejected(kind.get(i), reason)) {
                    return false;
                }
            }
        }
        return judge.isConsistent(machine);
    }

    /** Swaps thousands of tagged pages out and into other frames, and compares their tags. */
    private static Killer large(ArchHooks design) {
        Bounds bounds = Presets.get("real").bounds();
        Geometry geometry = new Geometry(1, LARGE_PAGES, 2 * LARGE_PAGES, LARGE_PAGES, bounds.granules());
        Kernel kernel = new Kernel(geometry, new Tuning(/* slotCache= */ true, /* syncDevice= */ true), design);
        // The length of a run of equal tags varies by page.
        TagPattern tags = (page, granule) -> (page + granule / (1 + page % bounds.granules())) & 15;
        boolean agrees = kernel.mmap.mmap(0, 0, LARGE_PAGES, Prot.RW, /* mte= */ true) == ResultCode.OK
                && kernel.bulk().populate(0, 0, LARGE_PAGES, 0, 1) == ResultCode.OK
                && kernel.bulk().setTags(0, 0, LARGE_PAGES, tags) == ResultCode.OK
                && kernel.bulk().swapOut(0, 0, LARGE_PAGES, 0) == ResultCode.OK
                && kernel.bulk().swapIn(0, 0, LARGE_PAGES, LARGE_PAGES) == ResultCode.OK;
        for (int page = 0; page < LARGE_PAGES && agrees; page++) {
            for (int granule = 0; granule < bounds.granules(); granule++) {
                agrees &= kernel.ldg.ldg(0, page, granule) == ResultCode.value(tags.tag(page, granule));
            }
        }
        kernel.checkRep();
        return agrees ? Killer.NONE : Killer.LOCKSTEP;
    }

    private static Killer search(Preset preset) {
        Options options = Options.defaults().withWorkers(1);
        ExplorationResult explored = Exploration.of(Question.all(preset, Reference.MTE, /* symmetry= */ true), options);
        boolean holds = explored.isExhausted()
                && explored.stuck() == 0
                && explored.operationsNeverTaken().isEmpty();
        return holds ? Killer.NONE : Killer.EXHAUSTIVE;
    }
}
