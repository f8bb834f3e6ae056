package dev.pagetwin.checker.jqwik;

import dev.pagetwin.checker.model.design.AdiDesign;
import dev.pagetwin.checker.model.design.ContpteDesign;
import dev.pagetwin.checker.model.design.Designs;
import dev.pagetwin.checker.model.design.Mte2020Design;
import dev.pagetwin.checker.model.design.StoreDesign;
import dev.pagetwin.checker.model.design.SuiteDesigns;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.Twin;
import dev.pagetwin.impl.arch.mte.MteSpilled;
import java.util.ArrayList;
import java.util.List;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.EdgeCases;
import net.jqwik.api.RandomGenerator;
import net.jqwik.api.Tuple;
import net.jqwik.api.Tuple.Tuple2;
import net.jqwik.api.state.ActionChain;
import org.apiguardian.api.API;

/**
 * Generates chains that test pagetwin's own implementation. Each chain runs on one of several correct designs.
 *
 * @hidden
 */
@API(status = API.Status.INTERNAL, since = "4.0")
public final class ImplementationChains implements Arbitrary<ActionChain<Twin>> {
    /** The number of chains that a test should draw from {@link #ofOtherDesigns}. */
    public static final int TRIES_OF_OTHER_DESIGNS = 500;

    /** The same for {@link #inRareStates}: about ten chains for each counterexample. */
    public static final int TRIES_IN_RARE_STATES = 3_000;

    /** The chains of each design, with their relative weight. */
    private final List<Tuple2<Integer, LockstepChains>> weightedDesigns;

    private ImplementationChains(List<Tuple2<Integer, LockstepChains>> weightedDesigns) {
        this.weightedDesigns = weightedDesigns;
    }

    /** Chains for the reference, and for two variants that keep saved tags in a slab cache or compress them. */
    public static ImplementationChains ofReference() {
        return new ImplementationChains(List.of(
                Tuple.of(2, equalToSpec(Designs.reference())),
                Tuple.of(1, equalToSpec(StoreDesign.SLAB)),
                Tuple.of(1, equalToSpec(StoreDesign.COMPRESSED))));
    }

    /**
     * Chains for the other correct designs. Some of these designs must be called for each single PTE. The
     * implementation has separate loops for that case, which these chains test.
     */
    public static ImplementationChains ofOtherDesigns() {
        List<Tuple2<Integer, LockstepChains>> designs = new ArrayList<>(List.of(
                Tuple.of(1, equalToSpec(StoreDesign.SPILLED)),
                // Only with room for several pages in memory do they queue.
                Tuple.of(3, equalToSpec(SuiteDesigns.load(MteSpilled.class, "(4)"))),
                Tuple.of(2, equalToSpec(ContpteDesign.MERGED)),
                Tuple.of(1, equalToSpec(ContpteDesign.BBML3)),
                Tuple.of(1, equalToSpec(ContpteDesign.PER_PAGE)),
                Tuple.of(1, refiningSpec(StoreDesign.WITH_DATA)),
                Tuple.of(1, refiningSpec(StoreDesign.INLINE)),
                Tuple.of(2, refiningSpec(Mte2020Design.CACHED)),
                Tuple.of(4, refiningSpec(AdiDesign.REPAIRED))));
        SuiteDesigns.loadAll().forEach(design -> designs.add(Tuple.of(1, refiningSpec(design))));
        return new ImplementationChains(designs);
    }

    /**
     * Short chains for all of these designs that begin where some design once went wrong: with the steps of a seeded
     * bug's counterexample. Chains from boot seldom get there.
     */
    public static ImplementationChains inRareStates() {
        List<Tuple2<Integer, LockstepChains>> designs = new ArrayList<>(ofOtherDesigns().weightedDesigns);
        int weightOfOthers = designs.stream().mapToInt(Tuple2::get1).sum();
        designs.add(Tuple.of(weightOfOthers / 2, equalToSpec(Designs.reference())));
        designs.forEach(design -> design.get2().startsInRareStates = true);
        return new ImplementationChains(designs);
    }

    private static LockstepChains equalToSpec(Design design) {
        LockstepChains chains = refiningSpec(design).comparing(Compare.STATE);
        chains.usesOpenings = true;
        return chains;
    }

    /** The design must keep the specification's guarantees, but may make its own choices otherwise. */
    private static LockstepChains refiningSpec(Design design) {
        return LockstepChains.ofBuiltIn(design).leavingCoverageToSearch();
    }

    /** Draws by hand, because {@link Arbitraries#frequencyOf} works only in jqwik's own threads. */
    @Override
    public RandomGenerator<ActionChain<Twin>> generator(int genSize) {
        List<Tuple2<Integer, RandomGenerator<ActionChain<Twin>>>> generators = new ArrayList<>();
        for (Tuple2<Integer, LockstepChains> design : weightedDesigns) {
            generators.add(Tuple.of(design.get1(), design.get2().generator(genSize)));
        }
        RandomGenerator<RandomGenerator<ActionChain<Twin>>> designChooser =
                Arbitraries.frequency(generators).generator(genSize);
        return random -> {
            RandomGenerator<ActionChain<Twin>> chainsOfDesign =
                    designChooser.next(random).value();
            return chainsOfDesign.next(random);
        };
    }

    @Override
    public EdgeCases<ActionChain<Twin>> edgeCases(int maxEdgeCases) {
        return EdgeCases.none();
    }
}
