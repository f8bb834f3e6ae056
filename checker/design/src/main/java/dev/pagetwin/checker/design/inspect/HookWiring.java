package dev.pagetwin.checker.design.inspect;

import dev.pagetwin.impl.arch.DesignHooks;
import dev.pagetwin.impl.arch.PageTableEnv;
import dev.pagetwin.impl.arch.PageTableHooks;
import dev.pagetwin.impl.arch.TagStorageEnv;
import dev.pagetwin.impl.arch.TagStorageHooks;
import dev.pagetwin.impl.arch.contpte.HookedPageTables;
import dev.pagetwin.impl.arch.tagstorage.HookedTagStorage;
import dev.pagetwin.impl.arch.tagstorage.TagStorage;
import dev.pagetwin.impl.mm.PageTables;
import dev.pagetwin.impl.mm.PteCodec;
import dev.pagetwin.impl.path.shared.Paths;
import java.util.function.Consumer;

/**
 * Makes the model's kernel call the hooks of a design. A design can implement three groups of hooks:
 *
 * <ul>
 *   <li>{@link PageTableHooks}, which read and write PTEs, as the contpte patch does;
 *   <li>{@link TagStorageHooks}, which manage the RAM that the hardware reserves for tags;
 *   <li>the hooks that save tags across swap. The kernel's constructor takes these, so this class ignores them.
 * </ul>
 *
 * <p>A booting kernel creates its components from a table of factories, called {@link Paths}. This class starts from
 * the default table. For each of the first two groups, it substitutes a component that calls the design.
 */
public final class HookWiring {
    private HookWiring() {}

    /**
     * Returns the table of factories for a kernel that runs this design.
     *
     * @param services is called while the kernel boots, with the design's {@link PageTableEnv} and
     *     {@link TagStorageEnv}, if it gets them. The design calls the kernel through these interfaces
     */
    public static Paths paths(DesignHooks design, Consumer<Object> services) {
        return paths(design, design.getClass(), services);
    }

    /**
     * Like the other overload, but {@code design} may be a proxy, such as one that records the calls.
     *
     * @param designClass the class of the real design, which shows whether the design overrides an optional hook
     */
    public static Paths paths(DesignHooks design, Class<?> designClass, Consumer<Object> services) {
        Paths paths = Paths.REFERENCE;
        if (design instanceof PageTableHooks hooks) {
            paths = paths.with(PageTables.class, kernel -> {
                PlainPtes plainPtes = new PlainPtes();
                boolean hasContpte = kernel.geometry.cont() > 1;
                HookedPageTables tables = new HookedPageTables(
                        kernel.geometry, kernel.frames, kernel.arch, hasContpte ? hooks : plainPtes);
                // Set the CPU model first, since the design's attach method may ask for the CPU's features.
                tables.setCpu(kernel.tuning.cpu());
                PageTableEnv env = tables.newEnv();
                services.accept(env);
                plainPtes.attach(env);
                hooks.attach(env);
                return tables;
            });
        }
        if (design instanceof TagStorageHooks hooks) {
            paths = paths.with(TagStorage.class, kernel -> {
                HookedTagStorage storage =
                        new HookedTagStorage(kernel.geometry, kernel.tuning.claim(), kernel.frames, hooks, designClass);
                TagStorageEnv env = storage.newEnv();
                services.accept(env);
                hooks.attach(env);
                return storage;
            });
        }
        return paths;
    }

    /**
     * Accessors that simply read and write a PTE. On a machine without contpte, the kernel calls these instead of the
     * design's page table hooks.
     */
    @SuppressWarnings("nullness:initialization.field.uninitialized") // attach sets env before any other call
    private static final class PlainPtes implements PageTableHooks {
        private PageTableEnv env;

        @Override
        public void attach(PageTableEnv env) {
            this.env = env;
        }

        @Override
        public long get(int mm, int va) {
            return env.read(mm, va);
        }

        @Override
        public void set(int mm, int va, long pte) {
            env.write(mm, va, pte);
        }

        @Override
        public long getAndClear(int mm, int va) {
            return env.exchange(mm, va, PteCodec.NONE);
        }
    }
}
