package dev.pagetwin.checker.linux.triage;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.common.host.Directories;
import dev.pagetwin.checker.linux.oracle.Failure;
import dev.pagetwin.checker.linux.oracle.LinuxCounterexamples;
import dev.pagetwin.checker.linux.oracle.PagingRules;
import dev.pagetwin.checker.linux.oracle.finding.Signature;
import dev.pagetwin.checker.litmus.syscall.Violation;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class KnownFailuresTest {
    private static Failure observed(Violation.Kind kind) {
        return new Failure(
                Failure.Kind.valueOf(kind.name()),
                "",
                1,
                "",
                "",
                new Violation.Mismatch(kind, 0, 0, 0, List.of(1L)),
                0);
    }

    @Test
    void aPossibleSecurityBugIsListedByItsTitleOnly() throws IOException {
        Stream<Failure> ofPaging = Stream.of(Failure.Kind.values())
                .map(kind -> Failure.of(kind, 1, ""))
                .filter(PagingRules::isPagingFailure);
        Stream<Failure> ofValues = Stream.of(Violation.Kind.values()).map(KnownFailuresTest::observed);
        List<String> harmless = Stream.concat(ofValues, ofPaging)
                .filter(failure -> !failure.mayBeSecurityBug())
                .map(Failure::title)
                .toList();
        List<Path> files =
                Directories.filesBelow(LinuxCounterexamples.directory().resolve("known"));
        assertThat(files).isNotEmpty();
        for (Path file : files) {
            assertThat(Files.readAllLines(file).stream()
                            .filter(line -> !line.startsWith("#"))
                            .map(Signature::parse)
                            .filter(known -> !known.prerequisites().isEmpty())
                            .map(Signature::title))
                    .as(file.toString())
                    .isSubsetOf(harmless);
        }
    }
}
