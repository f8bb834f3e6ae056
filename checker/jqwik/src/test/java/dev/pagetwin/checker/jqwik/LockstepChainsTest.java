package dev.pagetwin.checker.jqwik;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.pagetwin.checker.common.host.Directories;
import dev.pagetwin.checker.model.bug.SeededBug;
import dev.pagetwin.checker.model.bug.SeededBugs;
import dev.pagetwin.checker.model.bug.input.CexFiles;
import dev.pagetwin.checker.model.cex.CexFile;
import dev.pagetwin.checker.model.cex.Counterexamples;
import dev.pagetwin.checker.model.cex.OpText;
import dev.pagetwin.checker.model.cex.Replay;
import dev.pagetwin.checker.model.design.Designs;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.LiveRun;
import dev.pagetwin.checker.model.twin.Run;
import dev.pagetwin.checker.model.twin.RunObserver;
import dev.pagetwin.checker.model.twin.Twin;
import dev.pagetwin.checker.model.twin.cleanup.Cleanup;
import dev.pagetwin.impl.arch.DesignHooks;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Result;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.id.RacingAccess;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.SavesTags;
import dev.pagetwin.spec.op.catalog.Ops;
import dev.pagetwin.spec.op.compound.Raced;
import dev.pagetwin.spec.op.vma.Mmap;
import dev.pagetwin.spec.preset.Preset;
import dev.pagetwin.spec.preset.Presets;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Va;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;
import net.jqwik.api.state.Action;
import net.jqwik.api.state.ActionChain;
import net.jqwik.api.state.Transformer;
import net.jqwik.api.statistics.StatisticsReport;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import outside.BatchesReads;
import outside.Watched;

/** The chains as the author of a jqwik property uses them. */
class LockstepChainsTest {
    private static final String BUG = "free-keeps-flag";
    private static final Design BUGGY = SeededBugs.named(BUG).design();
    private static final String PRESET = SeededBugs.named(BUG).preset();

    @TempDir
    private Path temp;

    /** The actions of each chain that jqwik has passed to the property. */
    private final List<List<String>> tried = new ArrayList<>();

    /** The steps of each chain that has run. */
    private final List<List<Op>> steps = new ArrayList<>();

    /** A user's test, whose chains and body each case sets. */
    static class Properties {
        static LockstepChains chains;
        static Consumer<ActionChain<Twin>> body;

        @Property(seed = "-7000000000000000001", tries = 30)
        public void fixedSeed(@ForAll("chains") ActionChain<Twin> chain) {
            body.accept(chain);
        }

        @Property(seed = "-7000000000000000001", tries = 30)
        @StatisticsReport
        public void withStatistics(@ForAll("chains") ActionChain<Twin> chain) {
            body.accept(chain);
        }

        @Property(seed = "1")
        public void defaultTries(@ForAll("chains") ActionChain<Twin> chain) {
            body.accept(chain);
        }

        @Provide
        Arbitrary<ActionChain<Twin>> chains() {
            return chains;
        }
    }

    private Jqwik.Result run(LockstepChains chains) {
        return run("fixedSeed", chains, ActionChain::run);
    }

    private Jqwik.Result run(String property, LockstepChains chains, Consumer<ActionChain<Twin>> body) {
        tried.clear();
        steps.clear();
        Properties.chains = chains.reportingTo(temp.resolve("out"));
        Properties.body = chain -> {
            try {
                body.accept(chain);
            } finally {
                tried.add(chain.transformations());
                chain.finalState().ifPresent(twin -> steps.add(twin.ops()));
            }
        };
        return Jqwik.run(Properties.class, property, temp);
    }

    private static LockstepChains buggy(String preset) {
        return LockstepChains.of(SeededBugs.named(BUG), preset);
    }

    private Path file() {
        List<Path> files = CexFiles.listFilesBelow(temp.resolve("out"));
        assertThat(files).hasSize(1);
        return files.get(0);
    }

