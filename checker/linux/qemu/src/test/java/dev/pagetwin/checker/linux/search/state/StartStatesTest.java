package dev.pagetwin.checker.linux.search.state;

import static dev.pagetwin.checker.linux.search.FakeSearch.FEATURES;
import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.linux.guest.calls.Feature;
import dev.pagetwin.checker.linux.guest.calls.PromiseTest;
import dev.pagetwin.checker.linux.guest.observe.PageState;
import dev.pagetwin.checker.linux.search.FakeSearch;
import dev.pagetwin.checker.linux.search.state.Dimension.Value;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The states of {@code dimensions.txt}, and the calls that follow them. Nothing runs. */
public class StartStatesTest {
    private static final ValidStartStates VALID = new ValidStartStates(FEATURES);
    public static final List<StartState> COVERING = VALID.covering(new Dice(1));

    private static AddressSpace space(String state) {
        return AddressSpace.of(FEATURES, State.parse(state));
    }

    private static Stream<List<Value>> extended(List<Value> values) {
        int last = values.getLast().dimensionIndex();
        return Dimension.VALUES.stream()
                .filter(value -> value.dimensionIndex() > last)
                .map(value -> Stream.concat(values.stream(), Stream.of(value)).toList());
    }

    private static boolean covered(List<Value> values) {
        return COVERING.stream().anyMatch(state -> state.values().containsAll(values));
    }

    @Test
    @Tag("slow")
    void everyValueEveryValidPairAndEveryValidTripleAboutThePageIsCovered() {
        assertThat(Dimension.VALUES).allMatch(value -> covered(List.of(value)));
        List<List<Value>> pairs = Dimension.VALUES.stream()
                .flatMap(value -> extended(List.of(value)))
                .toList();
        Stream<List<Value>> triples = pairs.stream()
                .flatMap(StartStatesTest::extended)
                .filter(triple -> triple.stream()
                        .allMatch(value ->
                                Dimension.ALL.get(value.dimensionIndex()).describesPage()));
        assertThat(Stream.concat(pairs.stream(), triples))
                .filteredOn(values -> !covered(values) && VALID.nearestWith(StartState.DEFAULT, values) != null)
                .isEmpty();
    }

    @Test
    void eachStateIsValidAndParsesBack() {
        assertThat(COVERING)
                .startsWith(StartState.DEFAULT)
                .allMatch(state -> state.equals(VALID.nearestWith(state, state.values())))
                .allMatch(state -> state.equals(StartState.parse(state.toString())));
    }

    @Test
    void aStateAndItsReadBackAreDefinedUnlessAValueIsUnchecked() {
        assertThat(COVERING)
                .filteredOn(state -> {
                    AddressSpace space = space(state.toString());
                    AddressSpace read = space == null ? null : space.then(space.readBackCalls());
                    return read == null
                            || read.program().uses(Arg.UNCHECKED)
                                    != state.values().stream().anyMatch(Value::makesReadsUnchecked);
                })
                .isEmpty();
    }

    @Test
    void everyStepAndClaimAppliesSomewhereAndEveryClaimNamesAProperty() {
        PageState empty = new PageState(0, 0, 0, 0, 0, 0, 0, 0);
        for (Value value : Dimension.VALUES) {
            assertThat(Stream.concat(value.steps().stream(), value.shows().stream()))
                    .as("%s", value)
                    .allMatch(item -> COVERING.stream()
                            .map(state -> VALID.nearestWith(state, List.of(value)))
                            .anyMatch(state -> item.guard().stream().allMatch(state::is)));
            assertThat(value.shows()).noneMatch(claim -> empty.has(claim.item().property()));
        }
    }

