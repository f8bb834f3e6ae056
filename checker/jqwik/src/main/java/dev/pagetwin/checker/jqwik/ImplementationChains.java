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
 * The chains that test pagetwin's own implementation. For each chain, jqwik first draws one of several correct designs.
 *
 * @hidden
 */
@API(status = API.Status.INTERNAL, since = "4.0")
public final class ImplementationChains implements Arbitrary<ActionChain<Twin>> {
    /** The number of chains that the property of {@link #ofOtherDesigns} runs. */
    public static final int TRIES_OF_OTHER_DESIGNS = 500;

    private final List<Tuple2<Integer, LockstepChains>> weightedDesigns;

    private ImplementationChains(List<Tuple2<Integer, LockstepChains>> weightedDesigns) {
        this.weightedDesigns = weightedDesigns;
    }

    /** The reference, with each of its three stores of saved tags. Its state must equal the specification's. */
    public static ImplementationChains ofReference() {
        return new ImplementationChains(List.of(
                Tuple.of(2, equalToSpec(Designs.reference())),
                Tuple.of(1, equalToSpec(StoreDesign.SLAB)),
                Tuple.of(1, equalToSpec(StoreDesign.COMPRESSED))));
    }

    /** The other correct designs. Some have a hook on each PTE, for which the implementation has loops of their own. */
    public static ImplementationChains ofOtherDesigns() {
        List<Tuple2<Integer, LockstepChains>> designs = new ArrayList<>(List.of(
                Tuple.of(2, equalToSpec(StoreDesign.SPILLED)),
                Tuple.of(2, equalToSpec(ContpteDesign.MERGED)),
                Tuple.of(1, equalToSpec(ContpteDesign.BBML3)),
                Tuple.of(1, equalToSpec(ContpteDesign.PER_PAGE)),
                Tuple.of(1, refiningSpec(StoreDesign.WITH_DATA)),
                Tuple.of(1, refiningSpec(StoreDesign.INLINE)),
                Tuple.of(2, refiningSpec(Mte2020Design.CACHED)),
                Tuple.of(4, refiningSpec(AdiDesign.REPAIRED))));
        SuiteDesigns.CLASSES.forEach(hooks -> designs.add(Tuple.of(1, refiningSpec(SuiteDesigns.load(hooks, "")))));
        return new ImplementationChains(designs);
    }

    private static LockstepChains equalToSpec(Design design) {
        return refiningSpec(design).comparing(Compare.STATE);
    }

    private static LockstepChains refiningSpec(Design design) {
        return LockstepChains.ofBuiltIn(design).leavingCoverageToSearch();
    }

    /** {@link Arbitraries#frequencyOf} does the same, but only in jqwik's own threads. */
    @Override
    public RandomGenerator<ActionChain<Twin>> generator(int genSize) {
        List<Tuple2<Integer, RandomGenerator<ActionChain<Twin>>>> generators = new ArrayList<>();
        for (Tuple2<Integer, LockstepChains> design : weightedDesigns) {
            generators.add(Tuple.of(design.get1(), design.get2().generator(genSize)));
        }
        RandomGenerator<RandomGenerator<ActionChain<Twin>>> anyDesign =
                Arbitraries.frequency(generators).generator(genSize);
        return random -> anyDesign.next(random).value().next(random);
    }

    @Override
    public EdgeCases<ActionChain<Twin>> edgeCases(int maxEdgeCases) {
        return EdgeCases.none();
    }
}
