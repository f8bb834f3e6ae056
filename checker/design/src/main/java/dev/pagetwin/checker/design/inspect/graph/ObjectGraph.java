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
     * {@code tags} of all entries are at the same place: its field is {@code saved}, and its route is
     * {@code .value.tags}.
     *
     * @param field the design's field at which the route starts
     */
    public record Place(Field field, Route route) {
        /** Whether the route leads through a map, a collection, an array or a wrapper such as an {@code Optional}. */
        public boolean isInContainer() {
            return route.entersContainer();
        }
    }

    /**
     * The references that a walk has followed to reach an object.
     *
     * @param text the name of each reference's {@link Label}, after a dot
     * @param entersContainer whether any reference leads from a container to its contents
     * @param endsAtElement whether the last reference leads to an element of an array or a collection
     */
    public record Route(String text, boolean entersContainer, boolean endsAtElement) {
        /** The route to the object at which a walk starts. */
        public static final Route EMPTY = new Route("", /* entersContainer= */ false, /* endsAtElement= */ false);

        /** Returns this route, extended by one reference. */
        public Route then(Label label) {
            return new Route(
                    text + "." + label.name(), entersContainer || label.isContent(), label.equals(Label.ELEMENT));
        }
    }

    /**
     * An object that a walk has reached.
     *
     * @param parent the node whose route is this route without its last reference; null if the route is empty. In a
     *     linked list, this need not be the object that refers to this one: see {@code childNode}
     */
    private record Node(
            Object object, Route route, @Nullable Node parent) {}

    private ObjectGraph() {}

    /** Gives the visitor every object that is reachable from a field of the design, with the object's place. */
    public static void walk(Object design, Field field, BiConsumer<Place, Object> visitor) {
        walkFrom(
                ReflectedClasses.read(field, design),
                design,
                (route, object) -> visitor.accept(new Place(field, route), object));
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
        return place.route().endsAtElement() && !(object instanceof Number);
    }

    /** Records the element as seen at its place. Returns false if it is empty, or if it was seen there before. */
    private static boolean addIfNewAndNotEmpty(Place place, Object element, Map<Place, Set<Object>> seen) {
        return !isEmptyPlaceholder(element)
                && seen.computeIfAbsent(place, key -> identitySet()).add(element);
    }

    /**
     * Walks breadth first from {@code start}, and gives the visitor each object with its route. If several references
     * lead to an object, the visitor sees the object several times. But the object's own references are followed only
     * once.
     */
    static void walkFrom(@Nullable Object start, @Nullable Object design, BiConsumer<Route, Object> visitor) {
        Set<Object> seen = identitySet();
        Deque<Node> queue = new ArrayDeque<>();
        if (start != null) {
            queue.add(new Node(start, Route.EMPTY, /* parent= */ null));
        }
        while (!queue.isEmpty()) {
            Node node = queue.remove();
            if (isOutsideDesignState(node.object(), design)) {
                continue;
            }
            visitor.accept(node.route(), node.object());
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
     * Creates the node of a child. Its route is normally the parent's route plus the label. In a linked list or a tree,
     * routes would then grow without limit: {@code .head}, {@code .head.next}, {@code .head.next.next}. So if the child
     * has the same class as an ancestor, the child takes that ancestor's position: both its route and its parent. All
     * links of the list then have the route {@code .head}.
     */
    private static Node childNode(Node parent, Label label, Object child) {
        for (Node ancestor = parent; ancestor != null; ancestor = ancestor.parent()) {
            if (ancestor.object().getClass() == child.getClass() && canBeLink(child)) {
                return new Node(child, ancestor.route(), ancestor.parent());
            }
        }
        return new Node(child, parent.route().then(label), parent);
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
