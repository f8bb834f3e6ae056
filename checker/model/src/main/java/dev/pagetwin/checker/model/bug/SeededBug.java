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
 * A bug that the checker must detect: injected into the reference implementation, or present in a patch series.
 *
 * @param id the name of the bug and of its counterexample file
 * @param category the subdirectory of {@code counterexamples} that holds the file
 * @param preset the preset (model size and enabled operations) in which a search finds the bug
 * @param compare whether the counterexample compares full states or only operation results
 * @param property the invariant or monitor that it must violate, or {@link #AGREEMENT} if any divergence counts
 * @param origin the upstream commit, patch subject or affected Linux releases, or "synthetic"
 * @param design the buggy design; a variant of the reference has the reference's name
 */
public record SeededBug(
        String id, String category, String preset, Compare compare, String property, String origin, Design design) {

    /** The property checked first at each step: specification and implementation have equal results and states. */
    public static final String AGREEMENT = "Agreement";

    /** The properties that a divergence must break to show this bug; none for {@link #AGREEMENT}. */
    public List<String> propertiesToBreak() {
        return property.equals(AGREEMENT) ? List.of() : List.of(property);
    }

    /** Returns this bug with a different design. */
    public SeededBug withDesign(Design other) {
        return new SeededBug(id, category, preset, compare, property, origin, other);
    }

    /** Whether the divergence reproduces this bug. */
    public boolean isShownBy(Divergence divergence) {
        return divergence.broken().containsAll(propertiesToBreak());
    }

    /** The path of the committed counterexample. */
    public Path file() {
        return Counterexamples.directory().resolve(category).resolve(id + Counterexamples.EXTENSION);
    }

    /** The title of the committed counterexample, or the id with spaces if there is none. */
    public String title() {
        Counterexample cex = committedCounterexample();
        return cex == null ? id.replace('-', ' ') : cex.title();
    }

    /** The user-visible impact, from the committed counterexample. */
    public String harm() {
        Counterexample cex = committedCounterexample();
        Counterexample.End end = cex == null ? null : cex.end();
        return end == null ? "no known user-visible impact" : end.harm().words();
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
