package dev.pagetwin.checker.design.inspect;

import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.design.inspect.graph.ObjectGraph;
import dev.pagetwin.checker.design.inspect.graph.ObjectGraph.Place;
import dev.pagetwin.checker.design.inspect.graph.TableEntry;
import java.lang.reflect.Field;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/**
 * Names the leaked objects of a design (the implementation under test) for a message, such as
 * {@code saved[3], saved[7]}. Such a name is called a {@linkplain FieldPaths path}. The leak check supplies only the
 * {@link Place} of the leak, such as "the values of the map in the field {@code saved}", without keys or indexes. So
 * this class collects the objects at that place, and then walks the field again to find their paths.
 */
final class LeakedObjectNames {
    private static final int MAX_OBJECTS_NAMED = 4;

    /** The objects to name, compared by identity. */
    private final Set<Object> leakedObjects;

    /** The path of each leaked object that was found, with the text to print after the path. */
    private final Map<String, String> detailsByPath = new TreeMap<>(FieldPaths.ORDER);

    private LeakedObjectNames(Set<Object> leakedObjects) {
        this.leakedObjects = leakedObjects;
    }

    /** Names the first few objects at the given places, which all belong to the given field. */
    static String describe(Object design, Field field, List<Place> places) {
        Set<Object> leakedObjects = ObjectGraph.identitySet();
        ObjectGraph.walk(design, field, (place, object) -> {
            if (places.contains(place) && !ObjectGraph.isEmptyPlaceholder(object)) {
                leakedObjects.add(object);
            }
        });
        LeakedObjectNames finder = new LeakedObjectNames(leakedObjects);
        FieldPaths.walk(design, field, finder::visit);
        List<String> names = finder.detailsByPath.entrySet().stream()
                .map(entry -> entry.getKey() + entry.getValue())
                .toList();
        return names.isEmpty() ? "entries of the field " + field.getName() : Phrases.first(MAX_OBJECTS_NAMED, names);
    }

    /** Records the path of an object if it is leaked. Returns whether the walk must look inside the object. */
    private boolean visit(FieldPaths.Path path, Object object) {
        if (leakedObjects.contains(object)) {
            // Print the object's fields too: an index in a list says little, but a field may name the slot. A set's
            // member is an exception, since its path already shows its fields.
            boolean printsFields = !path.isSetMember() && ObjectText.isDescribedByFields(object);
            detailsByPath.putIfAbsent(path.text(), printsFields ? " = " + ObjectText.of(object) : "");
            return false;
        }
        if (FieldPaths.isTable(object)) {
            recordLeakedKeys(path, object);
        }
        return true;
    }

    /** Looks for leaked objects among the keys of a table (a map or set). The walk visits only a map's values. */
    private void recordLeakedKeys(FieldPaths.Path tablePath, Object table) {
        for (TableEntry entry : TableEntry.entriesOf(table)) {
            Object key = entry.key();
            if (key != null && leakedObjects.contains(key)) {
                detailsByPath.put(tablePath.entry(entry).text(), "");
            }
        }
    }
}
