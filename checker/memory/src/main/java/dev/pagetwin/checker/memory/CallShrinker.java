package dev.pagetwin.checker.memory;

import dev.pagetwin.checker.memory.MemoryMismatch.Evidence;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;
import net.jqwik.api.RandomGenerator;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Drops and simplifies the calls of a mismatch, for as long as a new instance fails alike. jqwik could only shrink the
 * actions and picks that a chain is drawn from, of which each is many calls and aims the later ones.
 */
public final class CallShrinker {
    /** A result of so many calls is not worth a search for another failure. */
    private static final int SHORT = 6;

    private static final int FURTHER_CHAINS = 300;
    private static final int FURTHER_FAILURES = 6;

    /** No more than this is spent, in calls. A call on a long range counts as several. */
    private static final long BUDGET = 6_000_000;

    /** In a longer list, single calls are neither dropped nor changed. */
    private static final int FEW_CALLS = 128;

    /** Runs a chain on a new instance. */
    public interface Replay {
        @Nullable
        MemoryMismatch failureOf(Chain chain);
    }

    private final Replay replay;
    private final Consumer<MemoryMismatch> progress;
    private MemoryMismatch shortest;

    /** The failure that is being shrunk, which may come from another chain than the shortest. */
    private MemoryMismatch current;

    private long spent;

    private CallShrinker(MemoryMismatch failure, Replay replay, Consumer<MemoryMismatch> progress) {
        this.replay = replay;
        this.progress = progress;
        shortest = failure;
        current = failure;
    }

    /**
     * Returns the same object if the failure does not happen again.
     *
     * @param progress gets the shortest failure so far, before each run
     */
    public static MemoryMismatch shrink(MemoryMismatch failure, Replay replay, Consumer<MemoryMismatch> progress) {
        MemoryMismatch again = replay.failureOf(_ -> failure.calls());
        return again != null && again.isLike(failure) ? new CallShrinker(again, replay, progress).search() : failure;
    }

    /** As {@link #shrink}, of a failure that has happened again. The result is never from another chain. */
    static MemoryMismatch shrinkItsCalls(MemoryMismatch failure, Replay replay, Consumer<MemoryMismatch> progress) {
        CallShrinker shrinker = new CallShrinker(failure, replay, progress);
        shrinker.shrinkFully(failure);
        return shrinker.shortest;
    }

    /** A detour that no edit removes is often missing from another chain that fails, above all from a narrow one. */
    private MemoryMismatch search() {
        shrinkWithPageOut(shortest);
        List<RandomGenerator<Chain>> generators = List.of(
                SmallChains.narrow().generator(FURTHER_CHAINS), Chains.all().generator(FURTHER_CHAINS));
        Random random = new Random(0);
        int failures = 0;
        for (int i = 0; i < FURTHER_CHAINS && failures < failuresWorthShrinking(); i++) {
            boolean mayNeedMorePages = shortest.calls().size() > 2 * SHORT;
            Chain chain =
                    generators.get(mayNeedMorePages ? i % 2 : 0).next(random).value();
            if (run(chain) instanceof MemoryMismatch other) {
                failures++;
                shrinkWithPageOut(other);
            }
        }
        return shortest;
    }

    /** Calls that print as a few loops mostly reach a count, and cannot be fewer. */
    private int failuresWorthShrinking() {
        if (shortest.calls().size() <= SHORT) {
            return 0;
        }
        return JavaStatements.of(shortest).size() <= SHORT ? 1 : FURTHER_FAILURES;
    }

    /** One pageOut can replace the many accesses that push a page out of RAM. */
    private void shrinkWithPageOut(MemoryMismatch failure) {
        shrinkFully(failure);
        int failures = 0;
        for (Chain chain : CallEdits.withPageOuts(current.calls())) {
            if (failures < Math.min(2, failuresWorthShrinking()) && run(chain) instanceof MemoryMismatch longer) {
                failures++;
                shrinkFully(longer);
            }
        }
    }

    private void shrinkFully(MemoryMismatch failure) {
        current = failure;
        MemoryMismatch before;
        do {
            before = current;
            tryAll(_ -> CallEdits.singleReads(current));
            tryAll(CallEdits::shortcuts);
            dropCalls();
            tryAll(CallEdits::shortcuts);
            tryAll(CallEdits::plainerThroughout);
            if (current.calls().size() <= FEW_CALLS) {
                for (int index = 0; index < current.calls().size(); index++) {
                    int at = index;
                    tryAll(calls -> at < calls.size() ? CallEdits.bypassing(calls, at) : Stream.of());
                }
                for (int cut = 1 << 30; cut > 0; cut /= 2) {
                    int count = cut;
                    replaceEach(call -> CallEdits.shorter(call, count));
                    tryAll(calls -> CallEdits.fewerPages(calls, count));
                }
                replaceEach(CallEdits::plainer);
            }
            if (current == before) {
                tryAll(CallEdits::withoutPairs);
            }
        } while (current != before);
    }

    private void dropCalls() {
        for (int count = Integer.highestOneBit(current.calls().size());
                count > current.calls().size() / FEW_CALLS;
                count /= 2) {
            // The last call shows the harm.
            for (int end = current.calls().size() - 1;
                    end > 0;
                    end = Math.min(end - count, current.calls().size() - 1)) {
                List<MemoryCall> calls = new ArrayList<>(current.calls());
                calls.subList(Math.max(0, end - count), end).clear();
                improves(calls);
            }
        }
    }

    /** Begins with the last call, since a mapping must still cover what later calls use. */
    private void replaceEach(Function<MemoryCall, Stream<MemoryCall>> edits) {
        for (int index = current.calls().size() - 1; index >= 0; index--) {
            int at = index;
            tryAll(calls -> at < calls.size()
                    ? edits.apply(calls.get(at)).map(call -> CallEdits.with(calls, at, call))
                    : Stream.of());
        }
    }

    /** Takes the first candidate that is an improvement, and then asks for new ones. */
    private void tryAll(Function<List<MemoryCall>, Stream<List<MemoryCall>>> edits) {
        boolean hasImproved = true;
        while (hasImproved) {
            hasImproved = spent < BUDGET && edits.apply(current.calls()).anyMatch(this::improves);
        }
    }

    /** An edit may leave later calls with the wrong tag, or the last munmaps with the wrong ranges. */
    private boolean improves(List<MemoryCall> calls) {
        if (calls.equals(current.calls())) {
            return false;
        }
        if (keepIfSimpler(run(_ -> calls))) {
            return true;
        }
        if (current.evidence() instanceof Evidence.Leak) {
            return keepIfSimpler(run(traits -> CallEdits.unmappingAll(calls, traits)));
        }
        return CallEdits.hasTags(calls) && keepIfSimpler(run(traits -> CallEdits.withMatchingTags(calls, traits)));
    }

    private boolean keepIfSimpler(@Nullable MemoryMismatch failure) {
        if (failure == null || CallEdits.SIMPLICITY.compare(failure.calls(), current.calls()) >= 0) {
            return false;
        }
        current = failure;
        if (CallEdits.SIMPLICITY.compare(current.calls(), shortest.calls()) < 0) {
            shortest = current;
        }
        return true;
    }

    private @Nullable MemoryMismatch run(Chain chain) {
        if (spent >= BUDGET) {
            return null;
        }
        progress.accept(shortest);
        MemoryMismatch failure = replay.failureOf(traits -> {
            List<MemoryCall> calls = chain.callsFor(traits);
            spent += CallEdits.costOf(calls, traits);
            return calls;
        });
        return failure != null && failure.isLike(current) ? failure : null;
    }
}
