package dev.pagetwin.checker.design;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.pagetwin.checker.common.result.Progress;
import dev.pagetwin.checker.common.stop.Stop;
import dev.pagetwin.checker.model.bug.SeededBug;
import dev.pagetwin.checker.model.bug.SeededBugs;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.cex.Counterexamples;
import dev.pagetwin.checker.model.cex.TargetReplay;
import dev.pagetwin.checker.model.design.CompiledDesigns;
import dev.pagetwin.checker.model.design.DesignPresets;
import dev.pagetwin.checker.model.explain.ExhaustiveTraceSimplifier;
import dev.pagetwin.checker.model.explain.RandomFailureShrinker;
import dev.pagetwin.checker.model.explore.Exploration;
import dev.pagetwin.checker.model.explore.ExplorationResult;
import dev.pagetwin.checker.model.explore.ExplorationSettings;
import dev.pagetwin.checker.model.explore.engine.Options;
import dev.pagetwin.checker.model.random.BatchWorkers;
import dev.pagetwin.checker.model.random.Limit;
import dev.pagetwin.checker.model.random.RandomSearch;
import dev.pagetwin.checker.model.random.RunSchedule;
import dev.pagetwin.checker.model.report.CexText;
import dev.pagetwin.checker.model.report.RecordedRun;
import dev.pagetwin.checker.model.script.steps.StepFile;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.Divergence;
import dev.pagetwin.checker.model.twin.LiveRun;
import dev.pagetwin.checker.model.twin.Run;
import dev.pagetwin.checker.model.twin.RunObserver;
import dev.pagetwin.checker.model.twin.Twin;
import dev.pagetwin.spec.id.RacingAccess;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.compound.PteRace;
import dev.pagetwin.spec.op.compound.Raced;
import dev.pagetwin.spec.preset.Preset;
import dev.pagetwin.spec.preset.Presets;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Va;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The verdicts of contpte designs on hardware that races with them, and on each CPU. */
class HardwareTest {
    private static final List<Preset> PRESETS = List.of(Presets.get("tiny-contpte-replace"));
    private static final String CLEAN_BLOCK = "bounds order=1 cont=2\nmmap len=2\nlarge.fault\nbatch.free\nmunmap\n";

    private static Design design(String name) throws Exception {
        return UserDesign.of(Class.forName("outside.RaceDesigns$" + name));
    }

    private static RandomSearch.FailingRun search(Design design, List<Preset> presets, int steps) {
        RunSchedule schedule = new RunSchedule(design, Compare.REFINEMENT, presets, List.of());
        return new RandomSearch(schedule, BatchWorkers.threads(1)).run(1, Limit.ofSteps(steps), Progress.NONE);
    }

    private static Counterexample explore(Design design, List<Preset> presets) {
        for (Preset preset : DesignPresets.onEachCpu(presets, design)) {
            ExplorationResult result = Exploration.run(
                    ExplorationSettings.wholePreset(preset, design, /* symmetry= */ false)
                            .withCompare(Compare.REFINEMENT),
                    Options.defaults());
            if (!result.isExhausted()) {
                return ExhaustiveTraceSimplifier.toCounterexample(
                        design, Compare.REFINEMENT, null, preset, result.failingSteps());
            }
        }
        return null;
    }

    @ParameterizedTest
    @CsvSource({
        "OwnDirtyBit, NoLostDirtyBit, bbml0, 3",
        "ReadsThenClears, NoLostDirtyBit, bbml0, 5",
        "NeedsDbm, CoreMmIsUndisturbed, bbml0-no-dbm, 4",
        "NeverFlushes, BreakBeforeMake, bbml0, 3",
        "FlushesBelowLevel2, BreakBeforeMake, bbml2, 3",
        "FlushesLocally, BreakBeforeMake, bbml0, 3",
        "LocklessLikeLocked, LocklessReadIsConsistent, bbml0, 4"
    })
    @Tag("slow")
    void bothSearchesFindAWrongDesignAndItsFileReplays(String name, String rule, String cpu, int steps)
            throws Exception {
        Design design = design(name);
        assertThat(search(design, PRESETS, 100_000)).isNotNull();

        Counterexample cex = Counterexamples.parse(name, Counterexamples.print(explore(design, PRESETS)));
        assertThat(cex.steps()).hasSize(steps);
        assertThat(cex.bounds().profile().cpu().text()).isEqualTo(cpu);
        assertThat(TargetReplay.of(cex, design, Compare.REFINEMENT).divergence().broken())
                .contains(rule);
    }

