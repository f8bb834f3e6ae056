package dev.pagetwin.checker.jqwik;

import static org.junit.platform.commons.support.AnnotationSupport.isAnnotated;

import dev.pagetwin.impl.arch.Always;
import dev.pagetwin.impl.arch.DesignHooks;
import dev.pagetwin.impl.arch.Sometimes;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.lang.annotation.Annotation;
import java.lang.classfile.ClassFile;
import java.lang.classfile.CodeElement;
import java.lang.classfile.CodeModel;
import java.lang.classfile.MethodModel;
import java.lang.classfile.Opcode;
import java.lang.classfile.instruction.InvokeInstruction;
import java.lang.classfile.instruction.StackInstruction;
import java.lang.constant.ClassDesc;
import java.lang.reflect.AccessFlag;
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

/**
 * Finds mistakes in a test class that make jqwik silently skip a test or ignore an annotation, so that the build passes
 * without having tested anything. Examples are a private {@code @Property}, or a {@code @BeforeEach} of JUnit Jupiter
 * in a class that only jqwik runs.
 */
final class IgnoredTestFinder {
    private static final String JUPITER_ENGINE = "org.junit.jupiter.engine.JupiterTestEngine";
    private static final ClassDesc CHAINS = ClassDesc.of(LockstepChains.class.getName());

    private final Class<?> test;
    private final List<String> problems = new ArrayList<>();

    private IgnoredTestFinder(Class<?> test) {
        this.test = test;
    }

    /**
     * A class uses pagetwin if it or an inner class extends a base class such as {@link LockstepContract}, or has a
     * method that takes a chain.
     */
    static boolean usesPagetwin(Class<?> test) {
        return TestMethods.isContract(test)
                || methodsOf(test).stream().anyMatch(TestMethods::takesChain)
                || innerClassesOf(test).stream().anyMatch(IgnoredTestFinder::usesPagetwin);
    }

    static List<String> findProblems(Class<?> test) {
        IgnoredTestFinder finder = new IgnoredTestFinder(test);
        for (Method method : methodsOf(test)) {
            if (isAnnotated(method, Property.class)) {
                finder.checkProperty(method);
            } else {
                finder.checkOtherMethod(method);
                finder.checkConditionIsInDesign(method);
            }
        }
        finder.checkClass();
        for (Class<?> owner = test; owner != null && owner != Object.class; owner = owner.getSuperclass()) {
            finder.checkOptionsAreKept(owner);
        }
        return finder.problems.stream().sorted().toList();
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
        if (overridesProperty(test, method)) {
            report(method, "jqwik does not run this override of a test; repeat the test's @Property or @Example");
        } else if (hasForAll(method) && !isAnnotated(method, Provide.class)) {
            report(method, "jqwik does not run a method without @Property; add that");
        } else if (isJupiterTest(method) && !hasJupiterEngine()) {
            report(method, "no engine runs Jupiter's tests; use jqwik's @Example, or add junit-jupiter-engine");
        } else if (!hasJupiterTests(test)) {
            annotationFrom("org.junit.jupiter", method)
                    .ifPresent(annotation -> report(
                            method,
                            "jqwik ignores Jupiter's " + annotation
                                    + "; use an annotation of net.jqwik.api.lifecycle, such as @BeforeProperty"));
        }
    }

    /**
     * pagetwin looks for {@code @Always} and {@code @Sometimes} only in a class that implements {@link DesignHooks}.
     */
    private void checkConditionIsInDesign(Method method) {
        boolean isCondition = method.isAnnotationPresent(Always.class) || method.isAnnotationPresent(Sometimes.class);
        if (isCondition && !DesignHooks.class.isAssignableFrom(test)) {
            report(method, "@Always and @Sometimes count only in a design; move the method there");
        }
    }

