package dev.pagetwin.checker.jqwik.memory;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.pagetwin.checker.jqwik.Jqwik;
import dev.pagetwin.checker.memory.CallShrinker;
import dev.pagetwin.checker.memory.CallTimer;
import dev.pagetwin.checker.memory.Chain;
import dev.pagetwin.checker.memory.Chains;
import dev.pagetwin.checker.memory.MemoryCall;
import dev.pagetwin.checker.memory.MemoryCall.Pointer;
import dev.pagetwin.checker.memory.MemoryJudge;
import dev.pagetwin.checker.memory.MemoryMismatch;
import dev.pagetwin.checker.memory.MemoryTally;
import dev.pagetwin.checker.model.design.hooks.FoldingHooks;
import dev.pagetwin.checker.model.design.hooks.LazyBlockHooks;
import dev.pagetwin.impl.arch.ArchHooks;
import dev.pagetwin.impl.arch.DesignHooks;
import dev.pagetwin.impl.arch.PageTableHooks;
import dev.pagetwin.impl.arch.TagStorageHooks;
import dev.pagetwin.impl.manager.Config;
import dev.pagetwin.impl.manager.Manager;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.memory.Memory;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;
import net.jqwik.api.sessions.JqwikSession;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import outside.FoldsAnyRun;
import outside.SavedBySlot.Correct;
import outside.SavedBySlot.Counting;
import outside.SavedBySlot.Forgetful;
import outside.SavedBySlot.Leaking;

/** A user's design, inside the manager. */
@Tag("slow")
class DesignInManagerTest {
    @TempDir
    private Path temp;

    private static Supplier<Memory> managerWith(Supplier<ArchHooks> design) {
        return () -> new Manager(ManagerPropertyTest.SMALL, design.get());
    }

    @Test
    void aLeakFailsAsInCheck() throws Exception {
        Jqwik.Result result = Contracts.run(managerWith(Leaking::new), 1, 20, temp);

        assertThat(result.message()).startsWith("memory leaks.");
        Consumer<Memory> pasted = Contracts.compile(result.message(), temp);
        assertThatThrownBy(() -> pasted.accept(managerWith(Leaking::new).get())).hasMessage("expected 0, found 1");
        pasted.accept(managerWith(Correct::new).get());
    }

    @Test
    void aFieldThatCannotBeJudgedIsNamed() {
        assertThat(Contracts.run(managerWith(Counting::new), 1, 20, temp).printed())
                .contains("PASS", "leaks in the design's field frees");
        assertThat(Contracts.run(managerWith(Correct::new), 1, 20, temp).printed())
                .contains("PASS", "checked for leaks")
                .doesNotContain("leaks in the design");
    }

    @Test
    void aCorrectContpteDesignPassesAndHearsWhatWasNotTested() {
        Config config = ManagerPropertyTest.SMALL.withLargeFolios(3, 4);

        assertThat(Contracts.run(() -> new Manager(config, new FoldsAnyRun.Aligned()), 1, 40, temp)
                        .printed())
                .contains("PASS", "contpte blocks", "the design's flushes");
    }

    @Test
    void theChainsCallEachHookForPageTablesAndTagStorage() {
        Set<String> called = new TreeSet<>();
        Config config = ManagerPropertyTest.SMALL.withLargeFolios(2, 4).withLentTagStorage(4, 1);
        for (Chain chain : Chains.draw(/* count= */ 48, /* seed= */ 1)) {
            assertThat(failureOf(() -> new Manager(config, bothDesigns(called)), chain))
                    .isNull();
        }
        Manager manager = new Manager(config, bothDesigns(called));
        manager.mmap(0, 0, 1, Prot.RW, /* tagged= */ false);
        manager.pin(0, 0, /* longTerm= */ false);

        assertThat(called)
                .containsAll(Stream.of(PageTableHooks.class, TagStorageHooks.class)
                        .flatMap(hooks -> Stream.of(hooks.getDeclaredMethods()))
                        .map(Method::getName)
                        .toList());
    }

    private static DesignHooks bothDesigns(Set<String> called) {
        DesignHooks tables = new FoldingHooks();
        DesignHooks storage = new LazyBlockHooks();
        Class<?>[] kinds = {PageTableHooks.class, TagStorageHooks.class};
        return (DesignHooks) Proxy.newProxyInstance(kinds[0].getClassLoader(), kinds, (_, hook, arguments) -> {
            called.add(hook.getName());
            return hook.invoke(hook.getDeclaringClass() == PageTableHooks.class ? tables : storage, arguments);
        });
    }

    @Test
    void onePageOutReplacesTheStoresThatFillRam() {
        CallShrinker.Replay replay = chain -> failureOf(managerWith(Forgetful::new), chain);
        List<MemoryCall> calls = new ArrayList<>();
        calls.add(new MemoryCall.Mmap(new MemoryCall.Range(0, 0, 40), Prot.RW, /* tagged= */ true));
        calls.add(new MemoryCall.Stg(new Pointer(0, 0, 0, 7, 0)));
        for (int page = 1; page < 40; page++) {
            calls.add(new MemoryCall.Store(new Pointer(0, page, 0), 1));
        }
        calls.add(new MemoryCall.Ldg(new Pointer(0, 0, 0)));
        MemoryMismatch underPressure = replay.failureOf(_ -> calls);

        JqwikSession.run(() -> assertThat(
                        CallShrinker.shrink(underPressure, replay, _ -> {}).calls())
                .map(MemoryCall::name)
                .containsExactly("mmap", "stg", "pageOut", "ldg"));
    }

    private static MemoryMismatch failureOf(Supplier<Memory> boot, Chain chain) {
        try {
            MemoryJudge.run(boot, chain, new MemoryTally(), new CallTimer());
            return null;
        } catch (MemoryMismatch mismatch) {
            return mismatch;
        }
    }
}
