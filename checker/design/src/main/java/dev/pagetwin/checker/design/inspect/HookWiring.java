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
 * Connects a design's page table hooks and tag storage hooks to a kernel. The result is a {@link Paths}, the table from
 * which a booting kernel creates its parts, with the parts replaced that must call the design. The hooks for saving
 * tags need no wiring, since the kernel's constructor takes them.
 */
public final class HookWiring {
    private HookWiring() {}

    /** The code paths for a design. While the kernel boots, {@code services} gets what is attached to the design. */
    public static Paths paths(DesignHooks design, Consumer<Object> services) {
        return paths(design, design.getClass(), services);
    }

    /** The code paths for hooks that may be a proxy for a design of this class. */
    public static Paths paths(DesignHooks design, Class<?> designClass, Consumer<Object> services) {
        Paths paths = Paths.REFERENCE;
        if (design instanceof PageTableHooks hooks) {
            paths = paths.with(PageTables.class, kernel -> {
                PlainPtes plainPtes = new PlainPtes();
                HookedPageTables tables = new HookedPageTables(
                        kernel.geometry, kernel.frames, kernel.arch, kernel.geometry.cont() > 1 ? hooks : plainPtes);
                // A design may ask for the CPU while it is attached.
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
     * Plain PTE accessors. They stand in for the design's page table hooks on a machine without contpte, where the
     * design runs only for its other hooks.
     */
    @SuppressWarnings("nullness:initialization.field.uninitialized") // attach comes first
    private static final class PlainPtes implements PageTableHooks {
        private PageTableEnv env;

        @Override
        public void attach(PageTableEnv services) {
            env = services;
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
