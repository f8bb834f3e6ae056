package dev.pagetwin.checker.design.inspect;

import dev.pagetwin.checker.design.inspect.graph.ObjectGraph;
import dev.pagetwin.checker.design.inspect.graph.ObjectGraph.Place;
import dev.pagetwin.impl.Kernel;
import java.lang.reflect.Field;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/**
 * Finds memory leaks in a running design (the implementation under test), by counting the Java objects in its fields. A
 * design saves the memory tags of a page when the page is swapped out, and must free them when the swap slot is freed.
 *
 * <p>Objects are counted by {@link Place}, such as "the values of the map in the field {@code saved}". Before the test,
 * {@link LeakRuleLearner} runs <em>trials</em>, which swap many pages out and free them again. They show how many
 * objects may remain at each place once swap is empty. Suppose that this limit is 0 for the map {@code saved}. If the
 * map later has an entry with key 3 while swap is empty, {@link #reportLeaks} reports {@code saved[3]}.
 *
 * @param limits how many objects may remain at a place. Only a place that grows with the pages in swap has a limit
 * @param fieldsWithLimits the fields of the places that have a limit, sorted by name
 * @param fieldsThatCanHideLeaks the fields in which counting objects cannot reveal every leak, such as pools and the
 *     design's own allocators. The design must check these fields itself, in its method {@code leakedTags}
 * @param fieldsLeakingInTrials the fields that have already leaked in a trial
 * @param containerFields all fields of the design whose type can hold objects
 * @param placesUsedInTrials the places that have held an object in some trial
 */
record LeakRule(
        Map<Place, ObjectLimit> limits,
        Set<Field> fieldsWithLimits,
        Set<Field> fieldsThatCanHideLeaks,
        Set<Field> fieldsLeakingInTrials,
        List<Field> containerFields,
        Set<Place> placesUsedInTrials) {

    /**
     * Reports each field of the design that holds leaked objects now. Does nothing while a swap slot is in use or a
     * folio is locked, since the design may then still need its saved tags.
     *
     * @param trylockHasFailed whether a trylock of the design has failed in this run. The design may then have deferred
     *     its frees, so some limits do not apply
     */
    void reportLeaks(Object design, Kernel kernel, boolean trylockHasFailed, Consumer<String> report) {
        if (fieldsWithLimits.isEmpty() || mayNeedSavedTags(kernel)) {
            return;
        }
        // The limits were learnt with one process and one swap device. A design may keep that many objects for each
        // pair of a process and a device.
        int processDevicePairs = kernel.geometry().mms() * kernel.geometry().devices();
        // Some designs keep an object for each page in memory. Their limits apply only while no page is resident.
        boolean isAnyPageResident = kernel.tagAccess().buffers().anyResident();
        for (Field field : fieldsWithLimits) {
            ObjectCensus counts = new ObjectCensus(ObjectGraph.count(design, field));
            List<Place> exceeded = new ArrayList<>();
            for (Map.Entry<Place, ObjectLimit> entry : limits.entrySet()) {
                Place place = entry.getKey();
                ObjectLimit limit = entry.getValue();
                int allowed = processDevicePairs * limit.allowedObjects();
                if (limit.applies(isAnyPageResident, trylockHasFailed) && counts.at(place) > allowed) {
                    exceeded.add(place);
                }
            }
            if (!exceeded.isEmpty()) {
                // Name the leaked entries, as in "saved[3], saved[7]".
                report.accept(LeakedObjectNames.describe(design, field, exceeded));
            }
        }
    }

    /** Whether a swap slot is in use, or a folio is locked, as it is during reclaim and migration. */
    private static boolean mayNeedSavedTags(Kernel kernel) {
        return kernel.tagAccess().buffers().mayNeedSavedTags();
    }

    /**
     * Returns the fields with leftovers. A leftover is an object that remains after all pages are freed, at a place
     * that was empty in all trials. The trials skip some kernel paths, such as those for large folios, so it is unknown
     * whether such an object is leaked or will be reused.
     */
    List<Field> findFieldsWithLeftovers(Object design, Kernel kernel) {
        if (mayNeedSavedTags(kernel) || kernel.tagAccess().buffers().anyResident()) {
            return List.of();
        }
        return containerFields.stream()
                .filter(field -> hasLeftovers(design, field))
                .toList();
    }

    private boolean hasLeftovers(Object design, Field field) {
        ObjectCensus counts = new ObjectCensus(ObjectGraph.count(design, field));
        for (Place place : counts.objects().keySet()) {
            // A single object outside any collection is harmless: it may be a buffer that was created on first use.
            boolean mayBeScratchBuffer = counts.at(place) <= 1 && !place.isInContainer();
            if (!placesUsedInTrials.contains(place) && !mayBeScratchBuffer) {
                return true;
            }
        }
        return false;
    }

    /** Says where leaks are looked for, and which fields have nothing to leak. */
    List<String> notes() {
        List<String> notes = new ArrayList<>();
        if (!fieldsWithLimits.isEmpty()) {
            notes.add("leaks were looked for in these fields: " + names(fieldsWithLimits));
        }
        List<Field> fieldsThatDoNotGrow = containerFields.stream()
                .filter(field -> !fieldsWithLimits.contains(field) && !fieldsThatCanHideLeaks.contains(field))
                .toList();
        if (!fieldsThatDoNotGrow.isEmpty()) {
            notes.add("no leaks were looked for in these fields, which do not grow with swap: "
                    + names(fieldsThatDoNotGrow));
        }
        return notes;
    }

    static String names(Collection<Field> fields) {
        return fields.stream().map(Field::getName).collect(Collectors.joining(", "));
    }
}
