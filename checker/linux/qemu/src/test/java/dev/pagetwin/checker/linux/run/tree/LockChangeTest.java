package dev.pagetwin.checker.linux.run.tree;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.linux.series.patch.Series;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class LockChangeTest {
    private static LockChange lockChange(String before, String after) {
        return LockChange.firstIn(List.of(new Series.FileChange(
                "mm/a.c",
                "spin_lock(a);\n" + before,
                "spin_lock(a);\n" + after,
                /* onDisk= */ "spin_lock(a);\n" + before,
                List.of(new Series.Hunk(2, 1, 2, 1)))));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "spin_lock_irq(a);",
                "if (mutex_trylock (a))",
                "pte_unmap_unlock(a, b);",
                "down_read(a);",
                "down(a);",
                "write_seqcount_begin(a);",
                "guard(mutex)(a);",
                "vma_start_write(a);",
                "mmap_write_downgrade(a);",
                "lockdep_assert_held(a);"
            })
    void findsAddedAndDeletedLocking(String line) {
        assertThat(lockChange("a++;", line)).isNotNull();
        assertThat(lockChange(line, "a++;")).isNotNull();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "mlock_folio(a);",
                "block_size(a);",
                "round_up(a, b);",
                "folio_test_locked(a);",
                "is_guard_entry(a);",
                "/* spin_lock() */",
                "pr_info(\"spin_lock()\");",
                "lock = 1;"
            })
    void ignoresOtherLines(String line) {
        assertThat(lockChange("a++;", line)).isNull();
    }

    @Test
    void findsAChangedArgumentOnALaterLine() {
        Series.FileChange file = new Series.FileChange(
                "mm/a.c",
                "spin_lock_nested(a,\n1);\n",
                "spin_lock_nested(a,\n0);\n",
                /* onDisk= */ "spin_lock_nested(a,\n1);\n",
                List.of(new Series.Hunk(2, 1, 2, 1)));
        assertThat(LockChange.firstIn(List.of(file))).hasToString("spin_lock_nested() in mm/a.c");
    }
}