    @Test
    @Tag("slow")
    void aDivergenceIsShrunkMinimisedAndWritten() throws Exception {
        Jqwik.Result result = run(buggy(PRESET + "@linux-6.12"));
        assertThat(result.report()).as("jqwik does not print the failure again").isEmpty();
        assertThat(result.failure())
                .contains("jqwik's chain, in ", " mmap mm=A", "step 4 breaks", "seed = \"-7000000000000000001\"");
        assertThat(result.message()).contains(" replay " + file()).doesNotContain("jqwik's chain");
        CexFile file = Counterexamples.read(file());
        assertThat(file.counterexample().bug()).isEqualTo(BUG);
        assertThat(file.counterexample().steps()).hasSize(SeededBugs.named(BUG).shortest());
        assertThat(file.counterexample().minimal().from()).as("after jqwik").isLessThan(15);
        assertThat(new Replay(Run::of).findings(file.counterexample(), BUGGY, Designs.reference()))
                .isEmpty();
    }

    @Test
    @Tag("slow")
    void twoFailuresOfOnePropertyKeepAFileEach() throws Exception {
        run(buggy(PRESET));
        run(buggy(PRESET));
        Path first = file();
        assertThat(first).hasFileName(Counterexamples.load(first).id() + Counterexamples.EXTENSION);
        SeededBug other = SeededBugs.named("fork-keeps-write");
        run(LockstepChains.of(other, other.preset()));
        assertThat(CexFiles.listFilesBelow(temp.resolve("out"))).hasSize(2).contains(first);
    }

    @Test
    @Tag("slow")
    void theNextRunStartsWithTheShrunkChain() {
        List<Integer> failedTries = new ArrayList<>();
        Consumer<ActionChain<Twin>> notingFailures = chain -> {
            failedTries.add(tried.size() + 1);
            chain.run();
            failedTries.removeLast();
        };
        Jqwik.Result first = run("fixedSeed", buggy(PRESET), notingFailures);
        List<List<String>> triedFirst = List.copyOf(tried);

        failedTries.clear();
        Jqwik.Result second = run("fixedSeed", buggy(PRESET), notingFailures);
        assertThat(failedTries).startsWith(1);
        assertThat(tried.get(0))
                .isIn(triedFirst)
                .isNotEqualTo(triedFirst.get(0))
                .hasSizeLessThan(20);
        assertThat(second.failure()).isNotNull().isEqualTo(first.failure());
        assertThat(run("fixedSeed", LockstepChains.of("mte", PRESET), ActionChain::run)
                        .failure())
                .isNull();
    }

    @Test
    @Tag("slow")
    @ExtendWith(DiscardOutput.class)
    void aBreakpointInAHookIsFirstHitInTheStepsOfAFile() throws IOException {
        Files.copy(SeededBugs.named("unuse-forgets-restore").file(), temp.resolve("fixed.cex"));
        LockstepContract contract = new LockstepContract() {
            @Override
            protected Class<? extends DesignHooks> design() {
                return Watched.class;
            }

            @Override
            protected Path counterexamples() {
                return temp;
            }
        };
        assertThat(Breakpoint.firstStackIn(
                        () -> assertThatCode(contract::fixedCounterexamplesPass).doesNotThrowAnyException()))
                .contains("CexFileReplayer")
                .doesNotContain("Inspector");
    }

    @Test
    void leaksThatCannotBeJudgedAreNoPass() {
        assertThat(run(LockstepChains.of(BatchesReads.class, "tiny-swap")).failure())
                .contains("INCONCLUSIVE", "leaks in batch cannot be judged", "public void leakedTags(");
    }

    @Test
    void seedAndTriesDetermineTheChains() {
        LockstepChains chains =
                LockstepChains.of("mte", "tiny-swap", "swap+fork").withMaxSteps(20);
        assertThat(run(chains).report())
                .as("a pass prints no table unless asked")
                .isEmpty();
        Jqwik.Result result = run("withStatistics", chains, ActionChain::run);
        assertThat(result.failure()).isNull();
        int count = steps.stream().mapToInt(List::size).sum();
        assertThat(result.report()).contains("(30) presets", "swap+fork", "(" + count + ") operations", "(rejected)");
        List<List<String>> first = List.copyOf(tried);
        assertThat(first).hasSize(30).doesNotHaveDuplicates();
        assertThat(steps).allMatch(chain -> chain.size() <= 20);
        run(chains);
        assertThat(tried).isEqualTo(first);
    }

