package dev.pagetwin.checker.model.random.cluster;

import dev.pagetwin.checker.common.cluster.ClusterException;
import dev.pagetwin.checker.common.cluster.ClusterOptions;
import java.util.ServiceLoader;
import org.checkerframework.checker.nullness.qual.Nullable;

/** A distributed compute engine, discovered through {@link ServiceLoader}. */
public interface ClusterProvider {
    /** The engine's name on the command line. */
    String name();

    /** @throws ClusterException if the connection fails */
    SearchCluster connect(ClusterOptions terms) throws ClusterException;

    /** The engine of that name, or null if it is not on the class path. */
    static @Nullable ClusterProvider named(String name) {
        for (ClusterProvider engine : ServiceLoader.load(ClusterProvider.class)) {
            if (engine.name().equals(name)) {
                return engine;
            }
        }
        return null;
    }
}
