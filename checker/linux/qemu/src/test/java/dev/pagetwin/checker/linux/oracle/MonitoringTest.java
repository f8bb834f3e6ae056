package dev.pagetwin.checker.linux.oracle;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.linux.guest.vm.FakeKernel;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.util.List;
import org.junit.jupiter.api.Test;

class MonitoringTest {
    private static List<String> failures(String bugs, String calls) {
        try (Runner runner = new Runner(FakeKernel.parse(bugs))) {
            return runner.run(Program.parse("setup; mmap; store data=1; " + calls)).failures().stream()
                    .map(failure -> failure.title() + " " + failure.call())
                    .toList();
        }
    }

    @Test
    void onlyMadvFreeMayAgeAPteWithAPlainStore() {
        assertThat(failures("plain-store on madvise.free", "madvise.free")).isEmpty();
        assertThat(failures("plain-store on madvise.cold", "madvise.cold"))
                .containsExactly("NoLostDirtyBit in zap_one 3");
    }

    @Test
    void aBreachComesBeforeTheWrongValueThatFollowsIt() {
        assertThat(failures("no-flush on mlock; lost-data on read", "mlock; read"))
                .containsExactly("NoStaleTranslation in zap_one 3");
        assertThat(failures("no-flush on mlock; lost-data on read", "read; mlock"))
                .startsWith("lost data 3");
    }

    @Test
    void aWrongValueSaysMoreThanABrokenInvariant() {
        assertThat(failures("leaked-tags on mlock", "mlock; read")).containsExactly("NoLeakedTagStorage 3");
        assertThat(failures("leaked-tags on mlock; lost-data on read", "mlock; read"))
                .containsExactly("lost data 4");
    }

    @Test
    void aCrashExplainsAMissingFlush() {
        assertThat(failures("no-flush on mlock; warning made_up on mlock", "mlock"))
                .containsExactly("WARNING in made_up 0");
    }

    @Test
    void aRuleWithoutAHarmFailsNothingAndHidesNothing() {
        assertThat(failures("unflushed-upgrade on mlock", "mlock")).isEmpty();
        assertThat(failures("unflushed-upgrade on mmap; unflushed-downgrade on mlock", "mlock"))
                .containsExactly("NoStaleTranslation in zap_one 3");
    }

    @Test
    void theLevelOfTheGuestCpuDecidesWhetherAFoldNeedsABreak() {
        assertThat(failures("fold-in-place 2 on mlock", "mlock")).containsExactly("BreakBeforeMake in zap_one 3");
        assertThat(failures("fold-in-place 3 on mlock", "mlock")).isEmpty();
    }
}
