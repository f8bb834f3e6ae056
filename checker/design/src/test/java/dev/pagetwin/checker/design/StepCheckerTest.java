package dev.pagetwin.checker.design;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.model.design.DesignException;
import dev.pagetwin.checker.model.design.Designs;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.Difference;
import dev.pagetwin.checker.model.twin.Divergence;
import dev.pagetwin.checker.model.twin.FailureClass;
import dev.pagetwin.checker.model.twin.Implementation;
import dev.pagetwin.checker.model.twin.Oracle;
import dev.pagetwin.checker.model.twin.Run;
import dev.pagetwin.checker.model.twin.StepChecker;
import dev.pagetwin.impl.Kernel;
import dev.pagetwin.impl.arch.mte.MteSwapTags;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.access.Fault;
import dev.pagetwin.spec.op.access.Store;
import dev.pagetwin.spec.op.vma.Mmap;
import dev.pagetwin.spec.preset.Preset;
import dev.pagetwin.spec.preset.Presets;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Va;
import java.util.List;
import java.util.Objects;
import org.checkerframework.checker.nullness.qual.Nullable;
import org.junit.jupiter.api.Test;

/** The checker reports exceptions and changes between steps. */
class StepCheckerTest {
    private static final MmId A = MmId.of(0);
    private static final Va V0 = Va.of(0);
    private static final Pfn P0 = Pfn.of(0);
    private static final Preset PRESET = Objects.requireNonNull(Presets.named("tiny-swap"));
    private static final Bounds BOUNDS = PRESET.bounds();

    private static final List<Op> MAPPED =
            List.of(new Mmap(A, V0, 1, Prot.RW, true), new Fault(A, V0, /* write= */ true, P0));

    @Test
    void detectsAChangeBetweenSteps() {
        Divergence found = Objects.requireNonNull(restless());
        assertThat(found.differences())
                .extracting(Difference::path)
                .contains("between steps / page p0 / tags", "page p0 / tags");
    }

    /** A kernel that stores a tag between steps. */
    private static @Nullable Divergence restless() {
        Kernel kernel = Designs.reference().boot(BOUNDS);
        StepChecker judge = new StepChecker(new Implementation(kernel, BOUNDS), Compare.STATE, new Oracle());
        Machine machine = Machine.boot(BOUNDS);
        int step = 0;
        for (Op op : MAPPED) {
            assertThat(judge.step(op, machine, ++step).divergence()).isNull();
            machine = op.apply(machine).machine();
        }
        kernel.stg.stg(0, 0, 0, 1);
        Op next = new Store(A, V0, 1);
        return judge.step(next, machine, ++step).divergence();
    }

    /** A design that throws on a new page. */
    public static final class Thrower extends MteSwapTags {
        @Override
        public void prepNewPage(int pfn, boolean zero, boolean zeroTags) {
            throw new IllegalStateException("thrown on purpose");
        }
    }

    @Test
    void reportsAnExceptionAsACrash() throws DesignException {
        Design design = UserDesign.load(Thrower.class.getName(), List.of());
        Divergence found = Objects.requireNonNull(run(design));
        assertThat(found.failure()).isEqualTo(FailureClass.CRASH);
        assertThat(found.differences()).extracting(Difference::path).containsExactly("exception");
    }

    /** A design with a bad array index. */
    public static final class Beyond extends MteSwapTags {
        private final int[] singleElement = new int[1];

        @Override
        public void prepNewPage(int pfn, boolean zero, boolean zeroTags) {
            singleElement[singleElement.length]++;
        }
    }

    /** JIT-compiled code omits the message, so including it would make the output depend on earlier runs. */
    @Test
    void jvmExceptionTextDoesNotDependOnTheJit() throws DesignException {
        Design design = UserDesign.load(Beyond.class.getName(), List.of());
        Divergence found = Objects.requireNonNull(run(design));
        assertThat(found.differences())
                .containsExactly(new Difference("exception", "none", "ArrayIndexOutOfBoundsException"));
    }

    private static @Nullable Divergence run(Design design) {
        return Run.of(BOUNDS, design, Compare.STATE, MAPPED).divergence();
    }
}
