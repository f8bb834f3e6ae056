package dev.pagetwin.checker.jqwik;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.model.twin.Twin;
import dev.pagetwin.impl.arch.Always;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Consumer;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Group;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;
import net.jqwik.api.state.Action;
import net.jqwik.api.state.ActionChain;
import net.jqwik.api.state.Transformer;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Disabled;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** What a user adds to a test class is run, or the build fails. */
class UnrunHookTest {
    private static final LockstepChains CHAINS = LockstepChains.of("mte", "tiny-swap");
    private static final Transformer<Twin> LOOK = Transformer.mutate("look", Twin::machine);

    @TempDir
    private Path temp;

    /** A correct test class, whose chains and body a case can set. */
    static class Sound {
        static LockstepChains chains;
        static Consumer<ActionChain<Twin>> body;

        @Property(tries = 5, seed = "1")
        void agrees(@ForAll("chains") ActionChain<Twin> chain) {
            body.accept(chain);
        }

        @Provide
        Arbitrary<ActionChain<Twin>> chains() {
            return chains;
        }
    }

    @Timeout(1)
    static class Mistaken extends Sound {
        @Override
        void agrees(ActionChain<Twin> chain) {}

        @Property
        @Timeout(1)
        void timed(@ForAll("chains") ActionChain<Twin> chain) {}

        @Example
        @Tag("fast")
        void tagged() {}

        @Example
        @Disabled
        void disabled() {}

        @Example
        private void hidden() {}

        @Example
        static void shared() {}

        void forgotten(@ForAll("chains") ActionChain<Twin> chain) {}

        @BeforeEach
        void prepare() {}

        LockstepChains dropped() {
            chains.withAction(1, Action.just(LOOK));
            return chains.strict();
        }

        @Always
        boolean holds() {
            return false;
        }

        class Inner {
            @Example
            void example() {}
        }

        @Group
        static class StaticGroup {
            @Example
            void example() {}
        }
    }

    static class BesideJupiter extends Sound {
        @BeforeEach
        void prepare() {}

        @Test
        void ofJupiter() {}
    }

    interface WithProperty {
        @Example
        default void inherited() {}
    }

    abstract static class WithInnerClass {
        class Forgotten extends Sound {}
    }

    /** Only its inner classes show that this class uses pagetwin. */
    static class MistakenOutside extends WithInnerClass implements WithProperty {
        @Override
        public void inherited() {}

        @BeforeEach
        void prepare() {}

        @Group
        class Chains extends Sound {}
    }

    static class UnusualButSound {
        static Path directory;

        @BeforeEach
        void prepare() {}

        @Nested
        class OfJupiter {
            @Test
            void test() {}
        }

        abstract class Shared extends Sound {}

        @Group
        class Chains extends Shared {}

        @Group
        class Contract implements RunsLitmusTests {
            @Example
            void example() {}

            @Override
            public Path directory() {
                return directory;
            }
        }
    }

    static class TwoChains extends Sound {
        @Property(tries = 5)
        void runsOne(@ForAll("chains") ActionChain<Twin> first, @ForAll("chains") ActionChain<Twin> second) {
            first.run();
        }
    }

    static class Unrelated {
        @Example
        @Timeout(1)
        void timed() {}
    }

    static class WithDirectory implements RunsLitmusTests {
        static Path directory;

        @Example
        void example() {}

        @Override
        public Path directory() {
            return directory;
        }
    }

    @BeforeEach
    void resetTheTestClass() {
        Sound.chains = CHAINS;
        Sound.body = ActionChain::run;
    }

    @Test
    void eachMistakeInAClassGetsOneLine() {
        List<String> failures = Jqwik.failuresOf(Mistaken.class, temp);
        assertThat(failures).hasSize(1);
        assertThat(failures.get(0).lines())
                .map(line -> line.substring(Mistaken.class.getName().length(), line.indexOf(';')))
                .containsExactlyInAnyOrder(
                        ": jqwik ignores Jupiter's @Timeout",
                        ".agrees: jqwik does not run this override of a test",
                        ".timed: jqwik skips a test that has JUnit's @Timeout",
                        ".tagged: jqwik skips a test that has JUnit's @Tag",
                        ".disabled: jqwik skips a test that has JUnit's @Disabled",
                        ".hidden: jqwik does not run a private test",
                        ".shared: jqwik does not run a static test",
                        ".forgotten: jqwik does not run a method without @Property",
                        ".prepare: jqwik ignores Jupiter's @BeforeEach",
                        ".dropped: the result of withAction is dropped",
                        ".holds: @Always and @Sometimes count only in a design",
                        "$Inner: jqwik does not run an inner class without @Group",
                        "$StaticGroup: jqwik does not run a static @Group");
    }

