package dev.pagetwin.checker.linux.jqwik;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.pagetwin.checker.jqwik.DiscardOutput;
import dev.pagetwin.impl.arch.ArchHooks;
import dev.pagetwin.impl.arch.mte.MteSaveAtUnmap;
import dev.pagetwin.impl.arch.mte.MteSwapTags;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.opentest4j.TestAbortedException;

class LitmusContractTest {
    private static final Path ROOT = Path.of(System.getProperty("pagetwin.root"));

    /** Saves tags at unmap. */
    public static final class CorrectDesign extends MteSaveAtUnmap {}

    /** Never restores tags. */
    public static final class ForgetfulDesign extends MteSwapTags {
        @Override
        public void swapRestore(int slot, int pfn) {}
    }

    @Test
    @ExtendWith(DiscardOutput.class)
    void litmusTestsFailOnAClaimAndOnADivergence(@TempDir Path temp) throws IOException {
        class WithTests extends LitmusContract {
            @Override
            protected Class<? extends ArchHooks> design() {
                return CorrectDesign.class;
            }

            @Override
            protected Path litmusTests() {
                return temp;
            }

            @Override
            protected Path reports() {
                return temp;
            }
        }
        LitmusContract forgetful = new WithTests() {
            @Override
            protected Class<? extends ArchHooks> design() {
                return ForgetfulDesign.class;
            }
        };
        assertThat(new WithTests().directory()).isEqualTo(temp);
        assertThatThrownBy(new WithTests()::litmusTestsPass).hasMessageContaining("has no .litmus file");
        Path test = Files.writeString(temp.resolve("a.litmus"), "compact\n");
        assertThatThrownBy(new WithTests()::litmusTestsPass).isInstanceOf(TestAbortedException.class);
        String calls = "mmap mte=yes\nstore data=1\nstg tag=7\nmadvise.pageout\nswapoff\nr: ldg\n";
        Files.writeString(test, calls + "require r:tag=7\n");
        new WithTests().litmusTestsPass();
        assertThatThrownBy(forgetful::litmusTestsPass)
                .hasMessageMatching("(?s).*written to \\S+-unuse-\\p{XDigit}{8}\\.cex.*")
                .cause()
                .hasMessageContaining("FAILED");
        Files.writeString(test, calls + "forbid r:tag=7\n");
        assertThatThrownBy(new WithTests()::litmusTestsPass).hasMessageContaining("forbid r:tag=7 does not hold");

        // The model cannot tell the bytes 1 and 16 apart.
        Files.writeString(test, "for n in 2,16\nmmap\nstore data=1\nstore data=$n\nr: load\nforbid r:data=1\n");
        assertThatThrownBy(new WithTests()::litmusTestsPass)
                .isInstanceOf(TestAbortedException.class)
                .hasMessageContaining("the model cannot always tell data");
        Files.writeString(temp.resolve("b.litmus"), calls + "assume r:tag=3\n");
        assertThatThrownBy(new WithTests()::litmusTestsPass)
                .isInstanceOf(AssertionError.class)
                .hasMessageContaining("assume r:tag=3 does not hold");
    }

    @Test
    void theExampleUsesTheVersionsOfTheFirstProgramsExample() throws IOException {
        for (String file : List.of("pom.xml", "build.gradle")) {
            List<String> versions = Files.readAllLines(
                            ROOT.resolve("checker/example").resolve(file))
                    .stream()
                    .filter(line -> line.matches(".*[vV]ersion.*\\d\\.\\d+\\.\\d.*"))
                    .toList();

            assertThat(versions).isNotEmpty();
            assertThat(Files.readAllLines(ROOT.resolve("checker/linux/example").resolve(file)))
                    .containsAll(versions);
        }
    }
}
