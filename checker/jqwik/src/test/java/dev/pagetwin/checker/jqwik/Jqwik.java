package dev.pagetwin.checker.jqwik;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.model.random.PlannedRun;
import java.lang.reflect.Method;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.engine.discovery.DiscoverySelectors;
import org.junit.platform.engine.reporting.ReportEntry;
import org.junit.platform.launcher.EngineFilter;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;

/** Runs one property on jqwik's engine, as a user's build would. */
public final class Jqwik {
    private Jqwik() {}

    /**
     * @param failure why a property failed or was skipped, or null if it passed
     * @param message the part of that which a build tool repeats in its summary
     * @param report all that jqwik has reported
     */
    public record Result(boolean skipped, String failure, String message, String report) {}

    /** Runs the method of that name. jqwik remembers a failure in {@code directory}. */
    public static Result run(Class<?> test, String property, Path directory) {
        Method method = Stream.concat(Stream.of(test.getMethods()), Stream.of(test.getDeclaredMethods()))
                .filter(candidate -> candidate.getName().equals(property))
                .findFirst()
                .orElseThrow();
        List<TestExecutionResult> results = new ArrayList<>();
        StringBuilder report = new StringBuilder();
        TestExecutionListener listener = new TestExecutionListener() {
            @Override
            public void executionFinished(TestIdentifier id, TestExecutionResult result) {
                if (id.isTest()) {
                    results.add(result);
                }
            }

            @Override
            public void reportingEntryPublished(TestIdentifier id, ReportEntry entry) {
                entry.getKeyValuePairs().forEach((key, value) -> report.append(key + value + "\n"));
            }
        };
        var request = LauncherDiscoveryRequestBuilder.request()
                .selectors(DiscoverySelectors.selectMethod(test, method))
                .filters(EngineFilter.includeEngines("jqwik"))
                .configurationParameter(
                        "jqwik.database", directory.resolve("jqwik-database").toString())
                .configurationParameter("jqwik.reporting.usejunitplatform", "true")
                .configurationParameter("jqwik.reporting.onlyfailures", "false")
                // The result must not depend on the machine's load.
                .configurationParameter("jqwik.shrinking.bounded.seconds", "600")
                .build();
        LauncherFactory.create().execute(request, listener);
        assertThat(results).hasSize(1);
        return new Result(
                results.get(0).getStatus() == TestExecutionResult.Status.ABORTED,
                results.get(0).getThrowable().map(Jqwik::text).orElse(null),
                results.get(0).getThrowable().map(Throwable::getMessage).orElse(null),
                report.toString());
    }

    /** The message of an error, and the steps that it has as its cause. */
    public static String text(Throwable error) {
        return error.getMessage()
                + (error.getCause() instanceof DetailedFailure steps ? "\n" + steps.getMessage() : "");
    }

    /** Whether the chain that a property would get for this run fails. */
    public static boolean chainFails(PlannedRun planned) {

        try {
            chainOf(planned).value().run();
            return false;
        } catch (DivergenceError e) {
            return true;
        }
    }

    static DrawnChain chainOf(PlannedRun planned) {
        Scenario scenario = new Scenario(
                planned.design(), planned.preset(), planned.compare(), op -> true, FailureReport.DEFAULT_DIRECTORY);
        return new DrawnChain(scenario, planned, Integer.MAX_VALUE, () -> {});
    }
}
