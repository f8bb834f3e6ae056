package dev.pagetwin.checker.model.random.generate;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.model.design.Reference;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.LiveRun;
import dev.pagetwin.checker.model.twin.NotApplicable;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.fork.Cow;
import dev.pagetwin.spec.op.fork.ForkCopy;
import dev.pagetwin.spec.op.large.Collapse;
import dev.pagetwin.spec.op.migrate.Migrate;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Va;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

class PageCopiesTest {
    private static final MmId MM = MmId.of(0);

    @Test
    void eachCallerCopiesEachKindOfSource() throws NotApplicable {
        PageCopies copies = PageCopies.all(Reference.MTE).getFirst();
        LiveRun run = LiveRun.boot(copies.preset().bounds(), Reference.MTE, Compare.STATE);
        Machine state = run.machine();
        copies.run(run);
        assertThat(run.divergence()).isNull();
        assertThat(run.ops()).hasSizeBetween(copies.expectedSteps() * 9 / 10, copies.expectedSteps());

        Set<String> reached = new TreeSet<>();
        for (Op op : run.ops()) {
            Machine before = state;
            List<Pfn> sources = switch (op) {
                case ForkCopy _ ->
                    before.bounds().pfns().stream()
                            .filter(pfn -> !before.free(pfn) && before.pins(pfn) > 0)
                            .toList();
                case Cow.Copy cow -> List.of(before.mm(MM).page(cow.va()));
                case Migrate.Copy copy -> before.pagesOf(copy.page());
                case Collapse.Copy _ ->
                    List.of(before.mm(MM).page(Va.of(0)), before.mm(MM).page(Va.of(1)));
                default -> List.of();
            };
            for (Pfn source : sources) {
                int place = before.pagesOf(source).size() == 1
                        ? 0
                        : 1 + before.pagesOf(source).indexOf(source);
                reached.add(describe(
                        op.getClass(),
                        before.page(source).tagged(),
                        before.mm(MM).vmas().at(Va.of(0)).mte(),
                        place));
            }
            state = op.step(before).machine();
        }

        List<String> expected = new ArrayList<>();
        for (Class<?> caller : List.of(ForkCopy.class, Cow.Copy.class, Migrate.Copy.class, Collapse.Copy.class)) {
            for (int place = 0; place < 3; place++) {
                expected.add(describe(caller, /* hasTags= */ false, /* mte= */ false, place));
                // A pin needs a write, which copies a page of a folio that another process has shared.
                if (caller != ForkCopy.class || place == 0) {
                    expected.add(describe(caller, /* hasTags= */ true, /* mte= */ false, place));
                }
                expected.add(describe(caller, /* hasTags= */ true, /* mte= */ true, place));
                // COW and collapse need a VMA that allows access, and such a one has given the page tags.
                if (caller == ForkCopy.class || caller == Migrate.Copy.class) {
                    expected.add(describe(caller, /* hasTags= */ false, /* mte= */ true, place));
                }
            }
        }
        assertThat(reached).containsExactlyInAnyOrderElementsOf(expected);
    }

    private static String describe(Class<?> caller, boolean hasTags, boolean mte, int place) {
        return caller.getName().substring(caller.getPackageName().length()) + " tags=" + hasTags + " mte=" + mte + " "
                + List.of("small", "head", "tail").get(place);
    }
}
