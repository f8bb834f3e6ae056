package dev.pagetwin.checker.model.bug.input;

import dev.pagetwin.checker.common.cluster.Cluster;
import dev.pagetwin.checker.common.result.Output;
import dev.pagetwin.checker.model.design.DesignClasses;
import dev.pagetwin.checker.model.design.DesignException;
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
