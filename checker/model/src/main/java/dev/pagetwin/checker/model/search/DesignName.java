package dev.pagetwin.checker.model.search;

import dev.pagetwin.checker.model.bug.SeededBug;
import dev.pagetwin.checker.model.bug.SeededBugs;
import dev.pagetwin.checker.model.design.DesignException;
import dev.pagetwin.checker.model.design.Designs;
import dev.pagetwin.checker.model.design.UserDesign;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import java.io.Serializable;
import java.nio.file.Path;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * A serialisable reference to a design (an implementation under test), for remote workers.
 *
 * @param bug the id of the seeded bug that supplies the design, or null
 * @param name the design's name or class name
 * @param classpath the class path of a user-supplied design
 * @param compare how the design is judged
 */
public record DesignName(@Nullable String bug, String name, List<String> classpath, Compare compare)
        implements Serializable {
    private static final long serialVersionUID = 1L;

    /** A design that is compared strictly. */
    public DesignName(@Nullable String bug, String name, List<String> classpath) {
        this(bug, name, classpath, Compare.STATE);
    }

    /**
     * Resolves the reference.
     *
     * @throws IllegalStateException if the design's class cannot be loaded
     * @throws IllegalArgumentException if the seeded bug is unknown
     */
    public Design design() {
        String id = bug;
        if (id != null) {
            return named(id).design();
        }
        Design builtIn = Designs.named(name);
        if (builtIn != null) {
            return builtIn;
        }
        try {
            return UserDesign.load(name, classpath.stream().map(Path::of).toList());
        } catch (DesignException e) {
            throw new IllegalStateException(e.getMessage(), e);
        }
    }

    /**
     * Looks up a seeded bug.
     *
     * @throws IllegalArgumentException if the id is unknown
     */
    public static SeededBug named(String id) {
        SeededBug bug = SeededBugs.named(id);
        if (bug == null) {
            throw new IllegalArgumentException("no bug " + id);
        }
        return bug;
    }
}
