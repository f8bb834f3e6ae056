package dev.pagetwin.checker.design.inspect.graph;

import dev.pagetwin.impl.Geometry;
import dev.pagetwin.impl.arch.ArchEnv;
import dev.pagetwin.impl.arch.PageTableEnv;
import dev.pagetwin.impl.arch.TagStorageEnv;
import java.lang.reflect.Array;
import java.lang.reflect.Field;
import java.util.ArrayDeque;
import java.util.Collections;
import java.util.Deque;
import java.util.IdentityHashMap;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Walks the objects that a design's fields lead to, along {@link DirectReferences}. */
public final class ObjectGraph {
    private ObjectGraph() {}

    /** Breadth first. Visits an object once for each reference to it, and its parts only once. */
    public static void walk(Object design, Field field, Consumer<Object> visitor) {
        Set<Object> opened = identitySet();
        Deque<Object> queue = new ArrayDeque<>();
        BiConsumer<Label, @Nullable Object> enqueue = (_, object) -> {
            if (object != null && !isOutsideDesignState(object, design)) {
                queue.add(object);
            }
        };
        enqueue.accept(Label.ofField(field), ReflectedClasses.read(field, design));
        while (!queue.isEmpty()) {
            Object object = queue.remove();
            visitor.accept(object);
            if (!(object instanceof Number) && opened.add(object)) {
                DirectReferences.forEach(object, enqueue);
            }
        }
    }

    public static boolean isOutsideDesignState(Object object, @Nullable Object design) {
        return object == design
                || object instanceof ArchEnv
                || object instanceof PageTableEnv
                || object instanceof TagStorageEnv
                || object instanceof Geometry
                || Loggers.isLogger(object.getClass());
    }

    public static boolean isEmptyPlaceholder(Object object) {
        boolean isEmptyOptional = object instanceof Optional<?> optional && optional.isEmpty();
        return isEmptyOptional || (object.getClass().isArray() && Array.getLength(object) == 0);
    }

    public static Set<Object> identitySet() {
        return Collections.newSetFromMap(new IdentityHashMap<>());
    }
}
