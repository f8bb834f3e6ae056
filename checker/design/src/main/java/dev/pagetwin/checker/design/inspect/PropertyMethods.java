package dev.pagetwin.checker.design.inspect;

import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.design.inspect.graph.ObjectGraph;
import dev.pagetwin.checker.design.inspect.graph.ReflectedClasses;
import dev.pagetwin.checker.design.lines.QueryCode;
import dev.pagetwin.checker.model.guard.CaughtExceptions;
import dev.pagetwin.checker.model.guard.CrashRule;
import dev.pagetwin.impl.QueryWatch;
import dev.pagetwin.impl.arch.Always;
import dev.pagetwin.impl.arch.Sometimes;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.invariant.Invariants;
import dev.pagetwin.spec.monitor.Monitors;
import java.lang.annotation.Annotation;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Finds and calls a design's {@link Always} or {@link Sometimes} methods. {@code poolIsFull} gives the property
 * {@code PoolIsFull}.
 */
final class PropertyMethods {
    /** The names that a counterexample file can record. */
    private static final Pattern VALID_NAME = Pattern.compile("[A-Z][A-Za-z0-9]{0,59}");

    private final Map<String, Method> methods = new TreeMap<>();

    private final Class<? extends Annotation> annotation;

    /** For each property that reads any, its {@code @Scratch} fields. */
    private final Map<String, Set<String>> scratchRead = new TreeMap<>();

    /** @throws BadInput if a method has a wrong signature, or a name that is taken or unfit for a counterexample */
    PropertyMethods(Class<?> design, Class<? extends Annotation> annotation, QueryCode queries) {
        this.annotation = annotation;
        for (Method method : findAnnotated(design, annotation)) {
            String name = Character.toUpperCase(method.getName().charAt(0))
                    + method.getName().substring(1);
            String errorPrefix =
                    design.getName() + "." + method.getName() + ": found @" + annotation.getSimpleName() + " on ";
            if (!hasPropertySignature(method)) {
                throw new BadInput(errorPrefix
                        + "another signature, expected a boolean method without arguments or with a Machine");
            }
            // Subclasses come first in the list, so an earlier method of the same name may simply override this one.
            Method earlier = methods.putIfAbsent(name, method);
            boolean clashes = earlier != null && !overrides(earlier, method);
            if (!VALID_NAME.matcher(name).matches() || isBuiltIn(name) || clashes) {
                throw new BadInput(errorPrefix
                        + "this name, expected one of up to 60 letters and digits that no other property has");
            }
            method.setAccessible(true);
            Set<String> scratch = queries.scratchReadBy(method);
            if (!scratch.isEmpty()) {
                scratchRead.put(name, scratch);
            }
        }
    }

    private static List<Method> findAnnotated(Class<?> design, Class<? extends Annotation> annotation) {
        // getMethods adds the default methods of interfaces.
        List<Method> candidates = new ArrayList<>(List.of(design.getMethods()));
        for (Class<?> type = design; type != null; type = type.getSuperclass()) {
            candidates.addAll(List.of(type.getDeclaredMethods()));
        }
        return candidates.stream()
                .distinct()
                .filter(method -> method.isAnnotationPresent(annotation) && !method.isBridge())
                .toList();
    }

    private static boolean hasPropertySignature(Method method) {
        List<Class<?>> parameters = List.of(method.getParameterTypes());
        boolean hasValidParameters = parameters.isEmpty() || parameters.equals(List.of(Machine.class));
        return method.getReturnType() == boolean.class && hasValidParameters;
    }

    private static boolean overrides(Method inSubclass, Method inSuperclass) {
        return inSubclass.getParameterCount() == inSuperclass.getParameterCount()
                && !Modifier.isPrivate(inSuperclass.getModifiers());
    }

    private static boolean isBuiltIn(String name) {
        return Invariants.ALL.stream().anyMatch(invariant -> invariant.name().equals(name))
                || Monitors.DECLARED.stream().anyMatch(monitor -> monitor.name().equals(name));
    }

    List<String> names() {
        return List.copyOf(methods.keySet());
    }

    List<String> namesWithoutScratch() {
        return methods.keySet().stream()
                .filter(name -> !scratchRead.containsKey(name))
                .toList();
    }

    /** Each property that reads a {@code @Scratch} field, in words. */
    List<String> describeScratchReaders() {
        List<String> readers = new ArrayList<>();
        scratchRead.forEach((name, fields) ->
                readers.add(describeScratchReader("@" + annotation.getSimpleName() + " " + name, fields)));
        return readers;
    }

    static String describeScratchReader(String reader, Set<String> fields) {
        return reader + ", which reads @Scratch " + String.join(", ", fields);
    }

    /** @param isScratchValid if false, the properties that read such a field are left out */
    Map<String, Boolean> evaluate(Object design, Machine machine, QueryWatch watch, boolean isScratchValid) {
        if (methods.isEmpty()) {
            return Map.of();
        }
        Map<String, Boolean> results = new LinkedHashMap<>();
        methods.forEach((name, method) -> {
            if (isScratchValid || !scratchRead.containsKey(name)) {
                watch.before();
                results.put(name, holds(name, method, design, machine));
                watch.after(method.getName());
            }
        });
        return results;
    }

    /**
     * A message for each property of an object that the design holds or may create, unless the design has one of that
     * name.
     */
    List<String> neverCalledInPartsOf(Object design, List<Class<?>> mayBeCreated) {
        Set<Class<?>> parts = new HashSet<>(mayBeCreated);
        ReflectedClasses.fields(design.getClass())
                .forEach(field -> ObjectGraph.walk(design, field, part -> parts.add(part.getClass())));
        Set<String> called = methods.values().stream().map(Method::getName).collect(Collectors.toSet());
        return parts.stream()
                .filter(ReflectedClasses::isUserClass)
                .flatMap(part -> findAnnotated(part, annotation).stream())
                .filter(method -> !called.contains(method.getName()))
                .map(method -> "@" + annotation.getSimpleName() + " "
                        + method.getDeclaringClass().getSimpleName() + "." + method.getName()
                        + " is never called; call it from a property of that name in the design")
                .toList();
    }

    private static boolean holds(String name, Method method, Object design, Machine machine) {
        try {
            return Boolean.TRUE.equals(
                    method.getParameterCount() == 0 ? method.invoke(design) : method.invoke(design, machine));
        } catch (ReflectiveOperationException e) {
            throw CaughtExceptions.rethrow(CrashRule.inProperty(name, Objects.requireNonNullElse(e.getCause(), e)));
        }
    }
}
