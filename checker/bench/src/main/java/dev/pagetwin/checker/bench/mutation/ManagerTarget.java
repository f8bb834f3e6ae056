package dev.pagetwin.checker.bench.mutation;

import dev.pagetwin.checker.common.result.Output;
import dev.pagetwin.checker.memory.CallTimer;
import dev.pagetwin.checker.memory.MemoryMismatch;
import dev.pagetwin.checker.model.manager.ManagerChain;
import dev.pagetwin.checker.model.manager.ManagerMachine;
import dev.pagetwin.checker.model.random.suite.SuitePart;
import dev.pagetwin.impl.manager.Manager;
import java.util.List;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

/** The manager, judged by the chains of {@code Memory} that {@code check} runs on it. */
final class ManagerTarget implements MutationTarget {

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
        List<ManagerChain> chains = ManagerChain.draw(SuitePart.SEED);
        return Stream.of(ManagerMachine.values())
                .map(machine -> new Group(
                        Output.lowerCaseName(machine).replace('_', ' '),
                        chains.stream()
                                .filter(chain -> chain.machine() == machine)
                                .<Test>map(chain -> () -> findFailure(chain))
                                .toList()))
                .toList();
    }

    private static @Nullable String findFailure(ManagerChain chain) {
        return chain.findFailure(new CallTimer()) instanceof MemoryMismatch failure
                ? "call " + failure.calls().size()
                : null;
    }
}
