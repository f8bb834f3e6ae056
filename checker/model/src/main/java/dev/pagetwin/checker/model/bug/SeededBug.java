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
 * @param id the name of the bug and of its counterexample file
 * @param category the subdirectory of {@code counterexamples} that holds the file
 * @param preset the name of the machine size and set of operations with which a search finds the bug
 * @param property the name of the check that the bug must fail, or {@link #AGREEMENT} if any failure counts
 * @param origin the upstream commit, patch subject or affected Linux releases, or "synthetic" for an invented bug
 * @param design the implementation that has the bug. Planting a bug in an implementation does not change its name.
 */
public record SeededBug(
        String id, String category, String preset, Compare compare, String property, String origin, Design design) {

    /** The property of a bug that need not violate a named rule: any failure, such as a different state, shows it. */
    public static final String AGREEMENT = "Agreement";

    public List<String> propertiesToBreak() {
        return property.equals(AGREEMENT) ? List.of() : List.of(property);
    }

    public SeededBug withDesign(Design other) {
        return new SeededBug(id, category, preset, compare, property, origin, other);
    }

    public boolean isShownBy(Divergence divergence) {
        return divergence.broken().containsAll(propertiesToBreak());
    }

    public Path file() {
        return Counterexamples.directory().resolve(category).resolve(id + Counterexamples.EXTENSION);
    }

    public String title() {
        Counterexample cex = committedCounterexample();
        return cex == null ? id.replace('-', ' ') : cex.title();
    }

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

    /** @throws IllegalStateException if its file cannot be read */
    public @Nullable Counterexample committedCounterexample() {
        try {
            return Files.exists(file()) ? Counterexamples.load(file()) : null;
        } catch (IOException | CexException e) {
            throw new IllegalStateException(file() + " cannot be read: " + e.getMessage(), e);
        }
    }
}