    @ParameterizedTest
    @ValueSource(strings = {"PlainWithoutDbm", "FlushesBelowLevel3", "SequenceCount"})
    @Tag("slow")
    void aCorrectDesignPasses(String name) throws Exception {
        assertThat(search(design(name), PRESETS, 3_000)).isNull();
    }

    @Test
    void agingCallsTheHookForEachPteOfABlock() throws Exception {
        String steps = "bounds order=1 cont=2; mmap len=3; large.fault; fault va=2; age.reference";
        assertThat(CompiledDesigns.run(design("AgesPastItsBlock"), Compare.REFINEMENT, steps)
                        .divergence()
                        .words())
                .contains("v2");
    }

    @Test
    void aPresetCanAskForTheOneCpuThatNeedsNoFlush() throws Exception {
        List<Preset> onlyLevel3 = List.of(Presets.get("tiny-contpte-replace@bbml3"));

        assertThat(search(design("NeverFlushes"), onlyLevel3, 2_000)).isNull();
        assertThat(explore(design("NeverFlushes"), onlyLevel3)).isNull();
    }

    @Test
    void shrinkingLeavesOneRaceAndTheReportShowsItsMoment() throws Exception {
        Design design = design("ReadsThenClears");
        Counterexample cex = new RandomFailureShrinker(0, Stop.NEVER)
                .shrink(design, Compare.REFINEMENT, search(design, PRESETS, 100_000));

        assertThat(cex.ops()).filteredOn(Raced.class::isInstance).hasSize(1);
        assertThat(String.join("\n", CexText.steps(cex, RecordedRun.of(cex, design))))
                .containsSubsequence("race=", ":write1", "env.read(", "hardware makes A v", "env.exchange(");
    }

    private static Divergence run(String steps) throws Exception {
        Design design = design("ReadsThenClears");
        StepFile file = StepFile.parse("steps", steps.getBytes(StandardCharsets.UTF_8));
        LiveRun run = new LiveRun(new Twin(file.bounds(design), design, Compare.REFINEMENT, RunObserver.NONE));
        file.runIn(run);
        return run.recorded().divergence();
    }

    @Test
    void onlyTheMomentBetweenTheReadAndTheWriteLosesTheBit() throws Exception {
        assertThat(run(CLEAN_BLOCK + "zap race=store:A:v1:read1")).isNull();
        assertThat(run(CLEAN_BLOCK + "zap race=store:A:v1:write1").broken()).containsExactly("NoLostDirtyBit");
        assertThat(run(CLEAN_BLOCK + "zap race=load:A:v1:write1").broken()).containsExactly("PtesReadAsWritten");
        assertThat(run(CLEAN_BLOCK + "zap race=store:A:v1:write2")).isNull();
    }

    @Test
    void aRaceThatCannotHappenIsBadInput() {
        assertThatThrownBy(() -> run(CLEAN_BLOCK + "zap race=store")).hasMessageContaining("store:A:v1:write2");
        assertThatThrownBy(() -> run(CLEAN_BLOCK + "zap race=store:A:v99:write1"))
                .hasMessageContaining("a PTE up to");
        assertThatThrownBy(() -> run("mmap race=store:A:v0:write1")).hasMessageContaining("race= needs contpte");
        assertThatThrownBy(() -> run("profile cpu=bbml0-no-dbm\n" + CLEAN_BLOCK + "zap race=store:A:v1:write1"))
                .hasMessageContaining("cannot happen");
    }

    @Test
    void theReferencesReaderGivesUpOnABlockThatStaysMalformed() throws Exception {
        SeededBug bug = SeededBugs.named("set-forgets-unfold");
        Counterexample cex = Counterexamples.load(bug.file());
        List<Op> ops = new ArrayList<>(cex.ops());
        ops.add(new Raced(
                ops.remove(ops.size() - 1),
                new PteRace(RacingAccess.GUP, MmId.of(0), Va.of(1), /* beforeWrite= */ false, 1)));

        assertThat(Run.of(cex.bounds(), bug.design(), Compare.STATE, ops)
                        .divergence()
                        .broken())
                .contains("ContpteBlockIsWhole");
    }
}
