package dev.pagetwin.checker.bench.mutation;

import dev.pagetwin.checker.jqwik.memory.MemoryContract;
import dev.pagetwin.checker.jqwik.memory.SideBySide;
import dev.pagetwin.checker.model.random.generate.RandomNumbers;
import dev.pagetwin.impl.manager.Config;
import dev.pagetwin.impl.manager.Manager;
import java.util.List;
import java.util.stream.IntStream;
import net.jqwik.api.RandomGenerator;
import net.jqwik.api.state.ActionChain;
import org.checkerframework.checker.nullness.qual.Nullable;

/** The manager, judged by the chains of {@link MemoryContract} alone. */
final class ManagerTarget implements MutationTarget {
    private static final int CHAINS_OF_MACHINE = 60;

    @Override
    public String packageName() {
        return Manager.class.getPackageName();
    }

    @Override
    public boolean crashCountsAsKill() {
        return true;
    }

    @Override
    public List<Group> groups() {
        Config small = Config.ofFrames(16).withProcesses(4, 64).withSwap(128);
        Config withAll = small.withLargeFolios(2, 4).withLentTagStorage(4, 1).withCma(8);
        return List.of(
                group("small pages", small),
                group("folios of two blocks", small.withLargeFolios(3, 4)),
                group("storage blocks of two frames", small.withLentTagStorage(2, 2)),
                group("all together", withAll),
                group("little swap", withAll.withSwap(8)),
                group("no swap", withAll.withSwap(0)));
    }

    private static Group group(String name, Config config) {
        MemoryContract contract = () -> new Manager(config);
        RandomGenerator<ActionChain<SideBySide>> chains =
                contract.memoryChains().generator(CHAINS_OF_MACHINE);
        return new Group(
                name,
                IntStream.range(0, CHAINS_OF_MACHINE)
                        .<Test>mapToObj(seed -> () -> findFailure(chains, seed))
                        .toList());
    }

    private static @Nullable String findFailure(RandomGenerator<ActionChain<SideBySide>> chains, int seed) {
        ActionChain<SideBySide> chain = chains.next(RandomNumbers.of(seed)).value();
        try {
            chain.run().finish();
            return null;
        } catch (AssertionError _) {
            return "action " + chain.transformations().size();
        }
    }
}
