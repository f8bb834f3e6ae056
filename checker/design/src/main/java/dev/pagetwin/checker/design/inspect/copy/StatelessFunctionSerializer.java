package dev.pagetwin.checker.design.inspect.copy;

import com.esotericsoftware.kryo.kryo5.Kryo;
import com.esotericsoftware.kryo.kryo5.KryoException;
import com.esotericsoftware.kryo.kryo5.Serializer;
import com.esotericsoftware.kryo.kryo5.io.Input;
import com.esotericsoftware.kryo.kryo5.io.Output;
import com.esotericsoftware.kryo.kryo5.util.Util;
import dev.pagetwin.checker.design.inspect.graph.JdkInternals;
import dev.pagetwin.checker.design.inspect.graph.Loggers;
import dev.pagetwin.checker.design.inspect.graph.ReflectedClasses;
import java.io.Serializable;
import java.lang.invoke.SerializedLambda;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The Kryo serializer for objects that cannot be copied, but have no state and so need no copy: loggers, and lambdas
 * or JDK comparators that capture only constants. This class calls all of them functions. It is used when an exhaustive
 * search saves and loads the state of a design.
 *
 * <p>A save derives a name from the function's class and captured values, writes that name, and puts the function into
 * a table under it. A load takes the function from the table, so it works only in the same process. This is needed only
 * for lambdas that a design creates after boot, since {@link FieldCopier} handles the earlier ones.
 */
final class StatelessFunctionSerializer extends Serializer<Object> {
    /** The table from names to objects, with a separate table for each design class. */
    private static final ClassValue<Map<String, Object>> BY_DESIGN = new ClassValue<>() {
        @Override
        protected Map<String, Object> computeValue(Class<?> design) {
            return new ConcurrentHashMap<>();
        }
    };

    private final Map<String, Object> byName;

    StatelessFunctionSerializer(Class<?> design) {
        this.byName = BY_DESIGN.get(design);
    }

    static boolean covers(Class<?> type) {
        boolean isLambda = type.isHidden();
        return isLambda || Loggers.isLogger(type) || isJdkComparator(type);
    }

    private static boolean isJdkComparator(Class<?> type) {
        return ReflectedClasses.isJdk(type) && Comparator.class.isAssignableFrom(type) && !type.isEnum();
    }

    /** Whether the class is from outside the JDK, and is a lambda or an ordinary class without any fields. */
    private static boolean isLambdaOrFieldless(Class<?> type) {
        if (ReflectedClasses.isJdk(type)) {
            return false;
        }
        boolean isLambda = type.isHidden();
        return isLambda || (ReflectedClasses.fields(type).isEmpty() && ReflectedClasses.hasOnlyReadableFields(type));
    }

    /** @throws KryoException if the function has state */
    @Override
    public void write(Kryo kryo, Output out, Object function) {
        String name = contentName(function);
        byName.putIfAbsent(name, function);
        out.writeString(name);
    }

    /** @throws KryoException if another process has saved the function */
    @Override
    public Object read(Kryo kryo, Input in, Class<?> type) {
        Object function = byName.get(in.readString());
        if (function == null) {
            throw new KryoException("a lambda or logger that another worker has made");
        }
        return function;
    }

    /**
     * Derives a name that is equal for interchangeable objects. Recurses into what a function has captured.
     *
     * @throws KryoException if the object has state
     */
    private static String contentName(@Nullable Object object) {
        if (object == null) {
            return "null";
        }
        Class<?> type = object.getClass();
        if (object instanceof String
                || object instanceof Enum
                || object instanceof Class
                || Util.isWrapperClass(type)) {
            return type.getName() + " " + object;
        }
        List<String> parts = new ArrayList<>();
        if (Loggers.isLogger(type)) {
            parts.add(Loggers.name(object));
        } else if (isLambdaOrFieldless(type)) {
            // The fields of a lambda hold what it has captured.
            ReflectedClasses.fields(type)
                    .forEach(field -> parts.add(contentName(ReflectedClasses.read(field, object))));
        } else if (covers(type) && object instanceof Serializable) {
            // A comparator or lambda of the JDK, whose fields reflection cannot read. Serialise it instead: the
            // callback gets each object inside it, and the bytes show how those objects are nested.
            byte[] structure = JdkInternals.serialize(object, part -> {
                if (!onlyLinksOtherParts(part)) {
                    parts.add(contentName(part));
                }
            });
            parts.add(Arrays.toString(structure));
        } else {
            throw new KryoException("a lambda with state");
        }
        // The UUID only serves as a short hash of the class and the parts.
        return UUID.nameUUIDFromBytes((type.getName() + parts).getBytes(StandardCharsets.UTF_8))
                .toString();
    }

    /**
     * Whether an object inside a serialised JDK comparator is only a wrapper around other objects. The wrappers are the
     * serialised form of a lambda, the array of its captured values, and a nested JDK comparator.
     */
    static boolean onlyLinksOtherParts(Object part) {
        return part instanceof SerializedLambda
                || part.getClass() == Object[].class
                || (part instanceof Comparator && ReflectedClasses.isJdk(part.getClass()));
    }
}
