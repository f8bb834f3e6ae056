package dev.pagetwin.checker.bench.mutation;

import dev.pagetwin.checker.memory.CallTimer;
import dev.pagetwin.checker.memory.Chain;
import dev.pagetwin.checker.memory.Chains;
import dev.pagetwin.checker.memory.MemoryJudge;
import dev.pagetwin.checker.memory.MemoryMismatch;
import dev.pagetwin.checker.memory.MemoryTally;
import dev.pagetwin.checker.model.random.generate.RandomNumbers;
import dev.pagetwin.impl.manager.Config;
import dev.pagetwin.impl.manager.Manager;
import java.util.ArrayList;
import java.util.List;
import net.jqwik.api.RandomGenerator;
import net.jqwik.api.sessions.JqwikSession;
import org.checkerframework.checker.nullness.qual.Nullable;

/** The manager, judged by the chains of {@code MemoryContract} alone. */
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
        List<Chain> chains = new ArrayList<>();
        JqwikSession.run(() -> {
            RandomGenerator<Chain> generator = Chains.all().generator(CHAINS_OF_MACHINE);
            for (int seed = 0; seed < CHAINS_OF_MACHINE; seed++) {
                chains.add(generator.next(RandomNumbers.of(seed)).value());
            }
        });
        return new Group(
                name,
                chains.stream()
                        .<Test>map(chain -> () -> findFailure(config, chain))
                        .toList());
    }

    private static @Nullable String findFailure(Config config, Chain chain) {
        try {
            MemoryJudge.run(() -> new Manager(config), chain, new MemoryTally(), new CallTimer());
            return null;
        } catch (MemoryMismatch mismatch) {
            return "call " + mismatch.calls().size();
        }
    }
}
