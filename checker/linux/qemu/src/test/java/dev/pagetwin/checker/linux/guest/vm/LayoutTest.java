package dev.pagetwin.checker.linux.guest.vm;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.linux.guest.vm.Layout.Part;
import java.util.List;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

class LayoutTest {
    private static Layout without(String... names) {
        return Layout.parse(Layout.names()
                .filter(name -> !List.of(names).contains(name))
                .map(name -> name + " 7\n")
                .collect(Collectors.joining()));
    }

    private static String passed(Layout layout, String name) {
        return layout.pluginOption().split(":")[Layout.names().toList().indexOf(name)];
    }

    @Test
    void theFirstValueCountsAndOtherLinesDoNot() {
        assertThat(Layout.parse("A -1\nA 2\nB 0xffffffc000000010\nC ,file=x\nD 99999999999999999999\n")
                        .values())
                .containsOnlyKeys("A", "B")
                .containsEntry("A", -1L)
                .containsEntry("B", 0xffffffc000000010L);
    }

    @Test
    void acceptsBothLayoutsOfSwapCounts() {
        assertThat(without("SWAP_MAP").missing(Part.SAVED_TAGS)).isEmpty();
        assertThat(passed(without("SWAP_MAP"), "SWAP_CACHED")).isEqualTo("0");
        assertThat(passed(without("SWAP_MAP"), "CLUSTERS")).isEqualTo("7");
    }

    @Test
    void aMissingNameTurnsOffItsPartAndTheLaterOnes() {
        Layout layout = without("SWAP_MAP", "CLUSTERS");
        assertThat(layout.missing(Part.PAGES)).isEmpty();
        assertThat(layout.missing(Part.SAVED_TAGS)).containsExactly("SWAP_MAP");
        assertThat(List.of("INIT_TASK", "SWAP_INFO", "MTE_PAGES"))
                .map(name -> passed(layout, name))
                .containsExactly("7", "0", "0");
    }
}