    @Test
    @Tag("slow")
    void everyOperationTakesEffectAndFailuresAndRacesAreDrawn() {
        Set<Op> taken = new HashSet<>();
        Consumer<ActionChain<Twin>> recording = chain -> {
            Twin twin = chain.run();
            Machine m = Machine.boot(twin.machine().bounds());
            for (Op op : twin.ops()) {
                if (op.guard(m) == null) {
                    taken.add(op);
                }
                m = op.apply(m).machine();
            }
        };
        run("defaultTries", LockstepChains.of("mte"), recording);
        // Six operations need more chains in their presets than those get among all.
        run(
                "defaultTries",
                LockstepChains.of(
                        "mte",
                        "tiny-storage-alloc-large",
                        "fork+ksm",
                        "zap+migration",
                        "fork+thp",
                        "split+zero-page",
                        "fork+zero-page"),
                recording);
        assertThat(taken).map(Ops::kindOf).containsAll(Ops.KINDS);
        assertThat(taken)
                .anyMatch(op -> op instanceof SavesTags save && save.tagalloc().injects());
        assertThat(taken.stream()
                        .filter(Raced.class::isInstance)
                        .map(op -> Raced.accessDuring(op).access()))
                .contains(RacingAccess.values());
    }

    @Test
    void aChainEndsWithAllMemoryFree() {
        List<Twin> ends = new ArrayList<>();
        run("fixedSeed", LockstepChains.of("mte", "swap+fork"), chain -> ends.add(chain.run()));
        assertThat(ends)
                .hasSize(30)
                .allMatch(twin -> Cleanup.leftOver(twin.machine()).isEmpty());
    }

    @Test
    void restrictionsHoldInsideWholeCallsToo() {
        run(LockstepChains.of("mte", "tiny-sync")
                .only("mmap", "fault", "reclaim")
                .without("reclaim.drop", "reclaim.isolate", "reclaim.putback")
                .where(op -> !(op instanceof Mmap mmap) || mmap.mte()));
        assertThat(steps.stream().flatMap(List::stream).map(OpText::of))
                .noneMatch(step -> step.contains("mte=no"))
                .map(step -> step.split(" ")[0])
                .containsOnly("mmap", "fault", "reclaim.add-to-swap", "reclaim.unmap", "reclaim.writeback");
    }

    @Test
    void theCounterexampleObeysTheRestriction() throws Exception {
        // The minimiser would rename the only page frame to p0.
        run(buggy(PRESET).where(op -> !OpText.of(op).contains("p0")));
        assertThat(Counterexamples.load(file()).ops())
                .map(OpText::of)
                .anyMatch(step -> step.contains("p1"))
                .noneMatch(step -> step.contains("p0"));
    }

    @Test
    void anInvariantOfTheUserIsCheckedAndShrunk() {
        Consumer<Twin> noFolios =
                twin -> assertThat(twin.machine().folios().size()).isZero();
        Jqwik.Result result = run(
                "fixedSeed",
                LockstepChains.of("mte", "tiny-swap"),
                chain -> chain.withInvariant("no folios", noFolios).run());
        assertThat(result.failure())
                .matches(
                        "(?s)Invariant 'no folios' failed after the following actions: \\[\\s+.*mmap [^\\n]*\\s+[^\\n]*fault [^\\n]*\\s+].*")
                .contains("no counterexample was written");
        assertThat(temp.resolve("out")).doesNotExist();
    }

    @Test
    void anActionOfTheUserThatFailsIsShrunkAndGetsNoFile() {
        Action<Twin> noFolios = Action.just(Transformer.mutate(
                "count folios",
                twin -> assertThat(twin.machine().folios().size()).isZero()));
        assertThat(run(LockstepChains.of("mte", "tiny-swap").withAction(10, noFolios))
                        .failure())
                .containsPattern("actions: \\[(\\s+.*\\R){2}\\s+count folios\\s+]")
                .contains("no counterexample was written");
        assertThat(temp.resolve("out")).doesNotExist();
    }

