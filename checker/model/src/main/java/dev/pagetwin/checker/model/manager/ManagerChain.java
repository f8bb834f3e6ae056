package dev.pagetwin.checker.model.manager;

import dev.pagetwin.checker.memory.CallTimer;
import dev.pagetwin.checker.memory.Chain;
import dev.pagetwin.checker.memory.Chains;
import dev.pagetwin.checker.memory.Devices;
import dev.pagetwin.checker.memory.MemoryCall;
import dev.pagetwin.checker.memory.MemoryCall.Exit;
import dev.pagetwin.checker.memory.MemoryCall.Fork;
import dev.pagetwin.checker.memory.MemoryCall.Load;
import dev.pagetwin.checker.memory.MemoryCall.Mmap;
import dev.pagetwin.checker.memory.MemoryCall.Mremap;
import dev.pagetwin.checker.memory.MemoryCall.Munmap;
import dev.pagetwin.checker.memory.MemoryCall.PageOut;
import dev.pagetwin.checker.memory.MemoryCall.Pointer;
import dev.pagetwin.checker.memory.MemoryCall.Range;
import dev.pagetwin.checker.memory.MemoryCall.Store;
import dev.pagetwin.checker.memory.MemoryJudge;
import dev.pagetwin.checker.memory.MemoryMismatch;
import dev.pagetwin.checker.memory.MemoryTally;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.memory.ExtendedMemory.MapFlag;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.stream.IntStream;
import org.checkerframework.checker.nullness.qual.Nullable;

/** One test of the manager. */
public record ManagerChain(ManagerMachine machine, Chain chain) {
    /** One or two of each of the generator's 16 kinds of chain for each machine. */
    private static final int COUNT = 24 * ManagerMachine.values().length;

    /** The tests of a default {@code check}. Devices void the manager's limits, so every third chain has none. */
    public static List<ManagerChain> draw(long seed) {
        ManagerMachine[] machines = ManagerMachine.values();
        List<Chain> chains = new ArrayList<>(Chains.draw(COUNT, seed));
        Random random = new Random(seed);
        for (int i = 0; i < 2 * machines.length; i++) {
            chains.add(i * 8, movesOfSharedPages(random));
        }
        return IntStream.range(0, chains.size())
                .mapToObj(i -> new ManagerChain(
                        machines[i % machines.length],
                        i % 3 == 0 ? chains.get(i) : Devices.addTo(chains.get(i), seed * COUNT + i)))
                .toList();
    }

    /** The reverse map lists a shared frame's further addresses. Other chains seldom add to that list twice. */
    private static Chain movesOfSharedPages(Random random) {
        int[] pageOf = new int[3];
        List<MemoryCall> calls = new ArrayList<>(List.of(
                new Mmap(new Range(0, 0, 1), Prot.RW, /* tagged= */ random.nextBoolean()),
                new Store(new Pointer(0, 0, 0), /* value= */ 1),
                new Fork(0, 1),
                new Fork(0, 2)));
        for (int move = 1; move <= 12; move++) {
            int pid = random.nextInt(pageOf.length);
            int to = random.nextInt(5);
            calls.add(new Mremap(new Range(pid, pageOf[pid], 1), to, /* newPages= */ 1));
            pageOf[pid] = to;
            if (move % 4 == 0) {
                calls.add(new PageOut(new Range(pid, to, 1)));
                IntStream.range(0, pageOf.length)
                        .forEach(reader -> calls.add(new Load(new Pointer(reader, pageOf[reader], 0))));
            }
        }
        calls.addAll(moveOfAScatteredMapping());
        return _ -> calls;
    }

    /** Where swap is small, this fills the file behind all shared mappings. The last one then lies in several gaps. */
    private static List<MemoryCall> moveOfAScatteredMapping() {
        List<MemoryCall> calls = new ArrayList<>(List.of(new Exit(1), new Exit(2)));
        IntStream.range(0, 40).forEach(page -> calls.add(sharedMapping(new Range(0, page, 1))));
        IntStream.of(1, 3, 4, 6).forEach(page -> calls.add(new Munmap(new Range(0, page, 1))));
        Range scattered = new Range(0, 44, 4);
        int to = 52;
        calls.add(sharedMapping(scattered));
        IntStream.range(0, scattered.pages())
                .forEach(i -> calls.add(new Store(new Pointer(0, scattered.page() + i, 0), /* value= */ 1 + i)));
        calls.add(new Mremap(scattered, to, scattered.pages()));
        IntStream.range(0, scattered.pages()).forEach(i -> calls.add(new Load(new Pointer(0, to + i, 0))));
        return calls;
    }

    private static Mmap sharedMapping(Range range) {
        return new Mmap(range, Prot.RW, /* tagged= */ false, Set.of(MapFlag.SHARED));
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
