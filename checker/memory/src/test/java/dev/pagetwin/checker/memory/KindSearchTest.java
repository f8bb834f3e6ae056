package dev.pagetwin.checker.memory;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.pagetwin.checker.common.host.SetupException;
import dev.pagetwin.checker.memory.MemoryCall.Fork;
import dev.pagetwin.checker.memory.MemoryCall.Ldg;
import dev.pagetwin.checker.memory.MemoryCall.Mmap;
import dev.pagetwin.checker.memory.MemoryCall.Pointer;
import dev.pagetwin.checker.memory.MemoryCall.Range;
import dev.pagetwin.checker.memory.MemoryCall.Stg;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.memory.MemorySpecification.Page;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import org.junit.jupiter.api.Test;

class KindSearchTest {
    private static final MemoryTraits TRAITS = MemoryTraits.ofKernel(16, Set.of());
    private static final Chain TAG_IN_A_CHILD = _ -> List.of(
            new Mmap(new Range(0, 0, 1), Prot.RW, /* tagged= */ true, Set.of()),
            new Fork(0, 1),
            new Ldg(new Pointer(1, 0, 0)));

    @Test
    void aTagThatIsLeftInAFrameIsShownWithOneThatWasStored() {
        KindSearch search = searchOf(KindSearchTest::withOldTagsInAChild);

        search.test(TAG_IN_A_CHILD);
        search.finish();

        assertThat(search.findings()).singleElement().satisfies(kind -> {
            assertThat(kind.signature()).isEqualTo("fork: wrong tag (a tagged page)");
            assertThat(kind.steps()).map(FailureKind.Step::call).hasAtLeastOneElementOfType(Stg.class);
            assertThat(kind.steps().getLast().allowed()).containsExactly(new Answer.Value(1));
        });
    }

    @Test
    void aRunnerThatStopsWorkingEndsTheSearchWithItsOwnMessage() {
        KindSearch search = searchOf(_ -> {
            throw new SetupException("the runner does not start");
        });

        assertThatThrownBy(() -> search.test(TAG_IN_A_CHILD))
                .isInstanceOf(SetupException.class)
                .hasMessage("the runner does not start");
    }

    private static List<Answer> withOldTagsInAChild(List<MemoryCall> calls) {
        AllowedStates states = new AllowedStates(TRAITS.limits());
        List<Answer> answers = new ArrayList<>();
        for (MemoryCall call : calls) {
            Answer right = states.answersOfKernel(call).stream().findFirst().orElse(Answer.DONE);
            boolean isOld = call instanceof Ldg(Pointer pointer)
                    && pointer.pid() > 0
                    && states.first().pagesOf(pointer.pid()).get(pointer.page()) instanceof Page page
                    && page.tagged()
                    && right instanceof Answer.Value;
            answers.add(isOld ? new Answer.Value(7) : right);
            states.follow(call, right);
        }
        return answers;
    }

    private static KindSearch searchOf(Function<List<MemoryCall>, List<Answer>> answers) {
        KindSearch.Kernel kernel = new KindSearch.Kernel() {
            @Override
            public List<MemoryCall> possible(List<MemoryCall> calls) {
                ChainDraft draft = new ChainDraft(TRAITS);
                calls.stream().filter(call -> draft.model.exists(call.caller())).forEach(draft::add);
                return draft.calls();
            }

            @Override
            public List<Answer> answersTo(List<MemoryCall> calls, KindSearch.Purpose purpose) {
                return answers.apply(calls);
            }
        };
        return new KindSearch(kernel, TRAITS, /* isThorough= */ false, _ -> {});
    }
}