    @Test
    void theStepsOfAUsersActionAreCheckedAndRecorded() throws Exception {
        List<Op> known = Counterexamples.load(SeededBugs.named(BUG).file()).ops();
        Action<Twin> allSteps =
                Action.just(Transformer.mutate("my steps", twin -> known.forEach(new LiveRun(twin)::take)));
        assertThat(run(buggy(PRESET).withAction(1_000, allSteps)).failure())
                .containsPattern(":\\R  my steps\\RThe steps");
        assertThat(Counterexamples.load(file()).ops()).hasSameSizeAs(known);
    }

    @Test
    void aUsersActionMayTakeAStepThatTheRestrictionRulesOut() throws Exception {
        Op mmap = Counterexamples.load(SeededBugs.named(BUG).file()).ops().get(0);
        run(buggy(PRESET)
                .without("mmap")
                .withAction(30, Action.just(Transformer.mutate("my mmap", twin -> twin.step(mmap)))));
        assertThat(Counterexamples.load(file()).ops()).startsWith(mmap);
    }

    @Test
    void aDivergenceBehindAnotherErrorGetsItsFile() {
        run("fixedSeed", buggy(PRESET), chain -> assertThatCode(chain::run).doesNotThrowAnyException());
        assertThat(file()).exists();
    }

    @Test
    void jqwikReportsTheActionsWhenThePropertyFailsAfterTheRun() {
        Consumer<ActionChain<Twin>> noSteps =
                chain -> assertThat(chain.run().ops()).isEmpty();
        assertThat(run("fixedSeed", LockstepChains.of("mte", "tiny-swap"), noSteps)
                        .report())
                .containsPattern("SUCCEEDED]: .*mmap");
    }

    @Test
    void eachDesignOfAPropertyNeedsAChainAndItsOwnConditions() {
        ChainStatistics statistics = new ChainStatistics();
        Preset preset = Presets.get("tiny-swap");
        List.of("mte", "mte-slab", "mte-compressed")
                .forEach(name -> statistics.requirements().requireDesign(Designs.named(name)));
        RunObserver first = statistics.recordRunStart("chain", Designs.named("mte"), preset);
        first.onStep(Machine.boot(preset.bounds()), preset.alphabet().get(0).get(0), Result.OK);
        first.onConditionChecked("savesTags", true);
        statistics.recordRunStart("chain", Designs.named("mte-slab"), preset).onConditionChecked("savesTags", false);
        assertThat(statistics.unmetRequirements())
                .containsExactly("designs on which no chain ran: mte-compressed", "no chain met @Sometimes savesTags");
    }

    @Test
    void aPassSaysWhatItLeftOutAndThatADivergenceWasCaught() {
        Jqwik.Result result = run("fixedSeed", buggy(PRESET), chain -> catchThrowable(chain::run));
        assertThat(result.printed())
                .hasLineCount(1)
                .startsWith("pagetwin: fixedSeed, seed -7000000000000000001: PASS: 30 chains")
                .contains("the chains found a bug", "not tested: ", "real sizes", "Linux itself");
    }

    @Test
    void aPropertyThatFailsItsCoverageCheckKeepsTheReportOfJqwik() {
        Jqwik.Result result = run(LockstepChains.of("mte", "fork+swapoff")
                .only("mmap", "unuse")
                .withMaxSteps(4)
                .withFullCoverage());
        assertThat(result.failure()).contains("never took effect");
        assertThat(result.report()).contains("seed = -7000000000000000001");
    }

    @Test
    void aMailIsRefusedInOneLineWithoutItsParser() throws IOException {
        Path mail = Files.writeString(temp.resolve("mail.cex"), "Subject: a failure\n\ncex 2\n");
        assertThatThrownBy(() -> Counterexamples.load(mail))
                .hasMessageEndingWith("this is a mail; cut the counterexample out, or put mime4j on the class path");
    }

    @Test
    void theCoverageCheckNamesWhatWasNotTested() {
        LockstepChains withoutSwapoff = LockstepChains.of("mte", "fork+swapoff")
                .only("mmap", "fault", "unuse")
                .withMaxSteps(10);
        assertThat(run(withoutSwapoff).failure()).isNull();
        assertThat(run(withoutSwapoff.withFullCoverage()).failure())
                .endsWith("operations that never took effect: unuse");
        assertThat(run(withoutSwapoff.without("unuse").withFullCoverage()).failure())
                .isNull();
        assertThat(run(withoutSwapoff.only("unuse")).failure()).contains("no step took effect");
        assertThat(run(LockstepChains.of("mte", "tiny").withMaxSteps(4).withFullCoverage())
                        .failure())
                .contains("presets in which no chain ran: tiny-");
    }

