package dev.pagetwin.checker.design.inspect;

import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.stop.Unsupported;
import dev.pagetwin.checker.design.inspect.graph.DirectReferences;
import dev.pagetwin.checker.design.inspect.graph.Label;
import dev.pagetwin.checker.design.inspect.graph.Loggers;
import dev.pagetwin.checker.design.inspect.graph.ObjectGraph;
import dev.pagetwin.checker.design.inspect.graph.ObjectHash;
import dev.pagetwin.checker.design.inspect.graph.ReflectedClasses;
import dev.pagetwin.checker.design.inspect.graph.TableEntry;
import dev.pagetwin.checker.design.lines.StaticReads;
import java.lang.reflect.Field;
import java.lang.reflect.InaccessibleObjectException;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.atomic.AtomicReferenceArray;
import java.util.function.ObjLongConsumer;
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
        if (hasReplaceableLambda(field) && ReflectedClasses.isUserClass(field.getDeclaringClass())) {
            throw refusal(
                    field,
                    "the test may have replaced this static lambda, which is not in a final field or an immutable collection");
        }
    }

    /** Such a field is refused, since different lambdas of one class can have the same {@link PortableHash}. */
    private static boolean hasReplaceableLambda(Field field) {
        // The class of a lambda is a hidden class.
        return replaceableValues(field).stream()
                .anyMatch(value -> value != null && value.getClass().isHidden());
    }

    private static List<@Nullable Object> replaceableValues(Field field) {
        List<@Nullable Object> replaceable = new ArrayList<>();
        if (!isFinal(field)) {
            replaceable.add(read(field));
        }
        ObjectGraph.walk(field.getDeclaringClass(), field, object -> {
            if (isMutableContainer(object)) {
                DirectReferences.forEach(object, (label, child) -> {
                    // The comparator of a sorted collection cannot be replaced.
                    if (!label.equals(Label.COMPARATOR)) {
                        replaceable.add(child);
                    }
                });
            } else if (ReflectedClasses.isUserClass(object.getClass())) {
                ReflectedClasses.fields(object.getClass()).stream()
                        .filter(part -> !isFinal(part))
                        .forEach(part -> replaceable.add(ReflectedClasses.read(part, object)));
            }
        });
        return replaceable;
    }

    private static boolean isMutableContainer(Object object) {
        boolean isContainer = object instanceof Map
                || object instanceof Collection
                || object instanceof Object[]
                || object instanceof AtomicReference
                || object instanceof ThreadLocal;
        // List.of() and the immutable collections of libraries are recognised by the name of their class.
        return isContainer && !object.getClass().getName().contains("Immutable");
    }

    private static boolean isFinal(Field field) {
        return Modifier.isFinal(field.getModifiers());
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

    /**
     * What a design's static field holds if no JUnit test has set it. Objects of classes from different loaders are
     * never {@code equals}, so values are compared by {@link PortableHash}.
     */
    private interface StaticFieldDefault {
        boolean matches(@Nullable Object value);

        /**
         * {@code initial} and {@code afterUse} differ if the design fills the field itself.
         *
         * @param isUsedAsCache whether the design has used the field, and only through {@code computeIfAbsent}
         */
        static StaticFieldDefault of(@Nullable Object initial, @Nullable Object afterUse, boolean isUsedAsCache) {
            if (isUsedAsCache && initial instanceof Map<?, ?> map && map.isEmpty() && afterUse != null) {
                return new Cache(Cache.entryHashes(afterUse));
            }
            return new EitherValue(PortableHash.of(initial), PortableHash.of(afterUse));
        }

        record EitherValue(long initialHash, long hashAfterUse) implements StaticFieldDefault {
            @Override
            public boolean matches(@Nullable Object value) {
                long hash = PortableHash.of(value);
                return hash == initialHash || hash == hashAfterUse;
            }
        }

        /**
         * A test may add other keys to a cache than pagetwin's run did, so only common keys are compared. That is safe:
         * if the reloaded design later adds such a key, {@code StaticStateCheck} refuses it.
         */
        record Cache(Map<Long, Long> knownEntries) implements StaticFieldDefault {
            @Override
            public boolean matches(@Nullable Object cache) {
                if (cache == null) {
                    return false;
                }
                for (Map.Entry<Long, Long> entry : entryHashes(cache).entrySet()) {
                    Long knownValue = knownEntries.get(entry.getKey());
                    if (knownValue != null && !knownValue.equals(entry.getValue())) {
                        return false;
                    }
                }
                return true;
            }

            private static Map<Long, Long> entryHashes(Object map) {
                Map<Long, Long> hashes = new HashMap<>();
                for (TableEntry entry : TableEntry.entriesOf(map)) {
                    hashes.put(PortableHash.of(entry.key()), PortableHash.of(entry.value()));
                }
                return hashes;
            }
        }
    }

    /**
     * Hashes an object graph alike in every class loader: by values and class names, not identity hash codes. The
     * hashes of references are added up, so the order of a {@code Map} or {@code Set} has no effect, unless it is a
     * linked one.
     */
    private static final class PortableHash {
        private static final int HASH_MULTIPLIER = 1_000_003;

        private static final String IDENTITY_HASH = "@\\p{XDigit}+";

        private PortableHash() {}

        static long of(@Nullable Object start) {
            Set<Object> seen = ObjectGraph.identitySet();
            Map<Object, Long> level = new IdentityHashMap<>();
            long[] sum = {enqueueAndHash(start, /* pathHash= */ 0, level)};
            while (!level.isEmpty()) {
                Map<Object, Long> nextLevel = new IdentityHashMap<>();
                level.forEach((parent, parentPathHash) -> {
                    boolean isFirstVisit = seen.add(parent);
                    if (isFirstVisit) {
                        forEachChild(parent, (child, label) -> {
                            long childPathHash = mix(parentPathHash, label);
                            sum[0] += enqueueAndHash(child, childPathHash, nextLevel);
                        });
                    }
                });
                level = nextLevel;
            }
            return sum[0];
        }

        /** Returns the reference's contribution to the sum. The hashes of several paths to an object are added up. */
        private static long enqueueAndHash(@Nullable Object object, long pathHash, Map<Object, Long> level) {
            if (object == null || Loggers.isLogger(object.getClass())) {
                return 0;
            }
            level.merge(object, pathHash, Long::sum);
            return mix(pathHash, shallow(object));
        }

        /** A label is the child's position or, in an unordered map or set, its key's hash (inverted for a value). */
        private static void forEachChild(Object parent, ObjLongConsumer<@Nullable Object> visitor) {
            boolean ordered = parent instanceof LinkedHashMap || parent instanceof LinkedHashSet;
            if (!ordered && (parent instanceof Map || parent instanceof Set)) {
                for (TableEntry entry : TableEntry.entriesOf(parent)) {
                    long label =
                            ObjectHash.exact(entry.key(), /* design= */ null).value();
                    visitor.accept(entry.key(), label);
                    visitor.accept(entry.value(), ~label);
                }
            } else {
                long[] position = {0};
                DirectReferences.forEach(parent, (name, child) -> visitor.accept(child, position[0]++));
            }
        }

        /** A lambda's hidden class has no stable name, so the name of the class that contains it is used. */
        private static long shallow(Object object) {
            Class<?> type = object.getClass();
            String text = type.isHidden() ? type.getNestHost().getName() : type.getName();
            // These only wrap other objects, which the walk visits as their children.
            boolean isWrapper = object instanceof AtomicReference
                    || object instanceof AtomicReferenceArray
                    || object instanceof Optional;
            boolean isOpaqueJdkObject = ReflectedClasses.isJdk(type) && DirectReferences.mayHideReferences(object);
            if (isOpaqueJdkObject && !type.isHidden() && !isWrapper) {
                // Reflection cannot read the fields of a Duration or a Pattern, but toString shows their values.
                text += object.toString().replaceAll(IDENTITY_HASH, "");
            }
            return mix(text.hashCode(), ObjectHash.shallow(object));
        }

        /** {@link SplittableRandom} only serves to mix the bits. */
        private static long mix(long first, long second) {
            return new SplittableRandom(HASH_MULTIPLIER * first + second).nextLong();
        }
    }
}
