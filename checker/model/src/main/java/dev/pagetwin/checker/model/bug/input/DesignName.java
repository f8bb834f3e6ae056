package dev.pagetwin.checker.model.bug.input;

import dev.pagetwin.checker.common.cluster.Cluster;
import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.result.Output;
import dev.pagetwin.checker.model.bug.SeededBug;
import dev.pagetwin.checker.model.bug.SeededBugs;
import dev.pagetwin.checker.model.design.DesignClasses;
import dev.pagetwin.checker.model.design.DesignException;
import dev.pagetwin.checker.model.design.Designs;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import java.io.IOException;
import java.io.Serializable;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Tells a cluster's workers which design to load, since a loaded design cannot be serialised.
 *
 * @param bug the id of a seeded bug whose design to load, or null
 * @param name the name of a built-in design, or the name of a user's class with any parameters
 * @param shipped the files of the class path, to be sent to the workers; null unless {@link #shippedTo} added them
 */
public record DesignName(
        @Nullable String bug,
        String name,
        List<String> classpath,
        Compare compare,
        @Nullable ShippedClasses shipped) implements Serializable {
    private static final long serialVersionUID = 1L;

    public DesignName(@Nullable String bug, String name, List<String> classpath, Compare compare) {
        this(bug, name, classpath, compare, /* shipped= */ null);
    }

    public DesignName(@Nullable String bug, String name, List<String> classpath) {
        this(bug, name, classpath, Compare.STATE);
    }

    /**
     * Returns a copy that carries the contents of the class path, for workers that cannot read this machine's files.
     *
     * @throws BadInput if the class path cannot be read here
     */
    public DesignName shippedTo(Cluster cluster) {
        if (classpath.isEmpty()) {
            return this;
        }
        ShippedClasses classes = new ShippedClasses(
                /* id= */ UUID.randomUUID(), cluster.share(DesignClasses.find().pack(paths())));
        return new DesignName(bug, name, classpath, compare, classes);
    }

    private List<Path> paths() {
        return classpath.stream().map(Path::of).toList();
    }

    /**
     * Each worker process caches the design of the latest shipment.
     *
     * @throws BadInput if the design's class cannot be loaded
     * @throws IllegalArgumentException if the seeded bug is unknown
     */
    public Design design() {
        String id = bug;
        if (id != null) {
            return requireSeededBug(id).design();
        }
        Design builtIn = Designs.named(name);
        if (builtIn != null) {
            return builtIn;
        }
        try {
            return shipped == null ? DesignClasses.find().load(name, paths()) : shipped.load(name);
        } catch (DesignException e) {
            throw new BadInput("on a worker: " + e.getMessage());
        }
    }

    /** @throws IllegalArgumentException if the id is unknown */
    public static SeededBug requireSeededBug(String id) {
        SeededBug bug = SeededBugs.named(id);
        if (bug == null) {
            throw new IllegalArgumentException("no bug " + id);
        }
        return bug;
    }

    /**
     * A design's class path, which a cluster sends to each worker once.
     *
     * @param id identifies the shipment in all its serialised copies
     */
    public record ShippedClasses(UUID id, Cluster.Job<byte[]> archive) implements Serializable {
        private static final long serialVersionUID = 1L;

        /** Caches the design of the latest shipment, since loading and inspecting it takes longer than most jobs. */
        private static final Map<UUID, Design> LOADED = new HashMap<>();

        Design load(String name) throws DesignException {
            synchronized (LOADED) {
                Design design = LOADED.get(id);
                if (design == null) {
                    design = DesignClasses.find().load(name, unpack());
                    LOADED.clear();
                    LOADED.put(id, design);
                }
                return design;
            }
        }

        private List<Path> unpack() throws DesignException {
            try {
                return DesignClasses.find().unpack(archive.run());
            } catch (IOException e) {
                throw new DesignException("cannot store the design's classes: " + Output.reason(e));
            }
        }

        @Override
        public boolean equals(@Nullable Object other) {
            return other instanceof ShippedClasses shipped && id.equals(shipped.id);
        }

        @Override
        public int hashCode() {
            return id.hashCode();
        }
    }
}
