package dev.pagetwin.checker.jqwik;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import dev.pagetwin.checker.model.bug.SeededBug;
import dev.pagetwin.checker.model.bug.SeededBugs;
import dev.pagetwin.checker.model.guard.Watchdog;
import dev.pagetwin.checker.model.twin.LiveRun;
import dev.pagetwin.checker.model.twin.Twin;
import dev.pagetwin.spec.op.Op;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.stream.Stream;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;
import net.jqwik.api.lifecycle.AfterProperty;
import net.jqwik.api.lifecycle.BeforeTry;
import net.jqwik.api.state.ActionChain;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * In each case the first chain fails in one way, and all that jqwik tries afterwards in another. So no seed matters.
 */
class ShrinkingHookTest {
    private static final SeededBug BUG = SeededBugs.named("free-keeps-flag");
    private static final List<String> EVENTS = new CopyOnWriteArrayList<>();

    @TempDir
    private Path temp;

    private int tries;

    /** A user's test, whose chains and body each case sets. */
    static class Properties {
        static LockstepChains chains;
        static Consumer<ActionChain<Twin>> body;

        @Property(seed = "1")
        public void property(@ForAll("chains") ActionChain<Twin> chain) {
            body.accept(chain);
        }

        @Provide
        Arbitrary<ActionChain<Twin>> chains() {
            return chains;
        }

        @BeforeTry
        void beforeTry() {
            EVENTS.add("try begins");
        }

        @AfterProperty
        void afterProperty() {
            EVENTS.add("property has ended");
        }
    }

    /** The ways in which a property runs its chain. */
    enum Wrapper {
        NONE,
        WATCHDOG,
        ASSERTION_LIBRARY;

        void run(ActionChain<Twin> chain) {
            switch (this) {
                case NONE -> chain.run();
                case WATCHDOG -> Watchdog.watch(chain::run);
                case ASSERTION_LIBRARY -> assertThatCode(chain::run).doesNotThrowAnyException();
            }
        }
    }

    /** Chains whose own steps cannot show the bug. */
    private LockstepChains chains() {
        return LockstepChains.of(BUG, BUG.preset()).only("munmap", "zap").reportingTo(temp.resolve("out"));
    }

    private static void diverge(Twin twin) {
        LiveRun run = new LiveRun(twin);
        BUG.committedCounterexample().ops().forEach(run::take);
    }

    private static void divergeOtherwise(Twin twin) {
        Op mmap = BUG.committedCounterexample().ops().get(0);
        twin.implementation().run(mmap);
        twin.step(mmap);
    }

    private static void fail(Twin twin) {
        throw new IllegalStateException("the first failure");
    }

    private static void failOtherwise(Twin twin) {
        throw new IllegalStateException("another failure");
    }

    /** The report of a property that does one thing after the third action of its first chain, and later another. */
    private String failure(Wrapper wrapper, Consumer<Twin> first, Consumer<Twin> later) {
        return failure(
                wrapper,
                chain -> chain.peek(twin -> {
                    if (tries > 1) {
                        later.accept(twin);
                    } else if (chain.transformations().size() == 3) {
                        first.accept(twin);
                    }
                }));
    }

    private String failure(Wrapper wrapper, Consumer<ActionChain<Twin>> prepare) {
        Properties.chains = chains();
        Properties.body = chain -> {
            tries++;
            prepare.accept(chain);
            wrapper.run(chain);
        };
        String failure = Jqwik.run(Properties.class, "property", temp).failure();
        assertThat(tries).as("jqwik has tried to shrink").isGreaterThan(1);
        return failure;
    }

    @ParameterizedTest
    @EnumSource
    void aDivergenceDoesNotBecomeAnother(Wrapper wrapper) {
        assertThat(failure(wrapper, ShrinkingHookTest::diverge, ShrinkingHookTest::divergeOtherwise))
                .contains("breaks "
                        + BUG.committedCounterexample().divergence().broken().get(0));
    }

    @ParameterizedTest
    @EnumSource
    void aDivergenceDoesNotBecomeAFailureOfTheUsersCode(Wrapper wrapper) {
        assertThat(failure(wrapper, ShrinkingHookTest::diverge, ShrinkingHookTest::failOtherwise))
                .contains("breaks "
                        + BUG.committedCounterexample().divergence().broken().get(0));
    }

    @ParameterizedTest
    @EnumSource
    void aFailureOfTheUsersCodeDoesNotBecomeADivergence(Wrapper wrapper) {
        assertThat(failure(wrapper, ShrinkingHookTest::fail, ShrinkingHookTest::diverge))
                .contains("the first failure");
    }

    @ParameterizedTest
    @EnumSource
    void aFailureOfTheUsersCodeDoesNotBecomeAnother(Wrapper wrapper) {
        assertThat(failure(wrapper, ShrinkingHookTest::fail, ShrinkingHookTest::failOtherwise))
                .contains("the first failure");
    }

    @Test
    void twoInvariantsWithTheSameCodeAreToldApart() {
        assertThat(failure(
                        Wrapper.NONE,
                        chain -> chain.withInvariant("later", requiring(() -> tries == 1))
                                .withInvariant(
                                        "first",
                                        requiring(() -> chain.transformations().size() < 3))))
                .startsWith("Invariant 'first' failed");
    }

    private static Consumer<Twin> requiring(BooleanSupplier condition) {
        return _ -> assertThat(condition.getAsBoolean()).isTrue();
    }

    @Test
    void nothingRunsAfterThePropertyHasEnded() {
        EVENTS.clear();
        Thread propertyThread = Thread.currentThread();
        AtomicReference<Thread> shrinker = new AtomicReference<>();
        Properties.chains = chains();
        Properties.body = chain -> {
            if (Thread.currentThread() != propertyThread && shrinker.compareAndSet(null, Thread.currentThread())) {
                // An interrupt ends jqwik's wait for the shrinking, just as its time limit does.
                propertyThread.interrupt();
                while (!isIn(propertyThread, "awaitCurrentTry") && !EVENTS.contains("property has ended")) {
                    Thread.yield();
                }
                EVENTS.add("slow try ends");
            }
            chain.withInvariant(requiring(() -> chain.transformations().size() < 3))
                    .run();
        };
        assertThat(Jqwik.run(Properties.class, "property", temp).failure()).isNotNull();
        while (isIn(shrinker.get(), "shrinkAsLongAsSampleImproves")) {
            Thread.yield();
        }
        assertThat(EVENTS).containsExactly("try begins", "try begins", "slow try ends", "property has ended");
    }

    private static boolean isIn(Thread thread, String method) {
        return Stream.of(thread.getStackTrace())
                .anyMatch(frame -> frame.getMethodName().equals(method));
    }
}
