package dev.pagetwin.checker.jqwik;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.pagetwin.checker.model.bug.SeededBug;
import dev.pagetwin.checker.model.bug.SeededBugs;
import dev.pagetwin.checker.model.bug.input.CexFiles;
import dev.pagetwin.checker.model.cex.CexFile;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.cex.Counterexamples;
import dev.pagetwin.checker.model.cex.OpText;
import dev.pagetwin.checker.model.cex.Replay;
import dev.pagetwin.checker.model.cex.shrink.FailureIdentity;
import dev.pagetwin.checker.model.design.Designs;
import dev.pagetwin.checker.model.random.KnownScenario;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.FailureClass;
import dev.pagetwin.checker.model.twin.Run;
import dev.pagetwin.checker.model.twin.Twin;
import dev.pagetwin.impl.arch.DesignHooks;
import dev.pagetwin.spec.op.vma.Mmap;
import dev.pagetwin.spec.preset.Presets;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;
import net.jqwik.api.state.ActionChain;
import net.jqwik.api.statistics.StatisticsReport;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import outside.FewSlots;
import outside.Watched;

/** The chains as the author of a jqwik property uses them. */
class LockstepChainsTest {
    private static final String BUG = "free-keeps-flag";
    private static final Design BUGGY = SeededBugs.named(BUG).design();
    private static final String PRESET = SeededBugs.named(BUG).preset();

    @TempDir
    private Path temp;

    /** The steps of each chain that jqwik has passed to the property. */
    private final List<List<String>> tried = new ArrayList<>();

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

        @Property(tries = 100)
        public void randomSeed(@ForAll("chains") ActionChain<Twin> chain) {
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
        Properties.chains = chains.reportingTo(temp.resolve("out"));
        Properties.body = chain -> {
            tried.add(chain.transformations());
            body.accept(chain);
        };
        return Jqwik.run(Properties.class, property, temp);
    }

    private static LockstepChains buggy(String preset) {
        return LockstepChains.of(BUGGY, List.of(Presets.get(preset)));
    }

    private Path file() {
        List<Path> files = CexFiles.below(temp.resolve("out"));
        assertThat(files).hasSize(1);
        return files.get(0);
    }

    @Test
    @Tag("slow")
    void aDivergenceIsShrunkMinimisedAndWritten() throws Exception {
        Jqwik.Result result = run(buggy(PRESET + "@linux-6.12"));
        assertThat(result.report()).as("jqwik does not print the failure again").isEmpty();
        assertThat(result.failure()).contains("State changes by step", "seed = \"-7000000000000000001\"");
        assertThat(result.message()).contains(" replay " + file()).doesNotContain("State changes");
        CexFile file = Counterexamples.read(file());
        assertThat(file.counterexample().bug()).isEqualTo(BUG);
        assertThat(file.counterexample().steps()).hasSize(SeededBugs.named(BUG).shortest());
        assertThat(file.counterexample().minimal().from()).as("after jqwik").isLessThan(15);
        assertThat(new Replay(Run::of).findings(file, BUGGY, Designs.reference()))
                .isEmpty();
    }

    @Test
    @Tag("slow")
    void twoFailuresOfOnePropertyKeepAFileEach() throws Exception {
        run(buggy(PRESET));
        run(buggy(PRESET));
        Path first = file();
        assertThat(first).hasFileName(Counterexamples.load(first).id() + Counterexamples.ENDING);
        SeededBug other = SeededBugs.named("fork-keeps-write");
        run(LockstepChains.of(other.design(), List.of(Presets.get(other.preset()))));
        assertThat(CexFiles.below(temp.resolve("out"))).hasSize(2).contains(first);
    }

    @Test
    @Tag("slow")
    void theNextRunStartsWithTheShrunkChain() throws IOException {
        List<Integer> failedTries = new ArrayList<>();
        Consumer<ActionChain<Twin>> notingFailures = chain -> {
            failedTries.add(tried.size());
            chain.run();
            failedTries.remove(failedTries.size() - 1);
        };
        // If the first chain of a seed fails, a run that only repeats the seed would pass this test.
        Jqwik.Result first;
        do {
            Files.deleteIfExists(temp.resolve("jqwik-database"));
            failedTries.clear();
            first = run("randomSeed", buggy(PRESET), notingFailures);
        } while (failedTries.contains(1));
        List<List<String>> triedFirst = List.copyOf(tried);

        failedTries.clear();
        Jqwik.Result second = run("randomSeed", buggy(PRESET), notingFailures);
        assertThat(failedTries).startsWith(1);
        assertThat(tried.get(0))
                .isIn(triedFirst)
                .isNotEqualTo(triedFirst.get(0))
                .hasSizeLessThan(20);
        assertThat(second.failure()).isNotNull().isEqualTo(first.failure());
        assertThat(run("randomSeed", LockstepChains.of("mte", PRESET), ActionChain::run)
                        .failure())
                .isNull();
    }

