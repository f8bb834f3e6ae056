package dev.pagetwin.checker.model.manager;

import dev.pagetwin.checker.memory.CallTimer;
import dev.pagetwin.checker.memory.Chain;
import dev.pagetwin.checker.memory.Chains;
import dev.pagetwin.checker.memory.Devices;
import dev.pagetwin.checker.memory.MemoryJudge;
import dev.pagetwin.checker.memory.MemoryMismatch;
import dev.pagetwin.checker.memory.MemoryTally;
import java.util.List;
import java.util.stream.IntStream;
import org.checkerframework.checker.nullness.qual.Nullable;

/** One test of the manager. */
public record ManagerChain(ManagerMachine machine, Chain chain) {
    /** Each kind of chain on each machine twice: the numbers of kinds and of machines have no common factor. */
    private static final int COUNT = 2 * 16 * ManagerMachine.values().length;

    /** The tests of a default {@code check}. Devices void the manager's limits, so every third chain has none. */
    public static List<ManagerChain> draw(long seed) {
        List<Chain> chains = Chains.draw(COUNT, seed);
        ManagerMachine[] machines = ManagerMachine.values();
        return IntStream.range(0, COUNT)
                .mapToObj(i -> new ManagerChain(
                        machines[i % machines.length],
                        i % 3 == 0 ? chains.get(i) : Devices.addTo(chains.get(i), seed * COUNT + i)))
                .toList();
    }

    public @Nullable MemoryMismatch findFailure(CallTimer timer) {
        try {
            MemoryJudge.run(machine::boot, chain, new MemoryTally(), timer);
            return null;
        } catch (MemoryMismatch failure) {
            return failure;
        }
    }
}
