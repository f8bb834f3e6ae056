package dev.pagetwin.checker.design.inspect;

import dev.pagetwin.checker.design.inspect.graph.ObjectHash;
import dev.pagetwin.checker.design.inspect.graph.ReflectedClasses;
import java.lang.reflect.Field;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

/** A field of a design, or of an object that its fields lead to, such as {@code pool.charged}. */
record FieldChain(List<Field> fields) {
    static FieldChain of(Field field) {
        return new FieldChain(List.of(field));
    }

    FieldChain then(Field field) {
        return new FieldChain(Stream.concat(fields.stream(), Stream.of(field)).toList());
    }

    String name() {
        return fields.stream().map(SourceNames::of).collect(Collectors.joining("."));
    }

    /** Null also if an object on the way is gone, or has been replaced by one without the field. */
    @Nullable
    Object read(Object design) {
        Object value = design;
        for (Field field : fields) {
            if (value == null || !field.getDeclaringClass().isInstance(value)) {
                return null;
            }
            value = ReflectedClasses.read(field, value);
        }
        return value;
    }

    ObjectHash contents(Object design) {
        return ObjectHash.ofContents(read(design), design);
    }
}
