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
 * Walks and counts the Java objects that are reachable from the fields of a design (the implementation under test).
 * pagetwin uses this class to find memory leaks, which show as a field that keeps growing. It also uses the class when
 * it copies a design's state.
 *
 * <p>A walk goes from each object to the objects that it refers to, as listed by {@link DirectReferences}. It stops at
 * objects that are not part of the design's state, such as the interfaces through which the design calls the kernel.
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

    /**
     * An object that a walk has reached.
     *
     * @param path the route to the object, as in {@link Place}
     * @param parent the node whose path is this path without its last reference; null if the path is empty. In a linked
     *     list, this need not be the object that refers to this one: see {@code childNode}
     */
    private record Node(
            Object object, String path, @Nullable Node parent) {}

    private ObjectGraph() {}

    /** Gives the visitor every object that is reachable from a field of the design, with the object's place. */
    public static void walk(Object design, Field field, BiConsumer<Place, Object> visitor) {
        walkFrom(
                ReflectedClasses.read(field, design),
                design,
                (path, object) -> visitor.accept(new Place(field, path), object));
    }

    /**
     * Counts, for each place, the objects that are reachable from a field of the design.
     *
     * <p>A design may fill the unused cells of an array or list with a placeholder, and those cells should not count.
     * A placeholder is typically one shared object, so an object that is in several cells counts only once, unless it
     * is a number. A cell with an empty {@code Optional} or an empty array does not count at all.
     */
    public static Map<Place, Integer> count(Object design, Field field) {
        Map<Place, Integer> counts = new HashMap<>();
        Map<Place, Set<Object>> seenElements = new HashMap<>();
        walk(design, field, (place, object) -> {
            // An object that cannot be a placeholder always counts. Any other counts once per place, or never if empty.
            if (!mayBePlaceholder(place, object) || addIfNewAndNotEmpty(place, object, seenElements)) {
                counts.merge(place, 1, Integer::sum);
            }
        });
        return counts;
    }

    /**
     * Whether the object could be the filler of unused cells. Any element of an array or collection could, except a
     * number. Java shares the boxes of small numbers, so the same box in several cells must count each time.
     */
    private static boolean mayBePlaceholder(Place place, Object object) {
        return place.path().endsWith(".element") && !(object instanceof Number);
    }

    /** Records the element as seen at its place. Returns false if it is empty, or if it was seen there before. */
    private static boolean addIfNewAndNotEmpty(Place place, Object element, Map<Place, Set<Object>> seen) {
        return !isEmptyPlaceholder(element)
                && seen.computeIfAbsent(place, key -> identitySet()).add(element);
    }

    /**
     * Walks breadth first from {@code start}, and gives the visitor each object with its path. If several references
     * lead to an object, the visitor sees the object several times. But the object's own references are followed only
     * once.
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
            // A number refers to no other object.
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
     * has the same class as an ancestor, the child takes that ancestor's position: both its path and its parent. All
     * links of the list then have the path {@code .head}.
     */
    private static Node childNode(Node parent, String label, Object child) {
        for (Node ancestor = parent; ancestor != null; ancestor = ancestor.parent()) {
            if (ancestor.object().getClass() == child.getClass() && canBeLink(child)) {
                return new Node(child, ancestor.path(), ancestor.parent());
            }
        }
        return new Node(child, parent.path() + "." + label, parent);
    }

    /** Whether the object can be a node of a linked list or tree: it has fields, and is no array or collection. */
    private static boolean canBeLink(Object object) {
        return !ReflectedClasses.fields(object.getClass()).isEmpty() && !(object instanceof Iterable);
    }

    /**
     * Whether a walk must stop at this object. A walk stops at the design itself, at the interfaces through which the
     * design calls the kernel (whose names end in {@code Env}), at the machine's {@code Geometry}, and at loggers.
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
