package dev.pagetwin.checker.jqwik.memory;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.pagetwin.checker.jqwik.Jqwik;
import dev.pagetwin.spec.memory.ExtendedMemory;
import dev.pagetwin.spec.memory.ExtendedMemory.ForkAdvice;
import dev.pagetwin.spec.memory.ExtendedMemory.MapFlag;
import dev.pagetwin.spec.memory.Memory;
import dev.pagetwin.spec.memory.Memory.Limits;
import dev.pagetwin.spec.memory.MemorySpecification;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A class gets the further calls by implementing their interface. */
@Tag("slow")
class ExtendedMemoryContractTest {
    private static final Limits LIMITS = new Limits(3, 64, 8, 8);

    @TempDir
    private Path temp;

    @ParameterizedTest
    @ValueSource(strings = {"SHARED", "NOREPLACE", "DONTFORK", "DOFORK", "WIPEONFORK", "KEEPONFORK", "mremapMayMove"})
    void oneThatIsIgnoredIsShrunkToJava(String ignored) throws Exception {
        Supplier<Memory> boot = () -> Intercepted.wrap(ExtendedMemory.class, LIMITS, call -> ignoring(ignored, call));

        Jqwik.Result result = Contracts.run(boot, 1, 1000, temp);

        assertThat(Contracts.statementsOf(result)).hasSizeLessThan(8).anyMatch(line -> line.contains(ignored));
        Consumer<Memory> pasted = Contracts.compile(result.message(), temp);
        assertThatThrownBy(() -> pasted.accept(boot.get())).isInstanceOfAny(AssertionError.class, Memory.Refused.class);
        pasted.accept(new MemorySpecification(LIMITS));
    }

    @ParameterizedTest
    @ValueSource(strings = {"mremap", "mremapMayMove", "mprotect", "dontNeed", "fork"})
    void adviceThatACallLosesIsFoundWithinEightRounds(String loser) {
        for (ForkAdvice undo : List.of(ForkAdvice.DOFORK, ForkAdvice.KEEPONFORK)) {
            Supplier<Memory> boot = () -> Intercepted.wrap(ExtendedMemory.class, LIMITS, call -> {
                Object result = call.proceed();
                if (call.is(loser)) {
                    int pid = call.number(call.is("fork") ? 1 : 0);
                    List.copyOf(call.specification().pagesOf(pid).keySet())
                            .forEach(page -> call.specification().advise(pid, page, 1, undo));
                }
                return result;
            });
            // A child has no page to lose DONTFORK.
            if (!loser.equals("fork") || undo == ForkAdvice.KEEPONFORK) {
                assertThat(Contracts.run(boot, 1, 128, temp).message()).contains("advise", loser);
            }
        }
    }

    private static Object ignoring(String ignored, Intercepted call) {
        Object[] arguments = call.arguments();
        if (call.is("mmap") && arguments.length == 6) {
            arguments[5] = Set.copyOf(((Set<?>) arguments[5])
                    .stream()
                            .filter(flag -> !((MapFlag) flag).name().equals(ignored))
                            .toList());
        }
        if (call.is("advise") && ((ForkAdvice) arguments[3]).name().equals(ignored)) {
            call.makeOn(call.specification().copy());
            return null;
        }
        Object result = call.proceed();
        return call.is(ignored) ? (Object) false : result;
    }
}
