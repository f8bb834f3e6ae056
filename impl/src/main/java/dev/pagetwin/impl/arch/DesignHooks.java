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
     * Describes each leak, in a deterministic order, and changes nothing. Once no frame and no slot is in use, the
     * checker expects each field to have its value at boot. A pool or cache does not, and needs this method. It then
     * answers for the fields of its class and the superclasses that it reads, itself or in a method that it calls.
     */
    default void leakedTags(Consumer<String> report) {}

    /**
     * Whether the design has {@link #save} and {@link #load}. The checker copies the fields itself, and calls these
     * only if a field holds something that it cannot copy.
     */
    default boolean canSave() {
        return false;
    }

    /**
     * Serialises all fields that are not {@link Scratch}. A search is INCONCLUSIVE if one of them has other contents
     * after {@link #load}.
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
