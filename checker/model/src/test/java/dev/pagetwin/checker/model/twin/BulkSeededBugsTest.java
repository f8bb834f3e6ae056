package dev.pagetwin.checker.model.twin;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.impl.bulk.Bulk;
import java.io.IOException;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import net.jqwik.api.AfterFailureMode;
import net.jqwik.api.EdgeCasesMode;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.PropertyDefaults;
import net.jqwik.api.ShrinkingMode;
import net.jqwik.api.Tag;
import net.jqwik.api.lifecycle.AddLifecycleHook;
import net.jqwik.api.lifecycle.AroundPropertyHook;
import net.jqwik.api.lifecycle.PropertyExecutionResult;
import net.jqwik.api.lifecycle.PropertyExecutor;
import net.jqwik.api.lifecycle.PropertyLifecycleContext;
import net.jqwik.api.state.ActionChain;

/** Seeds bugs at the edges of runs and tables. The chains of {@link BulkLockstepTest} must find and shrink each. */
@Tag("slow")
@PropertyDefaults(
        tries = 500,
        shrinking = ShrinkingMode.FULL,
        edgeCases = EdgeCasesMode.NONE,
        afterFailure = AfterFailureMode.RANDOM_SEED)
class BulkSeededBugsTest extends BulkChains {
    /** The copy of {@link Bulk} with the current property's bug. */
    private Class<?> seededBulk;

    @Property(seed = "1")
    @BulkBug(
            in = "MapRuns",
            correct = "room(to, room(from, max))",
            wrong = "room(from, max)",
            shrinksTo = {"swapoff device=1 page=36", "fork mm=12 child=24"})
    void findsForkPastChildsBlock(@ForAll("starts") BulkStart start, @ForAll("chains") ActionChain<BulkTwin> chain) {
        run(seededBulk, start, chain);
    }

    @Property(seed = "1")
    @BulkBug(
            in = "MapRuns",
            correct = "widenPfnBounds(mm, page, i)",
            wrong = "widenPfnBounds(mm, page, i - 1)",
            shrinksTo = "populate mm=12 va=0 len=9 page=62")
    void findsPopulateOmittingLastFrame(
            @ForAll("starts") BulkStart start, @ForAll("chains") ActionChain<BulkTwin> chain) {
        run(seededBulk, start, chain);
    }

    @Property(seed = "1")
    @BulkBug(
            in = "ChangeRuns",
            correct = "k.mms.vmaRunLength(mm, va, room(at, max))",
            wrong = "room(at, max)",
            shrinksTo = "mprotect mm=12 va=0 len=16 prot=NONE mte=false")
    void findsMprotectPastVma(@ForAll("starts") BulkStart start, @ForAll("chains") ActionChain<BulkTwin> chain) {
        run(seededBulk, start, chain);
    }

    @Property(seed = "1")
    @BulkBug(
            in = "ChangeRuns",
            correct = "room(to, room(from, max))",
            wrong = "room(from, max)",
            shrinksTo = "mremap mm=12 va=0 len=7 size=6 to=7")
    void findsMovePastDestinationBlock(
            @ForAll("starts") BulkStart start, @ForAll("chains") ActionChain<BulkTwin> chain) {
        run(seededBulk, start, chain);
    }

    @Property(seed = "1")
    @BulkBug(
            in = "ZapRuns",
            correct = "room(at, max)",
            wrong = "max",
            shrinksTo = "mremap mm=12 va=0 len=7 size=6 to=7")
    void findsZapPastBlock(@ForAll("starts") BulkStart start, @ForAll("chains") ActionChain<BulkTwin> chain) {
        run(seededBulk, start, chain);
    }

    @Property(seed = "1")
    @BulkBug(
            in = "SwapOutRuns",
            correct = "Math.min(max, slots)",
            wrong = "Math.min(max, k.geometry.slots() - slot)",
            shrinksTo = "swapOut mm=12 va=5 len=11 slot=64")
    void findsSwapOutPastDevice(@ForAll("starts") BulkStart start, @ForAll("chains") ActionChain<BulkTwin> chain) {
        run(seededBulk, start, chain);
    }

    @Property(seed = "1")
    @BulkBug(
            in = "SwapInRuns",
            correct = "k.mms.vmaRunLength(mm, va, room(at, max))",
            wrong = "room(at, max)",
            shrinksTo = "swapoff device=1 page=36")
    void findsSwapInPastVma(@ForAll("starts") BulkStart start, @ForAll("chains") ActionChain<BulkTwin> chain) {
        run(seededBulk, start, chain);
    }

    @Property(seed = "1")
    @BulkBug(
            in = "PteRuns",
            correct = "Math.min(PageTables.BLOCK -",
            wrong = "Math.min(PageTables.BLOCK + 1 -",
            shrinksTo = {"swapoff device=1 page=36", "fork mm=12 child=24"})
    void findsBlockOnePteTooLong(@ForAll("starts") BulkStart start, @ForAll("chains") ActionChain<BulkTwin> chain) {
        run(seededBulk, start, chain);
    }

    @Property(seed = "1")
    @BulkBug(
            in = "Bulk",
            correct = "granule = 0; granule < granules;",
            wrong = "granule = 0; granule < granules - 1;",
            shrinksTo = "setTags mm=12 va=5 len=2")
    void findsSetTagsOmittingLastGranule(
            @ForAll("starts") BulkStart start, @ForAll("chains") ActionChain<BulkTwin> chain) {
        run(seededBulk, start, chain);
    }

    /** An edit to the source of a class. The property must fail, and jqwik must shrink the chain to these calls. */
    @Retention(RetentionPolicy.RUNTIME)
    @AddLifecycleHook(ExpectBulkBug.class)
    @interface BulkBug {
        String in();

        String correct();

        String wrong();

        String[] shrinksTo();
    }

    static class ExpectBulkBug implements AroundPropertyHook {
        @Override
        public PropertyExecutionResult aroundProperty(PropertyLifecycleContext context, PropertyExecutor property)
                throws IOException, ClassNotFoundException {
            BulkBug bug = context.findAnnotation(BulkBug.class).orElseThrow();
            Path directory = Files.createDirectories(
                    Path.of("target", "seeded-bulk", context.targetMethod().getName()));
            try (SeededBulkLoader loader = SeededBulkLoader.compile(directory, bug.in(), bug.correct(), bug.wrong())) {
                ((BulkSeededBugsTest) context.testInstance()).seededBulk = loader.loadClass(Bulk.class.getName());
                PropertyExecutionResult result = property.execute();
                assertThat(result.falsifiedParameters())
                        .as("failing sample of %s", result)
                        .isPresent();
                ActionChain<?> shrunk = (ActionChain<?>)
                        result.falsifiedParameters().orElseThrow().get(1);
                assertThat(shrunk.transformations()).isEqualTo(List.of(bug.shrinksTo()));
                return result.mapToSuccessful();
            }
        }
    }
}
