package dev.pagetwin.checker.model.twin;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.model.bug.SeededBugs;
import dev.pagetwin.checker.model.cex.OpText;
import dev.pagetwin.checker.model.design.Designs;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.preset.Preset;
import dev.pagetwin.spec.preset.Presets;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.util.List;
import net.jqwik.api.AfterFailureMode;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.PropertyDefaults;
import net.jqwik.api.Provide;
import net.jqwik.api.ShrinkingMode;
import net.jqwik.api.lifecycle.AddLifecycleHook;
import net.jqwik.api.lifecycle.AroundPropertyHook;
import net.jqwik.api.lifecycle.PropertyExecutionResult;
import net.jqwik.api.lifecycle.PropertyExecutor;
import net.jqwik.api.lifecycle.PropertyLifecycleContext;
import net.jqwik.api.state.Action;
import net.jqwik.api.state.ActionChain;
import net.jqwik.api.state.Transformer;

/**
 * Stateful property tests. jqwik generates chains of mm operations, and a {@link Twin} applies each operation to both
 * the specification and an implementation, compares their states and checks the invariants. The reference passes. For
 * three seeded bugs, jqwik finds a failing chain and shrinks it, without pagetwin's own generator or shrinker.
 *
 * <p>In the traces, A is a process, v0 a virtual page, p0 a page frame and s0 a swap slot.
 */
@PropertyDefaults(tries = 1000, shrinking = ShrinkingMode.FULL, afterFailure = AfterFailureMode.RANDOM_SEED)
class StatefulLockstepTest {
    private static final int MAX_STEPS = 150;
    private static final String SWAP_OUT = "mmap|fault|stg|reclaim.(add-to-swap|unmap|writeback|drop)";
    private static final Scenario SWAPOFF =
            new Scenario("fork+swapoff", SWAP_OUT + "|readahead|swapoff(.interrupt)?|unuse");

    /** The design of ADI has another leak after a failed allocation. */
    private static final Scenario ZAP = new Scenario("tiny-adi", "(?!.*=fails)(" + SWAP_OUT + "|munmap|zap)");

    private static final Scenario MREMAP = new Scenario("contpte+mremap", "mmap|large.fault|mremap.*");

    @Property(seed = "1", tries = 100)
    void referenceMatchesSpecification(@ForAll("reference") ActionChain<Twin> chain) {
        chain.run();
    }

    @Property(seed = "1")
    @ShrinksTo(breaks = "ProgramReadsItsTags", trace = """
            mmap mm=A va=v0 len=1 prot=rw mte=yes
            fault mm=A va=v0 write=yes page=p1
            reclaim.add-to-swap page=p1 slot=s0
            stg mm=A va=v0 granule=0 tag=1
            reclaim.unmap mm=A va=v0 dup=ok tagalloc=ok
            reclaim.writeback page=p1 tagalloc=ok
            reclaim.drop page=p1 busy=no
            swapoff
            readahead slot=s0 page=p1
            unuse mm=A va=v0
            """)
    void findsTagsLostAfterUnusePte(@ForAll("unuseBug") ActionChain<Twin> chain) {
        chain.run();
    }

    @Property(seed = "1")
    @ShrinksTo(breaks = "NoLeakedTagStorage", trace = """
            mmap mm=A va=v0 len=1 prot=rw mte=yes
            fault mm=A va=v0 write=yes page=p0
            munmap mm=A va=v0 len=1
            reclaim.add-to-swap page=p0 slot=s0
            reclaim.unmap mm=A va=v0 dup=ok tagalloc=ok
            zap mm=A
            """)
    void findsTagStorageLeakedAfterZap(@ForAll("zapBug") ActionChain<Twin> chain) {
        chain.run();
    }

    @Property(seed = "1")
    @ShrinksTo(breaks = "ContpteBlockIsWhole", trace = """
            mmap mm=A va=v0 len=2 prot=rw mte=yes
            large.fault mm=A va=v0 order=1 page=p0
            mremap mm=A va=v1 len=1 size=1 to=v3
            mremap.move-pte mm=A table=ok
            """)
    void findsContpteBlockBrokenAfterMremap(@ForAll("mremapBug") ActionChain<Twin> chain) {
        chain.run();
    }

    @Provide
    Arbitrary<ActionChain<Twin>> reference() {
        return Arbitraries.oneOf(
                SWAPOFF.chains(Designs.reference()),
                ZAP.chains(Designs.reference()),
                MREMAP.chains(Designs.named("mte-contpte")));
    }

    @Provide
    Arbitrary<ActionChain<Twin>> unuseBug() {
        return SWAPOFF.chains(SeededBugs.named("unuse-forgets-restore").design());
    }

    @Provide
    Arbitrary<ActionChain<Twin>> zapBug() {
        return ZAP.chains(SeededBugs.named("adi-zap-leaks-tags").design());
    }

    @Provide
    Arbitrary<ActionChain<Twin>> mremapBug() {
        return MREMAP.chains(SeededBugs.named("set-keeps-cont").design());
    }

    /** A preset (a machine with a few pages and swap slots) and a regex for the start of the operations to use. */
    private record Scenario(String presetName, String opNames) {
        Arbitrary<ActionChain<Twin>> chains(Design design) {
            Preset preset = Presets.named(presetName);
            List<Transformer<Twin>> steps = preset.alphabet().stream()
                    .flatMap(List::stream)
                    .filter(op -> OpText.of(op).matches("(" + opNames + ")( .*)?"))
                    .filter(op -> !OpText.of(op).contains("mm=B")) // no scenario forks a second process
                    .map(StatefulLockstepTest::step)
                    .toList();
            // No preconditions: both sides must reject an impossible operation, and jqwik is free to remove any step.
            Action.Independent<Twin> anyOp = () -> Arbitraries.of(steps).dontShrink();
            return ActionChain.startWith(() -> new Twin(preset.bounds(), design, Compare.STATE, Observer.NONE))
                    .withAction(anyOp)
                    .withMaxTransformations(MAX_STEPS);
        }
    }

    private static Transformer<Twin> step(Op op) {
        return Transformer.mutate(OpText.of(op), twin -> {
            Divergence divergence = twin.step(op);
            assertThat(divergence).as(() -> divergence.tree()).isNull();
        });
    }

    /** The property must fail, and jqwik must shrink the failure to this trace, which breaks this invariant. */
    @Retention(RetentionPolicy.RUNTIME)
    @AddLifecycleHook(ExpectShrunkTrace.class)
    @interface ShrinksTo {
        String breaks();

        String trace();
    }

    static class ExpectShrunkTrace implements AroundPropertyHook {
        @Override
        public PropertyExecutionResult aroundProperty(PropertyLifecycleContext context, PropertyExecutor property) {
            ShrinksTo expected = context.findAnnotation(ShrinksTo.class).orElseThrow();
            PropertyExecutionResult result = property.execute();
            assertThat(result.shrunkSample()).as("shrunk sample of %s", result).isPresent();
            ActionChain<?> shrunk = (ActionChain<?>)
                    result.shrunkSample().orElseThrow().parameters().get(0);
            assertThat(shrunk.transformations())
                    .isEqualTo(expected.trace().lines().toList());
            assertThat(result.throwable().orElseThrow()).hasMessageContaining(expected.breaks());
            return result.mapToSuccessful();
        }
    }
}
