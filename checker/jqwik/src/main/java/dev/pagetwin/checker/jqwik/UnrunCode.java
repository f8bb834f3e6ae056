package dev.pagetwin.checker.jqwik;

import static org.junit.platform.commons.support.AnnotationSupport.isAnnotated;

import dev.pagetwin.impl.arch.Always;
import dev.pagetwin.impl.arch.DesignHooks;
import dev.pagetwin.impl.arch.Sometimes;
import java.lang.annotation.Annotation;
import java.lang.reflect.AnnotatedElement;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import net.jqwik.api.ForAll;
import net.jqwik.api.Group;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;
import org.junit.platform.commons.annotation.Testable;
import org.junit.platform.commons.support.HierarchyTraversalMode;
import org.junit.platform.commons.support.ReflectionSupport;

/** Finds the methods and annotations of a test class that jqwik skips or ignores, while the build passes. */
final class UnrunCode {
    private static final String JUPITER_ENGINE = "org.junit.jupiter.engine.JupiterTestEngine";

    private final Class<?> test;
    private final List<String> problems = new ArrayList<>();

    private UnrunCode(Class<?> test) {
        this.test = test;
    }

    /** Whether the class is a contract, or has a method that takes a chain. */
    static boolean usesPagetwin(Class<?> test) {
        return LockstepContract.class.isAssignableFrom(test)
                || RunsLitmusTests.class.isAssignableFrom(test)
                || methodsOf(test).stream().anyMatch(TestMethods::takesChain);
    }

    /** One line for each problem. */
    static List<String> of(Class<?> test) {
        UnrunCode code = new UnrunCode(test);
        for (Method method : methodsOf(test)) {
            if (isAnnotated(method, Property.class)) {
                code.checkProperty(method);
            } else {
                code.checkOtherMethod(method);
            }
        }
        code.checkClass();
        return code.problems.stream().sorted().toList();
    }

    private void checkProperty(Method property) {
        annotationFrom("org.junit", property)
                .ifPresent(annotation -> report(
                        property,
                        "jqwik skips a test that has JUnit's " + annotation
                                + "; remove it, or use an annotation of net.jqwik.api"));
        if (Modifier.isPrivate(property.getModifiers())) {
            report(property, "jqwik does not run a private test; remove 'private'");
        }
        if (Modifier.isStatic(property.getModifiers())) {
            report(property, "jqwik does not run a static test; remove 'static'");
        }
    }

    private void checkOtherMethod(Method method) {
        if (overridesProperty(method)) {
            report(method, "jqwik does not run this override of a test; repeat the test's @Property or @Example");
        } else if (hasForAll(method) && !isAnnotated(method, Provide.class)) {
            report(method, "jqwik does not run a method without @Property; add that");
        } else if (isJupiterTest(method) && !hasJupiterEngine()) {
            report(method, "no engine runs Jupiter's tests; use jqwik's @Example, or add junit-jupiter-engine");
        } else if (!hasJupiterTests()) {
            annotationFrom("org.junit.jupiter", method)
                    .ifPresent(annotation -> report(
                            method,
                            "jqwik ignores Jupiter's " + annotation
                                    + "; use an annotation of net.jqwik.api.lifecycle, such as @BeforeProperty"));
        }
        boolean isInvariant = method.isAnnotationPresent(Always.class) || method.isAnnotationPresent(Sometimes.class);
        if (isInvariant && !DesignHooks.class.isAssignableFrom(test)) {
            report(method, "@Always and @Sometimes count only in a design; move the method there");
        }
    }

    private void checkClass() {
        if (!hasJupiterTests()) {
            annotationFrom("org.junit.jupiter", test)
                    .ifPresent(annotation -> problems.add(test.getName() + ": jqwik ignores Jupiter's " + annotation
                            + "; remove it, or use an annotation of net.jqwik.api"));
        }
        for (Class<?> nested : test.getDeclaredClasses()) {
            boolean isStatic = Modifier.isStatic(nested.getModifiers());
            boolean hasTests = methodsOf(nested).stream().anyMatch(method -> isAnnotated(method, Property.class));
            if (hasTests && !isStatic && !nested.isAnnotationPresent(Group.class)) {
                problems.add(nested.getName() + ": jqwik does not run an inner class without @Group; add that");
            }
            if (hasTests && isStatic && nested.isAnnotationPresent(Group.class)) {
                problems.add(nested.getName() + ": jqwik does not run a static @Group; remove 'static'");
            }
        }
    }

    private void report(Method method, String problem) {
        problems.add(test.getName() + "." + method.getName() + ": " + problem);
    }

    private boolean overridesProperty(Method method) {
        for (Class<?> type = test.getSuperclass(); type != null; type = type.getSuperclass()) {
            for (Method inherited : type.getDeclaredMethods()) {
                if (inherited.getName().equals(method.getName())
                        && Arrays.equals(inherited.getParameterTypes(), method.getParameterTypes())
                        && isAnnotated(inherited, Property.class)) {
                    return true;
                }
            }
        }
        return false;
    }

    private static boolean hasForAll(Method method) {
        return Stream.of(method.getParameters()).anyMatch(parameter -> parameter.isAnnotationPresent(ForAll.class));
    }

    /** In a class that also has Jupiter's tests, Jupiter's annotations may be meant for those. */
    private boolean hasJupiterTests() {
        return methodsOf(test).stream().anyMatch(UnrunCode::isJupiterTest);
    }

    private static boolean isJupiterTest(Method method) {
        return isAnnotated(method, Testable.class)
                && !isAnnotated(method, Property.class)
                && annotationFrom("org.junit.jupiter", method).isPresent();
    }

    private static boolean hasJupiterEngine() {
        return ReflectionSupport.tryToLoadClass(JUPITER_ENGINE).toOptional().isPresent();
    }

    private static Optional<String> annotationFrom(String packagePrefix, AnnotatedElement element) {
        for (Annotation annotation : element.getAnnotations()) {
            if (annotation.annotationType().getName().startsWith(packagePrefix + ".")) {
                return Optional.of("@" + annotation.annotationType().getSimpleName());
            }
        }
        return Optional.empty();
    }

    /** The class's own and inherited methods, without those that it overrides. */
    private static List<Method> methodsOf(Class<?> type) {
        return ReflectionSupport.findMethods(type, method -> true, HierarchyTraversalMode.TOP_DOWN);
    }
}
