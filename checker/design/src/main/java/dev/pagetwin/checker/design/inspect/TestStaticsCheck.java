package dev.pagetwin.checker.design.inspect;

import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.stop.Unsupported;
import dev.pagetwin.checker.design.inspect.graph.ReflectedClasses;
import dev.pagetwin.checker.design.lines.StaticReads;
import java.lang.reflect.Field;
import java.lang.reflect.InaccessibleObjectException;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.Map;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Refuses a design if a JUnit test has set one of its static fields. pagetwin reloads the class, so the test would
 * silently check the default configuration. The default comes from a fresh loader and from one in which the design has
 * run, since it may fill a field itself. Thread-safe.
 */
public final class TestStaticsCheck {
    public static final TestStaticsCheck NONE = new TestStaticsCheck(Map.of());

    private final Map<Field, StaticFieldDefault> defaults;

    private TestStaticsCheck(Map<Field, StaticFieldDefault> defaults) {
        this.defaults = defaults;
    }

    /**
     * {@code freshLoader} has run nothing. {@code usedClasses} come from a third loader, in which the design has run.
     *
     * @throws BadInput if a field holds a lambda that a test could replace unnoticed
     */
    public static TestStaticsCheck learnDefaults(
            StaticReads code, ClassLoader testLoader, ClassLoader freshLoader, Collection<Class<?>> usedClasses) {
        Map<Field, StaticFieldDefault> defaults = new LinkedHashMap<>();
        for (SettableStatics.ReadField settable : SettableStatics.find(code, freshLoader, usedClasses)) {
            Field freshField = settable.field();
            refuseReplaceableLambda(freshField);
            Field usedField = sameFieldAmong(usedClasses, freshField);
            Field testField = sameFieldIn(testLoader, freshField);
            Object initial = read(freshField);
            Object afterUse = read(usedField == null ? freshField : usedField);
            boolean isUsedAsCache = settable.isCache() && usedField != null && !usedField.equals(freshField);
            defaults.put(testField, StaticFieldDefault.of(initial, afterUse, isUsedAsCache));
        }
        return new TestStaticsCheck(defaults);
    }

    /** @throws BadInput if the test has set a field */
    public void requireUnset() {
        defaults.forEach((field, defaultValue) -> {
            if (!defaultValue.matches(read(field))) {
                throw refusal(field, "the test has set this static field");
            }
        });
    }

    private static @Nullable Field sameFieldAmong(Collection<Class<?>> classes, Field field) {
        for (Class<?> type : classes) {
            if (type.getName().equals(field.getDeclaringClass().getName())) {
                return sameFieldIn(type.getClassLoader(), field);
            }
        }
        return null;
    }

    private static Field sameFieldIn(@Nullable ClassLoader loader, Field field) {
        try {
            Field copy = Class.forName(field.getDeclaringClass().getName(), /* initialize= */ true, loader)
                    .getDeclaredField(field.getName());
            copy.setAccessible(true);
            return copy;
        } catch (ReflectiveOperationException | InaccessibleObjectException e) {
            throw new Unsupported(name(field) + ": cannot tell whether the test has set this static field, " + e);
        }
    }

    private static void refuseReplaceableLambda(Field field) {
        if (ReplaceableLambdas.existIn(field) && ReflectedClasses.isUserClass(field.getDeclaringClass())) {
            throw refusal(
                    field,
                    "the test may have replaced this static lambda, which is not in a final field or an immutable collection");
        }
    }

    private static @Nullable Object read(Field field) {
        return ReflectedClasses.read(field, field.getDeclaringClass());
    }

    private static String name(Field field) {
        return field.getDeclaringClass().getName() + "." + field.getName();
    }

    private static BadInput refusal(Field field, String problem) {
        return new BadInput(name(field) + ": " + problem
                + ", and pagetwin reloads the class; pass parameters to the design's constructor instead");
    }
}
