package dev.pagetwin.spec.preset;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Profile;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class PresetTableTest {
    @Test
    void expandsGroupsAndValues() {
        String table = """
                # a comment
                group READS  load, ldg
                tiny-one  1 3 4 2 1 2 1 async order=1
                    about  one, two
                    on     large, mremap
                    off    READS, mmap prot=none|ro,
                           mmap len!=2
                """;
        assertThat(PresetTable.parse(table).presets())
                .containsExactly(new Preset(
                        "tiny-one",
                        "one, two",
                        new Bounds(1, 3, 4, 2, 1, 2, 1, Profile.DEFAULT).withOrder(1),
                        Set.of("large", "mremap"),
                        Set.of("load", "ldg", "mmap prot=none", "mmap prot=ro", "mmap len=1", "mmap len=3")));
    }

    @ParameterizedTest
    @CsvSource({
        "slow, on large, unknown swap profile slow",
        "sync colour=1, on large, unknown bound colour",
        "sync regions=1, on large, malformed regions",
        "sync, on larger, unknown kernel path",
        "sync, off mmop, unknown operation mmop",
        "sync, off mmap length=1, unknown argument length",
        "sync, of mmap, found of"
    })
    void rejectsUnknownWords(String columns, String line, String error) {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> PresetTable.parse("tiny-one 1 1 2 2 1 2 1 " + columns + "\n    " + line))
                .withMessageStartingWith("presets.txt: " + error);
    }
}
