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
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiConsumer;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Walks and counts the Java objects that are reachable from the fields of a design (the implementation under test). The
 * leak check uses this class to see whether a field keeps growing. The exhaustive search uses it to copy a design's
 * state.
 *
 * <p>A walk follows the {@link DirectReferences} of each object. It stops at objects that are not part of the design's
 * state, such as the kernel's services.
 */
public final class ObjectGraph {
    /**
     * Says where an object is found, by the route from a field of the design to the object. The route leaves out keys
     * and indexes, so many objects share a place.
     *
     * <p>For example, take a field {@code Map<Integer, Entry> saved}, where {@code Entry} has a field {@code tags}. The
     * {@code tags} of all entries are at the same place: its field is {@code saved}, and its path is
     * {@code .value.tags}.
     *
     * @param field the design's field at which the path starts
     * @param path the references followed from there, each after a dot. A reference is a field's name, or "key",
     *     "value" or "element" for the contents of a container
     */
    public record Place(Field field, String path) {
        /** Whether the path leads through a map, a collection or an array. */
        public boolean isInContainer() {
            return path.contains(".key") || path.contains(".value") || path.contains(".element");
        }
    }

    /** An object that a walk has reached, with its path and the node through which it was reached. */
    private record Node(
            Object object, String path, @Nullable Node parent) {}

    private ObjectGraph() {}

    /** Visits every reference below a field of the design. */
    public static void walk(Object design, Field field, BiConsumer<Place, Object> visitor) {
        walkFrom(
                ReflectedClasses.read(field, design),
                design,
                (path, object) -> visitor.accept(new Place(field, path), object));
    }

    /**
     * Counts the objects at each place below a field of the design.
     *
     * <p>A design may fill the unused cells of an array or list with a placeholder. Only the cells in use should count.
     * So an element that occurs several times counts once, and an empty {@code Optional} or array does not count at
     * all.
     */
    public static Map<Place, Integer> count(Object design, Field field) {
        Map<Place, Integer> counts = new HashMap<>();
        Map<Place, Set<Object>> seenElements = new HashMap<>();
        walk(design, field, (place, object) -> {
            // Numbers are exempt, since equal boxed numbers are often the same object by chance.
            boolean mayBePlaceholder = place.path().endsWith(".element") && !(object instanceof Number);
            if (mayBePlaceholder) {
                if (isEmptyPlaceholder(object)) {
                    return;
                }
                boolean isNew = seenElements
                        .computeIfAbsent(place, key -> identitySet())
                        .add(object);
                if (!isNew) {
                    return;
                }
            }
            counts.merge(place, 1, Integer::sum);
        });
        return counts;
    }

    /**
     * Walks breadth first. The visitor gets the path and the target of every reference, so it may see an object several
     * times, but the walk enters each object only once.
     */
    static void walkFrom(@Nullable Object start, @Nullable Object design, BiConsumer<String, Object> visitor) {
        Set<Object> seen = identitySet();
        Deque<Node> queue = new ArrayDeque<>();
        if (start != null) {
            queue.add(new Node(start, /* path= */ "", /* parent= */ null));
        }
        while (!queue.isEmpty()) {
            Node node = queue.remove();
            if (isOutsideDesignState(node.object(), design)) {
                continue;
            }
            visitor.accept(node.path(), node.object());
            // A number refers to no other object, so there is no need to enter it.
            if (!(node.object() instanceof Number) && seen.add(node.object())) {
                DirectReferences.forEach(node.object(), (label, child) -> {
                    if (child != null) {
                        queue.add(childNode(node, label, child));
                    }
                });
            }
        }
    }

    /**
     * Creates the node of a child. Its path is normally the parent's path plus the label. In a linked list or a tree,
     * paths would then grow without limit: {@code .head}, {@code .head.next}, {@code .head.next.next}. So if the child
     * has the same class as an ancestor, the child takes that ancestor's path. All links of the list then have the path
     * {@code .head}.
     */
    private static Node childNode(Node parent, String label, Object child) {
        for (Node ancestor = parent; ancestor != null; ancestor = ancestor.parent()) {
            // Nested arrays and collections, such as a list of lists, are not nodes of a linked structure.
            boolean repeatsAncestor = ancestor.object().getClass() == child.getClass()
                    && !ReflectedClasses.fields(child.getClass()).isEmpty()
                    && !(child instanceof Iterable);
            if (repeatsAncestor) {
                return new Node(child, ancestor.path(), ancestor.parent());
            }
        }
        return new Node(child, parent.path() + "." + label, parent);
    }

    /**
     * Whether a walk must stop at this object: it is the design itself, is one of the kernel's services (an {@code Env}
     * interface or the machine's {@code Geometry}), or is a logger.
     */
    public static boolean isOutsideDesignState(Object object, @Nullable Object design) {
        return object == design
                || object instanceof ArchEnv
                || object instanceof PageTableEnv
                || object instanceof TagStorageEnv
                || object instanceof Geometry
                || Loggers.isLogger(object.getClass());
    }

    /** Whether the object is an empty {@code Optional} or an array of length 0. */
    public static boolean isEmptyPlaceholder(Object object) {
        boolean isEmptyOptional = object instanceof Optional<?> optional && optional.isEmpty();
        return isEmptyOptional || (object.getClass().isArray() && Array.getLength(object) == 0);
    }

    /** Creates a set that compares objects by identity. */
    public static Set<Object> identitySet() {
        return Collections.newSetFromMap(new IdentityHashMap<>());
    }
}
