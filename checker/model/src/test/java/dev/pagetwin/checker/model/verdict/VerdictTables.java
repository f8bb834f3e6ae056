package dev.pagetwin.checker.model.verdict;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.common.result.Verdict;
import dev.pagetwin.checker.common.result.VerdictRow;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Collectors;

/** The checks that both verdict tables get. */
public final class VerdictTables {
    private VerdictTables() {}

    /** Each kind of evidence in each group of the sealed interface ends with an unconditional row. */
    public static void assertComplete(List<VerdictRow> table, Class<?> evidence) {
        for (Class<?> group : evidence.getPermittedSubclasses()) {
            for (Class<?> kind : group.getPermittedSubclasses()) {
                assertThat(table.stream()
                                .map(VerdictRow::premise)
                                .filter(premise -> premise.kind() == kind)
                                .map(VerdictRow.Premise::condition))
                        .as(kind.getName())
                        .last()
                        .isIn("always", "otherwise");
            }
        }
    }

    public static void assertInManual(List<VerdictRow> table) {
        String rows = table.stream()
                .map(row -> "| `%s` | %s | %s | %s |\n"
                        .formatted(
                                row.premise().kind().getSimpleName(),
                                row.premise().condition(),
                                word(row.verdict(), row.excuse()),
                                row.reason()))
                .collect(Collectors.joining());
        assertThat(Path.of(System.getProperty("pagetwin.root"), "checker/docs/verdicts.md"))
                .content()
                .contains("--- |\n" + rows + "\n");
    }

    /** A result as the manual names it. */
    static String word(Verdict verdict, TestResult.Excuse excuse) {
        return switch (excuse) {
            case NONE -> verdict.name();
            case KNOWN -> "known";
            case BEYOND_MODEL -> "beyond the model";
        };
    }
}
