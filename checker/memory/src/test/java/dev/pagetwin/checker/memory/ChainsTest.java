package dev.pagetwin.checker.memory;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.memory.MemoryCall.Mremap;
import dev.pagetwin.checker.memory.MemoryCall.OnRange;
import dev.pagetwin.checker.memory.MemoryCall.Range;
import dev.pagetwin.spec.memory.Memory.Limits;
import dev.pagetwin.spec.memory.MemorySpecification;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import net.jqwik.api.RandomGenerator;
import net.jqwik.api.sessions.JqwikSession;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What the generator reaches. No launcher runs the chains. */
class ChainsTest {
    private static List<Chain> draw(int count) {
        List<Chain> chains = new ArrayList<>();
        JqwikSession.run(() -> {
            RandomGenerator<Chain> generator = Chains.all().generator(count);
            Random random = new Random(1);
            while (chains.size() < count) {
                chains.add(generator.next(random).value());
            }
        });
        return chains;
    }

    private static MemoryTraits withoutRanges(Limits limits) {
        List<String> inherited = List.of("loadRange", "storeRange", "ldgRange", "stgRange");
        return new MemoryTraits(
                limits,
                Ability.EXTENDED,
                /* contPtes= */ 0,
                /* countsUse= */ false,
                inherited,
                /* isKernel= */ false,
                List.of());
    }

    @Test
    @Tag("slow")
    void acceptedRangesReachAndCrossEachPowerOfTwoWhateverRamIs() {
        MemoryTraits traits = withoutRanges(new Limits(4, 1 << 18, 1, 0));
        Set<String> reached = new HashSet<>();
        for (Chain chain : draw(1000)) {
            ChainDraft draft = new ChainDraft(traits);
            for (MemoryCall call : chain.callsFor(traits)) {
                if (!(call instanceof MemoryCall.Access) && draft.add(call) && call instanceof OnRange onRange) {
                    note(call.name(), onRange.range(), reached);
                    if (call instanceof Mremap mremap
                            && mremap.to() != mremap.range().page()) {
                        note("target", mremap.target(), reached);
                    }
                }
            }
        }
        for (int size = 2; size <= 1 << 16; size *= 2) {
            for (String name : List.of("mmap", "munmap", "mprotect", "mremap", "target", "dontNeed", "pageOut")) {
                assertThat(reached)
                        .contains(
                                name + " of " + size,
                                name + " of " + (size + 1),
                                name + " from " + size,
                                name + " to " + size,
                                name + " across " + size);
            }
        }
    }

    private static void note(String name, Range range, Set<String> reached) {
        reached.addAll(
                List.of(name + " of " + range.pages(), name + " from " + range.page(), name + " to " + range.end()));
        for (int size = 2; size < range.end(); size *= 2) {
            if (range.page() < size) {
                reached.add(name + " across " + size);
            }
        }
    }

    @Test
    void sixteenChainsWithoutRangesKeepToTheirBudget() {
        MemoryTraits traits = withoutRanges(new Limits(4, 64, 16, 64));
        assertThat(draw(16).stream()
                        .mapToInt(chain -> chain.callsFor(traits).size())
                        .sum())
                .isBetween(3 * 4096, 24_000);
    }

    @ParameterizedTest
    @CsvSource({"1, 1, 0", "2, 2, 1", "2, 3, 1", "17, 65, 64", "2147483647, 2147483647, 9223372036854775807"})
    @Tag("slow")
    void theSpecificationPassesWithAnyLimits(int processes, int pages, long ram) {
        MemoryTally tally = new MemoryTally();
        for (Chain chain : draw(100)) {
            Limits limits = new Limits(processes, pages, ram, ram);
            MemoryJudge.run(() -> new MemorySpecification(limits), chain, tally, new CallTimer());
        }
        assertThat(tally.hasLoadedAStore()).isTrue();
        assertThat(tally.describe(List.of()).get(1)).contains("; " + Math.min(16, processes) + " process");
    }
}