    @Test
    void aFailureIsShownEvenIfItsFileCannotBeWritten() throws Exception {
        Files.createFile(temp.resolve("out"));
        assertThat(run(buggy(PRESET)).failure()).contains("step 4 breaks", "cannot be written", "mmap");
    }

    @Test
    void editedFilesOfAnEarlierFailureStay() throws Exception {
        run(buggy(PRESET));
        List<Path> files = Directories.filesBelow(temp.resolve("out"));
        for (Path file : files) {
            Files.writeString(file, "mine");
        }
        assertThat(run(buggy(PRESET)).failure()).contains("written to");
        assertThat(files).hasSize(2).allSatisfy(file -> assertThat(file).hasContent("mine"));
        assertThat(Directories.filesBelow(temp.resolve("out"))).hasSize(4);
    }

    @Test
    void aFailureThatDoesNotRepeatGetsNoFile() {
        // A replay knows nothing of the page that the property maps behind the twin's back.
        Consumer<Twin> corrupt =
                twin -> twin.implementation().run(new Mmap(MmId.of(0), Va.of(0), 1, Prot.RW, /* mte= */ true));
        Jqwik.Result result = run(
                "fixedSeed",
                LockstepChains.of("mte", "tiny-swap"),
                chain -> chain.peek(corrupt).run());
        assertThat(result.failure()).contains("no counterexample was written, since the same steps do not fail");
        assertThat(temp.resolve("out")).doesNotExist();
    }

    @Test
    void aWrappedDivergenceGetsItsFile() {
        run("fixedSeed", buggy(PRESET), chain -> {
            try {
                chain.run();
            } catch (AssertionError e) {
                throw new IllegalStateException("the user's context", e);
            }
        });
        assertThat(file()).exists();
    }

    @Test
    void aPropertyThatRunsNoChainFails() {
        assertThat(run("fixedSeed", buggy(PRESET), _ -> {}).failure()).contains("no step ran");
    }

    @Test
    void aFailureBeforeTheFirstStepIsReported() {
        Consumer<Twin> never = twin -> assertThat(twin).isNull();
        assertThat(run(
                                "fixedSeed",
                                buggy(PRESET),
                                chain -> chain.withInvariant(never).run())
                        .failure())
                .startsWith("Invariant failed after the following actions: []");
    }

    @Test
    void aSampleRunsOutsideAProperty() {
        ActionChain<Twin> chain = LockstepChains.of("mte", "tiny-swap").sample();
        assertThat(chain.running()).isEqualTo(ActionChain.RunningState.NOT_RUN);
        List<Twin> seen = new ArrayList<>();
        Twin last = chain.peek(seen::add).run();
        assertThat(chain.finalState()).containsSame(last);
        assertThat(chain.running()).isEqualTo(ActionChain.RunningState.SUCCEEDED);
        assertThat(seen).hasSize(chain.transformers().size() + 1);
    }

    @Test
    void badInputGetsOneLine() {
        LockstepChains chains = LockstepChains.of("mte", "tiny-swap");
        assertThatThrownBy(() -> LockstepChains.of("mte", "tiny-swop")).hasMessageContaining("did you mean tiny-swap?");
        assertThatThrownBy(() -> LockstepChains.of("adi", "tag-storage+migration"))
                .hasMessageContaining("no preset applies");
        assertThatThrownBy(() -> LockstepChains.of("mtx", "tiny")).hasMessageContaining("did you mean mte?");
        assertThatThrownBy(() -> chains.without("forc")).hasMessageContaining("did you mean fork?");
        assertThatThrownBy(() -> chains.only("mmap", "fork")).hasMessageContaining("found 'fork'");
        assertThatThrownBy(() -> chains.withAction(0, Action.just(Transformer.noop())))
                .hasMessageContaining("found the weight 0");
        assertThatThrownBy(() -> chains.withMaxSteps(0)).hasMessageContaining("found 0");
        assertThat(run(chains.only()).failure()).startsWith("the restrictions allow no operation");
    }
}
