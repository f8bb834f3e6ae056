package dev.pagetwin.checker.kernel.campaign;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.kernel.calls.Capabilities;
import dev.pagetwin.checker.kernel.explore.Engine;
import dev.pagetwin.checker.kernel.explore.Exploration;
import dev.pagetwin.checker.kernel.explore.Explorer;
import dev.pagetwin.checker.kernel.explore.Kernels;
import dev.pagetwin.checker.kernel.explore.Root;
import dev.pagetwin.checker.kernel.fetch.FakeCache;
import dev.pagetwin.checker.kernel.fetch.KernelCache;
import dev.pagetwin.checker.kernel.fetch.Mirror;
import dev.pagetwin.checker.kernel.fetch.Setup;
import dev.pagetwin.checker.kernel.oracle.Runner;
import dev.pagetwin.checker.kernel.search.Campaign;
import dev.pagetwin.checker.kernel.triage.Bug;
import dev.pagetwin.checker.kernel.triage.Bugs;
import dev.pagetwin.checker.kernel.triage.Judge;
import dev.pagetwin.checker.kernel.vm.FakeKernel;
import dev.pagetwin.checker.kernel.vm.FakeVm;
import dev.pagetwin.checker.stop.Stop;
import dev.pagetwin.spec.syscall.CallType;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Breadth-first searches that resume. */
class JournalTest {
    private static final Capabilities FEATURES = new Capabilities("fake", FakeVm.PAGE_SIZE, Map.of(), true);
    private static final FakeKernel PATCHED =
            FakeKernel.parse("count made_up on fork, mlock; warning old on pin, mlock");
    private static final FakeKernel BASE = FakeKernel.parse("warning old on pin, mlock");

    @TempDir
    private Path temp;

    private Campaign campaign;

    /** Stops at the given question of the search, as Ctrl-C would. */
    private final class Run implements Explorer.Monitor {
        private final AtomicInteger questions;
        private final Journal journal;
        private final Exploration search;

        Run(int stopAt) {
            questions = new AtomicInteger(stopAt);
            BitSet marks = new BitSet();
            marks.set(FakeVm.firstInstruction(CallType.MLOCK));
            Kernels kernels = new Kernels(FEATURES, marks, PATCHED, BASE);
            Runner runner = new Runner(PATCHED);
            Judge judge = new Judge(runner, FEATURES, new Runner(BASE), marks, List.of(), Stop.NEVER);
            journal = new Journal(temp, campaign, Engine.threads(kernels, 1, this), this);
            Explorer.Triage triage =
                    new Explorer.Triage(runner, new Bugs(judge, new Bugs.Listener() {}, List.of()), Bug::isNew);
            search = new Explorer(kernels, journal, triage, this)
                    .explore(Root.all(FEATURES).subList(0, 1), 2);
        }

        @Override
        public boolean requested() {
            return questions.decrementAndGet() < 0;
        }

        @Override
        public void stage(double share) {}

        @Override
        public void progress(String doing, long done, long all) {}
    }

    @BeforeEach
    void createKernel() throws IOException {
        FakeCache.fill(temp.resolve("cache"));
        Setup setup = new Setup(
                KernelCache.at(temp.resolve("cache")),
                new Mirror(null, Mirror.KEYRING, false),
                line -> {},
                doing -> {},
                Stop.NEVER);
        campaign = new Campaign(
                setup.withoutSandbox().prepare(List.of("6.12"), null).vm(), FEATURES, 1, List.of(), null);
    }

    private List<Path> files() throws IOException {
        try (Stream<Path> all = Files.walk(temp)) {
            return all.filter(file -> String.valueOf(file.getParent()).contains("transitions-"))
                    .toList();
        }
    }

    @Test
    void anInterruptedSearchResumesToTheSameResult() throws IOException {
        Run whole = new Run(Integer.MAX_VALUE);
        assertThat(whole.search.behaviour().changes()).hasSize(1);
        files().forEach(file -> file.toFile().delete());

        Run interrupted = new Run(1000);
        assertThat(interrupted.search.transitions()).hasSizeLessThan(1000);
        Run resumed = new Run(Integer.MAX_VALUE);
        assertThat(resumed.journal.reused())
                .isBetween(1, interrupted.search.transitions().size() - 1);
        assertThat(resumed.search.transitions()).isEqualTo(whole.search.transitions());
        assertThat(resumed.search.coverage()).isEqualTo(whole.search.coverage());
        assertThat(Files.getPosixFilePermissions(files().get(0).getParent())).hasSize(3);
    }

    @Test
    void aDamagedResultAndThatOfAnotherKernelAreNotUsed() throws IOException {
        new Run(100);
        for (Path file : files()) {
            Files.writeString(
                    file, Files.readString(file).replace("true", "false").replace("COMPARED", "FAILED"));
        }
        assertThat(new Run(100).journal.reused()).isZero();
        assertThat(new Run(100).journal.reused()).isPositive();
        Files.writeString(campaign.vm().image(), "rebuilt");
        assertThat(new Run(100).journal.reused()).isZero();
    }

    @Test
    void onlyAPassIsKept() {
        Journal journal = new Journal(temp, campaign, jobs -> null, Stop.NEVER);
        assertThat(journal.passes("a", () -> false)).isFalse();
        assertThat(journal.passes("a", () -> true)).isTrue();
        assertThat(journal.passes("a", () -> false)).isTrue();
        assertThat(journal.passes("b", () -> false)).isFalse();
    }
}
