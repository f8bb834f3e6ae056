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

/**
 * The names that the user can give on the command line. They are needed for shell completion, and to suggest a
 * correction for a misspelt name. The nested classes are for picocli's {@code completionCandidates}.
 */
public final class Names {
    private Names() {}

    /** The names of the seeded bugs, which are kept on purpose to test that pagetwin finds them. */
    public static List<String> bugs() {
        return SeededBugs.ALL.stream().map(SeededBug::id).toList();
    }

    /**
     * The seeded bug with this name.
     *
     * @param where the option or command that was given the name, such as "--bug", for the error message
     * @throws BadInput if no seeded bug has the name
     */
    public static SeededBug bug(String where, String name) {
        SeededBug bug = SeededBugs.named(name);
        if (bug == null) {
            throw BadInput.unknown(where, name, "a seeded bug", bugs(), "list bugs");
        }
        return bug;
    }

    /** The names of the built-in designs (implementations to test). */
    public static List<String> designs() {
        return Designs.ALL.stream().map(Design::name).toList();
    }

    /** The names of the hand-written presets (configurations of the model), of the features, and of some families. */
    public static List<String> presets() {
        return Presets.names();
    }

    /** The names of the patch series that {@code pagetwin review} knows. */
    public static List<String> seriesNames() {
        // The series "tag-storage" has no Review object, so its name is added separately.
        return Stream.concat(Review.ALL.stream().map(Review::name), Stream.of(BlockReservation.NAME))
                .toList();
    }

    /** The seeded bugs, for shell completion. */
    public static final class OfBugs implements Iterable<String> {
        @Override
        public Iterator<String> iterator() {
            return bugs().iterator();
        }
    }

    /** The designs, for shell completion. */
    public static final class OfDesigns implements Iterable<String> {
        @Override
        public Iterator<String> iterator() {
            return designs().iterator();
        }
    }

    /** The presets, for shell completion. */
    public static final class OfPresets implements Iterable<String> {
        @Override
        public Iterator<String> iterator() {
            return presets().iterator();
        }
    }

    /** The reviewed patch series, for shell completion. */
    public static final class OfSeries implements Iterable<String> {
        @Override
        public Iterator<String> iterator() {
            return seriesNames().iterator();
        }
    }

    /** The features (parts of memory management that a search can switch on), for shell completion. */
    public static final class OfFeatures implements Iterable<String> {
        @Override
        public Iterator<String> iterator() {
            return Features.NAMES.iterator();
        }
    }
}
