package dev.pagetwin.checker.jqwik;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.common.result.RunResult;
import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.model.bug.SeededBug;
import dev.pagetwin.checker.model.bug.SeededBugs;
import dev.pagetwin.checker.model.bug.input.CexFiles;
import dev.pagetwin.checker.model.cex.CexException;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.cex.Counterexamples;
import dev.pagetwin.checker.model.cex.Replay;
import dev.pagetwin.checker.model.check.FileCheck;
import dev.pagetwin.checker.model.design.Designs;
import dev.pagetwin.checker.model.random.suite.SuitePart;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Run;
import dev.pagetwin.checker.model.twin.Twin;
import dev.pagetwin.checker.model.twin.Watchdog;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Objects;
import java.util.stream.Stream;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.GenerationMode;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;
import net.jqwik.api.state.ActionChain;

/**
 * Verifies the reference implementation against the specification. Each property runs the chains of one {@link SuitePart}. jqwik shrinks a
 * failure, and its message names a counterexample file.
 */
class ImplementationTest {
    /** Every operation, in every preset and on machines of real size. */
    @Property
    @SuiteChains(SuitePart.CORE_MM)
    void coreMm(@ForAll("chains") ActionChain<Twin> chain) {
        chain.run();
    }

    /** The other correct stores of saved tags, and the repaired patch series. */
    @Property
    @SuiteChains(SuitePart.TAG_STORES)
    void tagStores(@ForAll("chains") ActionChain<Twin> chain) {
        chain.run();
    }

    /** Each kind of contpte, with racing hardware. */
    @Property
    @SuiteChains(SuitePart.CONTPTE)
    void contpte(@ForAll("chains") ActionChain<Twin> chain) {
        chain.run();
    }

    /** Unusual layouts of dynamic tag storage. */
    @Property
    @SuiteChains(SuitePart.TAG_STORAGE)
    void tagStorage(@ForAll("chains") ActionChain<Twin> chain) {
        chain.run();
    }

    /** Calls on any part of large folios and THPs, which may be shared, pinned, migrating or in swap. */
    @Property
    @SuiteChains(SuitePart.LARGE_FOLIOS)
    void largeFolios(@ForAll("chains") ActionChain<Twin> chain) {
        chain.run();
    }

    /** The code between core mm and a user's design. */
    @Property
    @SuiteChains(SuitePart.HOOK_ADAPTERS)
    void hookAdapters(@ForAll("chains") ActionChain<Twin> chain) {
        chain.run();
    }

    /** Core mm calls each hook where it should, with the right arguments. */
    @Property
    @SuiteChains(SuitePart.HOOK_CALLS)
    void hookCalls(@ForAll("chains") ActionChain<Twin> chain) {
        chain.run();
    }

    /** The fast loops at their edges, and bulk calls with shmem, contpte and tag storage. */
    @Property
    @SuiteChains(SuitePart.BULK_CALLS)
    void bulkCalls(@ForAll("chains") ActionChain<Twin> chain) {
        chain.run();
    }

    /** On plain memory the fast loops take every PTE, so the bulk calls really test them. */
    @Property
    @SuiteChains(SuitePart.FAST_LOOPS)
    void fastLoops(@ForAll("chains") ActionChain<Twin> chain) {
        chain.run();
    }

    /** States that were saved and restored, as in an exhaustive search. */
    @Property
    @SuiteChains(SuitePart.SNAPSHOTS)
    void snapshots(@ForAll("chains") ActionChain<Twin> chain) {
        chain.run();
    }

    /** The forms that data structures take on large machines. */
    @Property
    @SuiteChains(SuitePart.SIZE_THRESHOLDS)
    void sizeThresholds(@ForAll("chains") ActionChain<Twin> chain) {
        chain.run();
    }

    /** The implementation also models buggy designs, and must show their bugs and the harm as recorded. */
    @Property(generation = GenerationMode.EXHAUSTIVE)
    void seededBugs(@ForAll("bugs") String id) throws IOException, CexException {
        SeededBug bug = SeededBugs.named(id);
        Counterexample cex = Counterexamples.load(bug.file());
        assertThat(Watchdog.watch(() -> new Replay(Run::of).reproducesWithHarm(cex, bug.design(), Designs.reference())))
                .as("pagetwin replay %s", id)
                .isTrue();
    }

    /** The counterexamples of bugs that the implementation once had. To add one, copy its file to that directory. */
    @Example
    void fixedCounterexamplesPass() {
        Path directory = Counterexamples.directory().resolve("fixed");
        JunitCheck check = new JunitCheck("fixedCounterexamplesPass", FailureReport.DEFAULT_DIRECTORY);
        RunResult result = check.run(
                "replaying " + directory,
                context -> new FileCheck(null, Compare.STATE, context).run(CexFiles.below(directory)));
        assertThat(result.tests())
                .filteredOn(TestResult::isSkipped)
                .map(test -> test.name() + ": " + test.text())
                .as("files whose steps the specification no longer takes, and which so test nothing")
                .isEmpty();
    }

    @Example
    void eachPartHasAProperty() {
        assertThat(Stream.of(getClass().getDeclaredMethods())
                        .map(method -> method.getAnnotation(SuiteChains.class))
                        .filter(Objects::nonNull)
                        .map(SuiteChains::value))
                .containsExactlyInAnyOrder(SuitePart.values());
    }

    @Provide
    Arbitrary<ActionChain<Twin>> chains() {
        return SuiteChains.Hook.chains();
    }

    @Provide
    Arbitrary<String> bugs() {
        return Arbitraries.of(SeededBugs.ALL).map(SeededBug::id);
    }
}
