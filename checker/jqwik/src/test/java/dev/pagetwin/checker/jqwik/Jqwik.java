package dev.pagetwin.checker.jqwik;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.LiveRun;
import dev.pagetwin.checker.model.twin.RunObserver;
import dev.pagetwin.checker.model.twin.Twin;
import dev.pagetwin.checker.model.twin.cleanup.Cleanup;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.preset.Preset;
import java.io.ByteArrayOutputStream;
import java.io.OutputStream;
import java.io.PrintStream;
import java.lang.reflect.Method;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.logging.Level;
import java.util.logging.Logger;
import java.util.stream.Stream;
import net.jqwik.api.state.Action;
import net.jqwik.api.state.ActionChain;
import net.jqwik.api.state.Transformer;
import org.junit.platform.engine.DiscoverySelector;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.engine.discovery.DiscoverySelectors;
import org.junit.platform.engine.reporting.ReportEntry;
import org.junit.platform.launcher.EngineFilter;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;
import org.opentest4j.TestAbortedException;

/** Runs one property on jqwik's engine, as a user's build would. */
public final class Jqwik {
    private Jqwik() {}

    /**
     * @param failure why a property failed or was skipped, or null if it passed
     * @param message the part of that which a build tool repeats in its summary
     * @param report all that jqwik has reported
     * @param printed the test's standard output
     * @param error the failure itself, or null
     */
    public record Result(
            boolean skipped, String failure, String message, String report, String printed, Throwable error) {}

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
            public void executionSkipped(TestIdentifier id, String reason) {
                results.add(TestExecutionResult.aborted(new TestAbortedException(reason)));
            }

            @Override
            public void reportingEntryPublished(TestIdentifier id, ReportEntry entry) {
                entry.getKeyValuePairs().forEach((key, value) -> report.append(key + value + "\n"));
            }
        };
        String printed = execute(DiscoverySelectors.selectMethod(test, method), directory, listener);
        assertThat(results).hasSize(1);
        return new Result(
                results.get(0).getStatus() == TestExecutionResult.Status.ABORTED,
                results.get(0).getThrowable().map(Jqwik::text).orElse(null),
                results.get(0).getThrowable().map(Throwable::getMessage).orElse(null),
                report.toString(),
                printed,
                results.get(0).getThrowable().orElse(null));
    }

    /** Runs all tests of a class, and returns the messages with which they or the whole run have failed. */
    static List<String> failuresOf(Class<?> test, Path directory) {
        List<String> failures = new ArrayList<>();
        TestExecutionListener listener = new TestExecutionListener() {
            @Override
            public void executionFinished(TestIdentifier id, TestExecutionResult result) {
                result.getThrowable().ifPresent(error -> failures.add(error.getMessage()));
            }
        };
        execute(DiscoverySelectors.selectClass(test), directory, listener);
        return failures;
    }

    private static String execute(DiscoverySelector tests, Path directory, TestExecutionListener listener) {
        var request = LauncherDiscoveryRequestBuilder.request()
                .selectors(tests)
                .filters(EngineFilter.includeEngines("jqwik"))
                .configurationParameter(
                        "jqwik.database", directory.resolve("jqwik-database").toString())
                .configurationParameter("jqwik.reporting.usejunitplatform", "true")
                .configurationParameter("jqwik.reporting.onlyfailures", "false")
                // The result must not depend on the machine's load.
                .configurationParameter("jqwik.shrinking.bounded.seconds", "600")
                .build();
        return outputOf(() -> LauncherFactory.create().execute(request, listener));
    }

    /**
     * Many of these properties fail on purpose. Their progress and jqwik's log would make a green build look broken.
     */
    private static String outputOf(Runnable work) {
        PrintStream originalOut = System.out;
        PrintStream originalErr = System.err;
        Logger log = Logger.getLogger("net.jqwik");
        Level originalLevel = log.getLevel();
        ByteArrayOutputStream printed = new ByteArrayOutputStream();
        System.setOut(new PrintStream(printed, /* autoFlush= */ true, StandardCharsets.UTF_8));
        System.setErr(new PrintStream(OutputStream.nullOutputStream()));
        log.setLevel(Level.OFF);
        try {
            work.run();
        } finally {
            System.setOut(originalOut);
            System.setErr(originalErr);
            log.setLevel(originalLevel);
        }
        return printed.toString(StandardCharsets.UTF_8);
    }

    /** The message of an error, and the steps that it has as its cause. */
    public static String text(Throwable error) {
        return error.getMessage()
                + (error.getCause() instanceof DetailedFailure steps ? "\n" + steps.getMessage() : "");
    }

    /** Whether a chain fails whose only action takes these steps. */
    public static boolean chainFails(Design design, Preset preset, List<Op> ops) {
        Transformer<Twin> steps = Transformer.mutate("the steps", twin -> ops.forEach(new LiveRun(twin)::take));
        ActionChain<Twin> chain = ActionChain.startWith(
                        () -> new Twin(preset.bounds(), design, Compare.REFINEMENT, RunObserver.NONE))
                .withAction(Action.just(steps))
                .withMaxTransformations(1)
                .sample();
        ChainSetup setup =
                new ChainSetup(design, preset, Compare.REFINEMENT, _ -> true, FailureReport.DEFAULT_DIRECTORY);
        return catchThrowable(
                        new LockstepChain(chain, setup, twin -> Cleanup.appendTo(new LiveRun(twin)), _ -> {})::run)
                instanceof DivergenceError;
    }
}
