package dev.pagetwin.checker.jqwik;

import dev.pagetwin.checker.common.result.BadInput;
import java.nio.file.Path;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import net.jqwik.api.lifecycle.AfterContainerHook;
import net.jqwik.api.lifecycle.ContainerLifecycleContext;
import net.jqwik.api.lifecycle.PropagationMode;
import org.apiguardian.api.API;

/**
 * Fails the run if the user has added something that nothing runs. It looks at each test class that uses pagetwin, and
 * reports once, after all tests, so that their verdicts are not lost. jqwik loads this class as a service.
 */
@API(status = API.Status.INTERNAL, since = "4.0")
public final class UnrunHook implements AfterContainerHook {
    private final Set<String> problems = new LinkedHashSet<>();

    /** @throws BadInput with a line for each problem */
    @Override
    public void afterContainer(ContainerLifecycleContext context) {
        Class<?> test = context.optionalContainerClass().orElse(null);
        if (test == null) {
            // The container without a class is jqwik's engine, which ends last.
            reportProblems();
        } else if (UnrunCode.usesPagetwin(test)) {
            problems.addAll(UnrunCode.of(test));
            problems.addAll(UnrunFiles.of(Path.of(""), test));
        }
    }

    private void reportProblems() {
        List<String> lines = List.copyOf(problems);
        problems.clear();
        if (!lines.isEmpty()) {
            throw new BadInput(lines);
        }
    }

    @Override
    public PropagationMode propagateTo() {
        return PropagationMode.ALL_DESCENDANTS;
    }
}
