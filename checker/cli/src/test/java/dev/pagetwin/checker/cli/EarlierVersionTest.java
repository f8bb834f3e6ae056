package dev.pagetwin.checker.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.common.result.ExitCode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Replays files as version 1.0.0 wrote them. Never regenerate them. */
class EarlierVersionTest {
    private static final Path FILES =
            Path.of(System.getProperty("pagetwin.root"), "checker/cli/src/test/resources/version-1.0.0");

    @ParameterizedTest
    @CsvSource({
        "fold-accepts-prot-none.cex, step 3 can be dropped",
        "tagstorage-dirty-data-lines.cex, the harm is",
        "tagstorage-split-frees-first.cex, CachesAreCleanAtChangeOfUse"
    })
    void reproducesAndSaysWhatIsOutOfDate(String name, String outdated) {
        CliRun result = CliRun.of("replay", FILES.resolve(name));
        assertThat(result.words()).contains("The file is out of date", outdated, "PASS: 1 seeded");
        assertThat(result.code()).isEqualTo(ExitCode.PASS);
    }

    @ParameterizedTest
    @CsvSource({
        "impl 0, impl 2",
        "TagBlockCountMatchesUsers, NoLostTags",
        "verdict  diverges, verdict  crashes",
        "= ok, = rejected no-such-mm"
    })
    @Tag("slow")
    void anotherDivergenceOrResultFails(String recorded, String other, @TempDir Path temp) throws IOException {
        String text = Files.readString(FILES.resolve("tagstorage-split-frees-first.cex"));
        Path file = Files.writeString(temp.resolve("other.cex"), text.replaceFirst(recorded, other));
        assertThat(CliRun.of("replay", file).code()).isEqualTo(ExitCode.FAIL);
    }
}
