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
 * Detects that a JUnit test has set a static field of its design, and refuses the design then. A design is the
 * implementation under test. pagetwin loads the design's classes a second time in order to instrument them, and in the
 * reloaded class the field has its default value again. The test would thus silently check the wrong configuration.
 * Thread-safe.
 *
 * <p>To tell whether the test has set a field, this class compares the field that the test sees with a
 * {@link StaticFieldDefault}. It learns that default from the same field in two other class loaders: in one nothing has
 * run, and in the other the design has run. The second is needed because a design may fill a field itself, as with a
 * table that is built on first use.
 */
public final class TestStaticsCheck {
    /** Checks nothing. For a design that does not come from a JUnit test. */
    public static final TestStaticsCheck NONE = new TestStaticsCheck(Map.of());

    /** The fields that the test sees, each with its default. */
    private final Map<Field, StaticFieldDefault> defaults;

    private TestStaticsCheck(Map<Field, StaticFieldDefault> defaults) {
        this.defaults = defaults;
    }

    /**
     * Learns the defaults of the fields that a design may read.
     *
     * @param code the result of searching the design's bytecode for reads of static fields
     * @param testLoader the loader of the classes that the test sees
     * @param freshLoader a new class loader for the design, in which nothing has run
     * @param usedClasses the classes that the design has loaded when pagetwin ran it, in a third class loader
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

    /**
     * Compares the test's fields with their defaults.
     *
     * @throws BadInput if the test has set a field
     */
    public void requireUnset() {
        defaults.forEach((field, defaultValue) -> {
            if (!defaultValue.matches(read(field))) {
                throw refusal(field, "the test has set this static field");
            }
        });
    }

    /** Returns the same field in one of the classes, or null if its class is not among them. */
    private static @Nullable Field sameFieldAmong(Collection<Class<?>> classes, Field field) {
        for (Class<?> type : classes) {
            if (type.getName().equals(field.getDeclaringClass().getName())) {
                return sameFieldIn(type.getClassLoader(), field);
            }
        }
        return null;
    }

    /** Returns the same field in another class loader. */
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