    @Test
    void innerClassesAndInterfacesAreLookedAtToo() {
        assertThat(String.join("\n", Jqwik.failuresOf(MistakenOutside.class, temp)))
                .contains(
                        "$Forgotten: jqwik does not run an inner class without @Group",
                        ".inherited: jqwik does not run this override",
                        ".prepare: jqwik ignores Jupiter's @BeforeEach");
    }

    @Test
    void groupsWithABaseClassOrAContractAndNestedTestsOfJupiterAreFine() throws IOException {
        UnusualButSound.directory = Files.createDirectory(temp.resolve("litmus"));
        Files.createFile(UnusualButSound.directory.resolve("a.litmus"));
        assertThat(Jqwik.failuresOf(UnusualButSound.class, temp)).isEmpty();
    }

    @Test
    void aSecondChainThatNeverRunsFailsTheProperty() {
        assertThat(Jqwik.failuresOf(TwoChains.class, temp))
                .singleElement()
                .asString()
                .contains("the chain in parameter 2 never ran");
    }

    @Test
    void otherClassesAreLeftAlone() {
        assertThat(Jqwik.failuresOf(BesideJupiter.class, temp)).isEmpty();
        assertThat(Jqwik.failuresOf(Unrelated.class, temp)).isEmpty();
    }

    @Test
    void aTestOfJupiterNeedsItsEngine() {
        Thread thread = Thread.currentThread();
        ClassLoader withJupiter = thread.getContextClassLoader();
        thread.setContextClassLoader(ClassLoader.getPlatformClassLoader());
        try {
            assertThat(IgnoredTestFinder.findProblems(BesideJupiter.class))
                    .singleElement()
                    .asString()
                    .contains("ofJupiter: no engine");
        } finally {
            thread.setContextClassLoader(withJupiter);
        }
    }

    @Test
    void aFileThatNothingRunsFailsTheRun() throws IOException {
        WithDirectory.directory = Files.createDirectory(temp.resolve("litmus"));
        Path file = Files.createFile(WithDirectory.directory.resolve("a.txt"));
        assertThat(Jqwik.failuresOf(WithDirectory.class, temp))
                .singleElement()
                .asString()
                .startsWith("no test runs " + file);
    }

    @Test
    void anActionThatNeverRunsFailsTheProperty() {
        Action.Dependent<Twin> dependent = _ -> Arbitraries.just(LOOK);
        LockstepChains running = CHAINS.withAction(100, Action.just(LOOK)).withAction(100, dependent);
        Sound.chains = running;
        assertThat(Jqwik.failuresOf(Sound.class, temp)).isEmpty();

        Action<Twin> impossible = Action.<Twin>when(_ -> false).just(LOOK);
        for (Action<Twin> idle : List.of(impossible, Action.<Twin>just(Transformer.noop()))) {
            Sound.chains = running.withAction(100, idle);
            assertThat(Jqwik.failuresOf(Sound.class, temp))
                    .singleElement()
                    .asString()
                    .containsOnlyOnce("never ran")
                    .contains("action 3 of withAction for mte never ran");
        }
    }

    @Test
    void theRunsOfAnActionInAnEarlierPropertyDoNotCount() {
        boolean[] isPossible = {true};
        Sound.chains =
                CHAINS.withAction(100, Action.<Twin>when(_ -> isPossible[0]).just(LOOK));
        assertThat(Jqwik.failuresOf(Sound.class, temp)).isEmpty();
        isPossible[0] = false;
        assertThat(Jqwik.failuresOf(Sound.class, temp))
                .singleElement()
                .asString()
                .contains("never ran");
    }

    @Test
    void anInvariantThatComesAfterTheRunFailsTheProperty() {
        Sound.body = chain -> {
            chain.run();
            chain.withInvariant(_ -> {});
        };
        assertThat(Jqwik.failuresOf(Sound.class, temp))
                .singleElement()
                .asString()
                .startsWith("withInvariant: the chain has already run");
    }
}
