package dev.pagetwin.checker.linux.cli.serve;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.pagetwin.checker.cli.serve.LivePage;
import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.model.twin.Compare;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class WholeCallsTest {
    private static LivePage open(Path file) {
        return new LivePage(WholeCalls.openFile(file, null, Compare.STATE));
    }

    private static LivePage duringMunmap() {
        return open(null).type("mmap mte=yes", "stg tag=7", "madvise.pageout", "fork child=B", "1 munmap mm=B");
    }

    @Test
    @Tag("slow")
    void everyOfferCanBeTakenAndEveryRefusalIsRefused() {
        List<String> offers = duringMunmap().offers();
        assertThat(offers).anyMatch(line -> line.startsWith("madvise.dontneed"));
        assertThat(offers).as("a step with the name of a call").anyMatch(line -> line.matches("\\d+ fork .*"));
        offers.forEach(line -> duringMunmap().type(line));
        assertThat(duringMunmap().refusals())
                .isNotEmpty()
                .allSatisfy(refusal -> assertThatThrownBy(() -> duringMunmap().type(refusal.split(" is not")[0]))
                        .hasMessageContaining(refusal.split(" is not possible")[1]));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
        mmap va=11 len=2     | is not possible: the machine has 12 virtual pages
        mmap size=1          | mmap: found size=1, expected one of
        mmap fail-nth=1      | needs single steps
        exit mm=B            | the address space does not exist
        hibernate            | the model lacks hibernate
        """)
    void aBadCallGetsItsReason(String line, String reason) {
        assertThatThrownBy(() -> open(null).type(line))
                .isInstanceOf(BadInput.class)
                .hasMessageContaining(reason);
    }

    @Test
    void opensALitmusTest(@TempDir Path directory) throws IOException {
        Path test = Files.writeString(directory.resolve("a.litmus"), "mmap mte=yes\nstg tag=7\nmadvise.pageout\n");
        assertThat(open(test).steps()).anyMatch(step -> step.startsWith("reclaim.writeback"));
    }

    @Test
    void aLineWithAResultIsAStep() {
        assertThatThrownBy(() -> open(null).type("mmap mte=yes", "stg tag=7", "ldg = 3"))
                .hasMessageContaining("gives 7, expected 3");
    }

    @Test
    void aCallActsOnTheChosenPage() {
        LivePage page = open(null).type("mmap va=1 mte=yes", "fork").typeOn("B v1", "stg tag=a");
        assertThat(page.steps()).endsWith("stg mm=B va=v1 granule=0 tag=a");
    }

    @Test
    @Tag("slow")
    void theSearchLetsOneCallInterruptAnother() {
        LivePage page =
                new LivePage(WholeCalls.openFile(Path.of("restore-deferred-to-set-pte"), null, Compare.STATE), 0);
        List<String> messages =
                page.type("mmap mte=yes", "stg tag=1", "madvise.pageout").search();
        assertThat(messages.get(messages.size() - 2)).contains("No failure within 2 calls:");
        assertThat(messages).last().asString().contains("the nearest failure");
    }
}