    @Test
    @Tag("slow")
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
                .contains("Replays")
                .doesNotContain("Inspector");
    }

    @Test
    void anExceptionThatNoChainReachesIsNoPass() {
        assertThat(run(LockstepChains.of(FewSlots.class, "tiny-swap")).failure())
                .contains("INCONCLUSIVE", "FewSlots.java:9");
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
        int steps = tried.stream().mapToInt(List::size).sum();
        assertThat(result.report()).contains("(30) presets", "swap+fork", "(" + steps + ") operations", "(rejected)");
        List<List<String>> first = List.copyOf(tried);
        assertThat(first).hasSize(30).doesNotHaveDuplicates().allMatch(chain -> chain.size() <= 20);
        run(chains);
        assertThat(tried).isEqualTo(first);
    }

    @Test
    void theFirstTriesReplayTheScenariosAlsoAfterAFailure() {
        LockstepChains chains = LockstepChains.of("mte");
        run("randomSeed", chains, chain -> assertThat(tried).hasSizeLessThan(20));
        assertThat(run("randomSeed", chains, ActionChain::run).failure()).isNull();
        for (KnownScenario scenario : KnownScenario.committed().subList(0, 70)) {
            List<String> steps = scenario.ops().stream().map(OpText::of).toList();
            assertThat(tried).anyMatch(chain -> Collections.indexOfSubList(chain, steps) == 0);
        }
    }

    @Test
    void operationsCanBeRestricted() {
        run(LockstepChains.of("mte", "tiny-sync")
                .only("mmap", "fault", "reclaim")
                .without("reclaim.drop", "reclaim.isolate", "reclaim.putback")
                .where(op -> !(op instanceof Mmap mmap) || mmap.mte()));
        assertThat(tried.stream().flatMap(List::stream))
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
                .startsWith("invariant 'no folios' fails after 2 steps in tiny-swap: [mmap ")
                .contains(", fault ");
        assertThat(temp.resolve("out")).doesNotExist();
    }

    @Test
    void shrinkingKeepsTheFailure() throws Exception {
        Counterexample cex = Counterexamples.load(SeededBugs.named(BUG).file());
        Scenario scenario = new Scenario(BUGGY, KnownScenario.of(cex).preset(), cex.compare(), op -> true, temp);
        FixedSteps candidate = new FixedSteps(scenario, cex.ops());
        TwinChain afterSameFailure =
                new TwinChain(scenario, candidate, new AtomicReference<>(FailureIdentity.of(cex.divergence())));
        assertThatThrownBy(afterSameFailure::run).isInstanceOf(DivergenceError.class);

        TwinChain afterCrash = new TwinChain(
                scenario, candidate, new AtomicReference<>(new FailureIdentity(FailureClass.CRASH, List.of())));
        afterCrash.run();
        assertThat(afterCrash.running()).isEqualTo(ActionChain.RunningState.FAILED);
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
                .hasMessageEndingWith("found a mail, expected a plain counterexample, or mime4j on the class path");
    }

    @Test
    void theCoverageCheckNamesWhatWasNotTested() {
        LockstepChains withoutSwapoff = LockstepChains.of("mte", "fork+swapoff")
                .only("mmap", "fault", "unuse")
                .withMaxSteps(10);
        assertThat(run(withoutSwapoff).failure()).isNull();
        assertThat(run(withoutSwapoff.withFullCoverage()).failure())
                .isEqualTo("operations that never took effect: unuse");
        assertThat(run(withoutSwapoff.without("unuse").withFullCoverage()).failure())
                .isNull();
        assertThat(run(withoutSwapoff.only("unuse")).failure()).contains("rejected every step");
        assertThat(run(LockstepChains.of("mte", "tiny").withMaxSteps(4).withFullCoverage())
                        .failure())
                .startsWith("presets in which no chain ran: tiny-");
    }

    @Test
    void aFailureIsShownEvenIfItsFileCannotBeWritten() throws Exception {
        Files.createFile(temp.resolve("out"));
        assertThat(run(buggy(PRESET)).failure()).contains("at step", "cannot write to", "mmap");
    }

    @Test
    void aFailureThatDoesNotRepeatGetsNoFile() {
        // The property's own step is not part of the chain.
        var mmap = Presets.get(PRESET).alphabet().get(0).stream()
                .filter(op -> ((Mmap) op).mte())
                .findFirst()
                .orElseThrow();
        Jqwik.Result result = run(
                "fixedSeed",
                buggy(PRESET).without("mmap"),
                chain -> chain.peek(twin -> twin.step(mmap)).run());
        assertThat(result.failure()).contains("no counterexample was written");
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
        assertThat(run("fixedSeed", buggy(PRESET), chain -> {}).failure()).startsWith("no step ran");
    }

    @Test
    void aFailureBeforeTheFirstStepIsReported() {
        Consumer<Twin> never = twin -> assertThat(twin).isNull();
        assertThat(run(
                                "fixedSeed",
                                buggy(PRESET),
                                chain -> chain.withInvariant(never).run())
                        .failure())
                .startsWith("invariant 1 fails after 0 steps");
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
                .hasMessageContaining("found no preset that applies");
        assertThatThrownBy(() -> LockstepChains.of("mtx", "tiny")).hasMessageContaining("did you mean mte?");
        assertThatThrownBy(() -> chains.without("forc")).hasMessageContaining("did you mean fork?");
        assertThatThrownBy(() -> chains.only("mmap", "fork")).hasMessageContaining("found 'fork'");
        assertThatThrownBy(() -> chains.withMaxSteps(0)).hasMessageContaining("found 0");
        assertThat(run(chains.only()).failure()).startsWith("operations: found none that is allowed");
    }
}
