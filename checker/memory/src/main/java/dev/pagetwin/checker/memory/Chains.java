package dev.pagetwin.checker.memory;

import dev.pagetwin.checker.memory.MemoryCall.Unit;
import java.util.List;
import java.util.Random;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import java.util.stream.Stream;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.RandomGenerator;
import net.jqwik.api.sessions.JqwikSession;

/**
 * The generator. The kinds of chain take turns, so that each size is reached with every seed, and the costly kinds have
 * a fixed share. Outside a property it needs a {@link #inSession session}.
 */
public final class Chains {
    private static final int TURNS = 16;

    private Chains() {}

    /** The first chains of {@link #all} with a seed, for a caller that is no property. */
    public static List<Chain> draw(int count, long seed) {
        Random random = new Random(seed);
        return inSession(() -> {
            RandomGenerator<Chain> generator = all().generator(count);
            return Stream.generate(() -> generator.next(random).value())
                    .limit(count)
                    .toList();
        });
    }

    /** Runs work that uses jqwik's generators, as {@link CallShrinker#shrink} does, outside a property. */
    public static <T> T inSession(Supplier<T> work) {
        JqwikSession.start();
        try {
            return work.get();
        } finally {
            JqwikSession.finish();
        }
    }

    /** Each generator of this begins with the first turn. */
    public static Arbitrary<Chain> all() {
        return Arbitraries.fromGeneratorWithSize(size -> {
            RandomGenerator<Chain> narrow = SmallChains.narrow().generator(size);
            RandomGenerator<Chain> wide = SmallChains.wide().generator(size);
            RandomGenerator<Journeys> journeys = Journeys.arbitrary().generator(size);
            AtomicInteger drawn = new AtomicInteger();
            return random -> {
                int number = drawn.getAndIncrement();
                return switch (number % TURNS) {
                    case 0, 8 -> journeys.next(random).map(next -> next.ofLongRange(number / (TURNS / 2)));
                    case 3, 11 -> journeys.next(random).map(next -> next.ofWholePages(Unit.TAG));
                    case 5 -> journeys.next(random).map(next -> next.ofSharedPages(number / TURNS));
                    case 6 -> journeys.next(random).map(next -> next.ofWholePages(Unit.BYTE));
                    case 14 -> {
                        Chain otherwise = narrow.next(random).value();
                        yield journeys.next(random).map(next -> next.ofAdvice(number / TURNS, otherwise));
                    }
                    case 2, 7, 10, 13, 15 -> wide.next(random);
                    default -> narrow.next(random);
                };
            };
        });
    }
}
