package dev.pagetwin.checker.model.random.generate;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.model.design.StoreDesign;
import dev.pagetwin.checker.model.random.generate.Activities.Kind;
import dev.pagetwin.checker.model.random.generate.RaceSituation.Memory;
import dev.pagetwin.checker.model.random.generate.RaceSituation.NeighbourPlace;
import dev.pagetwin.checker.model.random.generate.RaceSituation.Obstacle;
import dev.pagetwin.checker.model.random.generate.RaceSituation.TagStorage;
import dev.pagetwin.checker.model.random.generate.RaceSituation.Tagging;
import dev.pagetwin.spec.Profile.Device;
import dev.pagetwin.spec.state.Mm;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Va;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class InterruptedRunTest {
    /** A store of saved tags. */
    private static final List<InterruptedRun> RUNS = new InterruptedRunSelector(StoreDesign.SLAB).select();

    @Test
    void theRunsHaveEachPairOfValues() {
        List<Object[]> dimensions =
                List.of(Memory.values(), Device.values(), TagStorage.values(), Tagging.values(), new Obstacle[] {
                    Obstacle.PROT_NONE, Obstacle.PIN
                });
        Set<List<Object>> pairs = RUNS.stream()
                .flatMap(run -> run.testedCombinations().stream())
                .collect(Collectors.toCollection(HashSet::new));
        assertThat(pairs.add(List.of(Memory.SHMEM, Obstacle.PIN)))
                .as("the one pair that the model lacks")
                .isTrue();

        for (int first = 0; first < dimensions.size(); first++) {
            for (Object[] second : dimensions.subList(first + 1, dimensions.size())) {
                Stream.of(dimensions.get(first))
                        .forEach(a ->
                                Stream.of(second).forEach(b -> assertThat(pairs).contains(List.of(a, b))));
            }
        }
        for (NeighbourPlace place : NeighbourPlace.values()) {
            Stream.of(Memory.values(), Device.values(), TagStorage.values())
                    .flatMap(Stream::of)
                    .forEach(value -> assertThat(pairs).contains(List.of(value, place)));
        }
        assertThat(pairs).contains(List.of(Obstacle.PROT_NONE, Obstacle.PIN));
    }

    @Test
    void eachStartStateIsWhatItsRowSays() {
        for (InterruptedRun run : RUNS) {
            RaceSituation row = run.situation();
            Mm mm = run.start().state().mm(MmId.of(0));
            Va own = Va.of(row.bounds().vas() / 2 - 1);

            assertThat(mm.vmas().at(own).mte())
                    .as("%s", row)
                    .isEqualTo(row.tagging().hasTags());
            assertThat(mm.pins().has(own))
                    .as("%s", row)
                    .isEqualTo(row.obstacle().hasPin());
            assertThat(!mm.vmas().at(own).prot().readable())
                    .as("%s", row)
                    .isEqualTo(row.obstacle().hasProtNone());
            if (row.tagging().hasNeighbour()) {
                Va neighbour = Va.of(own.index() / 2);
                assertThat(mm.vmas().at(neighbour).mte())
                        .as("%s", row)
                        .isEqualTo(row.tagging().neighbourHasTags());
                assertThat(mm.page(neighbour) == null)
                        .as("%s", row)
                        .isEqualTo(row.neighbourPlace() == NeighbourPlace.IN_SWAP);
            }
        }
    }

    @Test
    void aSwapFaultMeetsEachCombinationOfTaggingNeighbourAndDevice() {
        List<RaceSituation> rows = RUNS.stream()
                .filter(run -> run.interruptsSwapFault() && run.victim().kind() == Kind.READ)
                .map(InterruptedRun::situation)
                .toList();
        for (Tagging tagging : Tagging.values()) {
            for (NeighbourPlace place :
                    tagging.hasNeighbour() ? List.of(NeighbourPlace.values()) : List.of(NeighbourPlace.RESIDENT)) {
                for (Device device : Device.values()) {
                    assertThat(rows)
                            .contains(new RaceSituation(
                                    Memory.PRIVATE, device, TagStorage.STATIC, tagging, place, Obstacle.NONE));
                }
            }
        }
    }

    @ParameterizedTest
    @EnumSource(names = {"MOVE", "MIGRATE_AND_UNDO", "READ", "SWAP_OUT"})
    void aCallMeetsEachTagging(Kind kind) {
        assertThat(RUNS)
                .filteredOn(run -> run.victim().kind() == kind)
                .extracting(run -> run.situation().tagging())
                .contains(Tagging.values());
    }
}
