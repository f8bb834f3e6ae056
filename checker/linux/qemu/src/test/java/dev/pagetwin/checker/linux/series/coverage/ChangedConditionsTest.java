package dev.pagetwin.checker.linux.series.coverage;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.linux.series.kbuild.Build;
import dev.pagetwin.checker.model.fixture.Needs;
import java.io.IOException;
import java.nio.file.Path;
import java.util.BitSet;
import java.util.Map;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The branches of changed conditions, in code from a real compiler. */
@Needs("aarch64-linux-gnu-gcc")
class ChangedConditionsTest {
    private static final String SOURCE = """
            #define BUG_ON(x) do { if (x) __builtin_trap(); } while (0)
            volatile int a, b, c;
            static inline int helper(void)
            {
                BUG_ON(c == 9);
                return b > 2;
            }
            void _text(void)
            {
                if (c)
                    a = 1;
                %s
                    a = 2;
            }
            """;

    @ParameterizedTest
    @CsvSource({"if (a == 3 && helper()) // +, 2", "if (a == 3) // +, 1", "b = helper(); // +, 0"})
    void countsOnlyBranchesOfTheChangedCondition(String line, int branches, @TempDir Path tree) throws IOException {
        ToyKernel kernel =
                ToyKernel.compile(tree, Map.of("mm/a.c", SOURCE.formatted(line) + "void end(void) {}\n"), "mm/a.c");
        Build build = kernel.build();
        ToyKernel.TOOLS.run(
                tree,
                "objcopy",
                "-O",
                "binary",
                "-j",
                ".text",
                build.vmlinux().toString(),
                build.image().toString());
        BitSet found = kernel.coverage(kernel.additions()).changedBranches(new SourceLookup(build, ToyKernel.TOOLS));
        assertThat(found.cardinality()).isEqualTo(branches);
    }
}
