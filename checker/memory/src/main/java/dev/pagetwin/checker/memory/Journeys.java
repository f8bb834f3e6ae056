package dev.pagetwin.checker.memory;

import static dev.pagetwin.checker.memory.Arguments.offsets;
import static dev.pagetwin.checker.memory.Arguments.oneIn;
import static dev.pagetwin.checker.memory.Arguments.patterns;
import static dev.pagetwin.checker.memory.Arguments.picks;
import static dev.pagetwin.checker.memory.Arguments.places;
import static dev.pagetwin.checker.memory.Arguments.prots;
import static dev.pagetwin.checker.memory.Arguments.tagged;
import static net.jqwik.api.Combinators.combine;

import dev.pagetwin.checker.memory.Arguments.Pick;
import dev.pagetwin.checker.memory.Arguments.Place;
import dev.pagetwin.checker.memory.Journey.Choices;
import dev.pagetwin.checker.memory.Journey.Stage;
import dev.pagetwin.checker.memory.MemoryCall.Pattern;
import dev.pagetwin.checker.memory.MemoryCall.Unit;
import java.util.List;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;

/**
 * Chains for what is too costly to meet by chance: a long range, a whole page and many sharers. Each sets up one range,
 * and takes it through every {@link Stage}, so that one costly setup tests all calls.
 */
record Journeys(
        Place place,
        boolean isTagged,
        int offset,
        Pick pick,
        Pattern pattern,
        List<Stage> stages,
        List<Choices> choices) {
    private static final int LONGEST_POWER = 16;

    /** A range of up to this power of two may have contents in each page. */
    private static final int DENSE_POWER = 12;

    /** A page table's worth, since a kernel's faults are slow. */
    private static final int DENSE_POWER_OF_KERNEL = 9;

    private static final int MOST_SHARERS = 16;

    /** In the specification, a write to a shared page looks at all mapped ones. */
    private static final int LONGEST_SHARED = 129;

    static Arbitrary<Journeys> arbitrary() {
        List<Stage> stages = List.of(Stage.values());
        Arbitrary<Choices> choices = combine(oneIn(3), prots(), oneIn(2), oneIn(2), picks(), places())
                .as(Choices::new);
        return combine(
                        places(),
                        tagged(),
                        offsets(),
                        picks(),
                        patterns(),
                        Arbitraries.shuffle(stages),
                        choices.list().ofSize(stages.size() + 1))
                .as(Journeys::new);
    }

    /** The lengths rise with the number. Each round of them is above, at, far above or below the powers of two. */
    Chain ofLongRange(int number) {
        return traits -> {
            int powers = Math.clamp(traits.greatestPower(), 1, LONGEST_POWER);
            int round = number / powers;
            int densePower = traits.isKernel() ? DENSE_POWER_OF_KERNEL : DENSE_POWER;
            // The longest ranges would take most of the time.
            int power = 1 + number % (round < 3 ? powers : Math.min(powers, densePower));
            int excess = List.of(1, 0, pick.below(1 << power), -1).get(round % 4);
            // A small machine has rounds to spare, for each short length.
            boolean takesAnyLength = round >= 4 && powers <= 8 && number < 4 * powers + 64;
            Journey journey = start(traits, takesAnyLength ? 1 + number % 64 : (1 << power) + excess, isTagged);
            // Without this shift, a length would always be dense, or never.
            boolean isDense = power <= densePower && (round + round / 4 + power) % (power > 7 ? 3 : 2) == 0;
            journey.mark(isDense);
            journey.take(stages, choices);
            journey.discardInEachWay(choices);
            journey.copyAtOnce(pattern);
            return journey.end();
        };
    }

    /** @param unit {@code TAG} fills no bytes, unless they are cheap. As single calls, they cost 16 times the tags */
    Chain ofWholePages(Unit unit) {
        return traits -> {
            boolean fillsBytes = unit == Unit.BYTE || traits.copiesRanges();
            if (!fillsBytes && !traits.has(Ability.TAGS)) {
                return ofSharedPages(pick.number()).callsFor(traits);
            }
            Journey journey = start(traits, pick.from(List.of(1, 1, 2, traits.block())), isTagged || !fillsBytes);
            journey.mark(/* isDense= */ true);
            journey.fill(fillsBytes, pattern, choices.getFirst().pick());
            journey.take(stages, choices);
            journey.readFilled(fillsBytes);
            journey.reuseFrames(fillsBytes, choices.getLast());
            return journey.end();
        };
    }

    Chain ofSharedPages(int number) {
        return traits -> {
            Journey journey = start(traits, 1 + pick.below(2), isTagged);
            journey.mark(/* isDense= */ true);
            int most = Math.clamp(traits.limits().processes(), 2, MOST_SHARERS);
            // An emulator's fork takes as long as a thousand other calls.
            boolean savesForks = traits.isKernel() && number % 4 != 1;
            for (int turn = savesForks ? 2 : 0; turn < 3; turn++) {
                journey.share(most - (turn == 0 ? 0 : (2 * number + turn) % (most - 1)), choices.get(turn));
            }
            if (!savesForks) {
                journey.repeat(number % (traits.isKernel() ? 32 : 8) == 1 ? 260 : 18, choices.getLast());
            }
            return journey.end();
        };
    }

    Chain ofAdvice(int number, Chain otherwise) {
        return traits -> {
            boolean hasAdvice = traits.has(Ability.DONTFORK) || traits.has(Ability.WIPEONFORK);
            if (!hasAdvice || traits.limits().pages() < AdvisedRange.PAGES) {
                return otherwise.callsFor(traits);
            }
            // Only every other round has tags, so that a bug of tags hides none of advice.
            boolean hasTags = number / 4 % 2 == 1;
            return new AdvisedRange(new ChainDraft(traits), place.firstPage(traits, AdvisedRange.PAGES), hasTags)
                    .chain(number);
        };
    }

    private Journey start(MemoryTraits traits, int pages, boolean tagged) {
        boolean isShared = traits.has(Ability.SHARED) && pages <= LONGEST_SHARED && pattern.seed() % 4 == 0;
        return new Journey(
                new ChainDraft(traits), place, Math.min(pages, traits.limits().pages()), tagged, isShared, offset);
    }
}
