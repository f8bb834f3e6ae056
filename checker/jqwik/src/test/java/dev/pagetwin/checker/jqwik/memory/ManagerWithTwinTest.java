package dev.pagetwin.checker.jqwik.memory;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import dev.pagetwin.checker.model.bug.SeededBugs;
import dev.pagetwin.checker.model.cex.CexException;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.cex.Counterexamples;
import dev.pagetwin.checker.model.cex.Minimal;
import dev.pagetwin.checker.model.cex.TargetReplay;
import dev.pagetwin.checker.model.design.Reference;
import dev.pagetwin.checker.model.design.hooks.FoldingHooks;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.TwinSteps;
import dev.pagetwin.checker.model.twin.TwinSteps.Diverged;
import dev.pagetwin.impl.Thresholds;
import dev.pagetwin.impl.arch.DesignHooks;
import dev.pagetwin.impl.arch.mte.MteSlab;
import dev.pagetwin.impl.manager.AllocationPolicy;
import dev.pagetwin.impl.manager.Config;
import dev.pagetwin.impl.manager.Manager;
import dev.pagetwin.impl.path.shared.Paths;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.memory.ExtendedMemory;
import dev.pagetwin.spec.memory.Memory;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.util.List;
import net.jqwik.api.Example;
import net.jqwik.api.Group;
import net.jqwik.api.PropertyDefaults;

/** The specification of the steps also judges each step that the manager takes. */
@PropertyDefaults(tries = 4)
class ManagerWithTwinTest {
    private static final Config TINY = Config.ofFrames(8).withProcesses(3, 32).withSwap(32);

    private static Memory withTwin(Config config, DesignHooks design) {
        Memory manager = new Manager(
                config, design, AllocationPolicy.STORAGE_FIRST, Paths.REFERENCE, TwinSteps::new, Thresholds.TINIEST);
        return (Memory) Proxy.newProxyInstance(
                Memory.class.getClassLoader(), new Class<?>[] {ExtendedMemory.class}, (_, method, arguments) -> {
                    try {
                        return method.invoke(manager, arguments);
                    } catch (InvocationTargetException e) {
                        throw e.getCause() instanceof Diverged diverged
                                ? new AssertionError(
                                        "save this as a file, for pagetwin shrink:\n" + print(diverged), diverged)
                                : e.getCause();
                    }
                });
    }

    private static String print(Diverged diverged) {
        Minimal unshrunk = new Minimal(diverged.run().ops().size(), /* from= */ null, Minimal.Claim.UNFINISHED);
        return Counterexamples.print(Counterexample.ofFailingRun(
                        "manager",
                        "mte-slab",
                        "manager",
                        diverged.bounds(),
                        Compare.STATE,
                        diverged.run(),
                        unshrunk,
                        "the manager")
                .withDescription(List.of("The steps of the manager."), /* newWhy= */ ""));
    }

    @Example
    void aDivergenceIsAnOrdinaryCounterexample() throws CexException {
        Reference bug = (Reference) SeededBugs.named("unuse-forgets-restore").design();
        Memory memory = new Manager(
                TINY, new MteSlab(), AllocationPolicy.STORAGE_FIRST, bug.paths(), TwinSteps::new, Thresholds.TINIEST);
        memory.mmap(0, 0, 1, Prot.RW, /* tagged= */ true);
        memory.stg(0, Memory.pointer(0, 0, 7));
        memory.pageOut(0, 0, 1);
        Diverged diverged = catchThrowableOfType(Diverged.class, memory::swapoff);

        Counterexample cex = Counterexamples.parse("manager.cex", print(diverged));

        assertThat(TargetReplay.of(cex, bug, Compare.STATE).divergence().broken())
                .contains("ProgramReadsItsTags");
        assertThat(TargetReplay.of(cex, Reference.MTE, Compare.STATE).divergence())
                .isNull();
    }

    /** No chain of {@code Memory} has a pin. */
    @Example
    void aForkCopiesAPinnedFolioOrGivesUp() {
        Config config = TINY.withLargeFolios(2, 4).withSwap(0);
        Manager manager = new Manager(
                config,
                new MteSlab(),
                AllocationPolicy.STORAGE_FIRST,
                Paths.REFERENCE,
                TwinSteps::new,
                Thresholds.TINY);
        long pointer = Memory.pointer(/* page= */ 2, /* offset= */ 0, /* tag= */ 7);
        manager.mmap(0, 0, 4, Prot.RW, /* tagged= */ true);
        manager.stg(0, pointer);
        manager.pin(0, 1, /* longTerm= */ false);

        manager.fork(0, 1);

        assertThat(manager.ldg(1, pointer)).isEqualTo(7);
        assertThatThrownBy(() -> manager.fork(0, 2)).hasMessageStartingWith("NO_MEMORY");
        manager.exit(1);
        manager.fork(0, 2);
    }

    @Group
    class SmallPages implements MemoryContract {
        @Override
        public Memory boot() {
            return withTwin(TINY, new MteSlab());
        }
    }

    @Group
    class AllTogether implements MemoryContract {
        @Override
        public Memory boot() {
            return withTwin(TINY.withLargeFolios(2, 4).withLentTagStorage(4, 1), new MteSlab());
        }
    }

    /** With page table hooks, a system call takes single steps and batches. */
    @Group
    class ContpteDesign implements MemoryContract {
        @Override
        public Memory boot() {
            return withTwin(TINY.withLargeFolios(2, 2), new FoldingHooks());
        }
    }
}
