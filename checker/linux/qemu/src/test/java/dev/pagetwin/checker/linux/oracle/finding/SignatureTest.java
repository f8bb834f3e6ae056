package dev.pagetwin.checker.linux.oracle.finding;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.linux.oracle.Failure;
import dev.pagetwin.checker.litmus.syscall.Program;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class SignatureTest {
    private static Signature of(Failure.Source source, String title, String program) {
        return new Finding(Program.parse(program), Failure.parseTitle(source, title)).signature();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            setup pages=2; mmap mte=yes; stg tag=1; read | lost tags
            setup; madvise.pageout; reclaim; fork child=B | lost tags with fork, reclaim
            setup; mmap map=shared; truncate; madvise.remove | lost tags with file, punch
            setup order=2 zswap=yes | lost tags with large-folios, zswap
            setup; mmap map=droppable | lost tags with droppable
            setup; mprotect prot=ro mte=yes | lost tags with late-mte, mprotect, prot=ro
            setup; store race=1 delay=9; load fail-nth=2 | lost tags with fail-nth, race
            """)
    void aSignatureNamesWhatIsUnusualInAProgram(String program, String text) {
        assertThat(of(Failure.Source.OBSERVATION, "lost tags", program))
                .hasToString(text)
                .isEqualTo(Signature.parse(text));
    }

    @ParameterizedTest
    @ValueSource(strings = {"WARNING in demo", "WARNING: demo returned with locks held"})
    void aCrashIsKnownByItsTitleAlone(String title) {
        Signature crash = of(Failure.Source.CRASH, title, "setup; fork child=B");
        assertThat(crash).hasToString(title);
        assertThat(Signature.parse(title).covers(crash)).isTrue();
    }

    @ParameterizedTest
    @CsvSource({
        "lost tags with fork, true",
        "'lost tags with fork, ksm', true",
        "lost tags with ksm, false",
        "lost tags, false",
        "lost data with fork, false"
    })
    void aSignatureCoversFurtherPrerequisites(String other, boolean covered) {
        assertThat(Signature.parse("lost tags with fork").covers(Signature.parse(other)))
                .isEqualTo(covered);
    }
}
