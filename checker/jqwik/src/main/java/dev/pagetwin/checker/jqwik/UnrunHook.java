package dev.pagetwin.checker.jqwik;

import dev.pagetwin.checker.common.result.BadInput;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import net.jqwik.api.lifecycle.AfterContainerHook;
import net.jqwik.api.lifecycle.AroundPropertyHook;
import net.jqwik.api.lifecycle.ContainerLifecycleContext;
import net.jqwik.api.lifecycle.PropagationMode;
import net.jqwik.api.lifecycle.PropertyExecutionResult;
import net.jqwik.api.lifecycle.PropertyExecutor;
import net.jqwik.api.lifecycle.PropertyLifecycleContext;
import org.apiguardian.api.API;

/**
 * Fails the run if the user has added something that nothing runs. It looks at each test class that uses pagetwin, and
 * reports once, after all tests, so that their verdicts are not lost. jqwik loads this class as a service.
 */
@API(status = API.Status.INTERNAL, since = "4.0")
public final class UnrunHook implements AroundPropertyHook, AfterContainerHook {
    private final Set<Class<?>> tests = new LinkedHashSet<>();

    /** An instance of each contract that has run, which knows its directories. */
    private final Map<Class<?>, Object> instances = new LinkedHashMap<>();

    @Override
    public PropertyExecutionResult aroundProperty(PropertyLifecycleContext context, PropertyExecutor property) {
        if (TestMethods.isContract(context.containerClass())) {
            instances.put(context.containerClass(), context.testInstance());
        }
        return property.execute();
    }

    /** @throws BadInput with a line for each problem */
    @Override
    public void afterContainer(ContainerLifecycleContext context) {
        Class<?> test = context.optionalContainerClass().orElse(null);
        if (test == null) {
            // The container without a class is jqwik's engine, which ends last.
            reportProblems();
        } else if (IgnoredTestFinder.usesPagetwin(test)) {
            tests.add(test);
        }
    }

    private void reportProblems() {
        Set<String> problems = new LinkedHashSet<>();
        for (Class<?> test : tests) {
            problems.addAll(IgnoredTestFinder.findProblems(test));
            problems.addAll(UnusedTestFileFinder.findProblems(Path.of(""), test, instances.values()));
        }
        tests.clear();
        instances.clear();
        if (!problems.isEmpty()) {
            throw new BadInput(List.copyOf(problems));
        }
    }

    @Override
    public PropagationMode propagateTo() {
        return PropagationMode.ALL_DESCENDANTS;
    }
}
