package dev.pagetwin.checker.jqwik.memory;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.jqwik.Jqwik;
import dev.pagetwin.checker.model.bug.SeededBugs;
import dev.pagetwin.checker.model.design.ContpteDesign;
import dev.pagetwin.checker.model.design.Reference;
import dev.pagetwin.impl.Thresholds;
import dev.pagetwin.impl.arch.mte.MteSlab;
import dev.pagetwin.impl.manager.AllocationPolicy;
import dev.pagetwin.impl.manager.Config;
import dev.pagetwin.impl.manager.Manager;
import dev.pagetwin.impl.manager.Steps;
import dev.pagetwin.impl.path.shared.Paths;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import outside.FoldsAnyRun;

/** Bugs in the manager's kernel and in a user's design, seen only through {@code Memory}. */
@Tag("slow")
class HeadlineBugsTest {
    private static final Config CONFIG = ManagerPropertyTest.SMALL.withLargeFolios(2, 4);
    private static final int SEEDS = 10;
    private static final int MAX_CALLS = 5;

    @ParameterizedTest
    @CsvSource(textBlock = """
            unuse-forgets-restore, ldg is wrong|(load|store) is (wrong|refused with TAG_CHECK)
            shmem-forgets-restore, ldg is wrong|(load|store) is (wrong|refused with TAG_CHECK)
            swap-range-free-forgets-invalidate, memory leaks
            set-keeps-cont, a contpte block is broken
            """)
    void eachSeedFindsTheBugAndShrinksItToFiveCalls(String bug, String problem, @TempDir Path temp) {
        Paths paths = switch (SeededBugs.named(bug).design()) {
            case Reference design -> design.paths();
            case ContpteDesign design -> design.paths();
            default -> throw new AssertionError(bug);
        };
        for (int seed = 1; seed <= SEEDS; seed++) {
            Jqwik.Result result = Contracts.run(
                    () -> new Manager(
                            CONFIG, new MteSlab(), AllocationPolicy.STORAGE_FIRST, paths, Steps::new, Thresholds.REAL),
                    seed,
                    /* chains= */ 1000,
                    temp);
            List<String> statements = Contracts.statementsOf(result);
            assertThat(result.message()).containsPattern("^(" + problem + ")[.]");
            // The last statement only reads what has gone wrong.
            assertThat(statements).as("seed %d", seed).hasSizeLessThanOrEqualTo(MAX_CALLS + 1);
        }
    }

    @Test
    void eachSeedFindsAUsersFoldOfAMisalignedBlock(@TempDir Path temp) {
        Config config = ManagerPropertyTest.SMALL.withLargeFolios(3, 4);
        for (int seed = 1; seed <= SEEDS; seed++) {
            Jqwik.Result result =
                    Contracts.run(() -> new Manager(config, new FoldsAnyRun()), seed, /* chains= */ 1000, temp);
            assertThat(result.message()).as("seed %d", seed).startsWith("a contpte block is broken.");
        }
    }
}
