package dev.pagetwin.checker.jqwik.memory;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.jqwik.Jqwik;
import dev.pagetwin.spec.memory.Memory;
import dev.pagetwin.spec.memory.Memory.Limits;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import net.jqwik.api.Example;
import net.jqwik.api.lifecycle.AfterTry;
import net.jqwik.api.lifecycle.BeforeProperty;
import net.jqwik.api.lifecycle.BeforeTry;
import net.jqwik.api.lifecycle.Lifespan;
import net.jqwik.api.lifecycle.Store;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.junit.platform.engine.FilterResult;
import org.junit.platform.engine.discovery.DiscoverySelectors;
import org.junit.platform.engine.support.descriptor.MethodSource;
import org.junit.platform.launcher.PostDiscoveryFilter;
import org.junit.platform.launcher.TestIdentifier;
import org.junit.platform.launcher.TestPlan;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;

/** The property among jqwik's fixtures, threads and filters. */
class MemoryLifecycleTest {
    private static final Limits SMALL = new Limits(3, 64, 8, 8);

    @TempDir
    private Path temp;

    static class WithFixtures implements MemoryContract {
        private boolean isRunning;

        @BeforeTry
        void start() {
            Store<Integer> starts = Store.getOrCreate("starts", Lifespan.TRY, () -> 0);
            starts.update(count -> count + 1);
            isRunning = starts.get() == 1;
        }

        @AfterTry
        void stop() {
            isRunning = false;
        }

        @Override
        public Memory boot() {
            assertThat(isRunning).as("the emulator runs").isTrue();
            return new Forwarding(SMALL) {
                @Override
                public void dontNeed(int pid, int page, int pages) {
                    pageOut(pid, page, pages);
                }
            };
        }
    }

    @Test
    void fixturesSurroundEachRunOfTheShrinker() {
        assertThat(Contracts.statementsOf(Contracts.run(WithFixtures.class, 1, 100, temp)))
                .hasSize(4)
                .contains("memory.dontNeed(0, 0, 1);");
    }

    static class ConfinedInConstructor implements MemoryContract {
        MemorySegment ram = Arena.ofConfined().allocate(1);

        @Override
        public Memory boot() {
            return new Forwarding(SMALL) {
                @Override
                public void swapoff() {
                    ram.fill((byte) 0);
                    super.swapoff();
                }
            };
        }

        @Example
        void ownExample() {
            assertThat(ram.byteSize()).isOne();
        }
    }

    static class ConfinedBeforeProperty extends ConfinedInConstructor {
        @BeforeProperty
        void allocate() {
            ram = Arena.ofConfined().allocate(1);
        }
    }

    @ParameterizedTest
    @ValueSource(classes = {ConfinedBeforeProperty.class, ConfinedInConstructor.class})
    void memoryThatIsConfinedToAThreadWorks(Class<?> test) {
        Jqwik.Result result = Contracts.run(test, 1, 5, temp);
        assertThat(result.failure()).isNull();
        assertThat(result.printed()).contains("PASS: 5 chains").doesNotContain("did not pass");
    }

    @Test
    @Tag("slow")
    void theLimitIsForOneCall() {
        AtomicInteger slowCalls = new AtomicInteger();
        Jqwik.Result result = Contracts.run(
                () -> new Forwarding(SMALL) {
                    @Override
                    public byte load(int pid, long pointer) {
                        if (slowCalls.incrementAndGet() <= 30) {
                            LockSupport.parkNanos(Duration.ofMillis(100).toNanos());
                        }
                        return super.load(pid, pointer);
                    }
                },
                1,
                1,
                Duration.ofSeconds(2),
                temp);
        assertThat(result.failure()).isNull();
        assertThat(slowCalls).hasValueGreaterThan(30);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @Tag("slow")
    void aHangFailsWithItsStackAndAnInterruptedInstanceIsClosed(boolean isInterruptible) {
        CompletableFuture<Object> release = new CompletableFuture<>();
        List<Thread> users = new ArrayList<>();
        Jqwik.Result result = Contracts.run(
                () -> new Forwarding(SMALL) {
                    @Override
                    public void swapoff() {
                        users.add(Thread.currentThread());
                        while (isInterruptible && !Thread.interrupted()) {
                            LockSupport.park();
                        }
                        if (!isInterruptible) {
                            release.join();
                        }
                    }

                    @Override
                    public void close() {
                        users.add(Thread.currentThread());
                    }
                },
                1,
                20,
                Duration.ofSeconds(2),
                temp);

        assertThat(result.message()).startsWith("a call does not return.");
        assertThat(Contracts.statementsOf(result)).hasSizeLessThanOrEqualTo(20);
        assertThat(Contracts.statementsOf(result).getLast()).contains("memory.swapoff(", "no answer within 2000 ms");
        assertThat(result.error().getCause().getStackTrace())
                .anyMatch(frame -> frame.getMethodName().equals("swapoff"));
        assertThat(users).hasSize(isInterruptible ? 2 : 1).containsOnly(users.getFirst());
        release.complete(this);
    }

    /** Surefire's filter for {@code -Dtest=Class#method} compares these two names. */
    @ParameterizedTest
    @ValueSource(strings = {"followsTheSpecification", "ownExample"})
    void aFilterFindsAnInheritedTestUnderTheUsersClass(String method) {
        PostDiscoveryFilter filter =
                node -> FilterResult.includedIf(!(node.getSource().orElse(null) instanceof MethodSource source)
                        || source.getClassName().equals(ConfinedInConstructor.class.getName())
                                && source.getMethodName().equals(method));
        TestPlan plan = LauncherFactory.create()
                .discover(LauncherDiscoveryRequestBuilder.request()
                        .selectors(DiscoverySelectors.selectClass(ConfinedInConstructor.class))
                        .filters(filter)
                        .configurationParameter(
                                "jqwik.database", temp.resolve("database").toString())
                        .build());

        assertThat(plan.getRoots().stream().flatMap(root -> plan.getDescendants(root).stream()))
                .map(TestIdentifier::getDisplayName)
                .containsExactlyInAnyOrder("MemoryLifecycleTest.ConfinedInConstructor", method);
    }
}
