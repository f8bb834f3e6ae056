package dev.pagetwin.checker.litmus.syscall;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.abort;

import dev.pagetwin.checker.litmus.plan.KnownOperations;
import dev.pagetwin.checker.litmus.syscall.page.Content;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Outcome;
import dev.pagetwin.spec.Walk;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.catalog.OpKind;
import dev.pagetwin.spec.op.catalog.Ops;
import dev.pagetwin.spec.preset.Preset;
import dev.pagetwin.spec.preset.Presets;
import dev.pagetwin.spec.state.SlotId;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.stream.Stream;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;
import net.jqwik.api.ShrinkingMode;
import net.jqwik.api.statistics.Statistics;
import net.jqwik.api.statistics.StatisticsReport;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The step-level machine refines the system-call specification on the calls that they share. */
class RefinementTest {
    private static final int STEPS = 300;
    private static final List<CallType> SHARED =
            Stream.of("""
            load ldg ptrace.peek store stg ptrace.poke dma mmap munmap mprotect mremap mlock munlock fork exit punch
            madvise.dontneed madvise.free madvise.pageout madvise.dontfork madvise.dofork madvise.wipeonfork
            madvise.keeponfork""".split("\\s")).map(CallType::named).toList();

    /** The tiny and small presets that have no more processes and granules than a program. */
    @Provide
    Arbitrary<String> presets() {
        return Arbitraries.of(Presets.forRandomTests().stream()
                .filter(preset -> preset.isTiny() || preset.family().equals("small"))
                .filter(preset -> preset.bounds().mms() <= Memory.PROCESSES
                        && preset.bounds().granules() <= Content.GRANULES)
                .map(Preset::name)
                .toList());
    }

    @Property(tries = 500, seed = "1", shrinking = ShrinkingMode.OFF)
    @StatisticsReport(onFailureOnly = true)
    @net.jqwik.api.Tag("slow")
    void randomStepsRefineTheOracle(@ForAll("presets") String name, @ForAll long seed) {
        Preset preset = Presets.named(name);
        Walk walk = new Walk(preset, seed, KnownOperations.LISTED::isUnknown);
        boolean mayGetStuck = !RefinementSearch.leftOut(preset).isEmpty();
        Refinement state = Refinement.boot(walk.machine().bounds());
        Set<CallType> reached = EnumSet.noneOf(CallType.class);
        for (int i = 0; i < STEPS; i++) {
            if (mayGetStuck && walk.isStuck()) {
                break;
            }
            Op op = walk.step();
            try {
                state = state.after(op, op.step(state.machine()), reached::add);
                state.check();
            } catch (Violation | AssertionError e) {
                throw new AssertionError(
                        Ops.kindOf(op) + " is wrong, or lacks its call in OpCalls or Linearization. In " + name + ": "
                                + e.getMessage() + " after " + walk,
                        e);
            }
        }
        reached.forEach(Statistics::collect);
        Statistics.coverage(
                coverage -> SHARED.forEach(type -> coverage.check(type).count(count -> count > 0)));
    }

    @ParameterizedTest
    @CsvSource({
        "mprotect+swapoff, STG",
        "tiny-swap-in-free, LDG",
        "mprotect+adi, MPROTECT",
        "migration+adi, LDG",
        "mprotect+thp+madv-free, FREE",
        "mremap+thp, MREMAP",
        "fork+shmem, FORK",
        "adi+pin, STORE",
        "shmem+pin, FILE_WRITE",
        "tag-storage+mprotect+ptrace, PTRACE_PEEK"
    })
    @Tag("slow")
    void everyStateRefinesTheOracle(String name, CallType reached) {
        RefinementSearch search = RefinementSearch.of(Presets.named(name), 50_000, Op::step);
        assertThat(search.exhausted()).isTrue();
        assertThat(search.calls()).containsKey(reached);
    }

    @ParameterizedTest
    @CsvSource({
        "tiny-swap, stg, read tag 0",
        "mprotect+adi, mprotect, expected Vma",
        "swap+fork, fork, one level only",
        "shmem+pin, dma, read data 0"
    })
    void aStepWithoutEffectIsFound(String preset, String kind, String message) {
        assertFound(preset, kind, (_, m) -> Outcome.ok(m), message);
    }

    /** Reports each operation that the other tests leave out as a skipped test. */
    @TestFactory
    Stream<DynamicTest> unknownOperationsAreNotRefined() {
        return Ops.KINDS.stream()
                .filter(KnownOperations.LISTED::isUnknown)
                .map(kind -> DynamicTest.dynamicTest(kind.name(), () -> skip(kind)));
    }

    private static void skip(OpKind kind) {
        String reason = KnownOperations.whySkipped(kind);
        // Surefire counts skipped tests, but prints no reasons.
        System.out.println("SKIP RefinementTest: " + reason);
        abort(reason);
    }

    @Test
    void aSearchLeavesOutOnlyTheUnknownOperation() {
        Preset preset = Presets.named("tiny-swap");
        KnownOperations known = KnownOperations.LISTED.without("store");
        BiFunction<Op, Machine, Outcome> noEffect = (_, m) -> Outcome.ok(m);

        assertThat(RefinementSearch.of(preset, 500, Op::step).calls()).containsKey(CallType.STORE);
        assertThat(RefinementSearch.of(preset, known, 500, Op::step).calls())
                .containsKey(CallType.STG)
                .doesNotContainKey(CallType.STORE);
        assertThatThrownBy(() -> RefinementSearch.of(preset, known, 500, replacing("stg", noEffect)))
                .hasMessageContaining("read tag 0");
    }

    @Test
    void aRandomRunLeavesOutOnlyTheUnknownOperation() {
        Preset preset = Presets.named("tiny-swap");
        Walk walk = new Walk(preset, 1, KnownOperations.LISTED.without("stg")::isUnknown);

        assertThat(Stream.generate(walk::step)
                        .limit(STEPS)
                        .map(op -> Ops.kindOf(op).name()))
                .contains("ldg")
                .doesNotContain("stg");
        assertThat(walk.isStuck()).isFalse();
        assertThat(new Walk(preset, 1, kind -> !kind.name().equals("ldg")).isStuck())
                .isTrue();
    }

    @Test
    void aWrongResultIsFound() {
        assertFound("tiny-swap", "ldg", (_, m) -> Outcome.value(9, m), "read tag 9");
    }

    @Test
    void aKernelStepThatLosesSavedTagsIsFound() {
        assertFound(
                "tiny-swap",
                "reclaim.drop",
                (op, before) -> {
                    Machine m = op.step(before).machine();
                    return Outcome.ok(m.withTagStore(m.tagStore().invalidate(SlotId.of(0))));
                },
                "read tag 0");
    }

    private static void assertFound(
            String preset, String kind, BiFunction<Op, Machine, Outcome> wrong, String message) {
        assertThatThrownBy(() -> RefinementSearch.of(Presets.named(preset), 50_000, replacing(kind, wrong)))
                .isInstanceOf(AssertionError.class)
                .hasMessageContaining(message);
    }

    private static BiFunction<Op, Machine, Outcome> replacing(String kind, BiFunction<Op, Machine, Outcome> wrong) {
        return (op, m) -> Ops.kindOf(op).name().equals(kind) ? wrong.apply(op, m) : op.step(m);
    }
}
