package dev.pagetwin.checker.linux.run;

import com.google.gson.JsonObject;
import dev.pagetwin.checker.linux.coverage.CoverageReport;
import dev.pagetwin.checker.target.TestResult;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * All that a command on a kernel has found. {@link KernelReport} renders it.
 *
 * @param tests they alone decide the verdict
 * @param changes those of the tests that are behaviour changes and do not fail; null if nothing was compared
 * @param caveats what the verdict's line names although it does not fail the run, such as {@code 2 new warnings}
 * @param coverage null without a series
 * @param search null if there was none
 */
record KernelResult(
        List<TestResult> tests,
        @Nullable List<TestResult> changes,
        List<String> caveats,
        @Nullable CoverageReport coverage,
        @Nullable Searched search,
        List<Note> notes,
        Map<String, Long> counters) {
    /** One statement about the run. Unless it is {@code brief}, only the complete report has it. */
    record Note(Topic topic, String text, boolean brief) {}

    /** A search: how much it has tested, and its parts of the JSON and the HTML report. */
    record Searched(String extent, JsonObject json, Supplier<JsonObject> matrix) {}

    List<TestResult> with(Predicate<TestResult> wanted) {
        return tests.stream().filter(wanted).toList();
    }
}
