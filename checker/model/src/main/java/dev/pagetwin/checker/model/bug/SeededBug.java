package dev.pagetwin.checker.model.bug;

import dev.pagetwin.checker.model.cex.CexException;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.cex.Counterexamples;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.Divergence;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * A known bug that is kept to test that the checker finds it. The bug is either planted in our own implementation, or
 * comes from a published patch series. Its <i>committed counterexample</i> is a file in the repository with the steps
 * that show it.
 *
 * @param id the name of the bug and of its counterexample file
 * @param category the subdirectory of {@code counterexamples} that holds the file
 * @param preset the name of the machine size and set of operations with which a search finds the bug
 * @param compare how strictly the implementation is compared with the specification, such as by state or by results
 * @param property the name of the check that the bug must fail, or {@link #AGREEMENT} if any failure counts
 * @param origin the upstream commit, patch subject or affected Linux releases, or "synthetic" for an invented bug
 * @param design the implementation that has the bug. Planting a bug in an implementation does not change its name.
 */
public record SeededBug(
        String id, String category, String preset, Compare compare, String property, String origin, Design design) {

    /** The property of a bug that need not violate a named rule: any failure, such as a different state, shows it. */
    public static final String AGREEMENT = "Agreement";

    /** The properties that a failing run must violate to show this bug. Empty for {@link #AGREEMENT}. */
    public List<String> propertiesToBreak() {
        return property.equals(AGREEMENT) ? List.of() : List.of(property);
    }

    /** Returns this bug with a different design. */
    public SeededBug withDesign(Design other) {
        return new SeededBug(id, category, preset, compare, property, origin, other);
    }

    /** Whether this failure of a run shows the bug, which means that it violates the bug's property. */
    public boolean isShownBy(Divergence divergence) {
        return divergence.broken().containsAll(propertiesToBreak());
    }

    /** The path of the committed counterexample. */
    public Path file() {
        return Counterexamples.directory().resolve(category).resolve(id + Counterexamples.EXTENSION);
    }

    /** The title of the committed counterexample. If there is no such file, the id with spaces for its hyphens. */
    public String title() {
        Counterexample cex = committedCounterexample();
        return cex == null ? id.replace('-', ' ') : cex.title();
    }

    /** The user-visible impact, from the committed counterexample. */
    public String harm() {
        Counterexample cex = committedCounterexample();
        Counterexample.Impact impact = cex == null ? null : cex.impact();
        return impact == null ? "no known user-visible impact" : impact.harm().words();
    }

    /** The number of steps in the committed counterexample, or 0 if there is none. */
    public int shortest() {
        Counterexample cex = committedCounterexample();
        return cex == null ? 0 : cex.steps().size();
    }

    /**
     * The committed counterexample, or null if there is none.
     *
     * @throws IllegalStateException if its file cannot be read
     */
    public @Nullable Counterexample committedCounterexample() {
        try {
            return Files.exists(file()) ? Counterexamples.load(file()) : null;
        } catch (IOException | CexException e) {
            throw new IllegalStateException(file() + " cannot be read: " + e.getMessage(), e);
        }
    }
}
