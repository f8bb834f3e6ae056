package dev.pagetwin.checker.jqwik;

import dev.pagetwin.checker.memory.Chain;
import dev.pagetwin.checker.model.twin.Twin;
import java.lang.reflect.Method;
import java.lang.reflect.Parameter;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import net.jqwik.api.ForAll;

/** Tells pagetwin's tests from the other tests of a project, which its hooks leave alone. */
final class TestMethods {
    private static final Pattern TWIN_TYPE_NAME = Pattern.compile(Pattern.quote(Twin.class.getName()) + "\\b");

    private TestMethods() {}

    static boolean isContract(Class<?> test) {
        return LockstepContract.class.isAssignableFrom(test) || RunsLitmusTests.class.isAssignableFrom(test);
    }

    /** Whether a parameter is an {@code ActionChain<Twin>}, a list or tuple of those, or a chain of {@code Memory}. */
    static boolean takesChain(Method test) {
        if (takesMemoryChain(test)) {
            return true;
        }
        return Stream.of(test.getParameters())
                .filter(parameter -> parameter.isAnnotationPresent(ForAll.class))
                .map(parameter -> parameter.getParameterizedType().getTypeName())
                .anyMatch(type -> TWIN_TYPE_NAME.matcher(type).find());
    }

    /** Such a property prints its own verdict. */
    static boolean takesMemoryChain(Method test) {
        return List.of(test.getParameterTypes()).contains(Chain.class);
    }

    static boolean takesSeed(Method test) {
        return Stream.of(test.getParameters()).anyMatch(TestMethods::isSeed);
    }

    static boolean isSeed(Parameter parameter) {
        ForAll values = parameter.getAnnotation(ForAll.class);
        return values != null && values.value().equals(SearchRunExecutor.SEEDS_PROVIDER);
    }
}
