package dev.pagetwin.checker.model.verdict;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.common.result.Verdict;
import dev.pagetwin.checker.common.result.VerdictRow;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Collectors;

/** The checks that each verdict table gets. */
public final class VerdictTables {
    private VerdictTables() {}

    /** Each kind of evidence below the sealed interface ends with an unconditional row. */
    public static void assertComplete(List<VerdictRow> table, Class<?> evidence) {
        for (Class<?> kind : evidence.getPermittedSubclasses()) {
            if (kind.isSealed()) {
                assertComplete(table, kind);
                continue;
            }
            assertThat(table.stream()
                            .map(VerdictRow::premise)
                            .filter(premise -> premise.kind() == kind)
                            .map(VerdictRow.Premise::condition))
                    .as(kind.getName())
                    .last()
                    .isIn("always", "otherwise");
        }
    }

    public static void assertInManual(String page, List<VerdictRow> table) {
        String rows = table.stream()
                .map(row -> "| `%s` | %s | %s | %s |\n"
                        .formatted(
                                row.premise().kind().getSimpleName(),
                                row.premise().condition(),
                                word(row.verdict(), row.excuse()),
                                row.reason()))
                .collect(Collectors.joining());
        assertThat(Path.of(System.getProperty("pagetwin.root"), page)).content().contains("--- |\n" + rows + "\n");
    }

    /** A result as the manual names it. */
    public static String word(Verdict verdict, TestResult.Excuse excuse) {
        return switch (excuse) {
            case NONE -> verdict.name();
            case KNOWN -> "known";
            case BEYOND_MODEL -> "beyond the model";
        };
    }
}
