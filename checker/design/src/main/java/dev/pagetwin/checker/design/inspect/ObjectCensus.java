package dev.pagetwin.checker.design.inspect;

import dev.pagetwin.checker.design.inspect.graph.ObjectGraph.Place;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * The number of objects that the design holds at each place, at one moment. A place is a field of the design with a
 * route below it, such as the values of the map in the field {@code saved}.
 */
record ObjectCensus(Map<Place, Integer> objects) {
    /** The places that have more objects than before. */
    Set<Place> grownSince(ObjectCensus earlier) {
        return objects.keySet().stream()
                .filter(place -> at(place) > earlier.at(place))
                .collect(Collectors.toSet());
    }

    int at(Place place) {
        return objects.getOrDefault(place, 0);
    }
}
