package dev.pagetwin.spec.monitor;

import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Checks;
import dev.pagetwin.spec.KernelCheck;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.id.TagState;
import dev.pagetwin.spec.state.Pfn;
import java.util.List;
import java.util.function.Function;

/**
 * A named rule about the order of the {@link HardwareEvent}s within one step, such as "a PTE is flushed before it maps
 * another page".
 *
 * @param sentence the property in one positive sentence
 */
public record Monitor(String name, String sentence, Rationale rationale, KernelCheck onKernels, Rule rule) {
    /** The model's monitor of a rule that kernels must obey too. */
    Monitor(MmuRule shared, Rule rule) {
        this(shared.title(), shared.sentence(), shared.rationale(), shared.onKernels(), rule);
    }

    /**
     * All that a rule sees of the state before the step. The exhaustive search caches verdicts by it.
     *
     * @param tagStates the tag flags of each frame
     */
    public record Context(Bounds bounds, Function<Pfn, TagState> tagStates) {
        public static Context of(Machine before) {
            return new Context(before.bounds(), page -> before.page(page).tagState());
        }
    }

    /** The code of a monitor. It calls {@link Checks#expect} for each place to which the rule applies. */
    @FunctionalInterface
    public interface Rule {
        void judge(Context before, List<HardwareEvent> events, Checks checks);
    }

    public void judge(Machine before, List<HardwareEvent> events, Checks checks) {
        rule.judge(Context.of(before), events, checks);
    }
}
