package dev.pagetwin.checker.model.random.generate;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.catalog.OpKind;
import dev.pagetwin.spec.op.catalog.Ops;
import dev.pagetwin.spec.preset.Preset;
import dev.pagetwin.spec.preset.Presets;
import dev.pagetwin.spec.state.Id;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Pfn;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;

/** A rejection attributed to an address space or page applies to all operations of that kind on it. */
@Tag("slow")
class FirstArgumentRejectionsTest {
    private static final int LOOKS = 6;
    private static final int EVERY = 25;

    @TestFactory
    Stream<DynamicTest> aScopedRejectionHoldsForAllOtherArguments() {
        return Presets.forRandomTests().stream()
                .map(preset -> DynamicTest.dynamicTest(preset.name(), () -> {
                    List<List<Op>> alphabet = preset.alphabet();
                    for (Machine m : states(preset)) {
                        everyKind(alphabet, m);
                    }
                }));
    }

    /** States from random runs, including deep ones. */
    private static List<Machine> states(Preset preset) {
        Generator generator = new Generator(preset);
        List<Machine> states = new ArrayList<>();
        for (int seed = 0; seed < LOOKS; seed++) {
            Machine m = Machine.boot(preset.bounds());
            int step = 0;
            for (Op op : generator.stepsOnSpecification(m, seed)) {
                m = op.apply(m).machine();
                if (++step % EVERY == 0) {
                    states.add(m);
                }
            }
        }
        return states;
    }

    private static void everyKind(List<List<Op>> alphabet, Machine m) {
        for (int i = 0; i < alphabet.size(); i++) {
            OpKind kind = Ops.KINDS.get(i);
            Map<Integer, Rejection> hopeless = new HashMap<>();
            Set<Integer> enabled = new TreeSet<>();
            for (Op op : alphabet.get(i)) {
                int subject = subject(kind, op);
                Rejection rejection = op.guard(m);
                if (rejection == null) {
                    enabled.add(subject);
                } else if (subject >= 0
                        && FirstArgumentRejections.forStep(kind, op).contains(rejection)) {
                    hopeless.put(subject, rejection);
                }
            }
            hopeless.keySet().retainAll(enabled);
            assertThat(hopeless).as("%s in %s", kind, m).isEmpty();
        }
    }

    @Test
    void mostOperationsHaveAScopedRejection() {
        long scoped = Ops.KINDS.stream()
                .filter(kind -> kind.rejections().stream().anyMatch(FirstArgumentRejections.forKind(kind)::contains))
                .count();
        assertThat(scoped).isGreaterThan(Ops.KINDS.size() * 3L / 4);
    }

    /** The index of the address space or page in the operation's first argument, or -1. */
    private static int subject(OpKind kind, Op op) {
        Object first = kind.args().isEmpty() ? null : kind.args().get(0).of(op);
        boolean tells = first instanceof MmId || first instanceof Pfn;
        return tells && first instanceof Id id && id.index() < FirstArgumentRejections.MAX_VALUES ? id.index() : -1;
    }
}
