package dev.pagetwin.impl.arch;

import java.util.function.Consumer;
import org.apiguardian.api.API;

/**
 * What all kinds of design have in common. A design is a public class with a public constructor, which may have
 * parameters. It implements one or more of {@link ArchHooks}, {@link PageTableHooks} and {@link TagStorageHooks}, and
 * keeps its state in instance fields. Every method here is optional.
 */
@API(status = API.Status.MAINTAINED, since = "1.1")
public interface DesignHooks {
    /**
     * Describes each leak, in a deterministic order. The checker itself finds saved tags that are left in maps,
     * collections and arrays of objects. This method is for what it cannot see, such as a lost bit of an allocation
     * bitmap. A design with a pool, a cache or a batch of frees is INCONCLUSIVE without it.
     */
    default void leakedTags(Consumer<String> report) {}

    /**
     * Whether the design has {@link #save} and {@link #load}. Without them the checker copies its fields, which is
     * slower, and treats statistics and scratch buffers as state.
     */
    default boolean canSave() {
        return false;
    }

    /**
     * Serialises all state of this class and its superclasses that can affect a later hook. The checker trusts it:
     * states with equal arrays are explored once.
     *
     * @throws UnsupportedOperationException unless the design overrides it; see {@link #canSave}
     */
    default long[] save() {
        throw new UnsupportedOperationException(getClass().getName() + " cannot save its state: see canSave");
    }

    /**
     * Restores a state returned by {@link #save}.
     *
     * @throws UnsupportedOperationException unless the design overrides it; see {@link #canSave}
     */
    default void load(long[] saved) {
        throw new UnsupportedOperationException(getClass().getName() + " cannot load its state: see canSave");
    }
}
