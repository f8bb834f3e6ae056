package dev.pagetwin.checker.design.inspect;

import dev.pagetwin.checker.design.inspect.graph.ReflectedClasses;
import java.lang.reflect.Field;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The fields of a design (the implementation under test) in which pagetwin cannot find leaks. pagetwin counts the
 * objects in each field ({@link LeakRule}), but in a pool, objects that are kept for reuse look like leaked objects. So
 * the design must check such a field itself, in its method {@code leakedTags}. Otherwise the field is unchecked, and
 * the design cannot pass.
 *
 * @param leakRule null if pagetwin counts no objects for this design
 * @param ownLeakCheck tells which fields the design's {@code leakedTags} covers
 * @param fieldsWithLeftovers the names of the fields in which a run has left objects that may be leaked or pooled. The
 *     set grows during the runs
 */
record LeakCheckGaps(
        Class<?> designClass, @Nullable LeakRule leakRule, OwnLeakCheck ownLeakCheck, Set<String> fieldsWithLeftovers) {
    /** The fields in which only the design's own {@code leakedTags} would notice a leak. */
    List<Field> fieldsCheckedOnlyByDesign() {
        List<Field> fields = new ArrayList<>(possiblePools());
        fields.removeAll(uncheckedFields());
        return fields;
    }

    /** A single line that names the unchecked fields; an empty list if there are none. */
    List<String> describeUncheckedFields() {
        List<Field> unchecked = uncheckedFields();
        if (unchecked.isEmpty()) {
            return List.of();
        }
        return List.of("leaks in " + LeakRule.names(unchecked) + " cannot be judged without a leakedTags in "
                + designClass.getSimpleName());
    }

    /** The code that the design must add to check the unchecked fields; empty if there are none. */
    List<String> adviceForUncheckedFields() {
        List<Field> unchecked = uncheckedFields();
        return unchecked.isEmpty()
                ? List.of()
                : OwnLeakCheck.adviceWithTemplate(designClass, LeakRule.names(unchecked));
    }

    private List<Field> uncheckedFields() {
        return ownLeakCheck.uncoveredFields(designClass, possiblePools());
    }

    /** The fields in which counting objects cannot tell a leak from a pool. */
    private List<Field> possiblePools() {
        Set<Field> knownPools = leakRule == null ? Set.of() : leakRule.fieldsThatCanHideLeaks();
        return ReflectedClasses.fields(designClass).stream()
                .filter(field -> knownPools.contains(field) || fieldsWithLeftovers.contains(field.getName()))
                .sorted(Comparator.comparing(Field::getName))
                .toList();
    }
}
