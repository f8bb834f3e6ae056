package dev.pagetwin.checker.kernel.search;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.kernel.calls.Capabilities;
import dev.pagetwin.checker.kernel.calls.Feature;
import dev.pagetwin.checker.kernel.triage.Slice;
import dev.pagetwin.spec.syscall.Call;
import dev.pagetwin.spec.syscall.CallType;
import dev.pagetwin.spec.syscall.Program;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** The programs are only inspected, never run. */
class GeneratorTest {
    private static final Capabilities KERNEL = new Capabilities("test", 4096, Map.of(), true);

    private static Stream<Program> programs(Capabilities kernel, long seed, int count) {
        Dice dice = new Dice(seed);
        Setups setups = new Setups(kernel, dice);
        return IntStream.range(0, count)
                .mapToObj(i -> new Generator(kernel, dice, new Program(setups.next(), List.of()), i % 2 == 0)
                        .extend(100)
                        .finish());
    }

    @Test
    void everyProgramIsDefinedAndParsesBack() {
        programs(KERNEL, 1, 100).forEach(program -> {
            assertThat(program.calls()).isNotEmpty();
            assertThat(program.defined()).isEqualTo(program);
            assertThat(Program.parse(program.toString())).isEqualTo(program);
        });
    }

    @Test
    void theLastCallsOfAnyProgramCanBeTriedOnOtherPages() {
        Dice dice = new Dice(6);
        programs(KERNEL, 6, 100).forEach(whole -> {
            Program model = Slice.through(whole, 1 + dice.below(whole.calls().size()));
            Generator generator = new Generator(KERNEL, dice, model, true);
            for (int i = 0; i < 4; i++) {
                Chain.appendLike(generator, dice, model, true);
            }
            Program program = generator.finish();
            assertThat(program.defined()).isEqualTo(program);
        });
    }

    @Test
    void aRareCallOfTheModelMeetsAStateThatTheModelLacks() {
        Dice dice = new Dice(7);
        Program model = Program.parse("setup pages=2; mmap; store; compact");
        assertThat(IntStream.range(0, 100).mapToObj(i -> {
                    Generator generator = new Generator(KERNEL, dice, model, false);
                    Chain.appendLike(generator, dice, model, false);
                    return generator.finish().calls().stream().map(Call::type).toList();
                }))
                .anySatisfy(types -> assertThat(types).containsSequence(CallType.UFFD_PROTECT, CallType.COMPACT));
    }

    @Test
    void everyTypeOfCallIsReached() {
        Set<CallType> missing = EnumSet.complementOf(EnumSet.of(CallType.SETUP, CallType.SLEEP, CallType.OBSERVE));
        programs(KERNEL, 2, 5000)
                .takeWhile(program -> !missing.isEmpty())
                .forEach(program -> program.calls().forEach(call -> missing.remove(call.type())));
        assertThat(missing).isEmpty();
    }

    @Test
    void manyProgramsFillAPageWithNoise() {
        assertThat(programs(KERNEL, 8, 60))
                .filteredOn(program -> program.toString().contains("granules=256 data=201"))
                .hasSizeGreaterThan(6);
    }

    @Test
    void theSeedDecidesThePrograms() {
        assertThat(programs(KERNEL, 3, 5).toList())
                .isEqualTo(programs(KERNEL, 3, 5).toList())
                .isNotEqualTo(programs(KERNEL, 4, 5).toList());
    }

    @ParameterizedTest
    @MethodSource("dev.pagetwin.checker.kernel.calls.CallTable#features")
    void aMissingFeatureIsNotUsed(Feature feature) {
        Capabilities kernel = KERNEL.without(feature, "turned off");
        assertThat(programs(kernel, 5, 16).map(kernel::lacks)).containsOnlyNulls();
    }
}
