package dev.pagetwin.checker.jqwik;

import java.lang.reflect.Method;
import java.lang.reflect.Parameter;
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
 * Prints pagetwin's PASS line for a property that has run chains or pagetwin's own search. The hook also hides two
 * kinds of jqwik's own output:
 *
 * <ul>
 *   <li>the long tables of statistics, unless the test asks for them;
 *   <li>the report on the property's result, if pagetwin shows that result itself and the property has no parameter
 *       besides one chain or seed.
 * </ul>
 *
 * <p>jqwik loads this class as a service, so a test need not name it.
 */
@API(status = API.Status.INTERNAL, since = "2.1")
public final class VerdictHook implements AroundPropertyHook {
    @Override
    public PropertyExecutionResult aroundProperty(PropertyLifecycleContext context, PropertyExecutor property) {
        ChainStatistics statistics = ChainStatistics.ofProperty();
        PropertyOutput output = new PropertyOutput(context, statistics);
        // The reporter asks the two questions later, whenever jqwik is about to print.
        context.wrapReporter(reporter -> new QuietReporter(reporter, output::hidesTables, output::hidesJqwikReport));
        try {
            PropertyExecutionResult result = property.execute();
            output.report(result);
            return result;
        } finally {
            ConsoleStatusLine.endWithoutPass();
        }
    }

    private static final class PropertyOutput {
        private final PropertyLifecycleContext context;
        private final ChainStatistics statistics;
        private final boolean wantsTables;

        /** Only jqwik's report shows the values of parameters besides a chain or a seed. */
        private final boolean hasOtherParameters;

        private volatile boolean pagetwinShowsResult;

        PropertyOutput(PropertyLifecycleContext context, ChainStatistics statistics) {
            this.context = context;
            this.statistics = statistics;
            this.pagetwinShowsResult = printsOwnVerdict(context.targetMethod());
            this.wantsTables = hasStatisticsReport(context);
            this.hasOtherParameters = !takesAtMostAChainOrSeed(context.targetMethod());
        }

        void report(PropertyExecutionResult result) {
            if (result.status() == PropertyExecutionResult.Status.SUCCESSFUL) {
                printPass(result);
            } else if (hasDetailedFailure(result)) {
                // pagetwin's error already lists the failing steps. Other errors do not, and need jqwik's report.
                pagetwinShowsResult = true;
            }
        }

        private void printPass(PropertyExecutionResult result) {
            if (statistics.hasStartedARun()) {
                ConsoleStatusLine.finish(nameAndSeed(context, result), "PASS: " + statistics.textOfPass());
                pagetwinShowsResult = true;
            } else {
                ConsoleStatusLine.end("PASS: no chain of pagetwin ran");
            }
            if (wantsTables) {
                statistics.detailLines().forEach(note -> System.out.println("pagetwin: " + note));
            }
        }

        boolean hidesTables() {
            return statistics.hasStartedARun() && !wantsTables;
        }

        boolean hidesJqwikReport() {
            return pagetwinShowsResult && !hasOtherParameters;
        }
    }

    private static boolean hasStatisticsReport(PropertyLifecycleContext context) {
        return !context.findRepeatableAnnotations(StatisticsReport.class).isEmpty()
                || !context.findAnnotationsInContainer(StatisticsReport.class).isEmpty();
    }

    private static boolean hasDetailedFailure(PropertyExecutionResult result) {
        return result.throwable().map(Throwable::getCause).orElse(null) instanceof DetailedFailure;
    }

    private static String nameAndSeed(PropertyLifecycleContext context, PropertyExecutionResult result) {
        boolean usesSeed = context.targetMethod().getParameterCount() > 0;
        return context.label() + (usesSeed ? ", seed " + result.seed().orElse("unknown") : "");
    }

    private static boolean takesAtMostAChainOrSeed(Method test) {
        Parameter[] parameters = test.getParameters();
        if (parameters.length != 1) {
            return parameters.length == 0;
        }
        return parameters[0].getType() == ActionChain.class
                || TestMethods.takesMemoryChain(test)
                || TestMethods.isSeed(parameters[0]);
    }

    private static boolean printsOwnVerdict(Method test) {
        if (TestMethods.takesMemoryChain(test)) {
            return true;
        }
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
