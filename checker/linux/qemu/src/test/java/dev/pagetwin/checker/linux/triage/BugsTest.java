package dev.pagetwin.checker.linux.triage;

import static dev.pagetwin.checker.linux.triage.JudgeTest.finding;
import static dev.pagetwin.checker.linux.triage.JudgeTest.judge;
import static dev.pagetwin.checker.linux.triage.JudgeTest.runner;
import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.common.stop.Stop;
import dev.pagetwin.checker.linux.oracle.finding.Finding;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class BugsTest implements Bugs.Listener {
    private static final Program LOCKS = Program.parse("setup; mmap; store data=1; mlock; read");
    private static final Program FORKS = Program.parse("setup; mmap; store data=1; fork child=B; read");

    private final List<Finding> saved = new ArrayList<>();
    private final List<Bug> announced = new ArrayList<>();

    @Override
    public Runnable save(Finding finding) {
        saved.add(finding);
        return () -> saved.removeLast();
    }

    @Override
    public void found(Bug bug) {
        announced.add(bug);
    }

    @Test
    void savesAndAnnouncesABugOnceAndCountsItsHits() {
        String patched = "lost-data on mlock, read";
        Bugs bugs = new Bugs(judge(patched, "", Stop.NEVER), this);
        assertThat(bugs.add(
                        List.of(),
                        FORKS,
                        runner(patched).runWithLeakCheck(FORKS).failures()))
                .isNull();
        for (int hits = 1; hits <= 3; hits++) {
            assertThat(bugs.add(finding(patched, LOCKS)).count()).isEqualTo(hits);
        }
        assertThat(saved).hasSize(1);
        assertThat(announced).singleElement().matches(Bug::isNew);
    }

    @Test
    void discardsTheProgramOfAKnownBug() {
        String patched = "warning new_name on mlock";
        Bugs bugs = new Bugs(judge(patched, "warning old_name on mlock", Stop.NEVER), this);
        assertThat(bugs.add(finding(patched, LOCKS)).isKnown()).isTrue();
        assertThat(saved).isEmpty();
    }

    @Test
    void aKnownBugDoesNotAbsorbANewOneWithItsTitle() {
        String base = "lost-data on fork, read";
        String patched = base + "; lost-data on mlock, read";
        Bugs bugs = new Bugs(judge(patched, base, Stop.NEVER), this);
        List.of(FORKS, LOCKS, FORKS, LOCKS).forEach(program -> bugs.add(finding(patched, program)));
        assertThat(bugs.all()).extracting(Bug::isNew).containsExactly(false, true);
        assertThat(bugs.all()).extracting(Bug::count).containsExactly(2, 2);
    }

    @Test
    void reportsTheFirstLeakCounterThatTheBaseDoesNotLeak() {
        String base = "leak pages on mlock";
        String patched = base + "; leak pins on mlock; leak committed memory on mlock";
        Bugs bugs = new Bugs(judge(patched, base, Stop.NEVER), this);
        bugs.add(List.of(), LOCKS, runner(patched).runWithLeakCheck(LOCKS).failures());
        assertThat(bugs.all())
                .filteredOn(Bug::isNew)
                .extracting(bug -> bug.signature().title())
                .containsExactly("leaked pins");
    }

    @Test
    void anUnconfirmedFailureDoesNotAbsorbANewOne() {
        Finding finding = finding("warning f on mlock", LOCKS);
        Bug blamed = new Bug(finding.signature(), new Judgement.New(finding), 1, /* harmsBase= */ false);
        Bug unconfirmed = new Bug(
                finding.signature(),
                new Judgement.Unconfirmed(finding, Judgement.Reason.INTERRUPTED),
                1,
                /* harmsBase= */ false);
        assertThat(unconfirmed.covers(blamed)).isFalse();
        assertThat(unconfirmed.covers(unconfirmed)).isTrue();
        assertThat(blamed.covers(unconfirmed)).isTrue();
    }

    @ParameterizedTest(name = "{0}")
    @CsvSource(delimiter = '|', textBlock = """
            a crash becomes a loss     | panic f on mlock                           | true
            stale data becomes a loss  | wrong-data on mlock, read                  | true
            a crash after the loss     | lost-data on mlock, read; panic f on read  | true
            the same loss              | lost-data on mlock, read                   | false
            only a leak                | leak pages on mlock                        | false
            no bug                     | ''                                         | false
            """)
    void asksTheBaseWhetherAHarmlessFailureMayBeShown(String scenario, String base, boolean harmsBase) {
        String patched = "lost-data on mlock, read";
        Bug bug = new Bugs(judge(patched, base, Stop.NEVER), this).add(finding(patched, LOCKS));
        assertThat(bug.harmsBase()).isEqualTo(harmsBase);
    }

    @ParameterizedTest
    @CsvSource({"panic f on mlock, false", "'', true"})
    void aCallThatTheBaseLacksDoesNotClearABaseThatCrashes(String baseBug, boolean cleared) {
        String patched = "warning g on madvise.guard-install, mlock";
        String base = "wrong-result on madvise.guard-install; " + baseBug;
        Program program = Program.parse("setup pages=2; mmap len=2; madvise.guard-install va=1; mlock");
        Bug bug = new Bugs(judge(patched, base, Stop.NEVER), this).add(finding(patched, program));
        assertThat(bug.isNew()).isTrue();
        assertThat(bug.isNewAndSafeToPublish()).isEqualTo(cleared);
    }

    @ParameterizedTest
    @CsvSource({"munlock", "munlock fail-nth=2"})
    void aBoundedCacheHidesNoLeakFromIt(String call) {
        String patched = "cache 64 new objects on mmap; leak new objects on " + call;
        Bugs bugs = new Bugs(judge(patched, "", Stop.NEVER), this);
        assertThat(bugs.add(finding(patched, LOCKS)).isKnown()).isTrue();
        assertThat(bugs.add(finding(patched, FORKS)).isKnown()).isTrue();
        Bug leak = bugs.add(finding(patched, Program.parse("setup; mmap; " + call)));
        assertThat(leak.isNew()).isTrue();
        assertThat(leak.finding().program().toString()).contains("munlock");
    }
}
