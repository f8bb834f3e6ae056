package dev.pagetwin.checker.linux.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.linux.guest.vm.FakeKernel;
import dev.pagetwin.checker.linux.oracle.Runner;
import dev.pagetwin.checker.linux.search.state.Dimension;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class StateListTest {
    @Test
    void listsDefaultsMeaningsAndConstraints() {
        assertThat(Dimension.VALUES).noneMatch(value -> value.meaning().isEmpty());
        assertThat(StateList.describeValues().lines())
                .containsSequence("backing=anon (default)", "  private anonymous memory", "  needs file=memfd")
                .contains("  uffd-async");
    }

    @Test
    @Tag("slow")
    void countsTheValuesThatAKernelShows() {
        try (Runner runner = new Runner(FakeKernel.CORRECT)) {
            assertThat(StateList.countValuesOnKernel(runner, (_, _, _) -> {}).lines())
                    .anyMatch(line -> line.matches("folio=small +[1-9]\\d* +[1-9]\\d* *"))
                    .anyMatch(line -> line.matches("place=migrated +[1-9]\\d* +0 +never arose"))
                    .anyMatch(line -> line.matches("swap=zram +[1-9]\\d* +- +page states cannot show it"));
        }
    }
}
