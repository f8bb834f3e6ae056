package dev.pagetwin.checker.cli.options;

import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.model.bug.SeededBug;
import dev.pagetwin.checker.model.bug.SeededBugs;
import dev.pagetwin.checker.model.design.Designs;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.reviews.BlockReservation;
import dev.pagetwin.checker.reviews.Review;
import dev.pagetwin.spec.preset.Features;
import dev.pagetwin.spec.preset.Presets;
import java.util.Iterator;
import java.util.List;
import java.util.stream.Stream;

/** The names that the user can give, for shell completion and to correct misspellings. */
public final class Names {
    private Names() {}

    public static List<String> bugs() {
        return SeededBugs.ALL.stream().map(SeededBug::id).toList();
    }

    /** @throws BadInput if no seeded bug has the name */
    public static SeededBug bug(String where, String name) {
        SeededBug bug = SeededBugs.named(name);
        if (bug == null) {
            throw BadInput.unknown(where, name, "a seeded bug", bugs(), "list bugs");
        }
        return bug;
    }

    public static List<String> designs() {
        return Designs.ALL.stream().map(Design::name).toList();
    }

    public static List<String> presets() {
        return Presets.names();
    }

    public static List<String> seriesNames() {
        // The series "tag-storage" has no Review object, so its name is added separately.
        return Stream.concat(Review.ALL.stream().map(Review::name), Stream.of(BlockReservation.NAME))
                .toList();
    }

    public static final class OfBugs implements Iterable<String> {
        @Override
        public Iterator<String> iterator() {
            return bugs().iterator();
        }
    }

    public static final class OfDesigns implements Iterable<String> {
        @Override
        public Iterator<String> iterator() {
            return designs().iterator();
        }
    }

    public static final class OfPresets implements Iterable<String> {
        @Override
        public Iterator<String> iterator() {
            return presets().iterator();
        }
    }

    public static final class OfSeries implements Iterable<String> {
        @Override
        public Iterator<String> iterator() {
            return seriesNames().iterator();
        }
    }

    public static final class OfFeatures implements Iterable<String> {
        @Override
        public Iterator<String> iterator() {
            return Features.NAMES.iterator();
        }
    }
}