    private void checkClass() {
        if (!hasJupiterTests(test)) {
            annotationFrom("org.junit.jupiter", test)
                    .ifPresent(annotation -> problems.add(test.getName() + ": jqwik ignores Jupiter's " + annotation
                            + "; remove it, or use an annotation of net.jqwik.api"));
        }
        for (Class<?> nested : nestedClassesOf(test)) {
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

    /** Each option of {@link LockstepChains} returns a copy, so a call has no effect if its result is popped. */
    private void checkOptionsAreKept(Class<?> owner) {
        for (MethodModel method : bytecodeOf(owner)) {
            // A lambda may rightly drop the result, as in assertThatThrownBy.
            if (method.flags().has(AccessFlag.SYNTHETIC)) {
                continue;
            }
            List<CodeElement> code = method.code().map(CodeModel::elementList).orElse(List.of());
            for (int i = 1; i < code.size(); i++) {
                if (code.get(i - 1) instanceof InvokeInstruction call
                        && call.owner().asSymbol().equals(CHAINS)
                        && call.opcode() == Opcode.INVOKEVIRTUAL
                        && call.typeSymbol().returnType().equals(CHAINS)
                        && code.get(i) instanceof StackInstruction next
                        && next.opcode() == Opcode.POP) {
                    problems.add(owner.getName() + "." + method.methodName() + ": the result of " + call.name()
                            + " is dropped; use it, since each option returns a copy");
                }
            }
        }
    }

    /** Empty for a generated class, which has no file. */
    private static List<MethodModel> bytecodeOf(Class<?> type) {
        try (InputStream in = type.getResourceAsStream("/" + type.getName().replace('.', '/') + ".class")) {
            return in == null
                    ? List.of()
                    : ClassFile.of().parse(in.readAllBytes()).methods();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private void report(Method method, String problem) {
        problems.add(test.getName() + "." + method.getName() + ": " + problem);
    }

    private static boolean overridesProperty(Class<?> type, Method method) {
        List<Class<?>> supertypes = new ArrayList<>(List.of(type.getInterfaces()));
        Class<?> superclass = type.getSuperclass();
        if (superclass != null) {
            supertypes.add(superclass);
        }
        for (Class<?> supertype : supertypes) {
            if (declaresProperty(supertype, method) || overridesProperty(supertype, method)) {
                return true;
            }
        }
        return false;
    }

    private static boolean declaresProperty(Class<?> type, Method method) {
        return Stream.of(type.getDeclaredMethods())
                .anyMatch(declared -> declared.getName().equals(method.getName())
                        && Arrays.equals(declared.getParameterTypes(), method.getParameterTypes())
                        && isAnnotated(declared, Property.class));
    }

    private static boolean hasForAll(Method method) {
        return Stream.of(method.getParameters()).anyMatch(parameter -> parameter.isAnnotationPresent(ForAll.class));
    }

    /** If the class has Jupiter tests too, Jupiter's annotations in it are no mistake. */
    private static boolean hasJupiterTests(Class<?> type) {
        return methodsOf(type).stream().anyMatch(IgnoredTestFinder::isJupiterTest)
                || innerClassesOf(type).stream().anyMatch(IgnoredTestFinder::hasJupiterTests);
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

    /** Abstract classes are left out, since they run only through their subclasses. */
    private static List<Class<?>> nestedClassesOf(Class<?> type) {
        List<Class<?>> nested = new ArrayList<>();
        for (Class<?> owner = type; owner != null; owner = owner.getSuperclass()) {
            for (Class<?> member : owner.getDeclaredClasses()) {
                // Take "class Outer { class Inner extends Outer {} }". Inner inherits the member class Inner from
                // Outer, so a recursive search of member classes would never end. Skip such a member.
                boolean extendsOwner = owner.isAssignableFrom(member);
                if (!Modifier.isAbstract(member.getModifiers()) && !extendsOwner) {
                    nested.add(member);
                }
            }
        }
        return nested;
    }

    private static List<Class<?>> innerClassesOf(Class<?> type) {
        return nestedClassesOf(type).stream()
                .filter(nested -> !Modifier.isStatic(nested.getModifiers()))
                .toList();
    }

    private static List<Method> methodsOf(Class<?> type) {
        return ReflectionSupport.findMethods(type, _ -> true, HierarchyTraversalMode.TOP_DOWN);
    }
}
