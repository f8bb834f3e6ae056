package dev.pagetwin.checker.jqwik;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.common.result.RunResult;
import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.model.bug.SeededBug;
import dev.pagetwin.checker.model.bug.SeededBugs;
import dev.pagetwin.checker.model.bug.input.CexFiles;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.cex.Counterexamples;
import dev.pagetwin.checker.model.cex.Reproduction;
import dev.pagetwin.checker.model.check.FileCheck;
import dev.pagetwin.checker.model.design.Designs;
import dev.pagetwin.checker.model.guard.Watchdog;
import dev.pagetwin.checker.model.random.suite.SuitePart;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.spec.op.catalog.OpKind;
import java.nio.file.Path;
import java.util.stream.Stream;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.PropertyDefaults;
import net.jqwik.api.Provide;

/**
 * Verifies the reference implementation with pagetwin's own engine, which reaches what the chains of
 * {@link ImplementationTest} do not. Each property runs one {@link SuitePart}, and takes only its seed from jqwik. A
 * failure names a counterexample file.
 */
@PropertyDefaults(tries = 1)
class ReferenceSearchTest {
    /** Every operation, in every preset and on machines of real size. */
    @Property
    void coreMm(@ForAll("anySeed") long seed) {
        search(SuitePart.CORE_MM, seed);
    }

    /** The other correct stores of saved tags, and the repaired patch series. */
    @Property
    void tagStores(@ForAll("anySeed") long seed) {
        search(SuitePart.TAG_STORES, seed);
    }

    /** Each kind of contpte, with racing hardware. */
    @Property
    void contpte(@ForAll("anySeed") long seed) {
        search(SuitePart.CONTPTE, seed);
    }

    /** Unusual layouts of dynamic tag storage. */
    @Property
    void tagStorage(@ForAll("anySeed") long seed) {
        search(SuitePart.TAG_STORAGE, seed);
    }

    /** Calls on any part of large folios and THPs, which may be shared, pinned, migrating or in swap. */
    @Property
    void largeFolios(@ForAll("anySeed") long seed) {
        search(SuitePart.LARGE_FOLIOS, seed);
    }

    /** The code between core mm and a user's design. */
    @Property
    void hookAdapters(@ForAll("anySeed") long seed) {
        search(SuitePart.HOOK_ADAPTERS, seed);
    }

    /** Core mm calls each hook where it should, with the right arguments. */
    @Property
    void hookCalls(@ForAll("anySeed") long seed) {
        search(SuitePart.HOOK_CALLS, seed);
    }

    /** Bulk calls among single steps, also with shmem, contpte and tag storage. */
    @Property
    void bulkCalls(@ForAll("anySeed") long seed) {
        search(SuitePart.BULK_CALLS, seed);
    }

    /** On plain memory the fast loops take every PTE, so the bulk calls really test them. */
    @Property
    void fastLoops(@ForAll("anySeed") long seed) {
        search(SuitePart.FAST_LOOPS, seed);
    }

    /** States that were saved and restored, as in an exhaustive search. */
    @Property
    void snapshots(@ForAll("anySeed") long seed) {
        search(SuitePart.SNAPSHOTS, seed);
    }

    /** Each size at which a structure changes its form, crossed within a few steps. */
    @Property
    void tinyThresholds(@ForAll("anySeed") long seed) {
        search(SuitePart.TINY_THRESHOLDS, seed);
    }

    /** The thresholds of saved tags that spill to a file. */
    @Property
    void spilledTags(@ForAll("anySeed") long seed) {
        search(SuitePart.SPILLED_TAGS, seed);
    }

    /** Each bulk call on each range, in every state of some tiny machines. */
    @Property
    void bulkSearch(@ForAll("anySeed") long seed) {
        search(SuitePart.BULK_SEARCH, seed);
    }

    /** A few of those sizes with their real values. */
    @Property
    void realThresholds(@ForAll("anySeed") long seed) {
        search(SuitePart.REAL_THRESHOLDS, seed);
    }

    /** The implementation also models buggy designs, and must show their bugs and the harm as recorded. */
    @Example
    void seededBugsReproduce() {
        assertThat(SeededBugs.ALL)
                .filteredOn(bug -> !Watchdog.watch(() -> reproduces(bug)))
                .extracting(SeededBug::id)
                .as("seeded bugs that pagetwin replay does not reproduce")
                .isEmpty();
    }

    private static boolean reproduces(SeededBug bug) {
        Counterexample cex = CexFiles.read(bug.file()).counterexample();
        return Reproduction.reproducesWithHarm(cex, bug.design(), Designs.reference());
    }

    /** The counterexamples of bugs that the implementation once had. To add one, copy its file to that directory. */
    @Example
    void fixedCounterexamplesPass() {
        Path directory = Counterexamples.directory().resolve("fixed");
        JunitCheck check = new JunitCheck("fixedCounterexamplesPass", FailureReport.DEFAULT_DIRECTORY);
        RunResult result = check.run(
                context -> new FileCheck(null, Compare.STATE, context).run(CexFiles.listFilesBelow(directory)));

        assertThat(result.tests())
                .filteredOn(TestResult::isSkipped)
                .map(test -> test.name() + ": " + test.text())
                .as("files whose steps the specification no longer takes, and which so test nothing")
                .isEmpty();
    }

    @Example
    void eachPartHasAProperty() {
        assertThat(Stream.of(getClass().getDeclaredMethods())
                        .filter(method -> method.isAnnotationPresent(Property.class))
                        .map(method -> OpKind.toKebabCase(method.getName()).replace('-', ' ')))
                .containsExactlyInAnyOrderElementsOf(
                        Stream.of(SuitePart.values()).map(SuitePart::text).toList());
    }

    private static void search(SuitePart part, long seed) {
        new SearchRunExecutor(_ -> true, Integer.MAX_VALUE, FailureReport.DEFAULT_DIRECTORY)
                .execute("testing " + part.text(), part.runs(seed));
    }

    @Provide
    Arbitrary<Long> anySeed() {
        return SearchRunExecutor.SEEDS;
    }
}
