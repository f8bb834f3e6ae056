package dev.pagetwin.checker.bench.mutation;

import dev.pagetwin.checker.jqwik.ImplementationChains;
import dev.pagetwin.checker.model.random.generate.RandomNumbers;
import dev.pagetwin.checker.model.twin.Twin;
import java.util.ArrayList;
import java.util.List;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.RandomGenerator;
import net.jqwik.api.state.ActionChain;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Mutates the implementation, and tests it with the jqwik chains of {@code ImplementationTest}. */
final class ChainsTarget extends ImplTarget {
    /** How many chains jqwik tries for a property by default. */
    private static final int DEFAULT_TRIES = 1_000;

    @Override
    public List<Group> groups() {
        return List.of(
                group("the reference's chains", ImplementationChains.ofReference(), DEFAULT_TRIES),
                group(
                        "the other designs' chains",
                        ImplementationChains.ofOtherDesigns(),
                        ImplementationChains.TRIES_OF_OTHER_DESIGNS),
                group(
                        "the chains in rare states",
                        ImplementationChains.inRareStates(),
                        ImplementationChains.TRIES_IN_RARE_STATES));
    }

    private static Group group(String name, Arbitrary<ActionChain<Twin>> chains, int testCount) {
        RandomGenerator<ActionChain<Twin>> generator = chains.generator(testCount);
        List<Test> tests = new ArrayList<>();
        for (int i = 0; i < testCount; i++) {
            int seed = i;
            tests.add(() -> findFailure(generator, seed));
        }
        return new Group(name, tests);
    }

    private static @Nullable String findFailure(RandomGenerator<ActionChain<Twin>> generator, int seed) {
        ActionChain<Twin> chain = generator.next(RandomNumbers.of(seed)).value();
        try {
            chain.run();
            return null;
        } catch (AssertionError _) {
            return "action " + chain.transformations().size();
        }
    }
}