    @Test
    void aValueIsConfirmedOnlyByThePagesThatItClaims() {
        PageState absent = new PageState(0, 0, 0, 0, 0, 0, 0, 0);
        PageState present = new PageState(0, 0, 0, 1L << 63, 0, 0, 0, 0);
        List<Value> values = StartState.valuesIn("ptes=absent,mix=last-read");
        StartState state = VALID.nearestWith(StartState.DEFAULT, values);
        assertThat(state.confirmedBy(List.of(absent, absent, present))).containsAll(values);
        assertThat(state.confirmedBy(List.of(present, present, absent))).doesNotContainAnyElementsOf(values);
        assertThat(state.confirmedBy(List.of())).doesNotContainAnyElementsOf(values);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            zswap=on              | folio=mthp,zswap=on
            place=swap            | folio=mthp,place=swap,ptes=absent
            place=swap,ptes=old   | null
            folio=pmd,folio=small | null
            """)
    void varyingChangesOnlyWhatConflicts(String wanted, String expected) {
        assertThat(String.valueOf(VALID.nearestWith(StartState.parse("folio=mthp"), StartState.valuesIn(wanted))))
                .isEqualTo(expected);
    }

    @Test
    void aValueThatTheKernelLacksIsNamedAndNotUsed() {
        ValidStartStates valid = new ValidStartStates(FakeSearch.without(FEATURES, Feature.BRD, "none"));
        Value brd = Dimension.value("swap=brd");
        assertThat(valid.unsupported()).containsExactly(Map.entry(brd, Feature.BRD));
        assertThat(valid.nearestWith(StartState.DEFAULT, List.of(brd))).isNull();
    }

    @Test
    void aValueIsNotUsedWithASetupInWhichTheKernelLacksItsSteps() {
        ValidStartStates valid =
                new ValidStartStates(FakeSearch.without(FEATURES, Feature.named("KVM guests on hugetlb"), "none"));
        List<Value> pair = StartState.valuesIn("folio=hugetlb-pmd,guest=tagging");
        assertThat(VALID.nearestWith(StartState.DEFAULT, pair)).isNotNull();
        assertThat(valid.nearestWith(StartState.DEFAULT, pair)).isNull();
        assertThat(valid.unsupported()).isEmpty();
    }

    @Test
    void theMovesCoverTheCallTableAndParseBack() {
        List<Move> moves = COVERING.stream()
                .flatMap(start -> AvailableMoves.of(FEATURES, new State(start)).all().stream())
                .distinct()
                .toList();
        assertThat(moves)
                .filteredOn(move -> !Move.parse(move.toString()).equals(move))
                .isEmpty();
        assertThat(CallType.values())
                .filteredOn(type -> moves.stream().noneMatch(move -> move.type() == type))
                .filteredOn(type -> !PromiseTest.ONLY_IN_PROMISES.contains(type))
                .isSubsetOf(CallType.SETUP, CallType.MUNMAP_ALL, CallType.OBSERVE, CallType.HIBERNATE);
    }

    @Test
    void theReadBackStoresOnlyWhereUserfaultfdIsRegistered() {
        assertThat(space("default").readBackCalls()).extracting(Call::type).endsWith(CallType.READ);
        assertThat(space("vma=uffd-wp").readBackCalls()).extracting(Call::type).endsWith(CallType.STORE);
    }

    @ParameterizedTest
    @CsvSource({"direct.read, SLEEP", "direct.write, SLEEP", "store, OBSERVE"})
    void swapIoEndsBeforeTheEffectOfDirectIoIsObserved(String call, CallType next) {
        assertThat(space("tags=none,swap=loop; " + call + " head").observationCalls(false))
                .extracting(Call::type)
                .startsWith(next);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            place=swap,half=place                   | madvise.pageout va=2 len=2
            place=swap,half=place,side=lower        | madvise.pageout va=0 len=2
            folio=contpte,ptes=clean,half=ptes      | store len=16 data=1 vary=by-page; madvise.free va=8 len=8
            length=long-half-clean                  | madvise.populate-write len=544; madvise.dontneed len=272; madvise.populate-read len=272
            vma=uffd-wp,half=vma                    | uffd.register len=4 mode=wp; uffd.protect va=2 len=2 wp=yes
            sharing=forked,half=sharing             | madvise.dontfork len=2; fork child=B
            backing=shared,half=tags                | mmap va=2 off=2 len=2 map=shared mte=yes; mmap len=2 map=shared
            folio=hugetlb-contpte,half=backing      | mmap va=1 off=1 map=shared mte=yes; mmap mte=yes
            folio=contpte,khugepaged=collapsed      | thp; store len=16 data=1 vary=by-page; thp order=4; khugepaged
            """)
    void buildsAStateWithTheseCalls(String values, String calls) {
        StartState state = VALID.nearestWith(StartState.DEFAULT, StartState.valuesIn(values));
        assertThat(space(state.toString()).program().calls())
                .containsSubsequence(Program.parse("setup; " + calls).calls());
    }

    @Test
    void halvingADimensionAlwaysChangesTheProgram() {
        assertThat(COVERING)
                .filteredOn(state -> state.halvedValue() != null)
                .isNotEmpty()
                .filteredOn(state -> {
                    StartState uniform = state.with(StartState.valuesIn("half=none,side=upper"));
                    return space(state.toString())
                            .program()
                            .equals(space(uniform.toString()).program());
                })
                .isEmpty();
    }

    @Test
    void hugetlbHasEveryPteValue() {
        for (Value folio : StartState.valuesIn("folio=hugetlb-contpte,folio=hugetlb-pmd")) {
            assertThat(Dimension.named("ptes").values()).allMatch(ptes -> covered(List.of(folio, ptes)));
        }
    }

    @Test
    void aKernelWithoutZswapStillSwaps() {
        ValidStartStates valid = new ValidStartStates(FakeSearch.without(FEATURES, Feature.ZSWAP, "none"));
        assertThat(valid.unsupported()).containsOnlyKeys(Dimension.value("zswap=on"));
        assertThat(valid.nearestWith(StartState.DEFAULT, StartState.valuesIn("half=zswap")))
                .isNull();
    }

    @Test
    void khugepagedIsAMoveWhereItCanCollapseToMthp() {
        StartState pending = VALID.nearestWith(StartState.DEFAULT, StartState.valuesIn("khugepaged=pending"));
        assertThat(AvailableMoves.of(FEATURES, new State(pending)).all()).contains(Move.parse("khugepaged"));
    }
}
