package dev.pagetwin.checker.model.report;

import java.util.List;

/**
 * What was found and what was expected, where a rule is broken.
 *
 * @param object the object of which this is said
 */
record FoundAndExpected(TimelineKind.Key object, String found, String expected) {
    /** Marks the attribute that says the same as wrong, or else adds one. */
    void addTo(List<ObjectTimeline.Attribute> attributes) {
        ObjectTimeline.Attribute wrong = new ObjectTimeline.Attribute(expected, found);
        int index = attributes.indexOf(new ObjectTimeline.Attribute(found, /* impl= */ null));
        if (index >= 0) {
            attributes.set(index, wrong);
        } else if (attributes.stream().noneMatch(attribute -> found.equals(attribute.impl()))) {
            attributes.add(wrong);
        }
    }
}
