package dev.pagetwin.checker.memory;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.pagetwin.checker.common.host.SetupException;
import dev.pagetwin.checker.memory.KindSearch.Purpose;
import dev.pagetwin.checker.memory.MemoryCall.Access;
import dev.pagetwin.checker.memory.MemoryCall.Fork;
import dev.pagetwin.checker.memory.MemoryCall.Ldg;
import dev.pagetwin.checker.memory.MemoryCall.Load;
import dev.pagetwin.checker.memory.MemoryCall.Mmap;
import dev.pagetwin.checker.memory.MemoryCall.Pointer;
import dev.pagetwin.checker.memory.MemoryCall.Range;
import dev.pagetwin.checker.memory.MemoryCall.Stg;
import dev.pagetwin.checker.memory.MemoryCall.Store;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.memory.MemorySpecification.Page;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiFunction;
import java.util.stream.IntStream;
import org.checkerframework.checker.nullness.qual.Nullable;
import org.junit.jupiter.api.Test;

class KindSearchTest {
    private static final MemoryTraits TRAITS = MemoryTraits.ofKernel(128, Set.of());
    private static final Mmap TAGGED_PAGE = new Mmap(new Range(0, 0, 1), Prot.RW, /* tagged= */ true);
    private static final Pointer IN_PARENT = new Pointer(0, 0, 0);
    private static final Pointer IN_CHILD = new Pointer(1, 0, 0);
    private static final Chain TAG_IN_A_CHILD = _ -> List.of(TAGGED_PAGE, new Fork(0, 1), new Ldg(IN_CHILD));

    /** A child's page keeps the tag that the run before has stored last, as a frame that is used again would. */
    private static final class LeavesOldTags implements BiFunction<List<MemoryCall>, Purpose, List<Answer>> {
        private int oldTag;

        LeavesOldTags(int oldTag) {
            this.oldTag = oldTag;
        }

        @Override
        public List<Answer> apply(List<MemoryCall> calls, Purpose purpose) {
            List<Answer> answers = withTagInAChild(calls, oldTag);
            for (MemoryCall call : calls) {
                if (call instanceof Stg(Pointer pointer)) {
                    oldTag = pointer.tag();
                }
            }
            return answers;
        }
    }

    @Test
    void aTagThatIsLeftInAFrameIsShownWithOneThatWasStored() {
        assertThat(kindsOf(TAG_IN_A_CHILD, new LeavesOldTags(7)))
                .singleElement()
                .satisfies(KindSearchTest::assertIsTheShrunkLoss);
    }

    @Test
    void aFailureShrinksThoughEachRunLeavesTheRightTagForTheNext() {
        Chain chain = _ -> List.of(
                TAGGED_PAGE,
                new Store(IN_PARENT, 3),
                new Stg(IN_PARENT.withTag(1)),
                new Ldg(IN_PARENT),
                new Fork(0, 1),
                new Ldg(IN_CHILD));

        assertThat(kindsOf(chain, new LeavesOldTags(7)))
                .singleElement()
                .satisfies(KindSearchTest::assertIsTheShrunkLoss);
    }

    @Test
    void anOldTagThatLetsAnAccessThroughIsAWrongTag() {
        Chain chain =
                _ -> List.of(TAGGED_PAGE, new Stg(IN_PARENT.withTag(1)), new Fork(0, 1), new Load(IN_CHILD.withTag(7)));

        assertThat(kindsOf(chain, new LeavesOldTags(7)))
                .singleElement()
                .satisfies(KindSearchTest::assertIsTheShrunkLoss);
    }

    @Test
    void aFailureThatAShortcutHidesIsShrunkWithoutIt() {
        Chain chain = _ -> List.of(TAGGED_PAGE, new Store(IN_PARENT, 3), new Fork(0, 1), new Ldg(IN_CHILD));

        assertThat(kindsOf(chain, (calls, purpose) -> switch (purpose) {
                    case PLAIN_SEARCH, REPEAT -> withTagInAChild(calls, 7);
                    case SEARCH, SHRINK, SHRINK_A_SILENCE -> withTagInAChild(calls, /* tag= */ null);
                }))
                .singleElement()
                .satisfies(KindSearchTest::assertIsTheShrunkLoss);
    }

