package dev.pagetwin.checker.linux.guest.vm;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.Program;
import dev.pagetwin.checker.litmus.syscall.Step;
import dev.pagetwin.checker.litmus.syscall.SyscallOracle;
import dev.pagetwin.checker.litmus.syscall.Violation;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import net.jqwik.api.AfterFailureMode;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.PropertyDefaults;
import net.jqwik.api.Provide;
import net.jqwik.api.ShrinkingMode;
import net.jqwik.api.Tag;
import net.jqwik.api.lifecycle.AddLifecycleHook;
import net.jqwik.api.lifecycle.AfterProperty;
import net.jqwik.api.lifecycle.AroundPropertyHook;
import net.jqwik.api.lifecycle.PropertyExecutionResult;
import net.jqwik.api.lifecycle.PropertyExecutor;
import net.jqwik.api.lifecycle.PropertyLifecycleContext;
import net.jqwik.api.state.Action;
import net.jqwik.api.state.ActionChain;
import net.jqwik.api.state.Transformer;

/**
 * {@code ImplementationTest} one level up. jqwik generates chains of system calls, a {@link Vm} makes them one at a
 * time, and the specification judges each answer. Neither pagetwin's generator nor its shrinker takes part.
 */
@PropertyDefaults(tries = 100, shrinking = ShrinkingMode.FULL, afterFailure = AfterFailureMode.RANDOM_SEED)
class StatefulSyscallTest {
    private static final int MAX_STEPS = 40;
    private static final Call SETUP = Call.parse("setup pages=2");

    /** Each can be made by two processes, on two pages. */
    private static final List<String> CALLS = List.of(
            "mmap mte=yes",
            "store data=1",
            "store data=2",
            "stg tag=3",
            "read",
            "mprotect prot=ro mte=yes",
            "madvise.dontneed",
            "madvise.pageout",
            "fork child=B");

    private Vm vm;

    @Property(seed = "1")
    void fakeKernelMatchesSpecification(@ForAll("correct") ActionChain<Lockstep> chain) {
        chain.run();
    }

    @Property(seed = "1", tries = 1000)
    @AddLifecycleHook(ShrinksToFourCalls.class)
    void findsDataLostAfterPageout(@ForAll("losesData") ActionChain<Lockstep> chain) {
        chain.run();
    }

    @Property(seed = "1", tries = 30)
    @Tag("qemu")
    void stockKernelMatchesSpecification(@ForAll("stock") ActionChain<Lockstep> chain) {
        chain.run();
    }

    @Provide
    Arbitrary<ActionChain<Lockstep>> correct() {
        return chains(FakeKernel.CORRECT);
    }

    @Provide
    Arbitrary<ActionChain<Lockstep>> losesData() {
        return chains(FakeKernel.parse("lost-data on madvise.pageout, read"));
    }

    @Provide
    Arbitrary<ActionChain<Lockstep>> stock() {
        return chains(SnapshotTest.stock());
    }

    @AfterProperty
    void closeVm() {
        if (vm != null) {
            vm.close();
        }
    }

    private Arbitrary<ActionChain<Lockstep>> chains(Vm.Image kernel) {
        vm = kernel.boot(SETUP);
        List<Transformer<Lockstep>> steps = CALLS.stream()
                .map(Call::parse)
                .flatMap(call -> Stream.of(call, call.with(Arg.MM, "B")))
                .flatMap(call -> Stream.of(call, call.with(Arg.VA, 1)))
                .distinct()
                .map(call -> Transformer.<Lockstep>mutate(call.toString(), lockstep -> lockstep.make(call)))
                .toList();
        Action.Independent<Lockstep> anyCall = () -> Arbitraries.of(steps).dontShrink();
        return ActionChain.startWith(() -> new Lockstep(vm)).withAction(anyCall).withMaxTransformations(MAX_STEPS);
    }

    /** A kernel with a paused program, and the specification after the same calls. */
    private static final class Lockstep {
        private final Vm vm;
        private final List<Call> calls = new ArrayList<>();
        private SyscallOracle oracle = SyscallOracle.initial(SETUP);

        Lockstep(Vm vm) {
            this.vm = vm;
            vm.reset();
        }

        /** Leaves out a call that is not defined here, so that jqwik is free to remove any step. */
        void make(Call call) {
            Step step = new Step(call);
            if (step.predictVmas(oracle.memory()) == null) {
                return;
            }
            calls.add(call);
            Trace trace = vm.runTo(new Program(SETUP, calls), calls.size(), /* profile= */ false);
            assertThat(trace.end()).as(trace.console()).isEqualTo(Trace.End.PAUSED);
            try {
                oracle = oracle.after(
                        step, List.of(trace.completion(calls.size()).seen()));
            } catch (Violation violation) {
                throw new AssertionError(violation.getMessage(), violation);
            }
        }
    }

    /** The property must fail, and jqwik must shrink the failure. */
    static class ShrinksToFourCalls implements AroundPropertyHook {
        @Override
        public PropertyExecutionResult aroundProperty(PropertyLifecycleContext context, PropertyExecutor property) {
            PropertyExecutionResult result = property.execute();
            assertThat(result.shrunkSample()).as("shrunk sample of %s", result).isPresent();
            ActionChain<?> shrunk = (ActionChain<?>)
                    result.shrunkSample().orElseThrow().parameters().get(0);
            assertThat(shrunk.transformations())
                    .map(call -> call.split(" ")[0])
                    .containsExactlyInAnyOrder("mmap", "store", "madvise.pageout", "read");
            assertThat(result.throwable().orElseThrow()).hasMessageContaining("read data 0");
            return result.mapToSuccessful();
        }
    }
}
