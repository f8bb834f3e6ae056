package dev.pagetwin.checker.csource;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.model.bug.SeededBugs;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.cex.Counterexamples;
import dev.pagetwin.checker.model.fixture.Needs;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Divergence;
import dev.pagetwin.checker.model.twin.Run;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** {@code mte_sync_tags} in C, when another process initialises the same page's tags. */
@Needs({"clang-19", "wasm-ld-19"})
class TagLockInCTest {
    private static final String SOURCE = """
            #include <asm/mte.h>

            DEFINE_SPINLOCK(init_lock);

            void mte_sync_tags(pte_t entry, unsigned int count)
            {
                struct page *target = pte_page(entry);

                %s;
                if (%s(target)) {
                    mte_clear_page_tags(page_address(target));
                    set_page_mte_tagged(target);
                }
                %s;
            }
            """;

    @TempDir
    Path directory;

    private Divergence race(String lock, String test, String unlock) throws Exception {
        Path file = Files.writeString(directory.resolve("sync.c"), SOURCE.formatted(lock, test, unlock));
        SourceDesign design = SourceDesign.of(new SourceDesign.Request(List.of(file), null, null));
        Counterexample race =
                Counterexamples.load(SeededBugs.named("tag-init-without-lock").file());
        return Run.of(race.bounds(), design, Compare.REFINEMENT, race.ops()).divergence();
    }

    @Test
    void aTestOfTheFlagAloneLosesTags() throws Exception {
        assertThat(race("", "!page_mte_tagged", "").broken()).contains("ProgramReadsItsTags");
    }

    @Test
    void theTagLockPreservesTags() throws Exception {
        assertThat(race("", "try_page_mte_tagging", "")).isNull();
    }

    /** A second try fails, since the hook itself holds the lock. That must not hide that the first one succeeded. */
    @Test
    void aHookThatTakesTheTagLockMustSetTheFlagAlsoAfterASecondTry() throws Exception {
        Divergence divergence = race("try_page_mte_tagging(target)", "try_page_mte_tagging", "");

        assertThat(divergence.differences())
                .anyMatch(difference -> difference.impl().contains("takes PG_mte_lock without setting PG_mte_tagged"));
    }

    @Test
    @Tag("slow")
    void aSpinlockPreservesTags() throws Exception {
        assertThat(race("spin_lock(&init_lock)", "!page_mte_tagged", "spin_unlock(&init_lock)"))
                .isNull();
    }
}
