package dev.pagetwin.checker.jqwik;

import java.lang.reflect.Method;
import java.lang.reflect.Parameter;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import net.jqwik.api.Example;
import net.jqwik.api.lifecycle.AroundPropertyHook;
import net.jqwik.api.lifecycle.PropagationMode;
import net.jqwik.api.lifecycle.PropertyExecutionResult;
import net.jqwik.api.lifecycle.PropertyExecutor;
import net.jqwik.api.lifecycle.PropertyLifecycleContext;
import net.jqwik.api.state.ActionChain;
import net.jqwik.api.statistics.StatisticsReport;
import org.apiguardian.api.API;

/**
 * Prints the PASS of a property that ran chains, and leaves out the reports of jqwik that would repeat a verdict. jqwik
 * loads this class as a service, so a test need not name it.
 */
@API(status = API.Status.INTERNAL, since = "2.1")
public final class VerdictHook implements AroundPropertyHook {
    @Override
    public PropertyExecutionResult aroundProperty(PropertyLifecycleContext context, PropertyExecutor property) {
        ChainStatistics statistics = ChainStatistics.ofProperty();
        // Whether pagetwin has reported the verdict, so that jqwik's report would only repeat it. The @Example tests of
        // a contract always report their own.
        AtomicBoolean verdictReported = new AtomicBoolean(printsOwnVerdict(context.targetMethod()));
        boolean wantsTables = hasStatisticsReport(context);
        boolean hasOnlyChain = takesAtMostAChain(context.targetMethod());
        BooleanSupplier hidesTables = () -> statistics.hasStartedARun() && !wantsTables;
        BooleanSupplier hidesResult = () -> verdictReported.get() && hasOnlyChain;
        context.wrapReporter(shown -> new QuietReporter(shown, hidesTables, hidesResult));

        try {
            PropertyExecutionResult result = property.execute();
            if (result.status() == PropertyExecutionResult.Status.SUCCESSFUL) {
                if (statistics.hasStartedARun()) {
                    ConsoleStatusLine.finish(name(context, result), "PASS: " + statistics.textOfPass());
                    verdictReported.set(true);
                } else {
                    ConsoleStatusLine.end("PASS: no chain of pagetwin ran");
                }
                if (wantsTables) {
                    statistics.detailLines().forEach(note -> System.out.println("pagetwin: " + note));
                }
            } else if (hasDetailedFailure(result)) {
                // This error lists the steps. For any other error, jqwik's report is needed to show them.
                verdictReported.set(true);
            }
            return result;
        } finally {
            ConsoleStatusLine.endWithoutPass();
        }
    }

    /** Whether the property or its class asks for jqwik's tables of statistics. */
    private static boolean hasStatisticsReport(PropertyLifecycleContext context) {
        return !context.findRepeatableAnnotations(StatisticsReport.class).isEmpty()
                || !context.findAnnotationsInContainer(StatisticsReport.class).isEmpty();
    }

    private static boolean hasDetailedFailure(PropertyExecutionResult result) {
        return result.throwable().map(Throwable::getCause).orElse(null) instanceof DetailedFailure;
    }

    /**
     * The name and seed for the verdict's line. They are used only if {@link SeedHook} has not begun the line already.
     */
    private static String name(PropertyLifecycleContext context, PropertyExecutionResult result) {
        boolean usesSeed = context.targetMethod().getParameterCount() > 0;
        return context.label() + (usesSeed ? ", seed " + result.seed().orElse("unknown") : "");
    }

    /**
     * Whether the test has no parameter, or only a chain or the seed of a search. Otherwise jqwik's report must stay,
     * since only it shows the values of the other parameters.
     */
    private static boolean takesAtMostAChain(Method test) {
        Parameter[] parameters = test.getParameters();
        if (parameters.length != 1) {
            return parameters.length == 0;
        }
        return parameters[0].getType() == ActionChain.class || TestMethods.isSeed(parameters[0]);
    }

    /** Whether the test is one that a contract defines and that prints its own verdict. */
    private static boolean printsOwnVerdict(Method test) {
        if (RunsLitmusTests.class.isAssignableFrom(test.getDeclaringClass())) {
            return test.getName().equals(RunsLitmusTests.TEST);
        }
        return LockstepContract.class.isAssignableFrom(test.getDeclaringClass())
                && Stream.of(LockstepContract.class.getMethods())
                        .anyMatch(contractMethod -> contractMethod.isAnnotationPresent(Example.class)
                                && contractMethod.getName().equals(test.getName()));
    }

    @Override
    public PropagationMode propagateTo() {
        return PropagationMode.ALL_DESCENDANTS;
    }

    /** Runs outside all other hooks, since a coverage check or a user's hook can still fail the property. */
    @Override
    public int aroundPropertyProximity() {
        return -1000;
    }
}
