package dev.pagetwin.checker.common.report;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class TableTest {
    @Test
    void columnsAreAsWideAsTheirWidestCell() {
        Table table =
                new Table("name", ">steps", "what").row("a", 1_234_567L, "x").row("longer", 0, "");
        assertThat(table.lines(Colours.PLAIN))
                .containsExactly("name        steps  what", "a       1,234,567  x", "longer          0");
    }

    @Test
    void aTableFitsATerminalAndLosesNothing() {
        String word = "x".repeat(30);
        Table table =
                new Table("name", ">how many there are", "a", "b").row("first " + word, 12, word, word + " " + word);
        assertThat(table.lines(Colours.PLAIN))
                .containsExactly(
                        "name                              how many there  a",
                        "                                             are",
                        "first                                         12  " + word,
                        "  " + word,
                        "",
                        "name                                  b",
                        "first " + word + "  " + word,
                        "                                      " + word);
    }

    @Test
    void onlyTheHeadingIsColoured() {
        assertThat(new Table("a").row("b").lines(Colours.COLOURS)).containsExactly("\u001b[1ma\u001b[0m", "b");
    }
}