    private static void assertIsTheShrunkLoss(FailureKind kind) {
        assertThat(kind.signature()).isEqualTo("fork: wrong tag (a tagged page)");
        assertThat(kind.steps())
                .map(step -> step.call().name())
                .startsWith("mmap", "stg", "fork")
                .hasSize(4);
    }

    @Test
    void aHangThatDoesNotRepeatIsNotShrunk() {
        Set<Purpose> purposes = ConcurrentHashMap.newKeySet();

        List<FailureKind> kinds = kindsOf(TAG_IN_A_CHILD, (calls, purpose) -> {
            purposes.add(purpose);
            return purpose == Purpose.PLAIN_SEARCH
                    ? List.of(Answer.DONE, new Answer.Silence(/* hasDied= */ false))
                    : withTagInAChild(calls, /* tag= */ null);
        });

        assertThat(kinds).map(FailureKind::signature).containsExactly("hang: only once");
        assertThat(purposes).containsOnly(Purpose.PLAIN_SEARCH, Purpose.REPEAT);
    }

    @Test
    void aChainCountsOnceItIsJudged() {
        KindSearch search = searchOf((calls, _) -> withTagInAChild(calls, /* tag= */ null));

        IntStream.range(0, 5).forEach(_ -> search.test(TAG_IN_A_CHILD));

        assertThat(search.chains()).isEqualTo(search.tally().chains()).isLessThan(5);
        search.finish();
        assertThat(search.chains()).isEqualTo(5);
    }

    @Test
    void aRunnerThatStopsWorkingEndsTheSearchWithItsOwnMessage() {
        KindSearch search = searchOf((_, _) -> {
            throw new SetupException("the runner does not start");
        });

        assertThatThrownBy(() -> search.test(TAG_IN_A_CHILD))
                .isInstanceOf(SetupException.class)
                .hasMessage("the runner does not start");
    }

    /** @param tag that of each tagged page of a child, or null for the right one */
    private static List<Answer> withTagInAChild(List<MemoryCall> calls, @Nullable Integer tag) {
        AllowedStates states = new AllowedStates(TRAITS.limits());
        List<Answer> answers = new ArrayList<>();
        for (MemoryCall call : calls) {
            Answer right = states.answersOfKernel(call).stream().findFirst().orElse(Answer.DONE);
            Answer found = right;
            if (tag != null
                    && call instanceof Access access
                    && access.caller() > 0
                    && states.first()
                                    .pagesOf(access.caller())
                                    .get(access.pointer().page())
                            instanceof Page page
                    && page.tagged()) {
                found = switch (access) {
                    case Ldg _ -> new Answer.Value(tag);
                    case Load(Pointer pointer)
                    when pointer.tag() == tag -> new Answer.Value(page.bytes().get(pointer.offset()));
                    default -> right;
                };
            }
            answers.add(found);
            states.follow(call, right);
        }
        return answers;
    }

    private static List<FailureKind> kindsOf(Chain chain, BiFunction<List<MemoryCall>, Purpose, List<Answer>> answers) {
        KindSearch search = searchOf(answers);
        search.test(chain);
        search.finish();
        return search.findings();
    }

    private static KindSearch searchOf(BiFunction<List<MemoryCall>, Purpose, List<Answer>> answers) {
        KindSearch.Kernel kernel = new KindSearch.Kernel() {
            @Override
            public List<MemoryCall> possible(List<MemoryCall> calls) {
                ChainDraft draft = new ChainDraft(TRAITS);
                calls.stream().filter(call -> draft.model.exists(call.caller())).forEach(draft::add);
                return draft.calls();
            }

            @Override
            public List<Answer> answersTo(List<MemoryCall> calls, Purpose purpose) {
                return answers.apply(calls, purpose);
            }

            @Override
            public List<MemoryCall> warmUp() {
                return List.of();
            }
        };
        return new KindSearch(kernel, TRAITS, /* isThorough= */ false, (_, _) -> {});
    }
}
