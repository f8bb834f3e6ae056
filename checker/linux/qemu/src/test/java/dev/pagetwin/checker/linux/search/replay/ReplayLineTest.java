package dev.pagetwin.checker.linux.search.replay;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class ReplayLineTest {
    @ParameterizedTest
    @ValueSource(
            strings = {
                "pagetwin linux replay --kernel 6.12 --modules lib --append 'a=1 b=2,3' a.cex",
                "pagetwin linux replay --tree '/my tree' --patch 'HEAD~3..HEAD' --config c --debug a.cex",
                "pagetwin linux replay --tree . --patch - --set /sys/a=1 --set '/sys/b=x y' 'a b.cex'"
            })
    void keepsOptionsThatSelectAKernel(String line) {
        assertThat(ReplayLine.sanitize(line)).isEqualTo(line);
    }

    @ParameterizedTest
    @CsvSource(delimiterString = "=>", quoteCharacter = '"', textBlock = """
            echo MARKER                                                  => --kernel IMAGE FILE.cex
            pagetwin linux replay --kernel 6.12 a.cex; echo MARKER             => --kernel 6.12 FILE.cex
            pagetwin linux replay --kernel $(MARKER) `MARKER`.cex              => --kernel IMAGE FILE.cex
            pagetwin linux replay --kernel 6.12 --append 'a'\\'';MARKER' a.cex => --kernel 6.12 --append WORDS a.cex
            pagetwin linux replay --kernel 6.12 --set 'a' && MARKER ' a.cex    => --kernel 6.12 --set a a.cex
            pagetwin linux replay --tree . --no-sandbox --out MARKER a.cex    => --tree . a.cex
            pagetwin linux replay --tree --no-sandbox --patch @MARKER -x.cex  => --tree TREE --patch SERIES FILE.cex
            pagetwin linux replay --kernel a.cex                               => --kernel IMAGE a.cex
            """)
    void dropsAllOtherOptions(String line, String options) {
        assertThat(ReplayLine.sanitize(line)).isEqualTo("pagetwin linux replay " + options);
    }

    @Test
    void aLineOfVersion3GetsTheNewSpelling() {
        assertThat(ReplayLine.sanitize("pagetwin replay --linux . --patch a.patch a.cex"))
                .isEqualTo("pagetwin linux replay --tree . --patch a.patch a.cex");
    }

    @Test
    void aPortableCommandHasNoAbsolutePathOfTheHost() {
        assertThat(ReplayLine.withoutHostPaths(
                        "pagetwin linux replay --tree '/my tree' --patch a.patch --set /sys/a=1 a.cex"))
                .isEqualTo("pagetwin linux replay --tree TREE --patch a.patch --set /sys/a=1 a.cex");
    }
}
